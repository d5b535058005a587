"""The restore review's part of the state machines."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.restores import rules
from cartnet.shop.restores.commands import (
    FinishRestoreReview,
    FollowRestoreReview,
    ReportRecovery,
    ReviewInterruption,
)


def _finish(tables: Tables, index: int, now: int, command: FinishRestoreReview) -> None:
    rules.finish(tables)


def _report(
    tables: Tables, index: int, now: int, command: ReportRecovery
) -> CommandResult:
    return rules.report_recovery(tables, now, command.review)


def _follow(tables: Tables, index: int, now: int, command: FollowRestoreReview) -> None:
    rules.follow(tables, now, command)


def _review_interruption(
    tables: Tables, index: int, now: int, command: ReviewInterruption
) -> None:
    wall_time = group.to_wall_time(tables, now)
    review = rules.new_review(wall_time, command.last_run)
    review = replace(review, is_unreported=1, is_interruption=1)
    rules.begin_in_shard(tables, review, wall_time)


SHARD: Final = Part((RestoreReviewRow,), (_follow, _review_interruption))

INVENTORY: Final = Part((RestoreReviewRow,), (_finish, _report))
