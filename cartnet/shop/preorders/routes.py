"""A balancer's routes, which release the waiting orders or announce a delay to them."""

from collections.abc import Awaitable, Callable, Coroutine, Iterable
from functools import partial
from typing import Any, Final

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send_raw
from cartnet.shop.documents.days import date_at
from cartnet.shop.orders.calls import RELEASE_ORDER
from cartnet.shop.orders.tables import PREORDER_HOLDER
from cartnet.shop.preorders import calls
from cartnet.shop.preorders.calls import AnnouncedDelay, ReleasedPreorders
from cartnet.shop.preorders.notices import Notice, plan_notice
from cartnet.shop.preorders.queries import WaitingOrder, WaitingPart
from cartnet.shop.preorders.reads import (
    read_items,
    read_totals,
    read_uninformed,
    read_waiting,
)
from cartnet.shop.pricing.tax import home_of
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache

type CallFor = Callable[[str], BoundCall[object]]
"""Builds the call that changes the order with a given id."""


_CALLS_AT_ONCE: Final = 16
_POLL_SECONDS: Final = 0.1


class PreorderRoutes:
    """Sends one command for each waiting order, so that each records its own event."""

    def __init__(
        self, routes: Routes, settings: SettingsCache, environment: Environment
    ) -> None:
        self._routes = routes
        self._forwarder = routes.forwarder
        self._settings = settings
        self._environment = environment
        routes.add(calls.RELEASE_PREORDERS, self._release)
        routes.add(calls.ANNOUNCE_PREORDER_DELAY, self._announce)

    async def _release(
        self, context: RequestContext[calls.ReleasePreordersArgs]
    ) -> ReleasedPreorders:
        staff = await self._routes.require_right(context)
        by = str(self._forwarder.identify(context.request, staff.user))
        args, item, deadline = context.args, context.args.item, context.deadline
        release = partial(RELEASE_ORDER, holder=PREORDER_HOLDER + item, by=by)
        if args.on_hand is not None:
            return await self._release_oldest(item, args.on_hand, release, deadline)
        require_no_date = partial(self._require_no_date, item, deadline)
        await require_no_date()
        read = partial(read_waiting, item=item, deadline=deadline)
        changed = await _gather_changes(
            self._change_all(shard, read, require_no_date, release, deadline)
            for shard in await self._forwarder.shards.all(deadline)
        )
        return ReleasedPreorders(sum([len(each.orders) for each in changed]))

    async def _release_oldest(
        self, item: str, on_hand: int, release: CallFor, deadline: float
    ) -> ReleasedPreorders:
        """Release the oldest placed orders for which there are units on the shelf.

        Released orders keep their units until they are packed, so a repeat releases no
        further orders.
        """
        shards = await self._forwarder.shards.all(deadline)
        try:
            reserved = await _count_reserved(shards, item, deadline)
            parts = await gather(read_waiting(each, item, deadline) for each in shards)
            is_settled = reserved == await _count_reserved(shards, item, deadline)
        except ApiError:
            is_settled = False
        if not is_settled:
            message = "The waiting orders cannot be counted just now. Try again."
            raise ApiError("unavailable", message)
        waiting = [order for part in parts for order in part.orders]
        filled = _fill_oldest(waiting, on_hand - reserved)
        await _gather_changes(
            self._send_each(
                shard, [it for it in part.orders if it.id in filled], release, deadline
            )
            for shard, part in zip(shards, parts, strict=True)
        )
        return ReleasedPreorders(len(filled))

    async def _announce(
        self, context: RequestContext[calls.AnnouncePreorderDelayArgs]
    ) -> AnnouncedDelay:
        staff = await self._routes.require_right(context)
        item, note, deadline = context.args.item, context.args.note, context.deadline
        date = await self._read_date(item, deadline)
        today = date_at(int(self._environment.wall()), self._settings.current.timezone)
        if date is None or date < today:
            message = "This item has no pre-order date in the future. Enter one first."
            raise ApiError("conflict", message, {"reason": "no_new_date"})

        async def require_same_date() -> None:
            if await self._read_date(item, deadline) != date:
                raise _unfinished()

        notices: dict[str, Notice] = {}

        async def read(shard: Client) -> WaitingPart:
            found = await read_uninformed(shard, item, date, deadline)
            notices.update(await self._plan_notices(found, today, deadline))
            return found

        def announce(order: str) -> BoundCall[object]:
            notice = notices[order]
            call = partial(calls.ANNOUNCE_DELAY, order, item, date, staff.user, note)
            return call(notice.ships_on, notice.agree_by, not notice.is_mailed)

        changed = await _gather_changes(
            self._change_all(shard, read, require_same_date, announce, deadline)
            for shard in await self._forwarder.shards.all(deadline)
        )
        orders = {order.id for each in changed for order in each.orders}
        unmailed = {id_ for id_, notice in notices.items() if not notice.is_mailed}
        return AnnouncedDelay(
            len(orders - unmailed),
            sum([len(each.unreachable) for each in changed]),
            postponed=sum([each.is_postponed for each in notices.values()]),
            need_consent=sum([each.agree_by is not None for each in notices.values()]),
        )

    async def _plan_notices(
        self, found: WaitingPart, today: str, deadline: float
    ) -> dict[str, Notice]:
        """Return the notice for each order, by its id."""
        inventory = self._forwarder.inventory
        ids = sorted({item for dates in found.dates.values() for item in dates.items})
        items = await read_items(inventory, ids, deadline)
        current = {item.id: item.preorder_date for item in items}
        is_us = home_of(self._settings.current)[0] == "US"
        return {
            order: plan_notice(dates, current, today, is_us=is_us)
            for order, dates in found.dates.items()
        }

    async def _change_all(
        self,
        shard: Client,
        read: Callable[[Client], Awaitable[WaitingPart]],
        check_date: Callable[[], Awaitable[None]],
        call_for: CallFor,
        deadline: float,
    ) -> WaitingPart:
        """Change a shard's orders, including those whose checkout is pending.

        :param read: Finds the orders that are still to be changed.
        :param check_date: Raises if the item's date has changed, because some of the
            orders may then wait for the new date.
        :return: The result of the last read, but with all the changed orders.
        """
        clock = self._environment.clock
        changed: list[WaitingOrder] = []
        found = await read(shard)
        # A checkout that is pending now may have been decided with the old date.
        unsettled = set(found.unsettled)
        while True:
            if found.orders:
                await check_date()
                await self._send_each(shard, found.orders, call_for, deadline)
                changed += found.orders
            if unsettled.isdisjoint(found.unsettled):
                found.orders = changed
                return found
            if clock.seconds() + _POLL_SECONDS >= deadline:
                raise _unfinished()
            await pause(clock, _POLL_SECONDS)
            found = await read(shard)

    async def _send_each(
        self,
        shard: Client,
        orders: list[WaitingOrder],
        call_for: CallFor,
        deadline: float,
    ) -> None:
        queue = iter(orders)

        async def send_queued() -> None:
            for order in queue:
                # PostgreSQL's client ignores deadlines, so repeats would pile up.
                if self._environment.clock.seconds() >= deadline:
                    raise _unfinished()
                call = call_for(order.id)
                await send_raw(shard.call, call, resend=True, deadline=deadline)

        await gather(send_queued() for _ in range(_CALLS_AT_ONCE))

    async def _read_date(self, item: str, deadline: float) -> str | None:
        items = await read_items(self._forwarder.inventory, [item], deadline)
        return items[0].preorder_date if items else None

    async def _require_no_date(self, item: str, deadline: float) -> None:
        if await self._read_date(item, deadline):
            message = "This item is still a pre-order. Clear its date first."
            raise ApiError("conflict", message, {"reason": "still_preorder"})


async def _count_reserved(shards: list[Client], item: str, deadline: float) -> int:
    """Count an item's unpacked units in the orders that do not wait for it."""
    reserved = 0
    for totals in await gather(read_totals(each, item, deadline) for each in shards):
        assert totals.unpacked is not None, "the request names an item"
        reserved += sum([each.units for each in totals.unpacked])
        reserved -= sum([each.units for each in totals.waiting])
    return reserved


def _fill_oldest(waiting: list[WaitingOrder], units: int) -> set[str]:
    """Allot units to placed orders, oldest first, skipping any that need too many."""
    filled = set()
    for order in sorted(waiting, key=lambda each: each.number):
        if order.status == "placed" and order.units <= units:
            filled.add(order.id)
            units -= order.units
    return filled


async def _gather_changes[T](steps: Iterable[Coroutine[Any, Any, T]]) -> list[T]:
    """Run steps that change orders, and report any failure as ``timeout``."""
    try:
        return await gather(steps)
    except ApiError:
        raise _unfinished() from None


def _unfinished() -> ApiError:
    # Any other code would promise that no order has changed (guarantee S10).
    return ApiError("timeout", "Some orders may not have been reached yet. Try again.")
