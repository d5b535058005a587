"""The due date of an order that is shipped first, and paid on invoice."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.replication.objects import group

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.orders.tables import OrderRow

_DAY_SECONDS = 24 * 3600


def with_due_date(tables: Tables, now: int, order: OrderRow) -> OrderRow:
    """Start the payment term of an order that is being shipped or invoiced.

    A due date never changes, and an order that is already paid gets none.
    """
    if order.invoice_days is None or order.due_at is not None or order.is_settled:
        return order
    due_at = group.to_wall_time(tables, now) + order.invoice_days * _DAY_SECONDS
    return replace(order, due_at=due_at)
