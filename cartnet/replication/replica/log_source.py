"""Serves a group's committed log entries to an off-site backup."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.base.errors import ApiError

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime

LOG_HOLD_SECONDS: Final = 60.0
"""A replica keeps log entries for a backup this long after the backup last asked."""


class LogPart(msgspec.Struct, frozen=True):
    """The commands of the committed entries after the index that a backup asked for.

    :ivar previous_term: the term of the entry at that index.
    :ivar last_term: the term of this part's last entry, or ``previous_term`` if the
        part is empty.
    :ivar end: the last applied index. A read up to it has every acknowledged write.
    :ivar term: the leader's term.
    :ivar group_id: the group's id, or null if it is still being formed.
    :ivar epoch: the epoch of the group's last restore or recovery, or 0.
    :ivar digest: the newest digest of the tables that the leader has recorded, or null.
    :ivar digest_index: the index at which the tables had that digest.
    """

    commands: list[msgspec.Raw]
    previous_term: int
    last_term: int
    end: int
    term: int
    group_id: str | None
    epoch: int
    digest: str | None
    digest_index: int


def not_in_log(after: int) -> ApiError:
    return ApiError("not_found", f"the log does not have the entries after {after}")


class LogHolds:
    """The log entries that backups have yet to read, which must not be compacted."""

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._holds: dict[str, tuple[int, float]] = {}

    def hold(self, reader: str, after: int) -> None:
        """Keep the entries after index ``after`` for ``LOG_HOLD_SECONDS``.

        This replaces any earlier request from the same reader.
        """
        self._holds[reader] = after, self._clock.seconds() + LOG_HOLD_SECONDS

    @property
    def needed_after(self) -> int | None:
        """The log index after which backups still need the entries, or None."""
        if not self._holds:
            return None
        now = self._clock.seconds()
        self._holds = {
            name: hold for name, hold in self._holds.items() if hold[1] > now
        }
        return min((after for after, _ in self._holds.values()), default=None)
