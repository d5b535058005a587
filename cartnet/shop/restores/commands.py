"""Log commands for the review of a restore. None needs an idempotency key."""

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.restore_reviews import RestoreReviewRow


class FinishRestoreReview(Command, frozen=True, tag="finish_restore_review"):
    """End the inventory's review, if it has one."""

    locks = (Lock.BOOKS,)


class ReportRecovery(Command, frozen=True, tag="report_recovery"):
    """Make the inventory's review cover a recovered shard's, or begin one that does."""

    locks = (Lock.BOOKS,)

    review: RestoreReviewRow


class ReviewInterruption(Command, frozen=True, tag="review_interruption"):
    """Keep a shard's unpaid orders from expiring after a long interruption.

    The shard cannot wait for the inventory's review, which would arrive too late.

    :ivar last_run: The Unix time at which the shop last ran on this data.
    """

    since = versions.V16
    locks = (Lock.BOOKS, Lock.UNPAID_ORDERS)

    last_run: int


class FollowRestoreReview(Command, frozen=True, tag="follow_restore_review"):
    """Copy the inventory's review to a shard, and hold or release its unpaid orders.

    :ivar reported: The ``began_at`` of the shard's own review, if ``review`` covers it.
    """

    locks = (Lock.BOOKS, Lock.UNPAID_ORDERS)

    review: RestoreReviewRow
    reported: int | None = None
