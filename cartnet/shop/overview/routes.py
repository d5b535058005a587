"""A balancer's route for the owner's overview."""

from __future__ import annotations

import heapq
from collections import defaultdict
from datetime import datetime, time, timedelta
from typing import TYPE_CHECKING, Any, Final
from zoneinfo import ZoneInfo

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.api.sender import send
from cartnet.shop.overview import calls
from cartnet.shop.overview.calls import shard_upgrading
from cartnet.shop.overview.queries import ORDERS_COUNTED_MAX
from cartnet.shop.overview.results import (
    DaySales,
    LowItem,
    LowStock,
    OrderCounts,
    Overview,
    Sales,
    Subtotal,
)
from cartnet.shop.search.calls import GET_STOCK_SUMMARY

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import date

    from cartnet.base.environment import Environment
    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.catalogue.cache import CatalogueCache
    from cartnet.shop.catalogue.results import Item
    from cartnet.shop.routing.routes import Routes
    from cartnet.shop.settings.cache import SettingsCache

LOW_ITEMS_LISTED_MAX: Final = 20
"""The most items that the overview lists as low on stock. Its count of such items has
no limit.
"""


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
        zone = ZoneInfo(settings.timezone)
        today = datetime.fromtimestamp(self._environment.wall(), zone).date()
        dates = [
            today + timedelta(offset) for offset in range(1 - context.args.days, 2)
        ]
        midnights = [
            max(0, int(datetime.combine(day, time(), zone).timestamp()))
            for day in dates
        ]
        shards = await gather(
            _read_shard(shard, midnights, deadline)
            for shard in await self._forwarder.shards.all(deadline)
        )
        counts = [msgspec.structs.astuple(each) for each, _ in shards]
        to_pack, unpaid, refunds_due = [
            min(sum(kind), ORDERS_COUNTED_MAX) for kind in zip(*counts, strict=True)
        ]
        subtotals = [subtotal for _, each in shards for subtotal in each]
        return Overview(
            to_pack,
            unpaid,
            refunds_due,
            settings.timezone,
            _sales_by_currency(subtotals, dates[:-1], midnights),
            await self._read_low_stock(settings.low_stock, deadline),
        )

    async def _read_low_stock(self, threshold: int, deadline: float) -> LowStock:
        if self._catalogue.complete:
            return _low_stock(self._catalogue.items.values(), threshold)
        inventory = self._forwarder.inventory
        call = GET_STOCK_SUMMARY(threshold=threshold)
        summary = await send(inventory.call_any_member, call, deadline=deadline)
        low = [item for item in summary.lowest if item.stock <= threshold]
        return LowStock(threshold, summary.low, _listed(low))


async def _read_shard(
    shard: Client, midnights: Sequence[int], deadline: float
) -> tuple[OrderCounts, list[Subtotal]]:
    """Read a shard's figures in parts, so that its other reads run in between."""

    async def call_shard(name: str, args: dict[str, Any]) -> msgspec.Raw:
        try:
            return await shard.call(name, args, resend=True, deadline=deadline)
        except ApiError as error:
            if error.code == "bad_request":  # An older release does not know the call.
                raise shard_upgrading() from None
            raise

    counts = await send(call_shard, calls.COUNT_ORDERS())
    subtotals: list[Subtotal] = []
    after = None
    while True:
        part = await send(call_shard, calls.SUM_SALES(tuple(midnights), after))
        subtotals += part.subtotals
        if (after := part.next) is None:
            return counts, subtotals


def _sales_by_currency(
    subtotals: Iterable[Subtotal], dates: Sequence[date], midnights: Sequence[int]
) -> tuple[Sales, ...]:
    by_currency: dict[tuple[str | None, int | None], list[list[Subtotal]]]
    by_currency = defaultdict(lambda: [[] for _ in dates])
    for each in subtotals:
        by_currency[each.currency, each.decimals][each.day].append(each)

    def day_sales(day: int, parts: Sequence[Subtotal]) -> DaySales:
        refunded = sum([part.refunded for part in parts])
        return DaySales(
            dates[day].isoformat(),
            since=midnights[day],
            until=midnights[day + 1],
            orders=sum([part.orders for part in parts]),
            amount=sum([part.total for part in parts]) - refunded,
            refunded=refunded,
        )

    sales = [
        Sales(tuple([day_sales(*day) for day in enumerate(days)]), *currency)
        for currency, days in by_currency.items()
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
