"""The due date of an order that is shipped first, and paid on invoice."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.tables import IS_OWED_ON_INVOICE, OrderRow

_DAY_SECONDS: Final = 24 * 3600


def with_due_date(tables: Tables, now: int, order: OrderRow) -> OrderRow:
    """Start the payment term of an order that is being shipped or invoiced.

    A due date never changes, and an order that is already paid gets none.
    """
    if order.invoice_days is None or order.due_at is not None or order.is_settled:
        return order
    due_at = group.to_wall_time(tables, now) + order.invoice_days * _DAY_SECONDS
    return replace(order, due_at=due_at)


def owed_sql(overdue_at: int | None) -> tuple[str, list[int]]:
    """Return the SQL condition for the orders owed on invoice, and its parameters.

    :param overdue_at: Selects only the orders that are overdue at this wall-clock time.
        They become so a day after ``due_at``, when their due date has ended.
    """
    if overdue_at is None:
        return IS_OWED_ON_INVOICE, []
    return f"{IS_OWED_ON_INVOICE} AND due_at <= ?", [overdue_at - _DAY_SECONDS]
