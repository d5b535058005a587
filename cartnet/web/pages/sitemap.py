"""Serves ``robots.txt``, and a sitemap index with its parts (sitemaps.org, 0.9)."""

import re
from collections.abc import Awaitable, Callable, Mapping
from html import escape
from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet.base.categories import category_levels, category_url
from cartnet.base.errors import ApiError
from cartnet.shop.pages.calls import LIST_PAGES
from cartnet.shop.search.calls import LIST_ITEM_IDS, list_categories
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, HttpCaller, header
from cartnet.web.http.responses import respond
from cartnet.web.http.static_file import StaticFile
from cartnet.web.pages.catalogue import CatalogueReader
from cartnet.web.pages.storefront import outage_response
from cartnet.web.pages.urls import OFFERS_PATH, item_url, origin, page_url

SITEMAP_CATEGORIES_MAX: Final = 5_000
"""The most categories in the sitemap. Crawlers find any others by following links."""

_NAMESPACE: Final = "http://www.sitemaps.org/schemas/sitemap/0.9"
_ITEMS_PART: Final = re.compile(r"items-(0|[1-9][0-9]{0,3})")

# /search is not listed, because a crawler must read those pages to see their noindex.
_ROBOTS: Final = """\
User-agent: *
Disallow: /api/
Disallow: /operator
Disallow: /*?*options=
Disallow: /*?*reviews=

Sitemap: {origin}/sitemap.xml
"""


class Sitemap:
    """Tells search engines the addresses of all items, categories and other pages."""

    def __init__(
        self, calls: CallDispatcher, settings: SettingsCache, clock: IReactorTime
    ) -> None:
        self._calls = calls
        self._settings = settings
        self._config = settings.config
        self._clock = clock

    async def robots(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        text = _ROBOTS.format(origin=origin(request, self._config))
        return _send(request, "robots.txt", text)

    async def index(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        return await self._serve(request, "sitemapindex", "sitemap", _part_paths)

    async def part(self, request: HttpRequest, params: Mapping[str, str]) -> bytes:
        if params["name"] == "categories":
            return await self._serve(request, "urlset", "url", self._list_paths)
        if params["name"] == "pages":
            return await self._serve(request, "urlset", "url", _page_paths)
        items = _ITEMS_PART.fullmatch(params["name"])
        if items is None:
            raise _no_such_part()
        return await self._serve(
            request, "urlset", "url", lambda reader: _item_paths(reader, int(items[1]))
        )

    async def _list_paths(self, reader: CatalogueReader) -> list[str]:
        paths, shop = await _category_paths(reader), await self._settings.get()
        if shop.home_offers or any(link.path == OFFERS_PATH for link in shop.menu):
            paths.append(OFFERS_PATH)
        return paths

    async def _serve(
        self,
        request: HttpRequest,
        root: str,
        entry: str,
        read_paths: Callable[[CatalogueReader], Awaitable[list[str]]],
    ) -> bytes:
        base = escape(origin(request, self._config))
        try:
            paths = await read_paths(
                CatalogueReader(self._calls, HttpCaller(request), self._clock)
            )
        except ApiError as error:
            if error.code == "not_found":
                raise
            return respond(request, b"", *outage_response(error))
        # The paths are percent-encoded, so they need no escaping.
        lines = [
            '<?xml version="1.0" encoding="UTF-8"?>',
            f'<{root} xmlns="{_NAMESPACE}">',
            *(f"<{entry}><loc>{base}{path}</loc></{entry}>" for path in paths),
            f"</{root}>\n",
        ]
        return _send(request, "sitemap.xml", "\n".join(lines))


async def _part_paths(reader: CatalogueReader) -> list[str]:
    first = await reader.read(LIST_ITEM_IDS(part=0))
    # A sitemap must have at least one address, so an empty shop lists no item parts.
    parts = first.parts if first.ids or first.parts > 1 else 0
    names = ["categories", *(f"items-{part}" for part in range(parts))]
    if (await reader.read(LIST_PAGES())).pages:
        names.append("pages")
    return [f"/sitemap-{name}.xml" for name in names]


async def _page_paths(reader: CatalogueReader) -> list[str]:
    found = await reader.read(LIST_PAGES())
    if not found.pages:
        raise _no_such_part()
    return [page_url(each.slug) for each in found.pages]


async def _category_paths(reader: CatalogueReader) -> list[str]:
    paths = await list_categories(reader.read, SITEMAP_CATEGORIES_MAX)
    return ["/", *(category_url(category_levels(path)) for path in paths)]


async def _item_paths(reader: CatalogueReader, part: int) -> list[str]:
    paths, after = [], None
    while True:
        found = await reader.read(LIST_ITEM_IDS(part=part, after=after))
        if part >= found.parts:
            raise _no_such_part()
        paths += [item_url(each) for each in found.ids]
        after = found.next
        if after is None:
            return paths


def _no_such_part() -> ApiError:
    return ApiError("not_found", "the sitemap has no such part: see /sitemap.xml")


def _send(request: HttpRequest, name: str, text: str) -> bytes:
    status, headers, body = StaticFile.rendered(text.encode(), name).render(
        header(request, "Accept-Encoding") or "", header(request, "If-None-Match") or ""
    )
    return respond(request, body, status, headers)
