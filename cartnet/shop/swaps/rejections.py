"""The reasons why a swap fails. Shards store them, so they must never change."""

from typing import Final

import msgspec

from cartnet.base.limits import CART_LINES_MAX, ORDER_SWAPS_MAX, QUANTITY_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.checkout.commands import OutOfStock
from cartnet.shop.checkout.rejections import out_of_stock
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.swaps.commands import SwapRefused

_CONFLICTS: Final = {
    "cancelled": "This order is cancelled, so its items cannot be swapped.",
    "shipped": "This order has been shipped. Make an exchange instead.",
    "refunding": (
        "Stripe is refunding this order in full, so its items cannot be swapped. Enter"
        " a new order instead."
    ),
    "disputed": (
        "This order's payment is disputed. You can swap its items once you have won the"
        " dispute."
    ),
    "held": "Somebody else has put this order on hold. Release it first.",
    "has_refunds": (
        "This order has a refund, so its items cannot be swapped. Refund the old item,"
        " and add the new one."
    ),
    "erased": (
        "This order's customer has been deleted, so its items cannot be swapped."
    ),
    "too_many_units": "The order has fewer units of this item. Swap fewer.",
    "texts_unclear": (
        "The units of this item have different personal texts. Give the texts of those"
        " that you are swapping."
    ),
    "line_exists": (
        "The order already has the new item at another price or tax rate. Refund the"
        " old item, and add the new one."
    ),
    "price_differs": (
        "The two items have different prices. Swap at the price that was paid, or"
        " refund the old item and add the new one."
    ),
    "tax_differs": (
        "The two items are taxed differently. Refund the old item, and add the new one."
    ),
    "shipping_differs": (
        "Only one of the two items needs shipping. Refund the old item, and add the new"
        " one."
    ),
    "stock_record_missing": (
        "The inventory's record of this order is missing or differs from it. Refund the"
        " old item, and add the new one."
    ),
}

SWAPPED_TOO_OFTEN: Final = stored_rejection(
    "too_large", f"An order's items can be swapped at most {ORDER_SWAPS_MAX} times."
)
TOO_MANY_LINES: Final = stored_rejection(
    "too_large", f"An order can have at most {CART_LINES_MAX} different items."
)
LINE_TOO_LARGE: Final = stored_rejection(
    "too_large", f"An order can have at most {QUANTITY_MAX} units of one item."
)


def conflict(reason: str, **details: object) -> CommandRejected:
    """Build the ``conflict`` that has the given reason."""
    return stored_rejection(
        "conflict", _CONFLICTS[reason], {"reason": reason, **details}
    )


def not_ordered(item: str) -> CommandRejected:
    """Build the rejection for an item that the order does not have."""
    message = f'This order has no item "{item}". Choose one of its items.'
    return stored_rejection("not_found", message, {"item": item})


def from_decision(decision: OutOfStock | SwapRefused) -> CommandRejected:
    """Build the rejection for a swap that the inventory has refused."""
    if isinstance(decision, OutOfStock):
        items = ", ".join(shortage.item for shortage in decision.shortages)
        message = f"There is not enough stock of {items}; nothing was swapped."
        return stored_rejection("out_of_stock", message, out_of_stock(decision).details)
    fields = msgspec.structs.asdict(decision).items()
    return conflict(**{name: value for name, value in fields if value is not None})
