"""A balancer's routes for invoices, credit notes and the tax report."""

from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.books import calls, distance_sales
from cartnet.shop.books.reports import TaxSums
from cartnet.shop.books.results import DistanceSales, TaxReport
from cartnet.shop.documents.calls import READ_DOCUMENT
from cartnet.shop.documents.days import date_at
from cartnet.shop.orders.calls import GET_ORDER, VIEW_ORDER, GetOrderArgs, ViewOrderArgs
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache

_REUSE_SECONDS: Final = 3600
_REUSED_PAGES_MIN: Final = 5
"""The overview asks for the distance sales whenever it opens, so a year's sums are
reused if they took this many pages of the ledger.
"""


class _SummedYear(NamedTuple):
    report: TaxReport
    expires_at: float


class BooksRoutes:
    """Routes the bookkeeping calls that need more than one request to the groups."""

    def __init__(
        self,
        routes: Routes,
        ids: ShardIds,
        settings: SettingsCache,
        environment: Environment,
    ) -> None:
        self._routes = routes
        self._ids = ids
        self._settings = settings
        self._environment = environment
        self._clock = environment.clock
        self._years: dict[int, _SummedYear] = {}
        routes.add(calls.GET_DOCUMENT, self._get_document)
        routes.add(calls.GET_TAX_REPORT, self._get_tax_report)
        routes.add(calls.GET_DISTANCE_SALES, self._get_distance_sales)

    async def _get_document(
        self, context: RequestContext[calls.GetDocumentArgs]
    ) -> msgspec.Raw:
        """Return an invoice or a credit note, if the caller may read its order."""
        args = context.args
        if args.access_key is None:
            await self._routes.call(GET_ORDER, GetOrderArgs(args.order), context)
        else:
            link = ViewOrderArgs(args.order, args.access_key)
            await self._routes.call(VIEW_ORDER, link, context)
        shard = await self._ids.of_order(args.order, context.deadline)
        read = READ_DOCUMENT(order=args.order, document=args.document)
        return await send_raw(shard.call, read, resend=True, deadline=context.deadline)

    async def _get_tax_report(
        self, context: RequestContext[calls.TaxReportArgs]
    ) -> TaxReport:
        seconds = context.deadline - self._clock.seconds()
        await self._routes.require_right(context)
        shards = await self._routes.forwarder.shards.all(context.deadline)
        halfway = context.deadline - seconds / 2
        has_older = any(
            await gather(self._has_older_orders(shard, halfway) for shard in shards)
        )
        report, _ = await self._sum_ledger(context.args, seconds)
        return replace(report, awaits_older_orders=has_older and report.keeps_books)

    async def _get_distance_sales(
        self, context: RequestContext[NoArguments]
    ) -> DistanceSales:
        seconds = context.deadline - self._clock.seconds()
        await self._routes.require_right(context)
        settings = await self._settings.get()
        if distance_sales.applies_to(settings):
            now = int(date_at(int(self._environment.wall()), settings.timezone)[:4])
            reports = {n: await self._sum_year(n, seconds) for n in (now - 1, now)}
            if reports[now].keeps_books:
                rows = {year: report.rows for year, report in reports.items()}
                return distance_sales.compare(settings, rows)
        return DistanceSales(distance_sales.THRESHOLD_CENTS)

    async def _sum_year(self, year: int, seconds: float) -> TaxReport:
        known = self._years.get(year)
        if known is not None and self._clock.seconds() < known.expires_at:
            return known.report
        args = calls.TaxReportArgs(f"{year}-01-01", f"{year}-12-31", by_place=True)
        report, pages = await self._sum_ledger(args, seconds)
        if pages >= _REUSED_PAGES_MIN:
            expires_at = self._clock.seconds() + _REUSE_SECONDS
            self._years[year] = _SummedYear(report, expires_at)
        return report

    async def _sum_ledger(
        self, args: calls.TaxReportArgs, seconds: float
    ) -> tuple[TaxReport, int]:
        """Return a period's sums, and the number of pages that were read for them.

        :param seconds: The timeout for each page.
        """
        inventory = self._routes.forwarder.inventory
        after, pages, rows, lost = None, 0, TaxSums(), TaxSums()
        while True:
            deadline = self._clock.seconds() + seconds
            call = calls.SUM_LEDGER(args.since, args.until, after, args.by_place)
            page = await send(inventory.call, call, resend=True, deadline=deadline)
            rows.add(page.report.rows)
            lost.add(page.report.lost)
            pages += 1
            if (after := page.next) is None:
                return replace(page.report, rows=rows.rows(), lost=lost.rows()), pages

    async def _has_older_orders(self, shard: Client, deadline: float) -> bool:
        """Return whether a shard has old orders that are not in the ledger yet.

        Return False if the shard is down, so that the tax report can still be made.
        """
        try:
            tasks = await send(
                shard.call, calls.LIST_DOCUMENT_TASKS(), resend=True, deadline=deadline
            )
        except ApiError:
            return False
        return tasks.has_legacy_orders or bool(tasks.legacy_times)
