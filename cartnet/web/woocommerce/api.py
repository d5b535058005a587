"""Serves ``/wp-json``: checks an app's key and scope, and routes its request."""

import hmac
import re
from dataclasses import replace
from typing import Any, Final, NamedTuple
from urllib.parse import parse_qsl, urlencode

import msgspec
from twisted.web.server import Request

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import limit_threads
from cartnet.replication.client.interfaces import Client
from cartnet.shop.accounts.apps.calls import FIND_APP_KEYS
from cartnet.shop.accounts.apps.keys import derive_token
from cartnet.shop.accounts.apps.machine import App
from cartnet.shop.api.sender import send
from cartnet.shop.assembly.rate_limits import CallRateLimits
from cartnet.shop.sessions.tokens import hash_token
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.errors import headers_of
from cartnet.web.http.requests import (
    CallDispatcher,
    HttpCaller,
    header,
    reject_cross_origin,
)
from cartnet.web.http.responses import respond
from cartnet.web.pages.urls import origin
from cartnet.web.woocommerce import (
    notes,
    orders,
    products,
    reference,
    shipping_classes,
    webhooks,
)
from cartnet.web.woocommerce.approval import AppApproval
from cartnet.web.woocommerce.usage import UsageRecorder
from cartnet.web.woocommerce.wire import (
    KEY_PARAMETERS,
    PREFIX,
    AppRequest,
    Page,
    Query,
    Route,
    Site,
    WooError,
    invalid,
    is_control_parameter,
)

ROUTES: Final[tuple[Route, ...]] = (
    *notes.ROUTES,
    *orders.ROUTES,
    *products.ROUTES,
    *shipping_classes.ROUTES,
    *reference.ROUTES,
    *webhooks.ROUTES,
)

_NUMBER: Final = re.compile(r"[0-9]{1,15}")
_ALIASES: Final = {"HEAD": "GET", "POST": "PUT", "PATCH": "PUT", "PUT": "POST"}
_UNKNOWN_KEY: Final = (
    "The key is missing, wrong or revoked. Send the consumer key and secret by Basic "
    "authentication or in the query, over HTTPS."
)
_NOT_SECURE: Final = (
    "Apps must use HTTPS. If a proxy provides it, list it in [console] proxies."
)
_NO_ROUTE: Final = (
    "This shop does not offer that part of WooCommerce's API. Under /wp-json/wc/v3, "
    "apps can read and update orders and products, and manage webhooks. They cannot "
    "create orders or refunds, delete orders or products, or read reports."
)


class _Login(NamedTuple):
    app: App
    session: str


_THREADS_MAX: Final = 3
"""The most threads and child processes that convert data for apps at a time."""


class WooCommerceApi:
    """Handles every request under ``/wp-json``."""

    def __init__(
        self,
        calls: CallDispatcher,
        inventory: Client,
        settings: SettingsCache,
        rate_limits: CallRateLimits,
        environment: Environment,
        approval: AppApproval,
    ) -> None:
        self.approval = approval
        self._calls = calls
        self._inventory = inventory
        self._settings = settings
        self._rate_limits = rate_limits
        in_thread = limit_threads(environment.in_thread, _THREADS_MAX)
        self._environment = replace(environment, in_thread=in_thread)
        self._usage = UsageRecorder(inventory, environment)

    def stop(self) -> None:
        self._usage.stop()

    async def authenticate(self, request: Request) -> _Login:
        """Return the request's app and its API token, or raise ``ApiError``."""
        reject_cross_origin(request)
        self._rate_limits.admit((), HttpCaller(request))
        for consumer_key, secret in _credentials(request):
            find = FIND_APP_KEYS(app_key=hash_token(consumer_key))
            for key in await send(self._inventory.call, find, resend=True):
                session = derive_token(self._inventory.group.name, key.salt, secret)
                if hmac.compare_digest(hash_token(session), key.token):
                    return _Login(key.app, session)
        raise ApiError("unauthenticated", _UNKNOWN_KEY)

    async def handle(self, request: HttpRequest, _: object) -> bytes:
        login = None
        refused: list[WooError] = []
        ignored: list[str] = []
        try:
            login = await self.authenticate(request)
            return await self._serve(request, login, refused, ignored)
        except (WooError, ApiError) as cause:
            error = WooError.of(cause)
            refused.append(error)
            ignored.clear()
            headers = headers_of(cause) if isinstance(cause, ApiError) else {}
            if error.status == 401:
                headers["WWW-Authenticate"] = 'Basic realm="apps"'
            body = msgspec.json.encode(error.body)
            return respond(request, body, error.status, headers)
        finally:
            if login is not None:
                line = (request.method + b" " + request.path).decode("latin-1")
                self._usage.record(hash_token(login.session), line, refused, ignored)

    async def _serve(
        self,
        request: HttpRequest,
        login: _Login,
        refused: list[WooError],
        ignored: list[str],
    ) -> bytes:
        if not request.isSecure():
            raise ApiError("forbidden", _NOT_SECURE)
        site = Site(origin(request, self._settings.config), await self._settings.get())
        query = Query(_query_of(request), site.timezone)
        method, path = request.method.decode(), request.path.decode("latin-1")
        if method == "POST":
            override = query.text("_method") or header(
                request, "X-HTTP-Method-Override"
            )
            method = (override or method).upper()
        route, numbers = _find_route(method, path)
        _check_allowed(route, login.app, query)
        body = {}
        if route.method in ("POST", "PUT"):
            body = _read_body(request, query)
            ignored += (
                f"The query's {name[:60]} was ignored, because the request has a body."
                for name, _ in query.pairs
                if name not in body and not is_control_parameter(name)
            )
        shop = ShopClient(self._calls, self._environment.clock, request, login.session)
        services = shop, self._inventory, self._environment
        sent = numbers, query, body
        result = await route.handler(
            AppRequest(login.app, *services, site, *sent, refused, ignored)
        )
        headers = {}
        if isinstance(result, Page):
            headers = _page_headers(site, path, query, result.total)
            result = result.entries
        if fields := query.values("_fields"):
            result = _select(result, {each.partition(".")[0] for each in fields})
        status = 201 if _creates(route) else 200
        return respond(request, msgspec.json.encode(result), status, headers)


