"""A balancer's routes for quotes and address forms."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import ApiError
from cartnet.shop.addresses import countries
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.carts.results import Cart
from cartnet.shop.pricing.choices import choice_from

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.shop.api.forwarder import Forwarder
    from cartnet.shop.api.request_context import Handler, RequestContext


class QuoteRoutes:
    """Reads a cart from its shard, and has the inventory group price it.

    :ivar handlers: The handlers, by call name.
    """

    def __init__(self, forwarder: Forwarder) -> None:
        self._forwarder = forwarder
        self.handlers: Mapping[str, Handler] = {
            "quote": self._quote,
            "list_countries": _list_countries,
            "get_address_form": _get_address_form,
        }

    async def _quote(self, context: RequestContext) -> object:
        request, deadline = context.request, context.deadline
        shard = self._forwarder.shard_of(request)
        choice = choice_from(context.args)
        response = await shard.call(
            "get_cart", {}, session=request.session, resend=True, deadline=deadline
        )
        cart = msgspec.json.decode(response, type=Cart)
        lines = [(line.item, line.quantity) for line in cart.items]
        args = {"version": cart.version, "lines": lines, "choice": choice}
        try:
            return await self._forwarder.inventory.call(
                "price_lines", args, resend=True, deadline=deadline
            )
        except ApiError as error:
            if error.code == "bad_request" and "reason" not in error.details:
                # An older release does not know the call.
                raise still_upgrading(
                    "the inventory", "use the cart's total until then"
                ) from None
            raise


async def _list_countries(_: RequestContext) -> object:
    return countries.list_countries()


async def _get_address_form(context: RequestContext) -> object:
    return countries.address_form(context.args.country)
