"""Decides whether to retry a call, and which error describes its outcome (S10)."""

from __future__ import annotations

import enum

from cartnet.base.errors import OUTCOME_UNKNOWN, Refused

PASSING = frozenset({"not_leader", "unavailable"})
"""Codes which mean that the call had no effect and can be retried."""

BEFORE_THE_LOG = frozenset(
    {"unauthenticated", "forbidden", "overloaded", "rate_limited"}
)
"""Codes raised before the idempotency key is looked up. An earlier attempt with the
same key may still have taken effect.
"""

ENDED = frozenset({"unauthenticated", "forbidden"})
"""The codes in ``BEFORE_THE_LOG`` that a retry would not change."""


class Next(enum.Enum):
    """The next step after a failed attempt."""

    RAISE = enum.auto()
    SEEK = enum.auto()
    """Retry as soon as a leader is known."""
    PAUSE = enum.auto()
    """Retry after a delay, because the leader itself reported a temporary error."""


class Outcome:
    """Accumulates the results of one call's failed attempts.

    :ivar unknown: whether an earlier attempt may have taken effect.
    :param group: the group's name, for messages.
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
        self._last: Refused | None = None

    def lost(self) -> Next:
        """Record an attempt whose connection was lost or whose reply timed out."""
        self.unknown = not self._reads
        return Next.SEEK if self._resend else Next.RAISE

    def refused(self, refused: Refused) -> Next:
        """Record an attempt that got an error reply."""
        code = refused.code
        if code in PASSING:
            if code == "unavailable":
                self._last = refused
            return Next.SEEK if code == "not_leader" else Next.PAUSE
        if code in OUTCOME_UNKNOWN:
            if self._resend:
                self.unknown = not self._reads
                return Next.PAUSE
        elif self.unknown and self._keyed and code in BEFORE_THE_LOG:
            return Next.RAISE if code in ENDED else Next.PAUSE
        self.unknown = False
        self._last = refused
        return Next.RAISE

    def error(self) -> Refused:
        """Return the error to report when no further attempt will be made."""
        if self.unknown:
            then = "; asking again with the same key finds out" if self._keyed else ""
            return Refused(
                "timeout",
                f"{self._group} did not answer in time: it may or may not have been "
                f"done{then}",
            )
        if self._last is not None:
            return self._last
        return Refused(
            "unavailable",
            f"{self._group} has no leader that answers: nothing was done, "
            "try again later",
        )
