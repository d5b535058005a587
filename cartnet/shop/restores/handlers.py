"""The handlers of the internal calls about the review of a restore."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from cartnet.base import versions
from cartnet.shop.restores import calls, rules
from cartnet.shop.restores.commands import FollowRestoreReview
from cartnet.shop.restores.results import StoredReview

if TYPE_CHECKING:
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.checkout.coordinator import Coordinator


class ReviewReader:
    """Returns the inventory's review while it is open."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.READ_RESTORE_REVIEW, self._read)

    async def _read(self, context: RequestContext) -> StoredReview:
        review = await self._dispatcher.read_linearizable(context, rules.latest)
        is_open = review is not None and review.is_open(self._dispatcher.store.now())
        return StoredReview(review if is_open else None)


class ReviewFollower:
    """Updates a shard's review from the inventory's, and returns any unreported one."""

    def __init__(self, dispatcher: Dispatcher, coordinator: Coordinator) -> None:
        """:param coordinator: Cancels the orders that are not paid in time."""
        self._dispatcher = dispatcher
        self._coordinator = coordinator
        self._scanned: object = None
        dispatcher.serve(calls.FOLLOW_RESTORE_REVIEW, self._follow)

    async def _follow(
        self, context: RequestContext[calls.FollowRestoreReviewArgs]
    ) -> StoredReview:
        dispatcher, args = self._dispatcher, context.args
        if not versions.RESTORE_REVIEWS.is_available(dispatcher.store.version):
            return StoredReview(None)
        own = await dispatcher.read_linearizable(context, rules.latest)
        command = args.review and FollowRestoreReview(args.review, args.reported)
        has_unheld = partial(rules.has_unheld_orders, wall_time=dispatcher.store.now())
        if command and (
            rules.is_behind(own, command)
            or await dispatcher.store.read(has_unheld, stale=True)
        ):
            await dispatcher.propose(command, context.deadline)
            own = await dispatcher.read_linearizable(context, rules.latest)
        # Compare the rows, because a proposal that timed out may have moved deadlines.
        if own != self._scanned:
            self._scanned = own
            self._coordinator.rescan()
        return StoredReview(own if own and own.is_unreported else None)
