"""A balancer's routes for invoices, credit notes and the tax report."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.books import calls
from cartnet.shop.books.reports import TaxSums
from cartnet.shop.documents.calls import READ_DOCUMENT
from cartnet.shop.orders.calls import GET_ORDER, VIEW_ORDER, GetOrderArgs, ViewOrderArgs

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.books.results import TaxReport
    from cartnet.shop.orders.shard_ids import ShardIds
    from cartnet.shop.routing.routes import Routes


class BooksRoutes:
    """Routes the bookkeeping calls that need more than one request to the groups."""

    def __init__(self, routes: Routes, ids: ShardIds, clock: IReactorTime) -> None:
        self._routes = routes
        self._ids = ids
        self._clock = clock
        routes.add(calls.GET_DOCUMENT, self._get_document)
        routes.add(calls.GET_TAX_REPORT, self._get_tax_report)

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
        """Sum the ledger page by page, with a full request timeout for each page."""
        seconds = context.deadline - self._clock.seconds()
        await self._routes.require_right(context)
        shards = await self._routes.forwarder.shards.all(context.deadline)
        halfway = context.deadline - seconds / 2
        has_older = any(
            await gather(self._has_older_orders(shard, halfway) for shard in shards)
        )
        inventory = self._routes.forwarder.inventory
        args, after, rows, lost = context.args, None, TaxSums(), TaxSums()
        while True:
            deadline = self._clock.seconds() + seconds
            call = calls.SUM_LEDGER(args.since, args.until, after, args.by_place)
            page = await send(inventory.call, call, resend=True, deadline=deadline)
            rows.add(page.report.rows)
            lost.add(page.report.lost)
            if (after := page.next) is None:
                break
        report = replace(page.report, rows=rows.rows(), lost=lost.rows())
        return replace(report, awaits_older_orders=has_older and report.keeps_books)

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
