"""A balancer's route for the owner's overview."""

import heapq
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from datetime import date, datetime, time, timedelta
from typing import Final
from zoneinfo import ZoneInfo

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, gather_pair
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.results import Item
from cartnet.shop.overview import calls
from cartnet.shop.overview.queries import ORDERS_COUNTED_MAX
from cartnet.shop.overview.results import (
    BestSeller,
    DaySales,
    LowItem,
    LowStock,
    MethodTakings,
    OrderListCounts,
    Overview,
    Sales,
    SalesPart,
    Sources,
    Subtotal,
    Takings,
    VisitSums,
)
from cartnet.shop.overview.shard_reader import ShardReader
from cartnet.shop.overview.sources import join_sources
from cartnet.shop.routing.routes import Routes
from cartnet.shop.search.calls import GET_STOCK_SUMMARY
from cartnet.shop.settings.cache import SettingsCache

LOW_ITEMS_LISTED_MAX: Final = 20
"""The most items that the overview lists as low on stock. Its count of such items has
no limit.
"""

BEST_SELLERS_MAX: Final = 5
"""The most items that the overview lists as best sellers."""


class OverviewRoutes:
    """Combines the shards' figures with the items that are low in stock."""

    def __init__(
        self,
        routes: Routes,
        catalogue: CatalogueCache,
        settings: SettingsCache,
        environment: Environment,
    ) -> None:
        self._forwarder = routes.forwarder
        self._rights = routes.rights
        self._catalogue = catalogue
        self._settings = settings
        self._environment = environment
        routes.add(calls.GET_OVERVIEW, self._get_overview)
        routes.add(calls.GET_SOURCES, self._get_sources)
        routes.add(calls.GET_TAKINGS, self._get_takings)
        routes.add(calls.GET_ORDER_COUNTS, self._get_order_counts)
        routes.add_for_packers(calls.GET_ORDER_COUNTS, self._count_for_packer)

    async def _get_overview(
        self, context: RequestContext[calls.GetOverviewArgs]
    ) -> Overview:
        deadline = context.deadline
        await self._rights.require(context.request.session, "orders", deadline)
        if not await self._catalogue.wait_until_ready(
            self._environment.clock, deadline
        ):
            raise ApiError("unavailable", "the catalogue is still loading: try again")
        settings = self._settings.current
        dates, midnights = self._last_days(context.args.days, settings.timezone)
        shards = await self._readers(deadline)
        counts = await self._count_orders(shards)
        source_days = None if settings.statistics == "off" else context.args.source_days
        if source_days is None:
            parts, sources = await _read_sales(shards, midnights), None
        else:
            parts, sources = await self._read_sales_with_sources(
                shards, midnights, dates[-source_days:], deadline
            )
        return Overview(
            counts.to_pack,
            counts.unpaid,
            counts.refunds_due,
            settings.timezone,
            _sales_by_currency(parts, dates, midnights),
            await self._read_low_stock(settings.low_stock, deadline),
            counts.owed_after_shipping,
            sources,
        )

    async def _get_sources(self, context: RequestContext[calls.PeriodArgs]) -> Sources:
        deadline = context.deadline
        await self._rights.require(context.request.session, "orders", deadline)
        settings = await self._settings.get()
        dates, midnights = self._last_days(context.args.days, settings.timezone)
        shards = await self._readers(deadline)
        visits, parts = await gather_pair(
            self._read_visits(dates, deadline),
            _read_sales(shards, midnights, midnights[0]),
        )
        return join_sources(dates, visits, parts)

    async def _get_takings(self, context: RequestContext[calls.PeriodArgs]) -> Takings:
        deadline = context.deadline
        await self._rights.require(context.request.session, "orders", deadline)
        settings = await self._settings.get()
        _, midnights = self._last_days(context.args.days, settings.timezone)
        totals = _TakingsTotals()
        await gather(
            totals.add_shard(shard, midnights[0], midnights[-2])
            for shard in await self._readers(deadline)
        )
        return totals.to_response()

    async def _get_order_counts(
        self, context: RequestContext[NoArguments]
    ) -> OrderListCounts:
        deadline = context.deadline
        await self._rights.require(context.request.session, "orders", deadline)
        return await self._count_orders(await self._readers(deadline))

    async def _count_for_packer(
        self, context: RequestContext[NoArguments], _: str
    ) -> OrderListCounts:
        """Return the counts of a packer's lists, and 0 for all others."""
        counts = await self._count_orders(await self._readers(context.deadline))
        shown = dict.fromkeys(OrderListCounts.__struct_fields__, 0)
        for name in ("to_pack", "packed", "on_hold"):
            shown[name] = getattr(counts, name)
        return OrderListCounts(**shown)

    async def _count_orders(self, shards: Iterable[ShardReader]) -> OrderListCounts:
        """Add up the shards' counts."""
        counts = await gather(shard.ask(calls.COUNT_ORDERS()) for shard in shards)
        rows = [msgspec.structs.asdict(each) for each in counts]
        totals = {
            name: min(sum(row[name] for row in rows), ORDERS_COUNTED_MAX)
            for name in OrderListCounts.__struct_fields__
        }
        return OrderListCounts(**totals)

    async def _readers(self, deadline: float) -> list[ShardReader]:
        shards = await self._forwarder.shards.all(deadline)
        return [ShardReader(each, self._environment.clock, deadline) for each in shards]

    async def _read_sales_with_sources(
        self,
        shards: Sequence[ShardReader],
        midnights: Sequence[int],
        dates: Sequence[date],
        deadline: float,
    ) -> tuple[list[SalesPart], Sources | None]:
        """Read a period's sales, and if possible the sources of its last ``dates``."""

        async def read_visits() -> VisitSums | None:
            # If the inventory is down, the rest of the overview must still have time.
            halfway = (self._environment.clock.seconds() + deadline) / 2
            try:
                return await self._read_visits(dates, halfway)
            except ApiError:
                return None

        visits, parts = await gather_pair(
            read_visits(),
            _read_sales(shards, midnights, midnights[-1 - len(dates)]),
        )
        return parts, None if visits is None else join_sources(dates, visits, parts)

    async def _read_visits(self, dates: Sequence[date], deadline: float) -> VisitSums:
        inventory = self._forwarder.inventory
        call = calls.SUM_VISITS(dates[0], dates[-1])
        return await send(inventory.call, call, resend=True, deadline=deadline)

    def _last_days(self, days: int, timezone: str) -> tuple[list[date], list[int]]:
        """Return the dates up to today, and their starts followed by today's end."""
        zone = ZoneInfo(timezone)
        today = datetime.fromtimestamp(self._environment.wall(), zone).date()
        dates = [today + timedelta(offset) for offset in range(1 - days, 2)]
        starts = [datetime.combine(day, time(), zone).timestamp() for day in dates]
        return dates[:-1], [max(0, int(start)) for start in starts]

    async def _read_low_stock(self, threshold: int, deadline: float) -> LowStock:
        if self._catalogue.complete:
            return _low_stock(self._catalogue.items.values(), threshold)
        inventory = self._forwarder.inventory
        call = GET_STOCK_SUMMARY(threshold=threshold)
        summary = await send(inventory.call_any_member, call, deadline=deadline)
        low = [item for item in summary.lowest if item.stock <= threshold]
        return LowStock(threshold, summary.low, _listed(low))


