"""The base class of the reference models, which tracks log time."""

from __future__ import annotations

from typing import Any

import msgspec

from cartnet.base import versions


class LogModel:
    """Decodes a log's commands in order and tracks log time.

    :ivar time: the log time: the latest timestamp plus the recorded clock skew.
    :ivar version: the group's format version, which the caller keeps up to date.
    """

    def __init__(self) -> None:
        self.time = 0
        self.version = versions.FIRST
        self._clock_skew = 0

    @property
    def date(self) -> int:
        """The wall clock time that corresponds to the current log time."""
        return self.time - self._clock_skew

    def read(self, payload: bytes) -> dict[str, Any]:
        """Decode the next entry's command into a dict, and advance log time."""
        stamp, command = msgspec.json.decode(payload)
        self.time = max(self.time, stamp + self._clock_skew)
        if command["do"] == "note_ahead":
            self._clock_skew += command["by"]
        found: dict[str, Any] = command
        return found
