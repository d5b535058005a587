"""Converts an HTTP request's path, query, headers and body into a call."""

import re
from collections.abc import Mapping, Sequence
from typing import Any, Final, Protocol
from urllib.parse import parse_qsl, unquote_to_bytes

import msgspec
from twisted.internet.defer import Deferred
lazy from twisted.web.server import Request as HttpRequest

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.base.limits import INTEGER_MAX
from cartnet.replication.cluster.address import is_loopback
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.field_types import Key
from cartnet.replication.rpc.requests import Request
from cartnet.replication.rpc.strict_json import NotJson, parse_strictly
from cartnet.web.http.cookies import TOKEN, is_cross_origin, session_from_cookies
from cartnet.web.http.errors import HttpStatusError
lazy from cartnet.web.http.routes import HttpRoute

_JSON: Final = re.compile(r'application/json\s*(;\s*charset="?utf-8"?\s*)?', re.I)
_BEARER: Final = re.compile(r"bearer +(\S+)", re.I)
_PROXIES: Final = re.compile(rb"forwarded|via|x-real-ip|x-forwarded-.*", re.IGNORECASE)
"""Headers that proxies add."""

_INTEGER: Final = re.compile(r"-?[0-9]{1,16}")


class CallDispatcher(Protocol):
    """The interface of ``ConsoleDispatcher`` that HTTP handlers use."""

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Fire with the call's result, or fail with ``ApiError``."""

    async def receive_stripe_event(self, body: bytes, signature: str | None) -> None:
        """Handle a webhook request from Stripe."""


class HttpCaller:
    """The sender of an HTTP request, who is always an untrusted caller."""

    trusted = False

    def __init__(self, request: HttpRequest) -> None:
        # A Unix socket has no host, and its peer is always on this machine.
        self.address: str = getattr(request.getClientAddress(), "host", "127.0.0.1")


def is_proxied(request: HttpRequest) -> bool:
    """Whether the request shows signs of having come through a proxy."""
    # A bare proxy_pass in nginx adds no forwarding header and rewrites Host to its
    # upstream. Before nginx 1.29.7 it sends HTTP/1.0 with a Connection header, unlike
    # direct clients.
    if request.clientproto == b"HTTP/1.0" and header(request, "Connection"):
        return True
    headers = request.requestHeaders.getAllRawHeaders()
    return any(_PROXIES.fullmatch(name) for name, _ in headers)


def visitor_address(request: HttpRequest) -> str:
    """Return the client's address, or "" if all visitors share it.

    They do behind a local proxy that is not trusted.
    """
    address = HttpCaller(request).address
    return "" if is_loopback(address) and is_proxied(request) else address


def header(request: HttpRequest, name: str) -> str | None:
    """Return the last value of a header, decoded as Latin-1."""
    values = request.requestHeaders.getRawHeaders(name.encode())
    return None if values is None else values[-1].decode("latin-1")


def bearer(request: HttpRequest) -> str | None:
    """Return the token of an ``Authorization: Bearer`` header, if any."""
    found = _BEARER.fullmatch(header(request, "Authorization") or "")
    return None if found is None else found.group(1)


def session_of(request: HttpRequest) -> str | None:
    """Return the session token from the ``Authorization`` header or the cookie.

    Return None if the token is missing or malformed.
    """
    token = bearer(request)
    if token is None:
        return session_from_cookies(
            header(request, "Cookie"), secure=request.isSecure()
        )
    return token if TOKEN.fullmatch(token) else None


def reject_cross_origin(request: HttpRequest) -> None:
    """Raise ``forbidden`` if the request comes from a page of another site."""
    if is_cross_origin(
        header(request, "Origin"), header(request, "Host"), secure=request.isSecure()
    ):
        raise ApiError(
            "forbidden",
            "cross-site requests are not allowed: this request comes from another "
            "site's page",
        )


def read_call(
    route: HttpRoute, request: HttpRequest, path_params: Mapping[str, str]
) -> Request:
    """Build the call for an HTTP request. Its arguments are validated later.

    :param path_params: the path's variable segments, percent-encoded.
    :raises ApiError: ``forbidden`` for a cross-origin request, or ``bad_request``.
    """
    reject_cross_origin(request)
    args: dict[str, Any] = {
        argument: _decode_segment(name, path_params[name])
        for name, argument in route.path_fields.items()
    }
    query = _read_query(route, request)
    stale = query.pop("stale", False)
    if "access_key" in route.query and (access_key := header(request, "Access-Key")):
        query["access_key"] = access_key
    for name, value in (*query.items(), *_read_body(route, request).items()):
        if name in args:
            raise ApiError("bad_request", f"{name} is already given in the path")
        args[name] = value
    return Request(
        id=0,
        call=route.call.name,
        args=msgspec.Raw(msgspec.json.encode(args)),
        session=session_of(request),
        key=_read_key(request) if route.takes_key else None,
        stale=stale,
    )


