"""Serves an item's page with a title and Open Graph tags for link previews."""

from __future__ import annotations

from html import escape
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, unquote

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.web.http.requests import HttpCaller, header

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.shop.settings.cache import SettingsCache
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher
    from cartnet.web.pages.static_files import StaticFiles

DESCRIPTION_CHARACTERS_SHOWN = 200
"""Longer descriptions are truncated to this length in a preview."""


class ItemPage:
    """Serves the shop's page with an item's details in its ``<head>``."""

    def __init__(
        self, calls: CallDispatcher, pages: StaticFiles, settings: SettingsCache
    ) -> None:
        self._calls = calls
        self._pages = pages
        self._settings = settings

    async def render(
        self, request: HttpRequest, path_params: Mapping[str, str]
    ) -> tuple[int, dict[str, str], bytes]:
        """Return the status, headers and body. An unknown item has status 404."""
        item, status = await self._find(request, unquote(path_params["item"])), 200
        if item is None:
            status, item = 404, {}
        shop_name = (await self._settings.get()).name
        variant_unselected = b"choose" in request.args
        page = self._pages.shop_page_with_title(
            _title(item, shop_name), self._tags(item, shop_name, variant_unselected)
        )
        accept_encoding = header(request, "Accept-Encoding") or ""
        if_none_match = header(request, "If-None-Match") or ""
        found, headers, body = page.render(
            accept_encoding, if_none_match if status == 200 else ""
        )
        return (status if found == 200 else found), headers, body

    async def _find(self, request: HttpRequest, item: str) -> dict[str, Any] | None:
        args = msgspec.Raw(msgspec.json.encode({"item": item}))
        call_request = Request(id=0, call="get_item", args=args, stale=True)
        try:
            response = await self._calls.call(call_request, HttpCaller(request))
        except ApiError as error:
            if error.code in ("not_found", "bad_request"):
                return None
            return {}  # The page's script fetches the item again.
        found: dict[str, Any] = msgspec.json.decode(msgspec.json.encode(response))
        return found

    def _tags(
        self, item: dict[str, Any], shop_name: str, variant_unselected: bool
    ) -> str:
        """Return the Open Graph tags for an item.

        :param variant_unselected: whether the link names no particular size or colour.
        """
        if not item:
            return ""
        description = item.get("description") or item["name"]
        properties = {
            "og:type": "product",
            "og:title": item.get("group") or item["name"],
            "og:site_name": shop_name,
            "og:description": description[:DESCRIPTION_CHARACTERS_SHOWN],
        }
        # Other servers render previews, so these tags need the shop's absolute URL.
        if (url := self._settings.config.url) is not None:
            base_url = url.rstrip("/")
            choice = "?choose" if variant_unselected else ""
            properties["og:url"] = (
                f"{base_url}/items/{quote(item['id'], safe='')}{choice}"
            )
            picture = item.get("picture")
            if picture:
                is_uploaded = "://" not in picture
                properties["og:image"] = (
                    f"{base_url}/pictures/{picture}" if is_uploaded else picture
                )
        return "".join(
            f'<meta property="{name}" content="{escape(text)}">\n'
            for name, text in properties.items()
        )


def _title(item: dict[str, Any], shop_name: str) -> str:
    name = item.get("group") or item.get("name")
    return f"{name} · {shop_name}" if name else shop_name
