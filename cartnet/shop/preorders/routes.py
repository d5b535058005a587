"""A balancer's routes, which list and release the pre-orders of all shards."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

from cartnet.base.errors import ApiError
from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.base.timeouts import gather, pause
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.orders.calls import RELEASE_ORDER
from cartnet.shop.orders.tables import PREORDER_HOLDER
from cartnet.shop.preorders import calls
from cartnet.shop.preorders.calls import AwaitedItem, Preorders, ReleasedPreorders
from cartnet.shop.preorders.queries import PREORDERS_PER_PAGE_MAX, WaitingPart

if TYPE_CHECKING:
    from cartnet.base.environment import Environment
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.catalogue.cache import CatalogueCache
    from cartnet.shop.catalogue.results import Item
    from cartnet.shop.preorders.queries import WaitingOrder
    from cartnet.shop.routing.routes import Routes

_RELEASES_AT_ONCE: Final = 16
_POLL_SECONDS: Final = 0.1


class PreorderRoutes:
    """Reads each shard's waiting orders, and adds them up or releases them."""

    def __init__(
        self, routes: Routes, catalogue: CatalogueCache, environment: Environment
    ) -> None:
        self._routes = routes
        self._forwarder = routes.forwarder
        self._catalogue = catalogue
        self._environment = environment
        routes.add(calls.LIST_PREORDERS, self._list)
        routes.add(calls.RELEASE_PREORDERS, self._release)

    async def _list(
        self, context: RequestContext[calls.ListPreordersArgs]
    ) -> Preorders:
        await self._routes.require_right(context)
        item, deadline = context.args.item, context.deadline
        result = await self._read_shop(item, deadline)
        if result.expected is not None:
            # No read spans the inventory and the shards, so two rounds have to agree.
            first, result = result, await self._read_shop(item, deadline)
            if result != first:
                result.unsettled, result.expected = True, None
        if result.orders:
            later = [each for each in result.orders if each.number > context.args.after]
            result.orders = later[:PREORDERS_PER_PAGE_MAX]
            if len(later) > PREORDERS_PER_PAGE_MAX:
                result.next = result.orders[-1].number
        return result

    async def _read_shop(self, item: str | None, deadline: float) -> Preorders:
        result = Preorders([], unsettled=False, missing_shards=[])
        orders: list[WaitingOrder] = []
        # A silent shard must leave time for reading the items.
        halfway = (self._environment.clock.seconds() + deadline) / 2

        async def add(shard: Client) -> None:
            try:
                part = await _read_shard(shard, item, halfway)
            except ApiError:
                result.missing_shards.append(shard.group.name)
            else:
                orders.extend(part.orders)
                result.unsettled |= bool(part.unsettled)

        await gather(map(add, await self._forwarder.shards.all(deadline)))
        ids = {each.item for each in orders}.union([item] if item else self._due_ids())
        items = await self._get_items(sorted(ids), deadline)
        result.items = _most_urgent(_sum_by_item(orders, items))
        if item is not None:
            result.orders = sorted(orders, key=lambda each: each.number)
            is_exact = not (result.unsettled or result.missing_shards)
            if is_exact and items and items[0].track_stock and items[0].preorder_date:
                result.expected = items[0].stock + sum([each.units for each in orders])
        return result

    def _due_ids(self) -> list[str]:
        """Return the cached items whose date has come, even if nobody has ordered."""
        today = datetime.fromtimestamp(self._environment.wall(), UTC).date().isoformat()
        items = self._catalogue.items.values()
        due = [it.id for it in items if it.preorder_date and it.preorder_date <= today]
        return due[:PREORDERS_PER_PAGE_MAX]

    async def _get_items(self, ids: list[str], deadline: float) -> list[Item]:
        items: list[Item] = []
        inventory = self._forwarder.inventory
        for at in range(0, len(ids), ITEM_IDS_MAX):
            call = GET_ITEMS(ids=tuple(ids[at : at + ITEM_IDS_MAX]), all=True)
            found = await send(inventory.call, call, resend=True, deadline=deadline)
            items += found.items
        return items

    async def _release(
        self, context: RequestContext[calls.ReleasePreordersArgs]
    ) -> ReleasedPreorders:
        staff = await self._routes.require_right(context)
        by = str(self._forwarder.identify(context.request, staff.user))
        item, deadline = context.args.item, context.deadline
        await self._require_no_date(item, deadline)
        shards = await self._forwarder.shards.all(deadline)
        try:
            counts = await gather(
                self._release_in(shard, item, by, deadline) for shard in shards
            )
        except ApiError:
            raise _unfinished() from None
        return ReleasedPreorders(sum(counts))

    async def _release_in(
        self, shard: Client, item: str, by: str, deadline: float
    ) -> int:
        """Release a shard's orders, including those whose checkout is pending."""
        clock = self._environment.clock
        found = await _read_shard(shard, item, deadline)
        # A checkout that is pending now may have been decided with the date.
        unsettled = set(found.unsettled)
        count = await self._release_found(shard, found.orders, by, deadline)
        while unsettled.intersection(found.unsettled):
            if clock.seconds() + _POLL_SECONDS >= deadline:
                raise _unfinished()
            await pause(clock, _POLL_SECONDS)
            found = await _read_shard(shard, item, deadline)
            count += await self._release_found(shard, found.orders, by, deadline)
        return count

    async def _release_found(
        self, shard: Client, orders: list[WaitingOrder], by: str, deadline: float
    ) -> int:
        """Release one item's orders. Each needs a command, to record its own event."""
        if not orders:
            return 0
        # If the item has a new date by now, some of these orders may wait for that.
        await self._require_no_date(orders[0].item, deadline)
        queue, holder = iter(orders), PREORDER_HOLDER + orders[0].item

        async def release_queued() -> None:
            for order in queue:
                # PostgreSQL's client ignores deadlines, so repeats would pile up.
                if self._environment.clock.seconds() >= deadline:
                    raise _unfinished()
                call = RELEASE_ORDER(order=order.id, holder=holder, by=by)
                await send_raw(shard.call, call, resend=True, deadline=deadline)

        await gather(release_queued() for _ in range(_RELEASES_AT_ONCE))
        return len(orders)

    async def _require_no_date(self, item: str, deadline: float) -> None:
        if any(each.preorder_date for each in await self._get_items([item], deadline)):
            message = "This item is still a pre-order. Clear its date first."
            raise ApiError("conflict", message, {"reason": "still_preorder"})


