"""A shard's handlers for the internal calls about its documents."""

from typing import Final, cast

from msgspec.structs import asdict

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.books import calls, shard_rules
from cartnet.shop.books.commands import EraseBuyers
from cartnet.shop.books.results import Progress
from cartnet.shop.documents.calls import READ_DOCUMENT, ReadDocumentArgs
from cartnet.shop.documents.results import Document
from cartnet.shop.orders.commands import StoreLegacyDocuments

_LEGACY_ORDERS_IN_FLIGHT: Final = 8
"""The most old orders (from before bookkeeping began) whose invoices and credit notes
are stored concurrently. On PostgreSQL, each order takes a connection that a checkout
might need.
"""


class DocumentHandlers:
    """Serves a shard's invoices and credit notes to the numbering job and balancers."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(READ_DOCUMENT, self._read)
        dispatcher.serve(calls.STORE_LEGACY_DOCUMENTS, self._store_legacy)
        dispatcher.serve(calls.ERASE_BUYERS, self._erase_buyers)

    async def _read(self, context: RequestContext[ReadDocumentArgs]) -> Document:
        args = context.args
        found = await self._dispatcher.read_linearizable(
            context, lambda tables: shard_rules.find(tables, args.order, args.document)
        )
        if found is None:
            raise ApiError("not_found", "This order has no such document.")
        return found

    async def _store_legacy(
        self, context: RequestContext[calls.StoreLegacyDocumentsArgs]
    ) -> Progress:
        """Store the documents of orders from before bookkeeping began.

        Stop after half of the request timeout.
        """
        dispatcher, clock = self._dispatcher, self._dispatcher.environment.clock
        stop_at = context.deadline - dispatcher.request_timeout / 2
        orders = await dispatcher.read_linearizable(context, shard_rules.legacy_orders)
        count = 0
        while count < len(orders) and (not count or clock.seconds() < stop_at):
            batch = orders[count : count + _LEGACY_ORDERS_IN_FLIGHT]
            commands = [StoreLegacyDocuments(o, **asdict(context.args)) for o in batch]
            await gather(
                dispatcher.propose(each, context.deadline) for each in commands
            )
            count += len(batch)
        return Progress(count)

    async def _erase_buyers(
        self, context: RequestContext[calls.EraseBuyersArgs]
    ) -> Progress:
        before = context.args.before
        due = await self._dispatcher.read_linearizable(
            context, lambda tables: shard_rules.erasable(tables, before)
        )
        if not due:
            return Progress(0)
        erased = await self._dispatcher.propose(EraseBuyers(before), context.deadline)
        return cast("Progress", erased)