def _query_of(request: Request) -> str:
    query: bytes = request.uri.partition(b"?")[2]
    return query.decode(errors="replace")


def _credentials(request: Request) -> list[tuple[str, str]]:
    """Return the consumer key and secret of Basic authentication, and of the query."""
    basic = request.getUser().decode("latin-1"), request.getPassword().decode("latin-1")
    values = dict(parse_qsl(_query_of(request)))
    key, secret = (values.get(name, "") for name in KEY_PARAMETERS)
    return [pair for pair in (basic, (key, secret)) if pair[0]]


def _creates(route: Route) -> bool:
    return route.method == "POST" and not route.pattern.endswith("batch")


def _find_route(method: str, path: str) -> tuple[Route, dict[str, int]]:
    """Return a request's route, and the numbers in its path."""
    segments = [each for each in path.split("/") if each]
    for route in ROUTES:
        is_alias = route.method == _ALIASES.get(method) and not _creates(route)
        if route.method != method and not is_alias:
            continue
        if (numbers := _match(route.pattern, segments)) is not None:
            return route, numbers
    raise WooError(404, "rest_no_route", _NO_ROUTE)


def _match(pattern: str, segments: list[str]) -> dict[str, int] | None:
    whole = pattern if pattern.startswith("/wp-json") else f"{PREFIX}/{pattern}"
    parts = [each for each in whole.split("/") if each]
    if len(parts) != len(segments):
        return None
    numbers = {}
    for part, segment in zip(parts, segments, strict=True):
        is_placeholder = part.startswith("{")
        if is_placeholder and _NUMBER.fullmatch(segment):
            numbers[part[1:-1]] = int(segment)
        elif is_placeholder or part != segment:
            return None
    return numbers


def _check_allowed(route: Route, app: App, query: Query) -> None:
    needed = "read" if route.method == "GET" else "write"
    if app.scope not in (needed, "read_write"):
        message = f"This key may not {needed}. Create one with the scope read_write."
        raise WooError(401, "woocommerce_rest_authentication_error", message)
    for name in route.unsupported:
        if query.text(name) is not None:
            raise invalid(f"This shop cannot filter by {name}. Leave that filter out.")


def _read_body(request: HttpRequest, query: Query) -> dict[str, Any]:
    """Decode a request's JSON. Without a body, the query holds the values to write."""
    assert request.content is not None, "the body has been received"
    if not (content := request.content.read()):
        return dict(query.pairs)
    try:
        return msgspec.json.decode(content, type=dict[str, Any])
    except ValueError, msgspec.DecodeError, RecursionError:
        message = "The request's body must be a JSON object."
        raise WooError(400, "rest_invalid_json", message) from None


def _page_headers(site: Site, path: str, query: Query, total: int) -> dict[str, str]:
    offset, limit = query.offset, query.limit
    kept = [pair for pair in query.pairs if pair[0] not in ("page", "offset")]

    def link(start: int, relation: str) -> str:
        position = ("offset", start) if start % limit else ("page", start // limit + 1)
        return f'<{site.url}{path}?{urlencode([*kept, position])}>; rel="{relation}"'

    links = [f'<{site.url}/wp-json/>; rel="https://api.w.org/"']
    if offset > 0:
        links.append(link(max(0, offset - limit), "prev"))
    if offset + limit < total:
        links.append(link(offset + limit, "next"))
    return {
        "X-WP-Total": str(total),
        "X-WP-TotalPages": str(-(-total // limit)),
        "Link": ", ".join(links),
    }


def _select(value: Any, fields: set[str]) -> object:
    """Keep only the named fields of an object, or of each object in a list."""
    if isinstance(value, list | tuple):
        return [_select(each, fields) for each in value]
    return {name: each for name, each in value.items() if name in fields}
