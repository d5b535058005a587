"""The rejections that a failed checkout returns to the customer."""

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.carts.results import Cart
from cartnet.shop.checkout.commands import OutOfStock, PriceChanged
from cartnet.shop.machines.stored_rejections import stored_rejection


def cart_changed(cart: Cart) -> CommandRejected:
    """Build the rejection for a checkout that specified an outdated cart version.

    It is stored with the idempotency key, so an empty list stands for a line's texts.
    """
    lines = [msgspec.to_builtins(line) for line in cart.items]
    lines = [{**line, "texts": []} if "texts" in line else line for line in lines]
    return stored_rejection(
        "cart_changed",
        "The cart has changed since it was looked at; nothing was ordered.",
        {
            "cart": {
                "version": cart.version,
                "items": lines,
                "pending": cart.pending,
            }
        },
    )


def out_of_stock(decision: OutOfStock) -> CommandRejected:
    """Build the rejection for a checkout with too little stock."""
    items = ", ".join(shortage.item for shortage in decision.shortages)
    return stored_rejection(
        "out_of_stock",
        f"There is not enough stock of {items}; nothing was ordered.",
        {
            "shortages": [
                msgspec.to_builtins(shortage) for shortage in decision.shortages
            ]
        },
    )


def price_changed(decision: PriceChanged) -> CommandRejected:
    """Build the rejection for a checkout whose total is not the expected one."""
    return stored_rejection(
        "price_changed",
        f"The total is {decision.total} by now, not what was expected;"
        " nothing was ordered.",
        {
            "total": decision.total,
            "lines": [msgspec.to_builtins(line) for line in decision.lines],
        },
    )


def already_finished() -> CommandRejected:
    """Build the rejection for a checkout that the inventory group reports as over."""
    return stored_rejection(
        "conflict",
        "This checkout was cut off and has been undone; check out again.",
    )
