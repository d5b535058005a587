"""A balancer's routes for catalogue calls, served from its cache or forwarded."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import Refused
from cartnet.replication.replica.interfaces import Watching
from cartnet.shop.api.definitions import CALLS
from cartnet.shop.api.responses import Items
from cartnet.shop.api.session_watch import Guarded
from cartnet.shop.api.shared_read import SharedRead
from cartnet.shop.catalogue.cache_feed import CatalogueFeed
from cartnet.shop.machines.results import Inventory

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.shop.accounts.rights import Rights
    from cartnet.shop.api.forwarder import Routing
    from cartnet.shop.api.request_context import Asked
    from cartnet.shop.catalogue.cache import Catalogue


class CatalogueRoutes:
    """Serves reads of the catalogue, and forwards changes to the inventory.

    :ivar methods: The handlers, by call name.
    :param catalogue: This balancer's cache of the catalogue.
    """

    def __init__(
        self,
        routing: Routing,
        rights: Rights,
        catalogue: Catalogue,
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self._logger = logger
        self._routing = routing
        self._rights = rights
        self._catalogue = catalogue
        self._clock = clock
        # One feed for the public, and one for staff that includes hidden items.
        self._feeds = {
            each: CatalogueFeed(catalogue, clock, hidden=each) for each in (False, True)
        }
        self._items = {
            each: SharedRead(clock, partial(self._read_items, each))
            for each in (False, True)
        }
        self.methods: Mapping[str, Callable[[Asked], Awaitable[object]]] = {
            "get_inventory": self._get_inventory,
            "watch_inventory": self._watch_inventory,
            "get_item": self._get_item,
        }

    def stop(self) -> None:
        """End all watches. The cache is stopped by its owner."""
        for feed in self._feeds.values():
            feed.stop()

    async def _sees_hidden(self, asked: Asked) -> bool:
        """Return whether hidden items were requested. Raise if the caller may not see
        them.
        """
        if asked.args.all:
            session = asked.request.session
            await self._rights.confirm(session, "catalogue", asked.deadline)
        return bool(asked.args.all)

    async def _get_inventory(self, asked: Asked) -> object:
        hidden = await self._sees_hidden(asked)
        if asked.request.stale and self._catalogue.ready:
            copy = self._catalogue.inventory(hidden=hidden)
            return {"revision": copy.revision, "items": copy.items, "stale": True}
        if asked.request.stale:
            return await self._routing.forward(asked, self._routing.inventory)
        # Concurrent callers share one read, because this response is the largest of
        # all.
        return await self._items[hidden].ask(asked.deadline)

    async def _read_items(self, hidden: bool, deadline: float) -> msgspec.Raw:
        return await self._routing.inventory.call(
            "get_inventory",
            {"all": True} if hidden else {},
            resend=True,
            deadline=deadline,
        )

    async def _get_item(self, asked: Asked) -> object:
        await self._sees_hidden(asked)
        return await self._routing.forward(asked, self._routing.inventory)

    async def _watch_inventory(self, asked: Asked) -> Watching:
        from_revision = asked.args.from_revision
        patience = asked.deadline - self._clock.seconds()
        feed = self._feeds[await self._sees_hidden(asked)]
        if not await self._catalogue.wait_until_ready(self._clock, asked.deadline):
            raise Refused("unavailable", "the inventory has not been heard of yet")
        if from_revision is not None and from_revision > self._catalogue.revision:
            await self._catch_up(asked)
        if not asked.args.all:
            return Watching(lambda sink: feed.subscribe(sink, from_revision))

        async def confirm() -> None:
            deadline = self._clock.seconds() + patience
            try:
                await self._rights.confirm(asked.request.session, "catalogue", deadline)
            except Refused as refused:
                # Ignore other errors, so that the watch survives an outage like a
                # public one.
                if refused.code in ("unauthenticated", "forbidden"):
                    raise

        return Watching(
            lambda sink: Guarded(
                sink,
                feed.subscribe(sink, from_revision),
                confirm,
                self._clock,
                self._logger,
            )
        )

    async def _catch_up(self, asked: Asked) -> None:
        """Refresh the cache from the inventory, because a subscriber has a newer
        revision.
        """
        try:
            answer = await self._items[True].ask(asked.deadline)
        except Refused:
            return  # The subscriber then gets the full catalogue from the cache.
        self._catalogue.advance(msgspec.json.decode(answer, type=Inventory))

    async def _change(self, asked: Asked) -> object:
        """Forward a staff call to the inventory."""
        inventory, session = self._routing.inventory, asked.request.session
        if self._rights.concern(session):
            # The inventory checks the rights of its own sessions and API tokens.
            return await self._routing.forward(asked, inventory, write=True)
        try:
            by = await self._rights.confirm(session, "catalogue", asked.deadline)
        except Refused as refused:
            if refused.code == "forbidden":
                only = "only the operator may change the inventory"
                raise Refused("forbidden", only) from None
            raise
        return await self._routing.vouch(asked, inventory, by)

    async def pass_on(self, asked: Asked) -> object:
        """Forward a staff call, then read the catalogue if the response needs it."""
        answer = await self._change(asked)
        if CALLS[asked.request.call].answer is not Items:
            return answer
        try:
            # Concurrent changes share one read.
            return await self._items[True].ask(asked.deadline)
        except Refused as refused:
            raise Refused(
                "timeout",
                "the change is made, but what the inventory is now could not be read:"
                " get_inventory shows it",
            ) from refused
