"""A balancer's routes for reading and previewing the shop's own pages."""

from functools import lru_cache, partial

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.timeouts import limit_threads, observe
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.machines.content_versions import compute_version
from cartnet.shop.pages import calls, markdown
from cartnet.shop.pages.results import ContentPage, PagePreview
from cartnet.shop.pages.rules import OWN_PAGES_MAX
from cartnet.shop.routing.routes import Routes


class MarkdownCache:
    """Renders texts in a thread, because a long one would stall the reactor."""

    def __init__(self, environment: Environment, size: int) -> None:
        in_thread = limit_threads(environment.in_thread, 1)
        # This caches Deferreds, so visitors also share a rendering that is under way.
        self._start = lru_cache(size)(lambda text: in_thread(markdown.render, text))

    async def render(self, text: str) -> str:
        return await observe(self._start(text))


class PageRoutes:
    """Serves pages and previews with their HTML."""

    def __init__(self, routes: Routes, environment: Environment) -> None:
        self._routes = routes
        self._render = partial(environment.in_thread, markdown.render)
        self._pages = MarkdownCache(environment, OWN_PAGES_MAX)
        routes.add(calls.GET_PAGE, self._get)
        routes.add(calls.PREVIEW_PAGE, self._preview)
        routes.add(calls.PREVIEW_DESCRIPTION, self._preview)

    async def _get(self, context: RequestContext[calls.GetPage]) -> ContentPage:
        page = msgspec.json.decode(await self._routes.forward_to_inventory(context))
        page["html"] = await self._pages.render(page["text"])
        page["version"] = compute_version(page["title"], page["text"])
        return msgspec.convert(page, ContentPage)

    async def _preview(self, context: RequestContext[calls.PreviewPage]) -> PagePreview:
        await self._routes.require_right(context)
        return PagePreview(await self._render(context.args.text))
