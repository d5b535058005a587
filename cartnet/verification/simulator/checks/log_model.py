"""What the books of all groups have in common: the log's time."""

from __future__ import annotations

from typing import Any

import msgspec

from cartnet.base import versions


class LogBook:
    """Reads a log's commands, one after the other.

    :ivar time: the latest stamp, and by how much the log is ahead of clocks.
    :ivar version: that the group speaks; whoever reads the log says so.
    """

    def __init__(self) -> None:
        self.time = 0
        self.version = versions.FIRST
        self._ahead = 0

    @property
    def date(self) -> int:
        """What a calendar says at that time."""
        return self.time - self._ahead

    def read(self, payload: bytes) -> dict[str, Any]:
        """Return the next entry's command, by its fields."""
        stamp, command = msgspec.json.decode(payload)
        self.time = max(self.time, stamp + self._ahead)
        if command["do"] == "note_ahead":
            self._ahead += command["by"]
        found: dict[str, Any] = command
        return found
