"""The error responses of Stripe's API."""


class RequestError(Exception):
    """An error response of the API.

    :ivar should_retry: The header ``Stripe-Should-Retry``. Without it, the library
        retries after the status 409, and after 500 and above.
    """

    def __init__(
        self,
        message: str,
        code: str | None = None,
        status: int = 400,
        kind: str = "invalid_request_error",
        *,
        should_retry: bool | None = None,
    ) -> None:
        super().__init__(message)
        self.status = status
        self.should_retry = should_retry
        self.body = {"error": {"type": kind, "code": code, "message": message}}


KEY_IN_USE = RequestError(
    "Another request with this key is in progress.", "idempotency_key_in_use", 409
)
KEY_REUSED = RequestError(
    "This key was used with other parameters.", kind="idempotency_error"
)
RATE_LIMITED = RequestError("Too many requests.", "rate_limit", 429)
LOCK_TIMEOUT = RequestError(
    "Another request is using this object.", "lock_timeout", 429, should_retry=True
)
SERVER_ERROR = RequestError(
    "An unknown error occurred.", None, 500, "api_error", should_retry=False
)
PAUSED = RequestError("Your account cannot currently make live charges.")
UNAVAILABLE = RequestError("Try again later.", None, 503, "api_error")


def invalid_key(key: str) -> RequestError:
    """Like the next two errors, this quotes the end of the key, as Stripe does."""
    return RequestError(f"Invalid API Key provided: ***{key[-4:]}", None, 401)


def expired_key(key: str) -> RequestError:
    message = f"Expired API Key provided: ***{key[-4:]}"
    return RequestError(message, "api_key_expired", 401)


def missing_permission(key: str) -> RequestError:
    message = f"The key ***{key[-4:]} lacks the permission for this endpoint."
    return RequestError(message, None, 403)
