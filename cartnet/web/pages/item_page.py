"""Serves an item's page with a title and Open Graph tags for link previews."""

from __future__ import annotations

from html import escape
from typing import TYPE_CHECKING, Any
from urllib.parse import quote, unquote

import msgspec

from cartnet.base.errors import Refused
from cartnet.replication.rpc.requests import Request
from cartnet.web.http.requests import Visitor, header

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.config.shop import Shop
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import Calls
    from cartnet.web.pages.static_files import Pages

DESCRIPTION_CHARACTERS_SHOWN = 200
"""Longer descriptions are truncated to this length in a preview."""


class ItemPage:
    """Serves the shop's page with an item's details in its ``<head>``."""

    def __init__(self, calls: Calls, pages: Pages, shop: Shop) -> None:
        self._calls = calls
        self._pages = pages
        self._shop = shop

    async def answer(
        self, request: HttpRequest, in_path: Mapping[str, str]
    ) -> tuple[int, dict[str, str], bytes]:
        """Return the status, headers and body. An unknown item gets the page with a
        404.
        """
        item, status = await self._find(request, unquote(in_path["item"])), 200
        if item is None:
            status, item = 404, {}
        open_to_choice = b"choose" in request.args
        page = self._pages.titled(self._title(item), self._tags(item, open_to_choice))
        accepted = header(request, "Accept-Encoding") or ""
        known = header(request, "If-None-Match") or ""
        found, headers, body = page.answer(accepted, known if status == 200 else "")
        return (status if found == 200 else found), headers, body

    async def _find(self, request: HttpRequest, item: str) -> dict[str, Any] | None:
        args = msgspec.Raw(msgspec.json.encode({"item": item}))
        asked = Request(id=0, call="get_item", args=args, stale=True)
        try:
            answer = await self._calls.call(asked, Visitor(request))
        except Refused as refused:
            if refused.code in ("not_found", "bad_request"):
                return None
            return {}  # The page's script fetches the item again.
        found: dict[str, Any] = msgspec.json.decode(msgspec.json.encode(answer))
        return found

    def _title(self, item: dict[str, Any]) -> str:
        name = item.get("group") or item.get("name")
        return f"{name} · {self._shop.name}" if name else self._shop.name

    def _tags(self, item: dict[str, Any], open_to_choice: bool) -> str:
        """:param variant_unselected: the link selects no size or colour."""
        if not item:
            return ""
        described = item.get("description") or item["name"]
        properties = {
            "og:type": "product",
            "og:title": item.get("group") or item["name"],
            "og:site_name": self._shop.name,
            "og:description": described[:DESCRIPTION_CHARACTERS_SHOWN],
        }
        # Other servers render previews, so these tags need the shop's absolute URL.
        if self._shop.url is not None:
            here = self._shop.url.rstrip("/")
            choice = "?choose" if open_to_choice else ""
            properties["og:url"] = f"{here}/items/{quote(item['id'], safe='')}{choice}"
            picture = item.get("picture")
            if picture:
                near = "://" not in picture
                properties["og:image"] = (
                    f"{here}/pictures/{picture}" if near else picture
                )
        return "".join(
            f'<meta property="{name}" content="{escape(text)}">\n'
            for name, text in properties.items()
        )
