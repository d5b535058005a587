"""A balancer's routes for quotes and address forms."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.errors import ApiError
from cartnet.shop.addresses import countries
from cartnet.shop.pricing.handlers import explain_old_release

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.shop.api.request_context import Handler, RequestContext
    from cartnet.shop.routing.forwarder import Forwarder


class QuoteRoutes:
    """Forwards quotes to the caller's shard, and serves address forms.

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
        shard = self._forwarder.shard_of(context.request)
        try:
            return await self._forwarder.forward(context, shard)
        except ApiError as error:
            raise explain_old_release(error) from None


async def _list_countries(_: RequestContext) -> object:
    return countries.list_countries()


async def _get_address_form(context: RequestContext) -> object:
    return countries.address_form(context.args.country)
