"""Checks invariant P7: a disputed amount is not also refunded or due for refund."""

from collections.abc import Iterator, Sequence
from typing import Final

from cartnet.ops.output import count
from cartnet.shop.refunds.failures import DISPUTE_LOST, is_dispute
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup

_ORDERS: Final = (
    "SELECT order_index FROM disputes UNION SELECT order_index FROM refunds"
    " WHERE failure = ? ORDER BY order_index"
)
_DISPUTES: Final = "SELECT amount, status FROM disputes WHERE order_index = ?"
_REFUNDS: Final = "SELECT amount, status, failure FROM refunds WHERE order_index = ?"


def check(shards: Sequence[ReplayedGroup], section: ReportSection) -> None:
    """Check every order that has a dispute, or a refund that a dispute has settled."""
    checked = 0
    for shard in shards:
        with section.reading(f"{shard.name}: its disputes"):
            for (index,) in shard.rows(_ORDERS, DISPUTE_LOST):
                checked += 1
                section.problems += [
                    f"order {index} of {shard.name} {problem}"
                    for problem in _problems(shard, index)
                ]
    section.summary = count(checked, "disputed order")


def _problems(shard: ReplayedGroup, index: int) -> Iterator[str]:
    disputes = shard.rows(_DISPUTES, index)
    refunds = shard.rows(_REFUNDS, index)
    payments = shard.rows("SELECT due FROM payments WHERE log_index = ?", index)
    if not payments:
        yield "has a dispute, but no payment"
    lost = sum(amount for amount, status in disputes if status == "lost")
    settled = sum(amount for amount, _, failure in refunds if failure == DISPUTE_LOST)
    if settled > lost:
        yield f"has refunds of {settled} settled by disputes, but lost only {lost}"
    # This includes the refunds that staff have marked as settled.
    covered = sum(
        amount
        for amount, status, failure in refunds
        if status == "done" and is_dispute(failure)
    )
    is_disputed = lost > covered or any(status == "open" for _, status in disputes)
    is_due = payments == [(1,)] or any(status == "due" for _, status, _ in refunds)
    if is_disputed and is_due:
        yield "has a refund due, though the customer's bank may return that money"
