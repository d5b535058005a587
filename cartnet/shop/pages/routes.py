"""A balancer's routes for reading and previewing the shop's own pages."""

from __future__ import annotations

from functools import lru_cache, partial
from typing import TYPE_CHECKING

import msgspec

from cartnet.base.timeouts import observe
from cartnet.shop.pages.markdown import render
from cartnet.shop.pages.results import ContentPage, PagePreview
from cartnet.shop.pages.rules import OWN_PAGES_MAX

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.base.environment import Environment
    from cartnet.shop.api.request_context import Handler, RequestContext
    from cartnet.shop.routing.forwarder import Forwarder
    from cartnet.shop.routing.rights import RightsChecker


class PageRoutes:
    """Renders pages in a thread, because a long text would stall the reactor.

    :ivar handlers: The handlers, by call name.
    """

    def __init__(
        self, forwarder: Forwarder, rights: RightsChecker, environment: Environment
    ) -> None:
        self._forwarder = forwarder
        self._rights = rights
        self._render = partial(environment.in_thread, render)
        # This caches Deferreds, so visitors also share a rendering that is under way.
        self._render_once = lru_cache(OWN_PAGES_MAX)(self._render)
        self.handlers: Mapping[str, Handler] = {
            "list_pages": self._forward,
            "get_page": self._get,
            "preview_page": self._preview,
        }

    async def _forward(self, context: RequestContext) -> msgspec.Raw:
        return await self._forwarder.forward(context, self._forwarder.inventory)

    async def _get(self, context: RequestContext) -> object:
        page = msgspec.json.decode(await self._forward(context))
        page["html"] = await observe(self._render_once(page["text"]))
        return msgspec.convert(page, ContentPage)

    async def _preview(self, context: RequestContext) -> object:
        session = context.request.session
        await self._rights.require(session, "settings", context.deadline)
        return PagePreview(await self._render(context.args.text))
