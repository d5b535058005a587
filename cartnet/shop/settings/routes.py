"""Routes the calls for the shop's settings.

Until staff first save the settings, each process takes them from its own configuration
file. A caller then sees and saves the settings of the process that they called, not
those of the process that happens to lead the inventory group.
"""

import msgspec
from msgspec.structs import replace

from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings import calls
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.languages import list_languages
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.proposal import SettingsProposal, propose_settings
from cartnet.shop.settings.shop_currency import ShopCurrency


class SettingsRoutes:
    """Forwards the calls for settings, and updates this process's cached settings.

    The caller's next call therefore sees the change.

    :param currency: Adds the currency's number of decimals to settings that come from
        the configuration file.
    """

    def __init__(
        self, routes: Routes, cache: SettingsCache, currency: ShopCurrency
    ) -> None:
        self._forward = routes.forward_to_inventory
        self._require_right = routes.require_right
        self._cache = cache
        self._currency = currency
        routes.add(calls.GET_SETTINGS, self._get)
        routes.add(calls.CHANGE_SETTINGS, self._change)
        routes.add(calls.PROPOSE_SETTINGS, self._propose)
        routes.add(calls.LIST_LANGUAGES, list_languages)

    async def _from_file(self, deadline: float) -> Settings:
        return await self._currency.add_decimals(self._cache.from_file, deadline)

    async def _get(self, context: RequestContext) -> Settings:
        settings = await self._forward_and_cache(context)
        if settings.version:
            return settings
        return replace(
            await self._from_file(context.deadline),
            closed=settings.closed,
            awaits_opening=settings.closed,
            withdrawal_holds=settings.withdrawal_holds,
        )

    async def _change(self, context: RequestContext[calls.ChangeSettings]) -> Settings:
        if context.args.expected_version == 0:
            from_file = await self._from_file(context.deadline)
            context = replace(context, args=replace(context.args, from_file=from_file))
        return await self._forward_and_cache(context)

    async def _propose(
        self, context: RequestContext[calls.ProposeSettings]
    ) -> SettingsProposal:
        await self._require_right(context)
        args = context.args
        from_file = await self._from_file(context.deadline)
        return propose_settings(
            from_file, args.country, args.timezone, has_prices=args.has_prices
        )

    async def _forward_and_cache(self, context: RequestContext) -> Settings:
        response = await self._forward(context)
        self._cache.advance(response)
        # Decoding adds the newer settings' defaults, which the inventory leaves out.
        return msgspec.json.decode(response, type=Settings)
