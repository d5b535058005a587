"""The Klein application: routes for the API, pages, files and monitoring."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Mapping
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import unquote

import msgspec
from klein import Klein
from twisted.internet.defer import Deferred, succeed
from twisted.python.failure import Failure
from werkzeug.exceptions import HTTPException, MethodNotAllowed

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    DEVICE_SECONDS_MAX,
    HTTP_REQUESTS_MAX,
    OLD_SESSION_SECONDS_MAX,
    SESSION_SECONDS_MAX,
)
from cartnet.base.quoting import shown
from cartnet.base.timeouts import within
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.responses import Session, Whoami
from cartnet.web.files import upload_limits as uploads
from cartnet.web.files.catalogue import CatalogueFile
from cartnet.web.files.order_export import OrderSheet
from cartnet.web.files.pictures import Pictures
from cartnet.web.http.cookies import Cookie, cookie_name, session_in
from cartnet.web.http.errors import Unfit, body_of, headers_of, status_of
from cartnet.web.http.openapi import document
from cartnet.web.http.requests import Calls, Visitor, header, is_proxied, read_call
from cartnet.web.http.responses import respond
from cartnet.web.http.routes import PREFIX, ROUTES
from cartnet.web.pages.item_page import ItemPage
from cartnet.web.pages.static_files import SHOP

if TYPE_CHECKING:
    from pathlib import Path

    from twisted.logger import Logger
    from twisted.web.resource import IResource

    from cartnet.base.environment import Seams
    from cartnet.config.shop import Shop
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.routes import Route
    from cartnet.web.monitoring.endpoints import Monitors
    from cartnet.web.pages.static_files import File, Pages

PAGES: Final = {"/": SHOP, "/operator": "operator.html"}
NOT_FOUND: Final = "404.html"
FAVICON: Final = "icon.svg"

_METHODS: Final = {b"/api/v1/inventory/reset": ("POST",)}


class Api:
    """Routes HTTP requests to their handlers.

    :ivar resource: the resource for Twisted's site to render.
    """

    def __init__(
        self,
        calls: Calls,
        monitors: Monitors,
        pages: Pages,
        seams: Seams,
        logger: Logger,
        shop: Shop,
        pictures: Path,
    ) -> None:
        """:param pictures: the folder that holds item pictures."""
        self._in_hand: set[Deferred[bytes]] = set()
        self._idle: list[Deferred[None]] = []
        self._calls = calls
        self._pages = pages
        self._clock = seams.clock
        self._logger = logger
        self._openapi = {
            secure: msgspec.json.encode(document(secure=secure))
            for secure in (False, True)
        }
        self._app = app = Klein()
        app.url_map.merge_slashes = False
        for route in ROUTES:
            self._serve(route.method, f"{PREFIX}{route.path}", self._answering(route))
        sheet = OrderSheet(calls, seams.clock, logger)
        self._serve("GET", f"{PREFIX}/orders.csv", sheet.send)
        catalogue = CatalogueFile(calls, seams)
        self._serve("POST", uploads.CATALOGUE, catalogue.take)
        self._serve("GET", f"{uploads.CATALOGUE}.csv", catalogue.give)
        pictured = Pictures(calls, seams, pictures)
        self._serve("POST", uploads.PICTURES, pictured.take)
        self._serve("GET", "/pictures/{name}", pictured.give)
        self._serve("GET", f"{PREFIX}/openapi.json", self._describe)
        for path in PAGES:
            self._serve("GET", path, self._page)
        self._item_page = ItemPage(calls, pages, shop)
        self._serve("GET", "/items/{item}", self._page_of_item)
        self._serve("GET", "/operator/", self._to_operator)
        self._serve("GET", "/static/{version}/{path:name}", self._asset)
        self._serve("GET", "/favicon.ico", self._favicon)
        self._serve("GET", "/healthz", monitors.healthz)
        self._serve("GET", "/readyz", monitors.readyz)
        self._serve("GET", "/metrics", monitors.metrics)
        app.handle_errors(HTTPException)(self._no_route)
        self.resource: IResource = app.resource()

    def idle(self) -> Deferred[None]:
        """Return a Deferred that fires when no request is in flight."""
        if not self._in_hand:
            return succeed(None)
        idle: Deferred[None] = Deferred()
        self._idle.append(idle)
        return idle

    # --- Klein -----------------------------------------------------------------------

    def _serve(
        self,
        method: str,
        path: str,
        answer: Callable[[HttpRequest, Mapping[str, str]], Awaitable[bytes]],
    ) -> None:
        rule = re.sub(r"{(\w+:)?(\w+)}", r"<\1\2>", path)

        def handler(request: HttpRequest, **in_path: str) -> Deferred[bytes]:
            request.route = path
            return self._finish(request, answer(request, in_path))

        self._app.route(rule, methods=[method], endpoint=f"{method} {path}")(handler)

    def _finish(
        self, request: HttpRequest, answering: Awaitable[bytes]
    ) -> Deferred[bytes]:
        """Run a handler to completion, even if Klein cancels the request.

        Klein cancels a handler when its client disconnects, possibly between a commit
        and the work that must follow it. Cancelling the returned Deferred does not
        affect the handler.
        """

        async def answered() -> bytes:
            try:
                return await answering
            except Exception:
                return self._refuse(request, Failure())

        def done(body: bytes) -> None:
            self._in_hand.discard(working)
            if not answer.called:
                answer.callback(body)
            if not self._in_hand:
                waiting, self._idle = self._idle, []
                for idle in waiting:
                    idle.callback(None)

        answer: Deferred[bytes] = Deferred()
        working = Deferred.fromCoroutine(answered())
        self._in_hand.add(working)
        working.addCallback(done)
        return answer

    def _no_route(self, request: Any, failure: Failure) -> bytes:
        error = failure.value
        path = shown(unquote(request.path.decode("latin-1")))
        refused = Refused("not_found", f"there is nothing at {path}")
        if isinstance(error, MethodNotAllowed):
            # A literal path may also match a pattern such as /inventory/{item}. Report
            # only the literal path's methods.
            methods = _METHODS.get(request.path) or error.valid_methods or ()
            allowed = ", ".join(sorted(methods))
            refused = Unfit(
                405,
                f"{path} takes {allowed}, not {shown(request.method)}",
                {"Allow": allowed},
            )
        elif not request.path.startswith(b"/api/"):
            page = self._pages.page(NOT_FOUND)
            if page is not None and "text/html" in (header(request, "Accept") or ""):
                return self._not_found(request, page)
        return _respond_refused(request, refused)

    def _refuse(self, request: HttpRequest, failure: Failure) -> bytes:
        """Respond with an error. The details of internal errors go only to the log."""
        refused = failure.value
        if not isinstance(refused, Refused):
            self._logger.failure(
                "request {id} broke: {method} {route}",
                failure,
                id=request.id,
                method=shown(request.method),
                route=request.route,
            )
            refused = Refused(
                "internal", "something broke; the log has it by the request's id"
            )
        elif refused.code == "internal":
            self._logger.error(
                "request {id}: {message}", id=request.id, message=refused.message
            )
        return _respond_refused(request, refused)

    # --- The API ---------------------------------------------------------------------

    def _answering(
        self, route: Route
    ) -> Callable[[HttpRequest, Mapping[str, str]], Awaitable[bytes]]:
        special = {
            "login": self._login,
            "logout": self._logout,
            "whoami": self._whoami,
            "create_guest": self._create_guest,
        }.get(route.call.name)

        async def answer(request: HttpRequest, in_path: Mapping[str, str]) -> bytes:
            if len(self._in_hand) >= HTTP_REQUESTS_MAX:
                many = f"{HTTP_REQUESTS_MAX} requests are in hand here already"
                raise Refused("overloaded", many)
            asked = read_call(route, request, in_path)
            if special is not None:
                return await special(request, asked)
            value = await self._calls.call(asked, Visitor(request))
            body = b"" if route.call.answer is None else msgspec.json.encode(value)
            return respond(request, body, route.status)

        return answer

    async def _login(self, request: HttpRequest, asked: Request) -> bytes:
        cookies, secure = header(request, "Cookie"), request.isSecure()
        before = asked.session or session_in(cookies, "device", secure=secure)
        attempt = msgspec.structs.replace(asked, session=before)
        visitor = Visitor(request)
        if is_loopback(visitor.address) and is_proxied(request):
            # Behind an untrusted local proxy all visitors share one address. Do not
            # limit by that address, or one password guesser would lock out everyone.
            visitor.address = ""
        value = await self._calls.call(attempt, visitor)
        body = msgspec.json.encode(value)
        if asked.session is not None:
            await self._end_session(request, asked.session)
        token = msgspec.json.decode(body, type=Session).session
        self._set_cookie(request, token, DEVICE_SECONDS_MAX, "device")
        self._set_cookie(request, token, SESSION_SECONDS_MAX)
        return respond(request, body)

    async def _create_guest(self, request: HttpRequest, asked: Request) -> bytes:
        body = msgspec.json.encode(await self._calls.call(asked, Visitor(request)))
        token = msgspec.json.decode(body, type=Session).session
        self._set_cookie(request, token, SESSION_SECONDS_MAX)
        return respond(request, body, 201)

    async def _end_session(self, request: HttpRequest, session: str) -> None:
        """Try briefly to log out the session that the new login replaces."""
        ending = self._calls.call(
            Request(id=0, call="logout", session=session), Visitor(request)
        )
        try:
            await within(self._clock, OLD_SESSION_SECONDS_MAX, ending, _too_long)
        except Refused as refused:
            self._logger.info(
                "request {id}: the session before this login was not ended: {why}",
                id=request.id,
                why=refused.message,
            )

    async def _logout(self, request: HttpRequest, asked: Request) -> bytes:
        try:
            await self._calls.call(asked, Visitor(request))
        except Refused as refused:
            if refused.code == "unauthenticated":
                self._end_cookie(request, asked)
            raise
        self._end_cookie(request, asked)
        return respond(request, b"", 204)

    def _end_cookie(self, request: HttpRequest, asked: Request) -> None:
        """Clear the session cookie, unless it holds a different session."""
        cookie = session_in(header(request, "Cookie"), secure=request.isSecure())
        if cookie in (None, asked.session):
            self._set_cookie(request, "", 0)

    async def _whoami(self, request: HttpRequest, asked: Request) -> bytes:
        value: object = Whoami(user=None)
        if asked.session is not None:
            try:
                value = await self._calls.call(asked, Visitor(request))
            except Refused as refused:
                if refused.code != "unauthenticated":
                    raise
        return respond(request, msgspec.json.encode(value))

    def _set_cookie(
        self,
        request: HttpRequest,
        token: str,
        seconds: int,
        cookie: Cookie = "session",
    ) -> None:
        secure = request.isSecure()
        request.addCookie(
            cookie_name(cookie, secure=secure),
            token,
            path="/",
            max_age=str(seconds),
            secure=secure,
            httpOnly=True,
            sameSite="strict",
        )

    async def _describe(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        return respond(request, self._openapi[request.isSecure()])

    # --- Pages -----------------------------------------------------------------------

    async def _page(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        return self._file(request, self._pages.page(PAGES[request.route]))

    async def _page_of_item(
        self, request: HttpRequest, in_path: Mapping[str, str]
    ) -> bytes:
        status, headers, body = await self._item_page.answer(request, in_path)
        return respond(request, body, status, headers)

    async def _to_operator(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        return respond(request, b"", 308, {"Location": "/operator"})

    def _not_found(self, request: HttpRequest, page: File) -> bytes:
        """Respond with the HTML 404 page. Clients that do not accept HTML get JSON
        instead.
        """
        _, headers, body = page.answer(header(request, "Accept-Encoding") or "", "")
        headers |= {"Cache-Control": "no-store", "Vary": "Accept, Accept-Encoding"}
        return respond(request, body, 404, headers)

    async def _asset(self, request: HttpRequest, in_path: Mapping[str, str]) -> bytes:
        name = unquote(in_path["name"])
        return self._file(request, self._pages.asset(in_path["version"], name))

    async def _favicon(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        icon = self._pages.asset(self._pages.version, FAVICON)
        if icon is None:
            return respond(request, b"", 204)
        return self._file(request, icon)

    def _file(self, request: HttpRequest, file: File | None) -> bytes:
        if file is None:
            raise Refused("not_found", "there is no such page or file in this release")
        status, headers, body = file.answer(
            header(request, "Accept-Encoding") or "",
            header(request, "If-None-Match") or "",
        )
        return respond(request, body, status, headers)


def _too_long() -> Refused:
    return Refused("timeout", "it takes too long")


def _respond_refused(request: HttpRequest, refused: Refused) -> bytes:
    body = body_of(refused, request.id)
    return respond(request, body, status_of(refused), headers_of(refused))
