"""The inventory's tables for review requests. They hold no personal data."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored("review_request_cursors", "shard")
class RequestCursorRow(msgspec.Struct, frozen=True, gc=False):
    """The last ``shipped`` event of a shard that has been examined.

    Events are followed by their time, because on PostgreSQL their numbers can commit
    out of order, and after a restore they are used again.
    """

    shard: str
    shipped_at: int = 0
    order_index: int = 0


@stored(
    "review_requests",
    "order_id",
    indexes=("review_requests_due ON review_requests (shard, due_at)",),
)
class ReviewRequestRow(msgspec.Struct, frozen=True, gc=False):
    """A request that waits to be sent.

    :ivar due_at: The wall-clock time of the next attempt.
    """

    order_id: str
    shard: str
    queued_at: int
    due_at: int
