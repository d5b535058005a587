"""A balancer's routes for order calls. Staff calls can span all shards."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any, Final, Protocol

import msgspec
from msgspec.structs import replace
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.identity import GET_ACCOUNT
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.api.session_watch import SessionCheckedSubscription
from cartnet.shop.orders import calls, packing, views
from cartnet.shop.orders.feed import OrderFeed, OrderSubscription
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.merged_pages import Page, merge_pages, read_in_shares
from cartnet.shop.orders.missing_state import add_state
from cartnet.shop.orders.results import Order, PlacedOrder, as_placed
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.refunds import calls as refund_calls
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import OPERATOR, is_guest
from cartnet.shop.shards.probe import is_response


class _AboutOrder(Protocol):
    """The arguments of a call that goes to an order's shard."""

    @property
    def order(self) -> str: ...


_PAGE: Final = msgspec.json.Decoder(Page)

_SLOW_FILTERS: Final = {"text", "buyer", "exchange_problem", "user"}
"""The filters with which a shard may need several attempts or an alias for one page."""

_PACKER_ARGUMENTS: Final = {
    *("status", "delivery", "on_hold", "numbers", "shipping_method", "text", "exact"),
    *("since", "until", "limit", "before", "partial"),
    *("order", "tracking", "another_parcel", "complete"),
}
"""The arguments that a packer may give. Any other is forbidden, so a new one is too."""


