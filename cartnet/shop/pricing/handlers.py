"""The inventory group's handler for quotes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base import versions
from cartnet.replication.objects.group import time_at
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.sale import quote_cart
from cartnet.shop.settings import rules as settings

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.pricing.results import Quote
    from cartnet.shop.settings.model import Settings


class QuoteHandlers:
    """Prices carts from the same rows that a checkout uses."""

    def __init__(self, dispatcher: Dispatcher, from_file: Settings) -> None:
        """:param from_file: The settings that apply until they are first saved."""
        self._dispatcher = dispatcher
        self._from_file = from_file
        dispatcher.add_internal({"price_lines": self._price_lines})

    async def _price_lines(self, context: RequestContext) -> object:
        store, args = self._dispatcher.store, context.args
        if store.version < versions.V7:
            raise still_upgrading("the inventory", "use the cart's total until then")
        now = store.now()

        def query(tables: Tables) -> Quote | Declined:
            current = settings.saved(tables) or self._from_file
            time = time_at(tables, now)
            return quote_cart(
                tables, time, args.version, args.lines, current, args.choice
            )

        quoted = await self._dispatcher.read(context, query)
        if isinstance(quoted, Declined):
            quoted.to_rejection().raise_()
        return quoted
