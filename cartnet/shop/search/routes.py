"""A balancer's routes for search and listing."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.api.request_context import Handler, RequestContext
    from cartnet.shop.routing.rights import RightsChecker
    from cartnet.shop.settings.cache import SettingsCache


class SearchRoutes:
    """Checks the caller's rights, and asks an inventory replica whose index is ready.

    :ivar handlers: The handlers, by call name.
    """

    def __init__(
        self, inventory: Client, rights: RightsChecker, settings: SettingsCache
    ) -> None:
        self._inventory = inventory
        self._rights = rights
        self._settings = settings
        self.handlers: Mapping[str, Handler] = {
            "find_items": self._list,
            "list_categories": self._list,
            "get_stock_summary": self._get_stock_summary,
            "list_item_ids": self._forward,
        }

    async def _list(self, context: RequestContext) -> object:
        if context.args.all:
            await self._require_right(context)
        return await self._forward(context)

    async def _get_stock_summary(self, context: RequestContext) -> object:
        await self._require_right(context)
        threshold = context.args.threshold
        if threshold is None:
            threshold = (await self._settings.get()).low_stock
        return await self._forward(context, {"threshold": threshold})

    async def _require_right(self, context: RequestContext) -> None:
        session = context.request.session
        await self._rights.require(session, "catalogue", context.deadline)

    async def _forward(self, context: RequestContext, args: Any = None) -> object:
        request = context.request
        return await self._inventory.call_any_member(
            request.call, args or request.args, deadline=context.deadline
        )
