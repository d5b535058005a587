"""Checks the orders that are shipped first, and paid on invoice.

For the manual:

:invariant O14: An order on invoice never waits for payment, and so never expires. Its
    first shipment or invoice sets its due date, unless it is paid by then. That date
    never changes, and is on each of its unpaid invoices. A recent debt is not erased.
"""

from typing import Any, Final

from cartnet.shop.customers.deletion import OPEN_ORDER_SECONDS_MAX
from cartnet.verification.order_checks import INVOICE_ORDER_CHECKS
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload.findings import Tally

_TERMS: Final = (
    "SELECT order_id, invoice_days, due_at FROM orders WHERE invoice_days NOT NULL"
)
_ERASED_DEBTS: Final = (
    "SELECT order_id FROM orders WHERE invoice_days NOT NULL AND status IS NULL"
    " AND username = '~' AND placed_at > ?"
    " AND log_index NOT IN (SELECT log_index FROM payments)"
)


def check_entry(model: ShardModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check a shard's orders on invoice after the log entry at ``index``."""
    found = {name: (days, due_at) for name, days, due_at in cursor.execute(_TERMS)}
    expected = {
        name: (order.invoice_days, order.due_at)
        for name, order in model.orders.known.items()
        if order.invoice_days
    }
    tally.require(
        "O14 payment terms and due dates match the model, at every index",
        found == expected,
        *("after ", index, ": ", found, " != ", expected),
    )
    if not found:
        return
    for problem, sql in INVOICE_ORDER_CHECKS:
        wrong = cursor.execute(sql).fetchall()
        check = f"O14 no order {problem}, at every index"
        tally.require(check, not wrong, "after ", index, ": ", wrong)
    since = model.date - OPEN_ORDER_SECONDS_MAX
    erased = cursor.execute(_ERASED_DEBTS, (since,)).fetchall()
    check = "O14 a recent debt is not erased, at every index"
    tally.require(check, not erased, "after ", index, ": ", erased)
    tally.reached["an order on invoice got its due date"] += any(
        due_at for _, due_at in found.values()
    )
