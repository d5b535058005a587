"""Builds HTTP responses and defines the headers that all of them carry."""

from collections.abc import Callable, Mapping
from functools import lru_cache
from http import HTTPStatus
from typing import Final

from twisted.web import http
lazy from twisted.web.http_headers import Headers

from cartnet.base.errors import ApiError
from cartnet.web.http.errors import body_of, headers_of, status_of

SECURITY_HEADERS: Final = {
    "Server": "cartnet",
    # The default protects API data. Cacheable responses override it.
    "Cache-Control": "no-store",
    "Content-Security-Policy": "default-src 'none'; script-src 'self';"
    " style-src 'self'; img-src 'self' https: blob:; font-src 'self';"
    " connect-src 'self';"
    " manifest-src 'self'; form-action 'self'; base-uri 'none'; object-src 'none';"
    " frame-ancestors 'none'",
    "X-Content-Type-Options": "nosniff",
    # With no-referrer, browsers would send `Origin: null` for our own forms.
    "Referrer-Policy": "same-origin",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Permissions-Policy": "camera=(), geolocation=(), microphone=(), payment=()",
}
_SECURITY_LINES: Final = {
    name.encode(): f"{name}: {value}\r\n".encode()
    for name, value in SECURITY_HEADERS.items()
}
REQUEST_ID_BYTES: Final = 8
_STRICT_TRANSPORT_LINE: Final = b"Strict-Transport-Security: max-age=31536000\r\n"


def new_request_id(token_bytes: Callable[[int], bytes]) -> str:
    """Generate a random id for the ``X-Request-Id`` header and the log."""
    return token_bytes(REQUEST_ID_BYTES).hex()


def common_headers(request_id: str, now: float | None, *, secure: bool) -> bytes:
    """Serialise the headers that depend on the request, but not on its handler.

    :param now: the reactor's time, by which the date is cached for a second. None
        bypasses the cache.
    """
    return b"Date: %s\r\nX-Request-Id: %s\r\n%s" % (
        http.datetimeToString() if now is None else _date(int(now)),
        request_id.encode(),
        _STRICT_TRANSPORT_LINE if secure else b"",
    )


@lru_cache(1)
def _date(_second: int) -> bytes:
    date: bytes = http.datetimeToString()
    return date


def encode_headers(headers: Headers) -> bytes:
    """Serialise a response's headers, adding any missing security headers."""
    lines = _SECURITY_LINES.copy()
    for name, values in headers.getAllRawHeaders():
        lines[name] = b"".join([b"%s: %s\r\n" % (name, value) for value in values])
    return b"".join(lines.values())


def raw_error_response(
    error: ApiError,
    request_id: str,
    cors_headers: Mapping[str, str] | None = None,
    *,
    secure: bool,
) -> bytes:
    """Serialise an error response for a connection that is about to be closed."""
    body = body_of(error, request_id)
    status = HTTPStatus(status_of(error))
    headers = {
        **SECURITY_HEADERS,
        **headers_of(error),
        **(cors_headers or {}),
        "Content-Type": "application/json",
        "Content-Length": str(len(body)),
        "Connection": "close",
    }
    lines = [f"HTTP/1.1 {status.value} {status.phrase}"]
    lines += [f"{name}: {value}" for name, value in headers.items()]
    common = common_headers(request_id, None, secure=secure)
    return b"\r\n".join([*map(str.encode, lines), common, body])


def respond(
    request: http.Request,
    body: bytes,
    status: int = 200,
    headers: Mapping[str, str] | None = None,
) -> bytes:
    """Set the response's status and headers, and return ``body``."""
    request.setResponseCode(status)
    if status not in (204, 304):
        request.setHeader("Content-Type", "application/json")
        request.setHeader("Content-Length", str(len(body)))
    for name, value in (headers or {}).items():
        request.setHeader(name, value)
    return body
