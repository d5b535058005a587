"""API calls and their arguments for the review of a restore."""

from typing import Final

from cartnet.replication.objects.group import rehearsal
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.restores import queries
from cartnet.shop.restores.commands import FinishRestoreReview
from cartnet.shop.restores.results import (
    OpenRestoreReview,
    Rehearsal,
    ShardOrders,
    StoredRestoreReview,
)


class GetRestoreReviewArgs(Arguments, frozen=True):
    """Selects the parts of the review.

    :ivar with_orders: Whether to list and count the orders.
    """

    with_orders: bool = True


GET_RESTORE_REVIEW: Final = Call(
    "get_restore_review",
    GetRestoreReviewArgs,
    "staff",
    "Get the orders that staff should check after a restore. The right `orders` is"
    " enough too",
    OpenRestoreReview,
    http="GET /restore-review",
    right="payments",
    is_large=True,
    group="router",
)

FINISH_RESTORE_REVIEW: Final = Call(
    "finish_restore_review",
    NoArguments,
    "staff",
    "End the review of a restore, so that overdue unpaid orders expire again. Without"
    " a review, the call does nothing",
    http="POST /restore-review/finish",
    right="payments",
    group="inventory",
    command=FinishRestoreReview,
)


class FollowRestoreReviewArgs(Arguments, frozen=True):
    review: RestoreReviewRow | None = None
    reported: int | None = None


READ_RESTORE_REVIEW: Final = Call(
    "read_restore_review",
    NoArguments,
    "replica",
    response=StoredRestoreReview,
    group="inventory",
)

FOLLOW_RESTORE_REVIEW: Final = Call(
    "follow_restore_review",
    FollowRestoreReviewArgs,
    "replica",
    response=StoredRestoreReview,
    group="shard",
)

LIST_ORDERS_TO_REVIEW: Final = Call(
    "list_orders_to_review",
    NoArguments,
    "replica",
    response=ShardOrders,
    is_large=True,
    group="shard",
    query=queries.list_orders,
)

READ_REHEARSAL_ID: Final = Call(
    "read_rehearsal_id",
    NoArguments,
    "replica",
    response=Rehearsal,
    is_read=True,
    group="inventory",
    query=lambda tables, _: Rehearsal(rehearsal(tables)),
)

CALLS: Final = (
    GET_RESTORE_REVIEW,
    FINISH_RESTORE_REVIEW,
    READ_RESTORE_REVIEW,
    FOLLOW_RESTORE_REVIEW,
    LIST_ORDERS_TO_REVIEW,
    READ_REHEARSAL_ID,
)
