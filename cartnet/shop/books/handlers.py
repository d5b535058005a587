"""The inventory group's handler that numbers invoices and credit notes."""

from msgspec.structs import replace

from cartnet.base.logs.terminal import warn
from cartnet.config.shop import ShopConfig
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.books import calls
from cartnet.shop.books.commands import NumberDocuments
from cartnet.shop.books.letterhead import letterhead_of
from cartnet.shop.books.results import AssignedNumbers, Numbered
from cartnet.shop.documents.days import date_at
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.model import settings_from_file
from cartnet.shop.tax_table import lookup as tax_table


class LedgerHandlers:
    """Handles the call that numbers documents.

    The handler works out the date of these invoices and credit notes, because the state
    machine's ``apply`` must not depend on time zones.

    :param shop: The ``[shop]`` section of the configuration, which applies until the
        shop's settings are first saved.
    """

    def __init__(self, dispatcher: Dispatcher, shop: ShopConfig) -> None:
        self._dispatcher = dispatcher
        self._from_file = settings_from_file(shop)
        dispatcher.serve(calls.NUMBER_DOCUMENTS, self._number)

    async def _number(
        self, context: RequestContext[calls.NumberDocumentsArgs]
    ) -> Numbered:
        dispatcher, times = self._dispatcher, context.args.legacy_times
        saved, table = await dispatcher.read_linearizable(
            context, lambda tables: (settings.saved(tables), tax_table.current(tables))
        )
        current = saved or self._from_file
        entries = [
            replace(entry, date=date_at(times[entry.id], current.timezone))
            if entry.id in times
            else entry
            for entry in context.args.entries
        ]
        today = date_at(dispatcher.store.now(), current.timezone)
        command = NumberDocuments(today, tuple(entries), current.mail_invoices)
        assigned = await dispatcher.propose(command, context.deadline)
        assert isinstance(assigned, AssignedNumbers)
        if assigned.new_series is not None:
            warn(
                dispatcher.logger,
                "the shop was restored or recovered, so customers may hold invoice"
                " numbers that it has lost. New documents are numbered from"
                f" {assigned.new_series}1. Sales from just before the loss may be"
                " invoiced twice",
            )
        if assigned.misdated is not None:
            warn(
                dispatcher.logger,
                f"the latest documents of the series {assigned.misdated} are dated in"
                " the future, so a clock was wrong. New documents get a new series."
                " Correct the tax reports for those documents by hand",
            )
        letterhead = letterhead_of(current, table)
        return Numbered(assigned.numbers, letterhead)
