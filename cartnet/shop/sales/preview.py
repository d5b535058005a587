"""Finds the items on which customers would see no reduction during a planned sale."""

from functools import partial
from typing import Final

from msgspec.structs import asdict

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.catalogue import sale_prices, view
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.catalogue.rules import to_response
from cartnet.shop.sales import calls, rules
from cartnet.shop.sales.commands import PutSale
from cartnet.shop.sales.results import SalePreview, UnreducedItem

PREVIEW_ITEMS_MAX: Final = 500
"""The most items of the catalogue that one call of ``preview_sale`` checks."""


class SalePreviewHandler:
    """Serves ``preview_sale`` in the inventory group."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.PREVIEW_SALE, self._preview)

    async def _preview(
        self, context: RequestContext[calls.PreviewSaleArgs]
    ) -> SalePreview:
        terms = asdict(context.args)
        after, now = terms.pop("after") or "", self._dispatcher.store.now()
        query = partial(
            _page, now=now, command=PutSale(None, None, **terms), after=after
        )
        return await self._dispatcher.read_linearizable(context, query)


def _page(tables: Tables, now: int, command: PutSale, after: str) -> SalePreview:
    """Check the next items as of the sale's start. Hidden ones count as shown then."""
    stored = sale_prices.schedule(tables)
    at = max(stored.at, group.to_wall_time(tables, group.time_at(tables, now)))
    sales = {each.sale: each for each in stored.sales}
    sale = rules.updated(sales.get(command.sale), command, at)
    if isinstance(sale, CommandRejected):
        sale.raise_()
    sales[sale.sale] = sale
    planned = stored.with_sales(sales.values(), max(at, sale.starts_at))
    limit = planned.page_size(PREVIEW_ITEMS_MAX)
    rows, found = view.page(tables, after, limit), []
    for row in filter(sale.applies_to, rows):
        item = to_response(row, planned)
        former = item.compare_at_price if item.prior_price is None else item.prior_price
        if (former or 0) <= item.price:
            name = line_name(row.name, row.option, row.options)
            found.append(UnreducedItem(item.id, name, item.price, item.prior_price))
    is_last = len(rows) < limit
    return SalePreview(tuple(found), None if is_last else rows[-1].item)