class _TakingsTotals:
    """Adds up each part of the takings as it arrives, so that no step takes long."""

    def __init__(self) -> None:
        self._methods: dict[tuple[str | None, int | None, str], MethodTakings] = {}
        self._units: Counter[str] = Counter()
        self._names: dict[str, str] = {}

    async def add_shard(self, shard: ShardReader, since: int, today: int) -> None:
        after: tuple[int, int, int] | None = (since, 0, 0)
        while after is not None:
            part = await shard.ask(calls.SUM_TAKINGS(today, after))
            for each in part.subtotals:
                key = each.currency, each.decimals, each.method
                total = self._methods.setdefault(key, MethodTakings(*key, 0, 0, 0, 0))
                total.received += each.received
                total.refunded += each.refunded
                if each.is_today:
                    total.received_today += each.received
                    total.refunded_today += each.refunded
            for item in part.items:
                self._units[item.id] += item.units
                self._names[item.id] = item.name
            after = part.next

    def to_response(self) -> Takings:
        methods = sorted(
            self._methods.values(), key=lambda each: (each.currency or "", each.method)
        )
        best = heapq.nsmallest(
            BEST_SELLERS_MAX, self._units.items(), key=lambda sold: (-sold[1], sold[0])
        )
        sellers = [BestSeller(item, self._names[item], n) for item, n in best if n]
        return Takings(tuple(methods), tuple(sellers))


async def _read_sales(
    shards: Iterable[ShardReader],
    midnights: Sequence[int],
    sources_since: int | None = None,
) -> list[SalesPart]:
    read = await gather(shard.read_sales(midnights, sources_since) for shard in shards)
    return [part for parts in read for part in parts]


def _sales_by_currency(
    parts: Iterable[SalesPart], dates: Sequence[date], midnights: Sequence[int]
) -> tuple[Sales, ...]:
    by_currency: dict[tuple[str | None, int | None], list[list[Subtotal]]]
    by_currency = defaultdict(lambda: [[] for _ in dates])
    for part in parts:
        for each in part.subtotals:
            by_currency[each.currency, each.decimals][each.day].append(each)

    def day_sales(currency: tuple[str | None, int | None], day: int) -> DaySales:
        subtotals = by_currency[currency][day]
        refunded = sum([each.refunded for each in subtotals])
        return DaySales(
            dates[day].isoformat(),
            since=midnights[day],
            until=midnights[day + 1],
            orders=sum([each.orders for each in subtotals]),
            amount=sum([each.total for each in subtotals]) - refunded,
            refunded=refunded,
        )

    sales = [
        Sales(tuple([day_sales(currency, day) for day in range(len(dates))]), *currency)
        for currency in by_currency
    ]
    sales.sort(key=lambda each: (each.currency or "", each.decimals or 0))
    return tuple(sales)


def _low_stock(items: Iterable[Item], threshold: int) -> LowStock:
    low = [
        item
        for item in items
        if item.stock <= threshold and item.track_stock and not item.hidden
    ]
    return LowStock(threshold, len(low), _listed(low))


def _listed(low: Iterable[Item]) -> tuple[LowItem, ...]:
    lowest = heapq.nsmallest(
        LOW_ITEMS_LISTED_MAX, low, key=lambda item: (item.stock, item.id)
    )
    return tuple([LowItem(item.id, item.name, item.stock) for item in lowest])
