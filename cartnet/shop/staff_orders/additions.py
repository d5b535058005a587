"""The rule for adding to an order with a second one, which is packed with the first."""

from typing import Final

from cartnet.base.limits import ADDITIONS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.copies import find_additions, with_addition
from cartnet.shop.orders.links import is_addition
from cartnet.shop.orders.tables import OrderRow

CANCELLED: Final = stored_rejection(
    "conflict",
    "The first order is cancelled, so nothing can be added to it. Enter a new order"
    " instead.",
    {"reason": "cancelled"},
)
SHIPPED: Final = stored_rejection(
    "conflict",
    "The first order has been shipped, so nothing can be added to it. Enter a new order"
    " instead.",
    {"reason": "shipped"},
)
IS_ADDITION: Final = stored_rejection(
    "conflict",
    "This order is itself an addition. Add to the first order instead.",
    {"reason": "is_addition"},
)
TOO_MANY: Final = stored_rejection(
    "too_large",
    f"An order takes at most {ADDITIONS_MAX} additions. Cancel one of them, or enter a"
    " separate order.",
)


def check(tables: Tables, original: OrderRow) -> CommandRejected | None:
    """Return the reason why an order can get no addition, or None if it can."""
    if original.stage == "cancelled":
        return CANCELLED
    if original.has_left:
        return SHIPPED
    if is_addition(original):
        return IS_ADDITION
    if len(find_additions(tables, original)) >= ADDITIONS_MAX:
        return TOO_MANY
    return None


def link(tables: Tables, original: OrderRow, index: int) -> None:
    """List a new addition in its original."""
    tables.put(with_addition(tables, original, index))
