"""Checks guarantee W1, about customers who withdraw from a purchase.

Each of them gets an acknowledgement by mail, or that mail is listed as undelivered.
"""

from collections.abc import Sequence
from typing import Final

from cartnet.ops.output import count
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup

_UNACKNOWLEDGED: Final = (
    "SELECT w.withdrawal, w.mail_problem, t.task IS NOT NULL FROM withdrawals w"
    " LEFT JOIN withdrawal_tasks t ON t.withdrawal = w.withdrawal"
    " AND t.task = 'acknowledge' WHERE w.acknowledged_at IS NULL ORDER BY w.withdrawal"
)


def check(shards: Sequence[ReplayedGroup], section: ReportSection) -> None:
    """Check that each unsent acknowledgement is queued, or has a recorded failure."""
    stored = 0
    for shard in shards:
        with section.reading(f"{shard.name}: its withdrawals"):
            stored += shard.rows("SELECT COUNT(*) FROM withdrawals")[0][0]
            for withdrawal, problem, is_due in shard.rows(_UNACKNOWLEDGED):
                subject = f"{shard.name}: withdrawal {withdrawal} is not acknowledged"
                if problem is not None:
                    section.notes.append(f"{subject}: {problem}")
                elif not is_due:
                    section.problems.append(f"{subject}, and no mail is due or failed")
    section.summary = count(stored, "withdrawal")
