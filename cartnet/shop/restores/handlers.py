"""The handlers of the internal calls about the review of a restore."""

from collections.abc import Callable
from functools import partial

from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.apps.machine import list_apps
from cartnet.shop.accounts.staff_rules import list_staff, list_tokens
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.restores import calls, rules
from cartnet.shop.restores.commands import FollowRestoreReview
from cartnet.shop.restores.results import Access, StoredRestoreReview


class RestoreReviewReader:
    """Returns the inventory's review while it is open."""

    def __init__(
        self, dispatcher: Dispatcher, list_webhooks: Callable[[Tables], list[str]]
    ) -> None:
        self._dispatcher = dispatcher
        self._list_webhooks = list_webhooks
        dispatcher.serve(calls.READ_RESTORE_REVIEW, self._read)

    async def _read(self, context: RequestContext) -> StoredRestoreReview:
        return await self._dispatcher.read_linearizable(context, self._find_open)

    def _find_open(self, tables: Tables) -> StoredRestoreReview:
        review, now = rules.latest(tables), self._dispatcher.store.now()
        if review is None or not review.is_open(now):
            return StoredRestoreReview(None)
        tokens = list_tokens(tables, time_at(tables, now)).tokens
        access = (
            *(Access("staff", each.user) for each in list_staff(tables).staff),
            *(Access("token", each.name) for each in tokens),
            *(Access("app", each.name) for each in list_apps(tables).apps),
            *(Access("webhook", each) for each in self._list_webhooks(tables)),
        )
        return StoredRestoreReview(review, access)


class RestoreReviewFollower:
    """Updates a shard's review from the inventory's, and returns any unreported one."""

    def __init__(self, dispatcher: Dispatcher, coordinator: Coordinator) -> None:
        """:param coordinator: Cancels the orders that are not paid in time."""
        self._dispatcher = dispatcher
        self._coordinator = coordinator
        self._scanned: object = None
        dispatcher.serve(calls.FOLLOW_RESTORE_REVIEW, self._follow)

    async def _follow(
        self, context: RequestContext[calls.FollowRestoreReviewArgs]
    ) -> StoredRestoreReview:
        dispatcher, args = self._dispatcher, context.args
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
        return StoredRestoreReview(own if own and own.is_unreported else None)
