"""The error codes of every interface, and the exception that carries one."""

from __future__ import annotations

from typing import Any, Final, Literal, get_args

from typing_extensions import override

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

    @property
    def is_from_older_release(self) -> bool:
        """True if an older release refused a call or an argument that it does not know.

        Invalid arguments have the same code, so this holds only for a call whose
        arguments are known to be valid.
        """
        return self.code == "bad_request"

    @property
    def may_be_unknown_call(self) -> bool:
        """True if an older release may have refused a valid call.

        This includes ``not_found``, which HTTP returns for an unknown route, but which
        can also mean a missing item or order.
        """
        return self.is_from_older_release or self.code == "not_found"

    @property
    def needs_upgrade(self) -> bool:
        """True if a valid call was refused by an older release, or by a group that has
        not yet been upgraded to the format version that the call needs.
        """
        return self.is_from_older_release or bool(self.details.get("upgrading"))

    @override
    def __str__(self) -> str:
        return self.message
