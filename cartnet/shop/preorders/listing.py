"""A balancer's route, which lists the pre-orders of all shards."""

from __future__ import annotations

from datetime import UTC, datetime
from functools import partial
from typing import TYPE_CHECKING, Final, TypeVar

from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, gather_pair
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.preorders import calls
from cartnet.shop.preorders.calls import AwaitedItem, Preorders
from cartnet.shop.preorders.queries import PREORDERS_PER_PAGE_MAX
from cartnet.shop.preorders.reads import read_items, read_page, read_totals

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from cartnet.base.environment import Environment
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.catalogue.cache import CatalogueCache
    from cartnet.shop.catalogue.results import Item
    from cartnet.shop.preorders.totals import ShardTotals, Total
    from cartnet.shop.routing.routes import Routes

T = TypeVar("T")

_NEXT_PAGE_SECONDS: Final = 10.0
_NEXT_PAGES_MAX: Final = 32


class PreorderListing:
    """Adds up the shards' waiting orders, and merges their pages.

    Adding up visits every open order. To keep a whole listing linear, a page that is
    requested soon after the one before it repeats that page's totals. Independent reads
    run side by side, so that a call can meet its deadline on overloaded hosts.
    """

    def __init__(
        self, routes: Routes, catalogue: CatalogueCache, environment: Environment
    ) -> None:
        self._routes = routes
        self._forwarder = routes.forwarder
        self._catalogue = catalogue
        self._environment = environment
        # The totals for each expected `item` and `after`, and when they expire.
        self._next_pages: dict[tuple[str, int], tuple[Preorders, float]] = {}
        routes.add(calls.LIST_PREORDERS, self._list)

    async def _list(
        self, context: RequestContext[calls.ListPreordersArgs]
    ) -> Preorders:
        await self._routes.require_right(context)
        item, after, deadline = context.args.item, context.args.after, context.deadline
        shards = await self._forwarder.shards.all(deadline)
        if item is None:
            return (await self._read_shop(shards, None, deadline))[0]
        clock = self._environment.clock
        missing: list[str] = []
        totals, pages = await gather_pair(
            self._find_totals(shards, item, after, deadline),
            self._ask_shards(
                shards, partial(read_page, item=item, after=after), missing, deadline
            ),
        )
        missing = sorted({*totals.missing_shards, *missing})
        orders = sorted([it for page in pages for it in page], key=lambda it: it.number)
        result = replace(totals, orders=orders[:PREORDERS_PER_PAGE_MAX])
        if len(orders) > PREORDERS_PER_PAGE_MAX:
            result.next = orders[PREORDERS_PER_PAGE_MAX - 1].number
        if after:
            result.expected_on_hand = None  # Never base an arrival on repeated totals.
        if missing:
            result.missing_shards = missing
            result.expected = result.expected_on_hand = None
        elif result.next is not None:
            if len(self._next_pages) >= _NEXT_PAGES_MAX:
                del self._next_pages[next(iter(self._next_pages))]
            expires_at = clock.seconds() + _NEXT_PAGE_SECONDS
            self._next_pages[item, result.next] = totals, expires_at
        return result

    async def _find_totals(
        self, shards: list[Client], item: str, after: int, deadline: float
    ) -> Preorders:
        """Return an item's totals, without its orders. They may be the last page's."""
        totals, expires_at = self._next_pages.pop((item, after), (None, 0.0))
        if totals is not None and self._environment.clock.seconds() < expires_at:
            return totals
        first = result, _ = await self._read_shop(shards, item, deadline)
        if result.expected is not None:
            # No read spans the inventory and the shards, so two rounds have to agree.
            second = result, _ = await self._read_shop(shards, item, deadline)
            if second != first:
                result.unsettled = True
                result.expected = result.expected_on_hand = None
        return result

    async def _read_shop(
        self, clients: list[Client], item: str | None, deadline: float
    ) -> tuple[Preorders, list[ShardTotals]]:
        """Return the shop's totals, and the shards' totals from which they come."""
        missing: list[str] = []
        inventory, read = self._forwarder.inventory, partial(read_totals, item=item)
        due = [item] if item else self._due_ids()
        first_due = due[:PREORDERS_PER_PAGE_MAX]
        shards, items = await gather_pair(
            self._ask_shards(clients, read, missing, deadline),
            read_items(inventory, first_due, deadline),
        )
        waiting = [total for shard in shards for total in shard.waiting]
        ids = {each.item for each in waiting}.union(first_due)
        items += await read_items(
            inventory, sorted(ids.difference(first_due)), deadline
        )
        awaited = _sum_by_item(waiting, items)
        listed = _most_urgent(awaited)
        result = Preorders(
            listed,
            unsettled=any(shard.unsettled for shard in shards),
            missing_shards=missing,
            lost_shards=self._forwarder.shards.lost,
            truncated=len(listed) < len(awaited) or not ids.issuperset(due),
        )
        is_exact = item is not None and not (result.unsettled or missing)
        if is_exact and items and items[0].track_stock and items[0].preorder_date:
            result.expected = items[0].stock + sum([each.units for each in waiting])
            if all(shard.unpacked is not None for shard in shards):
                units = [it.units for shard in shards for it in shard.unpacked or ()]
                result.expected_on_hand = items[0].stock + sum(units)
        return result, shards

    async def _ask_shards(
        self,
        shards: list[Client],
        read: Callable[..., Awaitable[T]],
        missing: list[str],
        deadline: float,
    ) -> list[T]:
        """Read each shard with ``read``, and add the silent ones to ``missing``."""
        # A silent shard must leave time for the reads that follow.
        halfway = (self._environment.clock.seconds() + deadline) / 2

        async def ask(shard: Client) -> T | None:
            try:
                return await read(shard, deadline=halfway)
            except ApiError:
                missing.append(shard.group.name)
                return None

        return [each for each in await gather(map(ask, shards)) if each is not None]

    def _due_ids(self) -> list[str]:
        """Return the cached items whose date has come, even if nobody has ordered."""
        today = datetime.fromtimestamp(self._environment.wall(), UTC).date().isoformat()
        items = self._catalogue.items.values()
        return [it.id for it in items if it.preorder_date and it.preorder_date <= today]


def _sum_by_item(waiting: list[Total], items: list[Item]) -> list[AwaitedItem]:
    totals = {each.item: AwaitedItem(each.item, each.name) for each in waiting}
    for item in items:
        if item.preorder_date or item.id in totals:
            name = line_name(item.name, item.option, item.options)
            totals[item.id] = AwaitedItem(item.id, name, item.preorder_date)
    for each in waiting:
        totals[each.item].units += each.units
        totals[each.item].orders += each.orders
    return sorted(totals.values(), key=lambda it: (it.preorder_date or "", it.item))


def _most_urgent(items: list[AwaitedItem]) -> list[AwaitedItem]:
    """Shorten a sorted list. Due items that nobody has ordered have their own limit."""
    ordered = [each.item for each in items if each.orders]
    left_out = set(ordered[PREORDERS_PER_PAGE_MAX:])
    return [each for each in items if each.item not in left_out]
