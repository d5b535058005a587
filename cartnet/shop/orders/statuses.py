"""Sums up an order's payment and delivery in one status, with WooCommerce's names.

The rule exists twice: in Python for responses, and in SQL for searches.
"""

from typing import Final, Literal

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.holds.kinds import holds_of
from cartnet.shop.orders.holds.reads import build_held_condition
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.tables import (
    ALL_ORDERS,
    PAYMENT_METHOD,
    PREORDER_HOLDER,
    UNSHIPPED,
    Scope,
)

Status = Literal[
    "pending", "on-hold", "processing", "completed", "cancelled", "refunded"
]

_HAS_HOLDER: Final = f"REPLACE('\n' || held_by, '\n{PREORDER_HOLDER}', '') LIKE '%\n%'"
"""The SQL condition for an order that has a holder other than a pre-ordered item."""

_STATUS_SQL: Final = f"""CASE
WHEN status = 'cancelled' OR delivery = 'returned' THEN CASE
  WHEN total > 0 AND (
    total <= (SELECT SUM(amount) FROM refunds AS r WHERE order_index = orders.log_index
      AND r.status = 'done' AND COALESCE(failure, '') <> 'not_owed')
    OR status = 'cancelled' AND refunds = 0 AND EXISTS (
      SELECT 1 FROM payments AS p WHERE p.log_index = orders.log_index AND due = 0))
  THEN 'refunded' ELSE 'cancelled' END
WHEN status = 'unpaid' THEN CASE
  WHEN {_HAS_HOLDER} OR {PAYMENT_METHOD} = 'bank_transfer' OR EXISTS (
    SELECT 1 FROM payment_sessions AS s
    WHERE s.log_index = orders.log_index AND is_clearing = 1)
  THEN 'on-hold' ELSE 'pending' END
WHEN delivery = 'shipped' THEN 'completed'
WHEN {{is_held}} THEN 'on-hold' ELSE 'processing' END"""  # noqa: S608 (made of constants)

_UNPAID: Final = "SELECT log_index FROM holds"

OPEN_ORDERS: Final[dict[Status, tuple[str, ...]]] = {
    "pending": (_UNPAID,),
    "on-hold": (_UNPAID, *UNSHIPPED),
    "processing": UNSHIPPED,
}
"""For each open status, SQL queries that together find all orders that may have it.

Each query reads a table or a partial index that holds no finished orders.
"""


def status_sql(tables: Tables, scope: Scope = ALL_ORDERS) -> str:
    """Return the SQL expression for the status of the orders in a scope."""
    return _STATUS_SQL.format(is_held=build_held_condition(tables, scope))


def status_of(order: Order) -> Status:
    """Return an order's status, as :func:`status_sql` computes it in a query."""
    total, method = order.total or 0, order.payment_method
    if order.stage in ("cancelled", "returned"):
        paid = [r for r in order.refunds if r.status == "done" and not r.not_owed]
        return "refunded" if 0 < total <= sum(r.amount for r in paid) else "cancelled"
    if order.stage == "shipped":
        return "completed"
    holds = holds_of(order)
    if order.stage == "unpaid":
        # Apps book an order on hold as a sale, which an unpaid pre-order is not.
        has_holder = any(hold.kind == "holder" for hold in holds)
        is_transfer = method is not None and method.id == "bank_transfer"
        return "on-hold" if has_holder or is_transfer or order.clearing else "pending"
    is_held = any(hold.level != "warning" for hold in holds)
    return "on-hold" if is_held else "processing"
