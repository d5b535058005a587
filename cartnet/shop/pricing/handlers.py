"""Handlers for quotes, which price a cart in the same way as a checkout does.

The shard sends the cart's lines to the inventory group, which prices them. It also
sends the shipping and tax settings from its own configuration file. A quote and a
checkout therefore agree even if the hosts' configuration files differ.
"""

from typing import Final

import msgspec

from cartnet.config.shop import Terms
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.group import time_at
from cartnet.replication.objects.tables import Tables
from cartnet.shop.addresses.calls import AddressArgs
from cartnet.shop.addresses.countries import valid_postcode
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send_raw
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.catalogue.tables import CatalogueRow, ItemRow, SalesRow
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.pricing import calls
from cartnet.shop.pricing.choices import choice_from
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.order_prices import flat_settings, quote_cart
from cartnet.shop.pricing.results import Choice, Quote
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.tables import SettingsRow
from cartnet.shop.tax_table.tables import TaxTableRow

_TERMS: Final = (SettingsRow, 1), (CatalogueRow, 1), (SalesRow, 1), (TaxTableRow, 1)
"""The rows that a quote reads besides its items."""


def bind_price_lines(
    version: int,
    lines: list[tuple[str, int]],
    choice: Choice,
    address: AddressArgs | None,
    terms: Terms,
) -> BoundCall[Quote]:
    """Build the inventory's call that prices pairs of item id and quantity."""
    postcode = None if address is None else address.postcode
    return calls.PRICE_LINES(
        version=version,
        lines=tuple(lines),
        choice=choice,
        shipping=terms.shipping,
        shipping_free_from=terms.shipping_free_from,
        tax=terms.tax,
        postcode=choice.country and valid_postcode(choice.country, postcode),
    )


class QuoteHandlers:
    """Handles ``quote`` in a shard."""

    def __init__(
        self,
        dispatcher: Dispatcher,
        inventory: Client,
        terms: Terms,
        guesses: GuessLimit,
    ) -> None:
        self._dispatcher = dispatcher
        self._inventory = inventory
        self._terms = terms
        dispatcher.serve(calls.QUOTE, guesses.wrap(self._quote))

    async def _quote(self, context: RequestContext[calls.QuoteArgs]) -> msgspec.Raw:
        user, args = self._dispatcher.user_query(context), context.args

        def query(tables: Tables) -> CartRow:
            username = user(tables)
            tables.expect((CartRow, username))  # Its lines then arrive with it.
            return carts.find(tables, username)

        cart = await self._dispatcher.read_linearizable(context, query)
        lines = [(line.item, line.quantity) for line in cart.lines]
        call = bind_price_lines(
            cart.version, lines, choice_from(args), args.address, self._terms
        )
        return await send_raw(
            self._inventory.call, call, resend=True, deadline=context.deadline
        )


class PricingHandlers:
    """The inventory group's handlers, which price the carts that shards send."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.PRICE_LINES, self._price_lines)

    async def _price_lines(
        self, context: RequestContext[calls.PriceLinesArgs]
    ) -> Quote:
        store, args = self._dispatcher.store, context.args
        now = store.now()
        from_file = flat_settings(args.shipping, args.shipping_free_from, args.tax)

        def query(tables: Tables) -> Quote | Declined:
            tables.expect(*_TERMS, *[(ItemRow, item) for item, _ in args.lines])
            current = settings.saved(tables) or from_file
            time = time_at(tables, now)
            return quote_cart(
                tables,
                time,
                args.version,
                args.lines,
                current,
                args.choice,
                args.postcode,
            )

        quoted = await self._dispatcher.read(context, query)
        if isinstance(quoted, Declined):
            quoted.to_rejection().raise_()
        return quoted
