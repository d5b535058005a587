"""A balancer's routes for order calls. Staff calls can span all shards."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec
from twisted.internet.defer import FirstError, gatherResults

from cartnet.base.errors import Refused
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.replication.replica.interfaces import Watching
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.definitions import CALLS
from cartnet.shop.api.field_types import GroupId, has_form
from cartnet.shop.api.session_watch import Guarded
from cartnet.shop.machines.results import Order
from cartnet.shop.orders import views
from cartnet.shop.orders.feed import OrderFeed, Subscription
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.search import Mark

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.accounts.rights import Rights, Staff
    from cartnet.shop.api.forwarder import Routing
    from cartnet.shop.api.request_context import Asked
    from cartnet.shop.orders.shard_ids import ShardIds


class _Placed(msgspec.Struct):
    """The fields that determine an order's position in search results."""

    id: str
    placed_at: int | None


class _Page(msgspec.Struct):
    orders: list[msgspec.Raw]
    next: str | None


_PAGE: Final = msgspec.json.Decoder(_Page)
_PLACED: Final = msgspec.json.Decoder(_Placed)


class OrderRoutes:
    """Routes order calls to the order's shard, and checks staff rights.

    :ivar methods: The handlers, by call name.
    """

    def __init__(
        self,
        routing: Routing,
        ids: ShardIds,
        rights: Rights,
        feed: OrderFeed,
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self._routing = routing
        self._rights = rights
        self._feed = feed
        self._clock = clock
        self._logger = logger
        self._ids = ids
        self.methods: Mapping[str, Callable[[Asked], Awaitable[object]]] = {
            "get_order": self._get,
            "view_order": self._view,
            "cancel_order": self._cancel,
            "find_orders": self._find,
            "watch_orders": self._watch,
            "list_order_events": self._list_events,
        }

    async def _get(self, asked: Asked) -> object:
        if self._rights.concern(asked.request.session):
            await self._confirm(asked)
        else:
            own = self._routing.shard_of(asked.request)
            try:
                return await self._routing.forward(asked, own)
            except Refused as refused:
                if refused.code != "not_found" or not await self._is_staffs(asked):
                    raise
        order = asked.args.order
        return (await self._look_up(order, asked))[1]

    async def _view(self, asked: Asked) -> object:
        """Return an order to a caller who has the secret of its private link."""
        shard = await self._shard_of(asked.args.order, asked)
        return await shard.call(
            "view_order", asked.request.args, resend=True, deadline=asked.deadline
        )

    async def _cancel(self, asked: Asked) -> object:
        concerned = self._rights.concern(asked.request.session)
        if concerned or await self._is_staffs(asked):
            return await self.pass_on(asked)
        shard = self._routing.shard_of(asked.request)
        return await self._routing.forward(asked, shard, write=True)

    async def pass_on(self, asked: Asked) -> object:
        """Check the caller's right, then forward the call to the order's shard."""
        staff = await self._confirm(asked)
        shard, _ = await self._look_up(asked.args.order, asked)
        answer = await self._routing.vouch(asked, shard, staff.user)
        if "orders" in staff.rights:
            return answer
        return views.for_payments(msgspec.json.decode(answer, type=Order))

    async def _is_staffs(self, asked: Asked) -> bool:
        """Return whether a customer also has the staff right for this call."""
        try:
            await self._confirm(asked)
        except Refused as refused:
            if refused.code == "forbidden":
                return False
            raise
        return True

    async def _confirm(self, asked: Asked) -> Staff:
        right = CALLS[asked.request.call].right
        assert right is not None, "staff needs one for each of these"
        return await self._rights.require(asked.request.session, right, asked.deadline)

    async def _look_up(self, order: str, asked: Asked) -> tuple[Client, msgspec.Raw]:
        """Return the shard that holds an order, and the order."""
        shard = await self._shard_of(order, asked)
        found = await shard.call(
            "get_order", {"order": order}, resend=True, deadline=asked.deadline
        )
        return shard, found

    async def _shard_of(self, order: str, asked: Asked) -> Client:
        group_id = order.rpartition("-")[0]
        known = has_form(group_id, GroupId)
        shard = await self._ids.find(group_id, asked.deadline) if known else None
        if shard is None:
            raise UNKNOWN.refused()
        return shard

    # --- Calls that span all shards --------------------------------------------------

    async def _find(self, asked: Asked) -> object:
        await self._confirm(asked)
        wanted = msgspec.to_builtins(asked.args)
        if "user" in wanted:
            wanted["user"] = _folded(wanted["user"])
        asking = [
            shard.call("find_orders", wanted, resend=True, deadline=asked.deadline)
            for shard in self._routing.shards.values()
        ]
        try:
            answers = await gatherResults(asking, consumeErrors=True)
        except FirstError as first:
            first.subFailure.raiseException()
        return _merged([_PAGE.decode(each) for each in answers], asked.args.limit)

    async def _watch(self, asked: Asked) -> Watching:
        await self._confirm(asked)
        after = asked.args.after
        # Read once, so that an invalid cursor fails before the watch starts.
        await self._feed.read(after, 1, asked.deadline)

        patience = asked.deadline - self._clock.seconds()

        async def confirm() -> None:
            session, deadline = asked.request.session, self._clock.seconds() + patience
            await self._rights.confirm(session, "orders", deadline)

        return Watching(
            lambda sink: Guarded(
                sink,
                Subscription(self._feed, after, sink, self._logger),
                confirm,
                self._clock,
                self._logger,
            )
        )

    async def _list_events(self, asked: Asked) -> object:
        await self._confirm(asked)
        args = asked.args
        return {"events": await self._feed.read(args.after, args.limit, asked.deadline)}


def _merged(pages: list[_Page], limit: int) -> dict[str, object]:
    """Merge the shards' pages into one page, newest first."""
    # Stop at the newest `next` cursor. Beyond it, a shard may have orders that it has
    # not returned yet.
    through = max((Mark.read(page.next) for page in pages if page.next), default=None)
    marked = sorted(
        ((_mark(order), order) for page in pages for order in page.orders),
        key=lambda pair: pair[0],
        reverse=True,
    )
    merged: list[msgspec.Raw] = []
    last, room = None, ORDERS_PAGE_BYTES_MAX
    for mark, order in marked:
        room -= len(order) + 1
        if len(merged) == limit or (through and mark < through) or room < 0:
            break
        merged.append(order)
        last = mark
    more = through is not None or len(merged) < len(marked)
    return {"orders": merged, "next": str(last) if more and last else None}


def _mark(order: msgspec.Raw) -> Mark:
    placed = _PLACED.decode(order)
    return Mark.read(f"{placed.placed_at or 0}-{placed.id}")


def _folded(username: str) -> str:
    try:
        return canonical_username(username)
    except ValueError:
        return username  # An invalid name matches no order.
