"""``/connection`` describes how a request arrived, for ``cartnet doctor``."""

from collections.abc import Mapping
from typing import Final

import msgspec

from cartnet.web.http.requests import header, is_proxied
from cartnet.web.http.responses import respond
lazy from cartnet.web.http.channel import HttpRequest

CONNECTION: Final = "/connection"


class ConnectionInfo(msgspec.Struct, frozen=True):
    """A request as the web server sees it. It reveals no address behind the proxy.

    :ivar server: a random id that the web server keeps until it stops.
    :ivar host: the ``Host`` header.
    :ivar is_secure: whether the server knows that the client used HTTPS.
    :ivar is_proxied: whether the request shows signs of a proxy.
    :ivar is_proxy_trusted: whether it came from one of ``[console] proxies``.
    :ivar has_forwarded_for: whether it has the header ``X-Forwarded-For``.
    """

    server: str
    host: str
    is_secure: bool
    is_proxied: bool
    is_proxy_trusted: bool
    has_forwarded_for: bool


async def describe_connection(
    server: str, request: HttpRequest, _: Mapping[str, str]
) -> bytes:
    info = ConnectionInfo(
        server,
        header(request, "Host") or "",
        is_secure=request.isSecure(),
        is_proxied=is_proxied(request),
        is_proxy_trusted=request.is_from_trusted_proxy,
        has_forwarded_for=header(request, "X-Forwarded-For") is not None,
    )
    return respond(request, msgspec.json.encode(info))
