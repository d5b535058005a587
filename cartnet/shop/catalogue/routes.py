"""The catalogue as a balancer serves it: out of its copy, or by the inventory."""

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
    """Answers what is for sale, and passes the staff's changes on.

    :ivar methods: by call.

    :param catalogue: this balancer's copy of the inventory.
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
        # For everybody, and for the staff, which sees hidden items, too.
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
        """End the watches; the catalogue is its maker's affair."""
        for feed in self._feeds.values():
            feed.stop()

    async def _sees_hidden(self, asked: Asked) -> bool:
        """Say whether hidden items are asked for, by somebody who may see them."""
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
        # Shared, since the answer is the largest there is.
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
                # This watch outlasts an outage, as the public one does.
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
        """Bring the copy to where the inventory is: a watcher claims to be further."""
        try:
            answer = await self._items[True].ask(asked.deadline)
        except Refused:
            return  # The watcher gets what is known here, whole.
        self._catalogue.advance(msgspec.json.decode(answer, type=Inventory))

    async def _change(self, asked: Asked) -> object:
        """Have the inventory do what somebody of the staff asks for."""
        inventory, session = self._routing.inventory, asked.request.session
        if self._rights.concern(session):
            # Of these it knows itself what they may do.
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
        """Have the inventory do a call of the staff's; some answer with all items."""
        answer = await self._change(asked)
        if CALLS[asked.request.call].answer is not Items:
            return answer
        try:
            # One reading for all whose changes are made by then, as many as they are.
            return await self._items[True].ask(asked.deadline)
        except Refused as refused:
            raise Refused(
                "timeout",
                "the change is made, but what the inventory is now could not be read:"
                " get_inventory shows it",
            ) from refused
