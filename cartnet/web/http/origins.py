"""Lets the pages of the sites in ``[console] origins`` call the API (CORS)."""

from collections.abc import Collection
from typing import Final

from twisted.web.server import Request

from cartnet.web.http.cookies import is_cross_origin
from cartnet.web.http.requests import header

ALLOW_ORIGIN: Final = "Access-Control-Allow-Origin"

PREFLIGHT_HEADERS: Final = {
    "Access-Control-Allow-Methods": "GET, POST, PUT, PATCH, DELETE",
    "Access-Control-Allow-Headers": "Authorization, Content-Type, Idempotency-Key,"
    " Access-Key",
    "Access-Control-Max-Age": "600",
}
_EXPOSED: Final = "X-Request-Id, Retry-After, Content-Disposition"


def cors_headers(
    origins: Collection[str], request: Request, path: bytes
) -> dict[str, str]:
    """Return the response headers that open ``path`` to the listed origins.

    They include :data:`ALLOW_ORIGIN` only for an API request from another, listed site.
    """
    if origins and path.startswith(b"/pictures/"):
        # An <img> element sends no Origin header, so all sites get this permission.
        return {"Cross-Origin-Resource-Policy": "cross-origin"}
    if not origins or not path.startswith(b"/api/"):
        return {}
    headers = {"Vary": "Origin"}
    origin, host = header(request, "Origin") or "", header(request, "Host")
    if origin in origins and is_cross_origin(origin, host, secure=request.isSecure()):
        headers |= {ALLOW_ORIGIN: origin, "Access-Control-Expose-Headers": _EXPOSED}
    return headers
