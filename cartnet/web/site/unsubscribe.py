"""The page behind a mail's link to unsubscribe, and the one-click POST of RFC 8058.

The token is only ever in the query. No response repeats it, and no redirect carries it.
"""

from collections.abc import Mapping
from typing import Final, Literal
from urllib.parse import parse_qsl

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.i18n import _, use_language
from cartnet.replication.rpc.requests import Request
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.unsubscribes.calls import UNSUBSCRIBE
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, HttpCaller
from cartnet.web.http.responses import respond
from cartnet.web.pages.storefront import Storefront, outage_response
from cartnet.web.pages.templates import Page, Templates

_HEADERS: Final = {
    "Content-Type": "text/html; charset=utf-8",
    # Otherwise the page's requests for styles would have the token in their Referer.
    "Referrer-Policy": "no-referrer",
}


class UnsubscribePage:
    """Serves ``/unsubscribe``, without the storefront's cache, scripts or redirects."""

    def __init__(
        self,
        calls: CallDispatcher,
        templates: Templates,
        settings: SettingsCache,
        storefront: Storefront,
    ) -> None:
        self._calls = calls
        self._templates = templates
        self._settings = settings
        self._storefront = storefront

    async def show(self, request: HttpRequest, params: Mapping[str, str]) -> bytes:
        """Show only the button, because mail scanners open links."""
        if not _token_of(request):
            # The owner may redirect this address of her previous shop.
            return await self._storefront.not_found(request, params)
        return await self._respond(request, "asking")

    async def submit(self, request: HttpRequest, _params: Mapping[str, str]) -> bytes:
        """Unsubscribe the token's address, whatever the body, cookies and origin."""
        args = msgspec.json.encode({"unsubscribe_token": _token_of(request)})
        call = Request(id=0, call=UNSUBSCRIBE.name, args=msgspec.Raw(args))
        try:
            await self._calls.call(call, HttpCaller(request))
        except ApiError as error:
            if error.code in ("not_found", "bad_request", "too_large"):
                return await self._respond(request, "invalid", 404)
            return await self._respond(request, "failed", *outage_response(error))
        return await self._respond(request, "done")

    async def _respond(
        self,
        request: HttpRequest,
        state: Literal["asking", "done", "invalid", "failed"],
        status: int = 200,
        headers: Mapping[str, str] | None = None,
    ) -> bytes:
        await self._settings.get()
        shop = self._settings.current
        with use_language(shop.language):
            titles = {
                "done": _("You are unsubscribed"),
                "invalid": _("This link does not work"),
            }
            title = titles.get(state, _("Unsubscribe from our emails"))
            page = Page("unsubscribe.html", title, {"state": state})
            body = self._templates.render(page, shop, today="")
        return respond(request, body, status, {**_HEADERS, **(headers or {})})


def _token_of(request: HttpRequest) -> str:
    """Return the query's token. Mail services may add parameters of their own."""
    query = request.uri.partition(b"?")[2].decode("latin-1")
    return dict(parse_qsl(query)).get("token", "")
