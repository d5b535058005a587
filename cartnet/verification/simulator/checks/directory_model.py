"""A reference model of the directory, which maps usernames to shards."""

from __future__ import annotations

from cartnet.verification.simulator.checks.log_model import LogModel


class DirectoryModel(LogModel):
    """The expected username-to-shard directory after the entries applied so far.

    :ivar homes: the shard of each username. The first assignment is permanent.
    """

    def __init__(self) -> None:
        super().__init__()
        self.homes: dict[str, str] = {}

    def apply(self, index: int, payload: bytes) -> None:
        command = self.read(payload)
        if command["do"] == "assign_shard":
            self.homes.setdefault(command["username"], command["shard"])
