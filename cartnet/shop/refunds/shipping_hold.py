"""Keeps an order from being shipped while Stripe's dashboard refunds all of it.

Such a refund can be pending for days, and may fail. It is therefore recorded, and
cancels its order, only once it has succeeded.
"""

from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.events import record
from cartnet.shop.orders.results import Change
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.refunds.rules import STRIPE

REFUNDING: Final = stored_rejection(
    "conflict",
    "Stripe is refunding this order in full. Do not ship it unless that refund fails.",
    {"reason": "refunding"},
)

_EVENT_KINDS: Final = ("refunding", "refunding_ended", "cancelled")


def update(tables: Tables, now: int, order: OrderRow, *, is_refunding: bool) -> None:
    """Put an unshipped order on hold, or release it."""
    payment = tables.get(PaymentRow, order.log_index)
    is_refunding &= order.is_in_packing
    if payment is not None and payment.is_refunding != is_refunding:
        tables.put(replace(payment, is_refunding=int(is_refunding)))
        kind = "refunding" if is_refunding else "refunding_ended"
        record(tables, now, order, kind, STRIPE)


def is_held_after(changes: Sequence[Change]) -> bool:
    """Return whether an order was on hold for a refund after the given changes."""
    kinds = [each.what for each in changes if each.what in _EVENT_KINDS]
    return kinds[-1:] == ["refunding"]
