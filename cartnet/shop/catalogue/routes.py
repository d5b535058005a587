"""A balancer's routes for catalogue calls, served from its cache or forwarded."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.api.definitions import CALLS
from cartnet.shop.api.session_watch import SessionCheckedSubscription
from cartnet.shop.api.shared_read import SharedRead
from cartnet.shop.catalogue.cache_feed import CachedCatalogueFeed
from cartnet.shop.catalogue.results import Inventory, Items

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.shop.accounts.rights import RightsChecker
    from cartnet.shop.api.forwarder import Forwarder
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.catalogue.cache import CatalogueCache


class CatalogueRoutes:
    """Serves reads of the catalogue, and forwards changes to the inventory group.

    :ivar handlers: The handlers, by call name.
    :param catalogue: This balancer's cache of the catalogue.
    """

    def __init__(
        self,
        forwarder: Forwarder,
        rights: RightsChecker,
        catalogue: CatalogueCache,
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self._logger = logger
        self._forwarder = forwarder
        self._rights = rights
        self._catalogue = catalogue
        self._clock = clock
        # One feed for the public, and one for staff that includes hidden items.
        self._feeds = {
            each: CachedCatalogueFeed(catalogue, clock, hidden=each)
            for each in (False, True)
        }
        self._shared_reads = {
            each: SharedRead(clock, partial(self._read_items, each))
            for each in (False, True)
        }
        self.handlers: Mapping[str, Callable[[RequestContext], Awaitable[object]]] = {
            "get_inventory": self._get_inventory,
            "watch_inventory": self._watch_inventory,
            "get_item": self._get_item,
        }

    def stop(self) -> None:
        """End all subscriptions. This does not stop the catalogue cache."""
        for feed in self._feeds.values():
            feed.stop()

    async def _include_hidden(self, context: RequestContext) -> bool:
        """Return whether hidden items were requested; raise if the caller may not see
        them.
        """
        if context.args.all:
            session = context.request.session
            await self._rights.confirm(session, "catalogue", context.deadline)
        return bool(context.args.all)

    async def _get_inventory(self, context: RequestContext) -> object:
        hidden = await self._include_hidden(context)
        if context.request.stale and self._catalogue.ready:
            copy = self._catalogue.inventory(hidden=hidden)
            return {"revision": copy.revision, "items": copy.items, "stale": True}
        if context.request.stale:
            return await self._forwarder.forward(context, self._forwarder.inventory)
        # Concurrent callers share one read, because this response is the largest of
        # all.
        return await self._shared_reads[hidden].get(context.deadline)

    async def _read_items(self, hidden: bool, deadline: float) -> msgspec.Raw:
        return await self._forwarder.inventory.call(
            "get_inventory",
            {"all": True} if hidden else {},
            resend=True,
            deadline=deadline,
        )

    async def _get_item(self, context: RequestContext) -> object:
        await self._include_hidden(context)
        return await self._forwarder.forward(context, self._forwarder.inventory)

    async def _watch_inventory(self, context: RequestContext) -> WatchResult:
        from_revision = context.args.from_revision
        timeout_seconds = context.deadline - self._clock.seconds()
        feed = self._feeds[await self._include_hidden(context)]
        if not await self._catalogue.wait_until_ready(self._clock, context.deadline):
            raise ApiError(
                "unavailable",
                "the catalogue has not been loaded from the inventory yet: try "
                "again later",
            )
        if from_revision is not None and from_revision > self._catalogue.revision:
            await self._catch_up(context)
        if not context.args.all:
            return WatchResult(lambda sink: feed.subscribe(from_revision, sink))

        async def confirm() -> None:
            deadline = self._clock.seconds() + timeout_seconds
            try:
                await self._rights.confirm(
                    context.request.session, "catalogue", deadline
                )
            except ApiError as error:
                # Ignore other errors, so that the watch survives an outage like a
                # public one.
                if error.code in ("unauthenticated", "forbidden"):
                    raise

        return WatchResult(
            lambda sink: SessionCheckedSubscription(
                sink,
                feed.subscribe(from_revision, sink),
                confirm,
                self._clock,
                self._logger,
            )
        )

    async def _catch_up(self, context: RequestContext) -> None:
        """Refresh the cache, because a subscriber has a newer revision."""
        try:
            response = await self._shared_reads[True].get(context.deadline)
        except ApiError:
            return  # The subscriber then gets the full catalogue from the cache.
        self._catalogue.advance(msgspec.json.decode(response, type=Inventory))

    async def _forward_staff_call(self, context: RequestContext) -> object:
        inventory, session = self._forwarder.inventory, context.request.session
        if self._rights.is_inventory_session(session):
            # The inventory checks the rights of its own sessions and API tokens.
            return await self._forwarder.forward(context, inventory, write=True)
        try:
            by = await self._rights.confirm(session, "catalogue", context.deadline)
        except ApiError as error:
            if error.code == "forbidden":
                message = "changing items requires the staff right 'catalogue'"
                raise ApiError("forbidden", message) from None
            raise
        return await self._forwarder.forward_as_staff(context, inventory, by)

    async def forward(self, context: RequestContext) -> object:
        """Forward a staff call, then read the catalogue if the response needs it."""
        response = await self._forward_staff_call(context)
        if CALLS[context.request.call].response is not Items:
            return response
        try:
            # Concurrent changes share one read.
            return await self._shared_reads[True].get(context.deadline)
        except ApiError as error:
            raise ApiError(
                "timeout",
                "the change was applied, but the updated inventory could not "
                "be read: call get_inventory",
            ) from error
