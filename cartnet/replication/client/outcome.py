"""Decides whether to retry a failed call, and which error to report.

The error must show whether the call may have taken effect (guarantee S10).
"""

import enum

from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.replication.cluster.topology import describe_group

RETRYABLE_CODES = frozenset({"not_leader", "unavailable"})
"""Codes which mean that the call had no effect and can be retried."""

PRE_LOG_CODES = frozenset(
    {"unauthenticated", "forbidden", "overloaded", "rate_limited"}
)
"""Error codes that the server raises before it looks up the idempotency key. An earlier
attempt with the same key may therefore still have taken effect.
"""

PERMANENT_PRE_LOG_CODES = frozenset({"unauthenticated", "forbidden"})
"""The codes in ``PRE_LOG_CODES`` that a retry would not change."""


class RetryAction(enum.Enum):
    """The next step after a failed attempt."""

    RAISE = enum.auto()
    FIND_LEADER = enum.auto()
    """Retry as soon as a leader is known."""
    BACK_OFF = enum.auto()
    """Retry after a delay, because the leader itself reported a temporary error."""


class CallOutcome:
    """Accumulates the results of one call's failed attempts.

    :ivar unknown: whether an earlier attempt may have taken effect.
    :param group: the group's name, for errors.
    :param resend: whether the call is idempotent.
    :param keyed: whether it is idempotent because of an idempotency key. An error
        raised before the key is looked up then reveals nothing about earlier attempts.
    :param reads: whether the call is read-only, and so never has an effect.
    """

    def __init__(
        self, group: str, *, resend: bool, keyed: bool, reads: bool = False
    ) -> None:
        self.unknown = False
        self._group = group
        self._resend = resend
        self._keyed = keyed
        self._reads = reads
        self._last_error: ApiError | None = None
        self._was_late = False

    def record_no_reply(self, *, is_late: bool = False) -> RetryAction:
        """Record an attempt whose connection was lost or whose reply timed out.

        :param is_late: whether the reply timed out on a connection that was still open.
        """
        self._was_late = is_late
        self.unknown = not self._reads
        return RetryAction.FIND_LEADER if self._resend else RetryAction.RAISE

    def record_error(self, error: ApiError) -> RetryAction:
        """Record an attempt that got an error reply."""
        self._was_late = False
        code = error.code
        if code in RETRYABLE_CODES:
            if code == "unavailable":
                self._last_error = error
            return (
                RetryAction.FIND_LEADER
                if code == "not_leader"
                else RetryAction.BACK_OFF
            )
        if code in OUTCOME_UNKNOWN:
            if self._resend:
                self.unknown = not self._reads
                return RetryAction.BACK_OFF
        elif self.unknown and self._keyed and code in PRE_LOG_CODES:
            return (
                RetryAction.RAISE
                if code in PERMANENT_PRE_LOG_CODES
                else RetryAction.BACK_OFF
            )
        self.unknown = False
        self._last_error = error
        return RetryAction.RAISE

    def error(self) -> ApiError:
        """Return the error to report when no further attempt will be made."""
        group = describe_group(self._group)
        if self.unknown:
            advice = "; retry with the same idempotency key" if self._keyed else ""
            return ApiError(
                "timeout",
                f"{group} did not reply in time: the request may or may "
                f"not have taken effect{advice}",
            )
        if self._last_error is not None:
            return self._last_error
        cause = "did not reply in time" if self._was_late else "has no reachable leader"
        return ApiError(
            "unavailable",
            f"{group} {cause}: the request had no effect, try again later",
            {"group": self._group},
        )
