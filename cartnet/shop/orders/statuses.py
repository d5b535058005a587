"""Sums up an order's payment and delivery in one status, with WooCommerce's names.

The rule exists twice: in Python for responses, and in SQL for searches.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Literal

from cartnet.base import versions
from cartnet.shop.orders.tables import PAYMENT_METHOD, PREORDER_HOLDER

if TYPE_CHECKING:
    from cartnet.shop.orders.results import Order

Status = Literal[
    "pending", "on-hold", "processing", "completed", "cancelled", "refunded"
]

IS_TEST_PAYMENT: Final = """livemode = 0
OR livemode IS NULL AND provider = 'stripe' AND EXISTS (
  SELECT 1 FROM payment_sessions AS s
  WHERE s.log_index = p.log_index AND session_id LIKE 'cs_test_%')"""
"""The SQL condition that Stripe took the payment ``p`` in test mode."""

_STATUS_SQL: Final = f"""CASE
WHEN status = 'cancelled' OR delivery = 'returned' THEN CASE
  WHEN total > 0 AND (
    total <= (SELECT SUM(amount) FROM refunds AS r WHERE order_index = orders.log_index
      AND r.status = 'done' AND COALESCE(failure, '') <> 'not_owed')
    OR status = 'cancelled' AND refunds = 0 AND EXISTS (
      SELECT 1 FROM payments AS p WHERE p.log_index = orders.log_index AND due = 0))
  THEN 'refunded' ELSE 'cancelled' END
{{held}}
WHEN status = 'unpaid' THEN CASE
  WHEN {PAYMENT_METHOD} = 'bank_transfer' OR EXISTS (
    SELECT 1 FROM payment_sessions AS s
    WHERE s.log_index = orders.log_index AND is_clearing = 1)
  THEN 'on-hold' ELSE 'pending' END
WHEN delivery = 'shipped' THEN 'completed'
WHEN total > 0
    AND total <= (SELECT SUM(amount) FROM refunds WHERE order_index = orders.log_index)
  OR log_index IN (SELECT order_index FROM disputes WHERE status <> 'won')
  OR {{held_exchanges}}
  OR EXISTS (SELECT 1 FROM payments AS p WHERE p.log_index = orders.log_index AND (
    is_refunding = 1 OR {IS_TEST_PAYMENT}))
THEN 'on-hold' ELSE 'processing' END"""  # noqa: S608 (made of constants)

_HELD_SQL: Final = f"""WHEN held_by IS NOT NULL AND (status IS NULL
  OR REPLACE('\n' || held_by, '\n{PREORDER_HOLDER}', '') LIKE '%\n%') THEN 'on-hold'"""
"""The WHEN clause for held orders. A pre-order's hold does not count while unpaid."""

_UNPAID: Final = "SELECT log_index FROM holds"
UNSHIPPED: Final = (
    "SELECT log_index FROM orders WHERE delivery IS NULL AND status IS NULL",
    "SELECT log_index FROM orders WHERE delivery = 'packed' AND status IS NULL",
)

OPEN_ORDERS: Final[dict[Status, tuple[str, ...]]] = {
    "pending": (_UNPAID,),
    "on-hold": (_UNPAID, *UNSHIPPED),
    "processing": UNSHIPPED,
}
"""For each open status, SQL queries that together find all orders that may have it.

Each query reads a table or a partial index that holds no finished orders.
"""


def status_sql(version: int, held_exchanges: str = "FALSE") -> str:
    """Return the SQL expression for an order's status, in a format version's tables.

    :param held_exchanges: The condition that ``exchanges.held_sql`` has returned.
    """
    can_be_held = versions.APP_HOLDS.is_available(version)
    held = _HELD_SQL if can_be_held else ""
    return _STATUS_SQL.format(held=held, held_exchanges=held_exchanges)


def is_held_exchange(order: Order) -> bool:
    """Return whether an order is an exchange that is unsettled, or wholly refunded."""
    if not (order.staff_entry and order.staff_entry.returned):
        return False
    return order.exchange_problem is not None or not order.unrefunded_units()


def status_of(order: Order, *, holds_exchanges: bool = True) -> Status:
    """Return an order's status. State machines use it to decide what may be shipped.

    :param holds_exchanges: False to ignore :func:`is_held_exchange`.
    """
    total, method = order.total or 0, order.payment_method
    if order.status == "cancelled" or order.delivery == "returned":
        paid = [r for r in order.refunds if r.status == "done" and not r.not_owed]
        return "refunded" if 0 < total <= sum(r.amount for r in paid) else "cancelled"
    # Apps book an order that is on hold as a sale, which an unpaid pre-order is not.
    has_other_holder = any(not h.startswith(PREORDER_HOLDER) for h in order.held_by)
    if has_other_holder or (order.held_by and order.status != "unpaid"):
        return "on-hold"
    if order.status == "unpaid":
        is_transfer = method is not None and method.id == "bank_transfer"
        return "on-hold" if is_transfer or order.clearing else "pending"
    if order.delivery == "shipped":
        return "completed"
    is_held = (
        0 < total <= sum(refund.amount for refund in order.refunds)
        or any(dispute.status != "won" for dispute in order.disputes)
        or order.refunding
        or (order.payment is not None and order.payment.test)
        or (holds_exchanges and is_held_exchange(order))
    )
    return "on-hold" if is_held else "processing"