async def _read_shard(shard: Client, item: str | None, deadline: float) -> WaitingPart:
    """Read all of a shard's waiting orders, in parts."""
    found = WaitingPart([], [], next=0)
    while found.next is not None:
        call = calls.FIND_WAITING_ORDERS(item, found.next)
        try:
            part = await send(shard.call, call, resend=True, deadline=deadline)
        except ApiError as error:
            if error.is_from_older_release and not found.next:
                break  # An older release does not know the call, and has no pre-orders.
            raise
        found.orders += part.orders
        found.unsettled += part.unsettled
        found.next = part.next
    return found


def _sum_by_item(orders: list[WaitingOrder], items: list[Item]) -> list[AwaitedItem]:
    totals = {each.item: AwaitedItem(each.item, each.item_name) for each in orders}
    for item in items:
        if item.preorder_date or item.id in totals:
            name = line_name(item.name, item.option, item.options)
            totals[item.id] = AwaitedItem(item.id, name, item.preorder_date)
    for order in orders:
        totals[order.item].units += order.units
        totals[order.item].orders += 1
    return sorted(totals.values(), key=lambda it: (it.preorder_date or "", it.item))


def _most_urgent(items: list[AwaitedItem]) -> list[AwaitedItem]:
    """Shorten a sorted list. Due items that nobody has ordered have their own limit."""
    ordered = [each.item for each in items if each.orders]
    left_out = set(ordered[PREORDERS_PER_PAGE_MAX:])
    return [each for each in items if each.item not in left_out]


def _unfinished() -> ApiError:
    # Any other code would promise that nothing was released (guarantee S10).
    return ApiError("timeout", "Some orders may still be on hold. Try again.")
