"""Serves a group's committed log entries to an off-site backup."""

from typing import Final

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError

LOG_HOLD_SECONDS: Final = 60.0
"""A replica keeps log entries for a backup this long after the backup last asked."""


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
