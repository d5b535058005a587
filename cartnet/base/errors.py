"""The error codes of every interface, and the exception that carries one."""

from typing import Any, Final, Literal, get_args, override

Code = Literal[
    "bad_request",
    "unauthenticated",
    "forbidden",
    "not_found",
    "username_taken",
    "empty_cart",
    "out_of_stock",
    "price_changed",
    "cart_changed",
    "conflict",
    "too_large",
    "not_leader",
    "unavailable",
    "overloaded",
    "rate_limited",
    "timeout",
    "internal",
]

CODES: Final[frozenset[str]] = frozenset(get_args(Code))

OUTCOME_UNKNOWN: Final[frozenset[str]] = frozenset({"timeout", "internal"})
"""The error codes after which a request may or may not have taken effect. After any
other code, the request had no effect.
"""


class ApiError(Exception):
    """An error response to a request.

    :ivar code: one of :data:`CODES`.
    :ivar message: a sentence for people, saying what is wrong and how to fix it.
    :ivar details: JSON-encodable data for programs, such as ``leader``, ``shortages``,
        ``total``, ``lines`` or ``retry_after``. May be empty.
    :ivar rejection: the result of the command that this process's state machine has
        rejected, if that caused the error. It is never sent to another process.
    """

    rejection: object = None

    def __init__(
        self, code: Code, message: str, details: dict[str, Any] | None = None
    ) -> None:
        super().__init__(code, message)
        self.code: Code = code
        self.message = message
        self.details: dict[str, Any] = details or {}

    @override
    def __str__(self) -> str:
        return self.message