class OrderRoutes:
    """Routes order calls to the order's shard, and checks staff rights."""

    def __init__(
        self,
        routes: Routes,
        ids: ShardIds,
        feed: OrderFeed,
        environment: Environment,
        logger: Logger,
    ) -> None:
        self._forwarder = routes.forwarder
        self._rights = routes.rights
        self._require_right = routes.require_right
        self._feed = feed
        self._clock = environment.clock
        self._real_clock = environment.real_clock
        self._logger = logger
        self._ids = ids
        routes.add_default("order", self._forward)
        routes.add(calls.GET_ORDER, self._get)
        routes.add(calls.VIEW_ORDER, self._view)
        routes.add(calls.CANCEL_ORDER, self._cancel)
        routes.add(refund_calls.REFUND_ORDER, self._refund)
        routes.add(calls.FIND_ORDERS, self._find)
        routes.add(calls.WATCH_ORDERS, self._watch)
        routes.add(calls.LIST_ORDER_EVENTS, self._list_events)
        routes.add_for_packers(calls.FIND_ORDERS, self._find_for_packer)
        routes.add_for_packers(calls.GET_ORDER, self._get_for_packer)
        routes.add_for_packers(calls.MARK_ORDER, self._forward_for_packer)
        routes.add_for_packers(calls.SHIP_ORDER, self._forward_for_packer)

    async def _get(self, context: RequestContext[calls.GetOrderArgs]) -> msgspec.Raw:
        if self._rights.is_inventory_session(context.request.session):
            await self._require_right(context)
        else:
            own = self._forwarder.shard_of(context.request)
            try:
                return await self._forwarder.forward(context, own)
            except ApiError as error:
                if error.code != "not_found" or not await self._has_right(context):
                    raise
        order = context.args.order
        return (await self._look_up(order, context))[1]

    async def _view(self, context: RequestContext[calls.ViewOrderArgs]) -> msgspec.Raw:
        """Return an order to a caller who has the secret of its private link."""
        request, deadline = context.request, context.deadline
        shard = await self._ids.of_order(context.args.order, deadline)
        return await shard.call(
            request.call, request.args, resend=True, deadline=deadline
        )

    async def _cancel(
        self, context: RequestContext[calls.CancelOrderArgs]
    ) -> Response[PlacedOrder]:
        is_inventory_session = self._rights.is_inventory_session(
            context.request.session
        )
        # With `to_cart`, even staff count as customers, so that they can move only
        # their own orders back to the cart.
        if not context.args.to_cart and (
            is_inventory_session or await self._has_right(context)
        ):
            # Send false for shards without `versions.IMPLIED_ORDER_CHECKS`.
            args = replace(context.args, returned=bool(context.args.returned))
            return await self._forward(replace(context, args=args))
        shard = self._forwarder.shard_of(context.request)
        return await self._forwarder.forward(context, shard, write=True)

    async def _refund(
        self, context: RequestContext[refund_calls.RefundOrderArgs]
    ) -> Response[PlacedOrder]:
        if context.request.key is None:
            await self._require_right(context)
            raise ApiError(
                "bad_request",
                "refund_order requires an idempotency key, so that a retry cannot"
                " refund twice: send key, or the header Idempotency-Key",
            )
        return await self._forward(context)

    async def _forward(
        self, context: RequestContext[_AboutOrder]
    ) -> Response[PlacedOrder]:
        """Check the caller's right, then forward the call to the order's shard."""
        staff = await self._require_right(context)
        shard, _ = await self._look_up(context.args.order, context)
        response = await self._forwarder.forward_as_staff(context, shard, staff.user)
        if "orders" in staff.rights:
            return response
        return as_placed(views.for_payments(msgspec.json.decode(response, type=Order)))

    async def _has_right(self, context: RequestContext) -> bool:
        """Return whether a customer also has the staff right for this call."""
        try:
            await self._require_right(context)
        except ApiError as error:
            if error.code == "forbidden":
                return False
            raise
        return True

    async def _look_up(
        self, order: str, context: RequestContext
    ) -> tuple[Client, msgspec.Raw]:
        """Return the shard that holds an order, and the order."""
        shard = await self._ids.of_order(order, context.deadline)
        call = calls.GET_ORDER(order=order)
        found = await send_raw(shard.call, call, resend=True, deadline=context.deadline)
        return shard, found

    # --- Packers ---------------------------------------------------------------------

    async def _find_for_packer(
        self, context: RequestContext[calls.FindOrders], _: str
    ) -> msgspec.Raw:
        return await self._search(_as_packer(context))

    async def _get_for_packer(
        self, context: RequestContext[calls.GetOrderArgs], _: str
    ) -> Order:
        """Look an order up by a search, which alone decides what a packer may read."""
        order, deadline = context.args.order, context.deadline
        search = calls.FIND_ORDERS(text=order, exact=True, as_packer=True)
        with _explaining_absence():
            shard = await self._ids.of_order(order, deadline)
            page = await send(shard.call, search, resend=True, deadline=deadline)
            found = [each for each in page.orders if each.id == order]
            if not found:
                UNKNOWN.raise_()
            # The view adds the state, if the shard lacks `versions.ORDER_STATE`.
            return found[0] if found[0].state else views.for_packing(found[0])

    async def _forward_for_packer(
        self,
        context: RequestContext[calls.MarkOrderArgs | calls.ShipOrderArgs],
        packer: str,
    ) -> msgspec.Raw:
        limited = _as_packer(context)
        with _explaining_absence():
            shard = await self._ids.of_order(context.args.order, context.deadline)
            return await self._forwarder.forward_as_staff(limited, shard, packer)

    # --- Calls that span all shards --------------------------------------------------

    async def _find(self, context: RequestContext[calls.FindOrders]) -> msgspec.Raw:
        await self._require_right(context)
        return await self._search(context)

    async def _search(self, context: RequestContext[calls.FindOrders]) -> msgspec.Raw:
        filters = msgspec.to_builtins(context.args)
        if "user" in filters:
            filters["user"] = _canonical_or_unchanged(filters["user"])
        is_partial = filters.pop("partial", False)
        find = self._find_if_up if is_partial else _find_in
        shards = await self._forwarder.shards.all(context.deadline)
        deadline = context.deadline
        pages: list[Page | None]
        is_long = context.args.limit > calls.ORDERS_PER_PAGE_DEFAULT
        if is_partial or not is_long or filters.keys() & _SLOW_FILTERS:
            pages = await gather(find(shard, filters, deadline) for shard in shards)
        else:
            pages = [*await _find_in_shares(shards, filters, context)]
        if "user" in filters and not is_guest(filters["user"]):
            # On its other shards, an account's orders belong to its alias.
            up = [shard for shard, page in zip(shards, pages, strict=True) if page]
            aliases = await _find_aliases(up, filters["user"], deadline)
            for at, shard in enumerate(shards):
                if pages[at] and (alias := aliases.get(shard.group.name)):
                    pages[at] = await find(shard, filters | {"user": alias}, deadline)
        missing = [
            shard.group.name
            for shard, page in zip(shards, pages, strict=True)
            if page is None
        ]
        if len(missing) == len(shards):
            raise ApiError("unavailable", "no shard is responding: try again later")
        orders, last = merge_pages([page for page in pages if page], context.args.limit)
        merged: dict[str, object] = {"orders": orders, "next": last and str(last)}
        return _encode({**merged, "missing_shards": missing} if missing else merged)

    async def _find_if_up(
        self, shard: Client, filters: dict[str, Any], deadline: float
    ) -> Page | None:
        """Search a shard, or return None if it does not respond."""
        probe = self._forwarder.probe
        if probe is not None and not await probe.responds(shard.group.name, deadline):
            return None
        try:
            return await _find_in(shard, filters, deadline)
        except ApiError as error:
            if is_response(error):
                raise
            return None

    async def _watch(
        self, context: RequestContext[calls.WatchOrdersArgs]
    ) -> WatchResult:
        await self._require_right(context)
        after = context.args.after
        # Read once, so that an invalid cursor fails before the watch starts.
        await self._feed.read(after, 1, context.deadline)

        timeout_seconds = context.deadline - self._clock.seconds()

        async def confirm() -> None:
            session, deadline = (
                context.request.session,
                self._clock.seconds() + timeout_seconds,
            )
            await self._rights.confirm(session, "orders", deadline)

        return WatchResult(
            lambda sink: SessionCheckedSubscription(
                sink,
                OrderSubscription(self._feed, after, sink, self._logger),
                confirm,
                self._real_clock,
                self._logger,
            )
        )

    async def _list_events(
        self, context: RequestContext[calls.ListOrderEventsArgs]
    ) -> msgspec.Raw:
        await self._require_right(context)
        args = context.args
        events = await self._feed.read(args.after, args.limit, context.deadline)
        return _encode({"events": events})


