"""A balancer's route, which lists the pre-orders of all shards."""

from collections.abc import Awaitable, Callable
from datetime import UTC, datetime
from functools import partial
from typing import Final

from msgspec.structs import replace

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, gather_pair
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.catalogue.results import Item
from cartnet.shop.preorders import calls
from cartnet.shop.preorders.calls import AwaitedItem, Preorders
from cartnet.shop.preorders.queries import PREORDERS_PER_PAGE_MAX
from cartnet.shop.preorders.reads import read_items, read_page, read_totals
from cartnet.shop.preorders.totals import ShardTotals, Total
from cartnet.shop.routing.routes import Routes

_CACHE_SECONDS: Final = 10.0
_CACHED_TOTALS_MAX: Final = 32


class PreorderListRoute:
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
        # Totals and their expiry time, by the `item` and `after` of the next page.
        self._cached_totals: dict[tuple[str, int], tuple[Preorders, float]] = {}
        routes.add(calls.LIST_PREORDERS, self._list)

    async def _list(
        self, context: RequestContext[calls.ListPreordersArgs]
    ) -> Preorders:
        await self._routes.require_right(context)
        item, after, deadline = context.args.item, context.args.after, context.deadline
        shards = await self._forwarder.shards.all(deadline)
        if item is None:
            return (await self._read_shop(shards, None, deadline))[0]
        read = partial(read_page, item=item, after=after)
        totals, (pages, missing) = await gather_pair(
            self._find_totals(shards, item, after, deadline),
            self._ask_shards(shards, read, deadline),
        )
        missing = sorted({*totals.missing_shards, *missing})
        orders = sorted([it for page in pages for it in page], key=lambda it: it.number)
        result = replace(totals, orders=orders[:PREORDERS_PER_PAGE_MAX])
        if len(orders) > PREORDERS_PER_PAGE_MAX:
            result.next = orders[PREORDERS_PER_PAGE_MAX - 1].number
        if after:
            result.expected_on_hand = None  # Staff must not set stock from a cache.
        if missing:
            result.missing_shards = missing
            result.expected = result.expected_on_hand = None
        elif result.next is not None:
            if len(self._cached_totals) >= _CACHED_TOTALS_MAX:
                del self._cached_totals[next(iter(self._cached_totals))]
            expires_at = self._environment.clock.seconds() + _CACHE_SECONDS
            self._cached_totals[item, result.next] = totals, expires_at
        return result

    async def _find_totals(
        self, shards: list[Client], item: str, after: int, deadline: float
    ) -> Preorders:
        """Take an item's totals out of the cache, or else read them."""
        totals, expires_at = self._cached_totals.pop((item, after), (None, 0.0))
        if totals is not None and self._environment.clock.seconds() < expires_at:
            return totals
        result, parts = await self._read_shop(shards, item, deadline)
        if result.expected is not None:
            # No read spans the inventory and the shards, so two rounds have to agree.
            first_round = result, parts
            result, parts = await self._read_shop(shards, item, deadline)
            if (result, parts) != first_round:
                result.unsettled = True
                result.expected = result.expected_on_hand = None
        return result

    async def _read_shop(
        self, shards: list[Client], item: str | None, deadline: float
    ) -> tuple[Preorders, list[ShardTotals]]:
        """Return the shop's totals, and the shards' totals from which they come."""
        inventory, read = self._forwarder.inventory, partial(read_totals, item=item)
        due = [item] if item else self._due_ids()
        first_due = due[:PREORDERS_PER_PAGE_MAX]
        (parts, missing), items = await gather_pair(
            self._ask_shards(shards, read, deadline),
            read_items(inventory, first_due, deadline),
        )
        waiting = [total for part in parts for total in part.waiting]
        ids = {each.item for each in waiting}.union(first_due)
        others = sorted(ids.difference(first_due))
        items += await read_items(inventory, others, deadline)
        awaited = _sum_by_item(waiting, items)
        listed = _limit_items_with_orders(awaited)
        result = Preorders(
            listed,
            unsettled=any(part.unsettled for part in parts),
            missing_shards=missing,
            lost_shards=self._forwarder.shards.lost,
            truncated=len(listed) < len(awaited) or not ids.issuperset(due),
        )
        is_exact = item is not None and not (result.unsettled or missing)
        if is_exact and items and items[0].track_stock and items[0].preorder_date:
            result.expected = items[0].stock + sum([each.units for each in waiting])
            if all(part.unpacked is not None for part in parts):
                units = [it.units for part in parts for it in part.unpacked or ()]
                result.expected_on_hand = items[0].stock + sum(units)
        return result, parts

    async def _ask_shards[T](
        self, shards: list[Client], read: Callable[..., Awaitable[T]], deadline: float
    ) -> tuple[list[T], list[str]]:
        """Return the shards' results, and the names of the shards that failed."""
        missing: list[str] = []
        # A silent shard must leave time for the reads that follow.
        halfway = (self._environment.clock.seconds() + deadline) / 2

        async def ask(shard: Client) -> T | None:
            try:
                return await read(shard, deadline=halfway)
            except ApiError:
                missing.append(shard.group.name)
                return None

        results = await gather(map(ask, shards))
        return [each for each in results if each is not None], missing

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


def _limit_items_with_orders(items: list[AwaitedItem]) -> list[AwaitedItem]:
    """Keep the first page of the items that have orders, and all that have none.

    The caller has already limited the number of items without orders.
    """
    ordered = [each.item for each in items if each.orders]
    left_out = set(ordered[PREORDERS_PER_PAGE_MAX:])
    return [each for each in items if each.item not in left_out]
