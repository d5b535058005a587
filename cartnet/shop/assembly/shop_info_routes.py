"""The route of ``get_shop``."""

from functools import partial
from typing import Any

from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.assembly.shop_info import GET_SHOP, shop_info
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.shop_currency import ShopCurrency


class ShopInfoRoutes:
    """Serves ``get_shop`` from this process's copy of the settings."""

    def __init__(
        self,
        routes: Routes,
        cache: SettingsCache,
        currency: ShopCurrency,
        *,
        mail: bool,
        stripe: bool,
    ) -> None:
        self._cache = cache
        self._currency = currency
        self._describe = partial(shop_info, mail=mail, stripe=stripe)
        routes.add(GET_SHOP, self._get)

    async def _get(self, context: RequestContext) -> Any:
        settings = await self._cache.get()
        if not settings.version:
            settings = await self._currency.add_decimals(settings, context.deadline)
        return self._describe(settings)