def _as_packer[A: Arguments](context: RequestContext[A]) -> RequestContext[A]:
    """Check a packer's arguments, and add the one that makes a shard limit the call."""
    if others := msgspec.to_builtins(context.args).keys() - _PACKER_ARGUMENTS:
        raise ApiError(
            "forbidden", f"The argument {min(others)} needs the permission Orders."
        )
    return replace(context, args=replace(context.args, as_packer=True))


@contextmanager
def _explaining_absence() -> Iterator[None]:
    """Reword ``not_found`` for a packer, who may hold a cancelled order's parcel."""
    try:
        yield
    except ApiError as error:
        if error.code != "not_found":
            raise
        raise ApiError("not_found", packing.ABSENT) from None


def _encode(response: dict[str, object]) -> msgspec.Raw:
    """Encode a response whose orders are still the shards' raw JSON."""
    return msgspec.Raw(msgspec.json.encode(response))


async def _find_in(shard: Client, filters: dict[str, Any], deadline: float) -> Page:
    search = calls.FIND_ORDERS(**filters)
    found = await send_raw(shard.call, search, resend=True, deadline=deadline)
    page = _PAGE.decode(found)
    return Page([*map(add_state, page.orders)], page.next)


async def _find_in_shares(
    shards: Sequence[Client],
    filters: dict[str, Any],
    context: RequestContext[calls.FindOrders],
) -> list[Page]:
    async def read(shard: Client, limit: int, before: str | None) -> Page:
        part = filters | {"limit": limit, "before": before}
        return await _find_in(shard, part, context.deadline)

    return await read_in_shares(read, shards, context.args.limit, context.args.before)


async def _find_aliases(
    shards: list[Client], username: str, deadline: float
) -> dict[str, str | None]:
    """Return an account's alias on each of its other shards, if a shard has it."""

    async def ask(shard: Client) -> dict[str, str | None]:
        call = GET_ACCOUNT(user=username, by=OPERATOR)
        try:
            account = await send(shard.call, call, resend=True, deadline=deadline)
        except ApiError as error:
            if error.code != "not_found":
                raise
            return {}
        return dict.fromkeys(account.other_shards, account.alias)

    return next(filter(None, await gather(map(ask, shards))), {})


def _canonical_or_unchanged(username: str) -> str:
    try:
        return canonical_username(username)
    except ValueError:
        return username  # An invalid name matches no order.
