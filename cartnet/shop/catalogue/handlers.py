"""The inventory's handlers for reading and changing items."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, TypeVar

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.replication.objects.group import FORMING, group_id, time_at
from cartnet.replication.replica.interfaces import Watching
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts import staff_rules
from cartnet.shop.api.definitions import writes_via
from cartnet.shop.api.session_watch import Guarded
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.feed import Feed
from cartnet.shop.machines import inventory
from cartnet.shop.machines.inventory_commands import (
    DETAILS,
    ChangeItem,
    PutItem,
    SetStock,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Answering
    from cartnet.shop.api.request_context import Asked, Method
    from cartnet.shop.machines.commands import Command
    from cartnet.shop.machines.results import DescribedItem

T = TypeVar("T")


class ItemCalls:
    """Handles catalogue calls. Any replica can serve ``watch_inventory``.

    :ivar public: The handlers that any client may call, by call name.
    :ivar internal: The handlers that only the cluster's processes may call.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    answering: Answering
    """Set by the owner after construction, because it is built from these handlers."""

    def __init__(
        self,
        store: Store,
        seams: Seams,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
    ) -> None:
        self._logger = logger
        # One feed for the public, and one for staff that includes hidden items.
        self._feeds = {
            each: Feed(store, seams.clock, request_timeout, logger, broken, hidden=each)
            for each in (False, True)
        }
        self.public: Mapping[str, Method] = {
            "get_inventory": self._get_inventory,
            "get_item": self._get_item,
            "watch_inventory": self._watch_inventory,
        }
        self.internal: Mapping[str, Method] = {
            "find_item": self._find_item,
            "list_items": self._list_items,
            **dict.fromkeys(writes_via("catalogue"), self._operate),
            "set_stock": self._set_stock,
        }

    def applied(self) -> None:
        """Notify the feeds that entries were applied."""
        for feed in self._feeds.values():
            feed.applied()

    def stop(self) -> None:
        """End all watches."""
        for feed in self._feeds.values():
            feed.stop()

    async def _get_inventory(self, asked: Asked) -> object:
        hidden = await self._sees_hidden(asked)
        query = partial(inventory.items, hidden=hidden)
        return await self.answering.shown(asked, once_formed(query))

    async def _watch_inventory(self, asked: Asked) -> object:
        from_revision = asked.args.from_revision
        feed = self._feeds[await self._sees_hidden(asked)]
        if not asked.args.all or asked.caller.trusted:
            return Watching(lambda sink: feed.subscribe(from_revision, sink))

        async def confirm() -> None:
            # A stale read is enough, and also works on a follower. The replica applies
            # a token's removal before any later change to an item.
            await self.answering.store.read(self._check_right(asked), stale=True)

        clock = self.answering.seams.clock
        return Watching(
            lambda sink: Guarded(
                sink, feed.subscribe(from_revision, sink), confirm, clock, self._logger
            )
        )

    async def _sees_hidden(self, asked: Asked) -> bool:
        """Return whether hidden items were requested. Raise if the caller may not see
        them.
        """
        if asked.args.all and not asked.caller.trusted:
            await self._confirm(asked)
        return bool(asked.args.all)

    async def _confirm(self, asked: Asked) -> None:
        """Raise unless the caller has the right ``catalogue``."""
        await self.answering.read_now(asked, self._check_right(asked))

    def _check_right(self, asked: Asked) -> Callable[[Tables], None]:
        """Return a query that raises unless the caller has the right ``catalogue``."""
        session, now = self.answering.session(asked), self.answering.store.now()

        def query(tables: Tables) -> None:
            found = staff_rules.find(tables, session, time_at(tables, now))
            if found is None:
                accounts.UNAUTHENTICATED.raise_()
            if "catalogue" not in found.rights:
                staff_rules.FORBIDDEN.raise_()

        return query

    async def _find_item(self, asked: Asked) -> object:
        item = asked.args.item
        found = await self.answering.read(
            asked, once_formed(lambda tables: inventory.find(tables, item))
        )
        return {"item": None if found is None or found.hidden else found}

    async def _get_item(self, asked: Asked) -> object:
        item, hidden = asked.args.item, await self._sees_hidden(asked)

        def query(tables: Tables) -> DescribedItem:
            found = inventory.find(tables, item)
            if found is None or (found.hidden and not hidden):
                inventory.ITEM_UNKNOWN.raise_()
            return catalogue.described(tables, found)

        return await self.answering.shown(asked, once_formed(query))

    async def _list_items(self, asked: Asked) -> object:
        if asked.args.by is None:
            await self._confirm(asked)
        after = asked.args.after
        return await self.answering.read_now(
            asked,
            once_formed(
                lambda tables: catalogue.listing(tables, after, ORDERS_PAGE_BYTES_MAX)
            ),
        )

    async def _operate(self, asked: Asked) -> object:
        """Propose the catalogue command that the call's definition specifies."""
        session = None
        # Only the cluster's processes can make these calls. A call without a session is
        # either a reset from the admin line, or comes from a balancer that has checked
        # the rights of `by`.
        resets = asked.request.call == "reset_inventory"
        if asked.request.session is not None or not (resets or asked.args.by):
            session = self.answering.session(asked)
        command = self.answering.command(asked, session)
        if self.answering.store.version < versions.DESCRIBED:
            _refuse_details(command)
        return await self.answering.propose(command, asked.deadline)

    async def _set_stock(self, asked: Asked) -> object:
        if asked.request.session is not None:
            raise Refused("forbidden", "set_stock is the admin line's own")
        return await self.answering.propose(
            SetStock(item=asked.args.item, stock=asked.args.stock), asked.deadline
        )


def once_formed(query: Callable[[Tables], T]) -> Callable[[Tables], T]:
    """Wrap a query so that it fails until the group has been initialised."""

    def read(tables: Tables) -> T:
        if group_id(tables) is None:
            FORMING.raise_()
        return query(tables)

    return read


def _refuse_details(command: Command) -> None:
    """Reject item fields that a follower on an older release could not apply."""
    if isinstance(command, PutItem | ChangeItem) and any(
        getattr(command, name) is not None for name in (*DETAILS, "by")
    ):
        raise Refused(
            "unavailable",
            "the inventory is still being upgraded: an item has no more than a name, a"
            " price and a stock until that is done",
        )
