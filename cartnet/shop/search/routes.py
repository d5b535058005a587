"""A balancer's routes for search and listing."""

from typing import Any

import msgspec

from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.catalogue.page_revision import PageCaller
from cartnet.shop.routing.routes import Routes
from cartnet.shop.search import calls
from cartnet.shop.settings.cache import SettingsCache


class SearchRoutes:
    """Forwards search calls to an inventory replica whose search index is ready.

    For calls that only staff may make, it checks the caller's rights first.
    """

    def __init__(self, routes: Routes, settings: SettingsCache) -> None:
        self._inventory = routes.forwarder.inventory
        self._rights = routes.rights
        self._settings = settings
        routes.add(calls.FIND_ITEMS, self._find_items)
        routes.add(calls.LIST_CATEGORIES, self._list_categories)
        routes.add(calls.GET_STOCK_SUMMARY, self._get_stock_summary)
        routes.add(calls.LIST_ITEM_IDS, self._forward)
        routes.add(calls.SUGGEST_OPTION_ALIASES, self._suggest_aliases)

    async def _find_items(
        self, context: RequestContext[calls.FindItemsArgs]
    ) -> msgspec.Raw:
        if context.args.all:
            await self._require_right(context)
        args = msgspec.to_builtins(context.args)
        if context.args.text:
            args["language"] = (await self._settings.get()).language
        if context.args.options or context.args.with_options:
            args["aliases"] = (await self._settings.get()).option_aliases
        if context.args.sort == "featured":
            args |= {"sort": "name", "featured": True}
        return await self._forward(context, args)

    async def _list_categories(
        self, context: RequestContext[calls.ListCategoriesArgs]
    ) -> msgspec.Raw:
        if context.args.all:
            await self._require_right(context)
        return await self._forward(context, msgspec.to_builtins(context.args))

    async def _get_stock_summary(
        self, context: RequestContext[calls.GetStockSummaryArgs]
    ) -> msgspec.Raw:
        await self._require_right(context)
        threshold = context.args.threshold
        if threshold is None:
            threshold = (await self._settings.get()).low_stock
        return await self._forward(context, {"threshold": threshold})

    async def _suggest_aliases(self, context: RequestContext) -> msgspec.Raw:
        await self._rights.require(
            context.request.session, "settings", context.deadline
        )
        shop = await self._settings.get()
        args = {"option_names": shop.filter_options, "aliases": shop.option_aliases}
        return await self._forward(context, args)

    async def _require_right(self, context: RequestContext) -> None:
        session = context.request.session
        await self._rights.require(session, "catalogue", context.deadline)

    async def _forward(self, context: RequestContext, args: Any = None) -> msgspec.Raw:
        request = context.request
        if isinstance(context.caller, PageCaller):
            args = (args or msgspec.to_builtins(context.args)) | {"with_revision": True}
        return await self._inventory.call_any_member(
            request.call,
            request.args if args is None else args,
            deadline=context.deadline,
        )
