"""Keeps an order from being shipped while Stripe's dashboard refunds all of it.

Such a refund can be pending for days, and may fail. It is therefore recorded, and
cancels its order, only once it has succeeded.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.events import record
from cartnet.shop.orders.tables import PaymentRow
from cartnet.shop.refunds.disputes import DISPUTED_ORDERS
from cartnet.shop.refunds.rules import STRIPE

if TYPE_CHECKING:
    from collections.abc import Sequence

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.orders.results import Change
    from cartnet.shop.orders.tables import OrderRow

_REFUNDING_ORDERS: Final = "SELECT log_index FROM payments WHERE is_refunding = 1"
_ORDERS_HELD_BY_APPS: Final = "SELECT log_index FROM orders WHERE held_by IS NOT NULL"

REFUNDING: Final = stored_rejection(
    "conflict",
    "Stripe is refunding this order in full. Do not ship it unless that refund fails.",
    {"reason": "refunding"},
)

_EVENT_KINDS: Final = ("refunding", "refunding_ended", "cancelled")


def held_orders(version: int) -> str:
    """Return the SQL query for the orders that a dispute, a refund or an app holds."""
    queries = [DISPUTED_ORDERS]
    if versions.SHIPPING_HOLDS.is_available(version):
        queries.append(_REFUNDING_ORDERS)
    if versions.APP_HOLDS.is_available(version):
        queries.append(_ORDERS_HELD_BY_APPS)
    return " UNION ALL ".join(queries)


def update(tables: Tables, now: int, order: OrderRow, *, is_refunding: bool) -> None:
    """Put an unshipped order on hold, or release it."""
    payment = tables.get(PaymentRow, order.log_index)
    is_refunding &= order.status is None and order.delivery in (None, "packed")
    if payment is not None and payment.is_refunding != is_refunding:
        tables.put(replace(payment, is_refunding=int(is_refunding)))
        kind = "refunding" if is_refunding else "refunding_ended"
        record(tables, now, order, kind, STRIPE)


def is_held(tables: Tables, order: OrderRow) -> bool:
    payment = tables.get(PaymentRow, order.log_index) if order.changes else None
    return payment is not None and payment.is_refunding == 1


def is_held_after(changes: Sequence[Change]) -> bool:
    """Return whether an order was on hold for a refund after the given changes."""
    kinds = [each.what for each in changes if each.what in _EVENT_KINDS]
    return kinds[-1:] == ["refunding"]
