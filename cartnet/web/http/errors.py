"""Maps API errors to HTTP statuses, headers and JSON bodies."""

import math
from collections.abc import Mapping
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError, Code

HTTP_RETRY_AFTER_SECONDS: Final = 1
"""The default ``Retry-After``, for errors without a ``retry_after`` detail."""


STATUS_OF: Final[Mapping[Code, int]] = {
    "bad_request": 400,
    "unauthenticated": 401,
    "forbidden": 403,
    "not_found": 404,
    "username_taken": 409,
    "empty_cart": 409,
    "out_of_stock": 409,
    "price_changed": 409,
    "cart_changed": 409,
    "conflict": 409,
    "too_large": 413,
    "rate_limited": 429,
    "internal": 500,
    "not_leader": 503,
    "unavailable": 503,
    "overloaded": 503,
    "timeout": 504,
}
"""The HTTP status of each error code. :class:`HttpStatusError` overrides it."""


class HttpStatusError(ApiError):
    """A ``bad_request`` error with a more specific HTTP status than 400.

    :ivar status: the HTTP status, such as 405, 415 or 426.
    :ivar headers: additional response headers.
    """

    def __init__(
        self, status: int, message: str, headers: Mapping[str, str] | None = None
    ) -> None:
        super().__init__("bad_request", message)
        self.status = status
        self.headers = headers or {}


def status_of(error: ApiError) -> int:
    return error.status if isinstance(error, HttpStatusError) else STATUS_OF[error.code]


def headers_of(error: ApiError) -> dict[str, str]:
    """Return the response headers for an error, such as ``Retry-After``."""
    headers = dict(error.headers) if isinstance(error, HttpStatusError) else {}
    status = status_of(error)
    if status == 401:
        headers["WWW-Authenticate"] = "Bearer"
    if status in (429, 503):
        seconds = error.details.get("retry_after", HTTP_RETRY_AFTER_SECONDS)
        headers["Retry-After"] = str(max(1, math.ceil(seconds)))
    return headers


def body_of(api_error: ApiError, request_id: str) -> bytes:
    """Return an error's JSON body. Internal errors include the request id."""
    details: dict[str, Any] = api_error.details
    if api_error.code == "internal":
        details = {**details, "request_id": request_id}
    payload = {"code": api_error.code, "message": api_error.message, "details": details}
    return msgspec.json.encode({"error": payload})