def _decode_segment(name: str, segment: str) -> str:
    try:
        return unquote_to_bytes(segment).decode()
    except UnicodeDecodeError:
        raise ApiError("bad_request", f"{name} in the path is not UTF-8") from None


def read_query(request: HttpRequest, known: Sequence[str]) -> dict[str, str]:
    """Parse the query string, allowing only the parameters in ``known``.

    :raises ApiError: ``bad_request`` if a parameter is unknown or repeated.
    """
    return parse_query(request, known, frozenset())


def parse_query(
    request: HttpRequest, known: Sequence[str], lists: frozenset[str]
) -> dict[str, Any]:
    """Parse the query string. Parameters named in ``lists`` may repeat, as a list."""
    # Twisted's own parser drops parameters that have no "=".
    _, _, query = request.uri.decode("latin-1").partition("?")
    parameters: dict[str, Any] = {}
    for name, value in parse_qsl(query, keep_blank_values=True):
        if name not in known:
            allowed = ", ".join(known) or "none"
            raise ApiError(
                "bad_request",
                f"unknown query parameter {quote_value(name)}; allowed "
                f"parameters: {allowed}",
            )
        if name in lists:
            parameters.setdefault(name, []).append(value)
        elif name in parameters:
            raise ApiError("bad_request", f"{name} appears twice in the query")
        else:
            parameters[name] = value
    return parameters


def _read_query(route: HttpRoute, request: HttpRequest) -> dict[str, Any]:
    if b"?" not in request.uri:
        return {}
    known = (*route.query, *(("stale",) if route.call.is_read else ()))
    parameters: dict[str, Any] = {}
    for name, value in parse_query(request, known, route.lists).items():
        parameters[name] = value
        if name == "stale" or name in route.flags:
            if value not in ("true", "false"):
                raise ApiError(
                    "bad_request",
                    f"{name} must be true or false, not {quote_value(value)}",
                )
            parameters[name] = value == "true"
        elif name in route.numbers & route.lists:
            parameters[name] = [int(v) if _INTEGER.fullmatch(v) else v for v in value]
        elif name in route.numbers and _INTEGER.fullmatch(value):
            parameters[name] = int(value)
    return parameters


def _read_body(route: HttpRoute, request: HttpRequest) -> dict[str, Any]:
    assert request.content is not None, "the body has been received"
    body: bytes = request.content.read()
    if not body:
        return {}
    content_type = header(request, "Content-Type") or ""
    if not _JSON.fullmatch(content_type.strip()):
        raise HttpStatusError(
            415,
            "a body must be JSON, with Content-Type: application/json, not"
            f" {quote_value(content_type)}",
        )
    try:
        exact = parse_strictly(body)
    except NotJson as error:
        raise ApiError("bad_request", f"the body is not JSON: {error}") from None
    if exact.fault is not None:
        raise ApiError("bad_request", exact.fault)
    if not isinstance(exact.value, dict):
        raise ApiError(
            "bad_request", f"the body must be an object, not {quote_value(exact.value)}"
        )
    if not route.is_write and exact.value:
        raise ApiError("bad_request", "a GET request must not have a body")
    return {name: _floats_to_ints(value) for name, value in exact.value.items()}


def _floats_to_ints(value: Any) -> Any:
    """Convert floats such as 2.0 to integers, which JSON Schema considers equal."""
    match value:
        case float() if value.is_integer() and abs(value) <= INTEGER_MAX:
            return int(value)
        case list():
            return [_floats_to_ints(each) for each in value]
        case dict():
            return {name: _floats_to_ints(each) for name, each in value.items()}
    return value


class _IdempotencyKey(msgspec.Struct, array_like=True):
    """Validates a key. msgspec would analyse the bare type again for each request."""

    key: Key


def _read_key(request: HttpRequest) -> str | None:
    given = request.requestHeaders.getRawHeaders(b"Idempotency-Key")
    if given is None:
        return None
    key = given[0].decode("latin-1")
    try:
        if len(given) > 1:
            raise msgspec.ValidationError
        msgspec.convert([key], _IdempotencyKey)
    except msgspec.ValidationError:
        raise ApiError(
            "bad_request",
            "Idempotency-Key must be sent once and be 1 to 64 printable ASCII "
            f"characters, not {quote_value(key)}",
        ) from None
    return key
