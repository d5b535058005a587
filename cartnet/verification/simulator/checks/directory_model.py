"""The directory's log, kept in books of our own: who lives where."""

from __future__ import annotations

from cartnet.verification.simulator.checks.log_model import LogBook


class DirectoryBook(LogBook):
    """What the directory is after the entries so far.

    :ivar homes: each username's shard: the first claim's, for ever.
    """

    def __init__(self) -> None:
        super().__init__()
        self.homes: dict[str, str] = {}

    def apply(self, index: int, payload: bytes) -> None:
        """Apply an entry."""
        command = self.read(payload)
        if command["do"] == "assign_shard":
            self.homes.setdefault(command["username"], command["shard"])
