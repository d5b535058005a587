"""The restore review's part of the state machines."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.restores import rules
from cartnet.shop.restores.commands import (
    FinishRestoreReview,
    FollowRestoreReview,
    ReportRecovery,
)


def _finish(tables: Tables, index: int, now: int, command: FinishRestoreReview) -> None:
    rules.finish(tables)


def _report(
    tables: Tables, index: int, now: int, command: ReportRecovery
) -> CommandResult:
    return rules.report_recovery(tables, now, command.review)


def _follow(tables: Tables, index: int, now: int, command: FollowRestoreReview) -> None:
    rules.follow(tables, now, command)


SHARD: Final = Part((RestoreReviewRow,), (_follow,))

INVENTORY: Final = Part((RestoreReviewRow,), (_finish, _report))
