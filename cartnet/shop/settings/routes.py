"""Routes the calls for the shop's settings.

Until the first save, each process has the settings of its own configuration file. A
caller sees and saves those of the process that they called, not those of the process
that happens to lead the inventory group.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from cartnet.shop.settings.model import Settings

if TYPE_CHECKING:
    from cartnet.shop.api.request_context import Handler, RequestContext
    from cartnet.shop.settings.cache import SettingsCache
    from cartnet.shop.settings.shop_currency import ShopCurrency


class SettingsRoutes:
    """Forwards the calls, and updates the cache so that the caller's next call agrees.

    :param forward: Checks the caller's right, and calls the inventory group.
    :param currency: Determines the decimals that the configuration file implies.
    """

    def __init__(
        self, forward: Handler, cache: SettingsCache, currency: ShopCurrency
    ) -> None:
        self._forward = forward
        self._cache = cache
        self._currency = currency
        self.handlers: dict[str, Handler] = {
            "get_settings": self._get,
            "change_settings": self._change,
        }

    async def from_file(self, deadline: float) -> Settings:
        """Return the settings of this process's configuration file."""
        currency = await self._currency.get(deadline)
        return replace(self._cache.from_file, decimals=currency.decimals)

    async def _get(self, context: RequestContext) -> object:
        response = await self._forward_and_cache(context)
        if msgspec.json.decode(response, type=Settings).version:
            return response
        return await self.from_file(context.deadline)

    async def _change(self, context: RequestContext) -> object:
        if context.args.expected_version == 0:
            from_file = await self.from_file(context.deadline)
            context = replace(context, args=replace(context.args, from_file=from_file))
        return await self._forward_and_cache(context)

    async def _forward_and_cache(self, context: RequestContext) -> Any:
        response: Any = await self._forward(context)
        self._cache.advance(response)
        return response
