"""The rejections that a failed checkout returns to the customer."""

from __future__ import annotations

from typing import Any

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.carts.results import Cart
from cartnet.shop.checkout.commands import OutOfStock, PriceChanged
from cartnet.shop.machines.stored_rejections import stored_rejection


def cart_changed(cart: Cart) -> CommandRejected:
    """Build the rejection for a checkout that specified an outdated cart version."""
    return stored_rejection(
        "cart_changed",
        "The cart has changed since it was looked at; nothing was ordered.",
        {
            "cart": {
                "version": cart.version,
                "items": [_to_dict(line) for line in cart.items],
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
        {"shortages": [_to_dict(shortage) for shortage in decision.shortages]},
    )


def price_changed(decision: PriceChanged) -> CommandRejected:
    """Build the rejection for a checkout whose total is not the expected one."""
    return stored_rejection(
        "price_changed",
        f"The total is {decision.total} by now, not what was expected;"
        " nothing was ordered.",
        {
            "total": decision.total,
            "lines": [_to_dict(line) for line in decision.lines],
        },
    )


def already_finished() -> CommandRejected:
    """Build the rejection for a checkout that the inventory group reports as over."""
    return stored_rejection(
        "conflict",
        "This checkout was cut off and has been undone; check out again.",
    )


def _to_dict(struct: msgspec.Struct) -> dict[str, Any]:
    return {name: getattr(struct, name) for name in struct.__struct_fields__}
