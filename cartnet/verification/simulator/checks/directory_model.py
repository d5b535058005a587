"""A reference model of the directory, which maps usernames to shards.

For the manual:

:invariant D1, D3: Each username has one account across all shards, on the shard that
    the username-to-shard directory gives for it.
:invariant D4: A new username is assigned to a shard that is open at that log index.
:invariant D5: A shard's state changes only by the operator's commands, or from
    ``joining`` to ``open``; the last open shard stays open.
:invariant D6: A username from a lost shard loses its staff permissions when it is
    registered again.
:invariant D7: Once a username from a lost shard is registered again, its old session
    and password never work, even if the lost shard returns.
:invariant D8: After a lost shard returns, every balancer finds the new account of a
    re-registered username.
"""

from collections import Counter
from typing import Any

from cartnet.verification.simulator.checks.log_model import LogModel
from cartnet.verification.workload.findings import Tally


class DirectoryModel(LogModel):
    """The expected directory and shard map after the entries applied so far.

    :ivar homes: the shard of each username. It changes only if that shard is lost.
    :ivar states: the state of each shard in the map, which is empty at first.
    :ivar redirected: the shard that the last entry gave to a new username, if the
        proposed shard was not open. The production code chooses that shard.
    """

    def __init__(self) -> None:
        super().__init__()
        self.homes: dict[str, str] = {}
        self.states: dict[str, str] = {}
        self.redirected: str | None = None
        self._epochs: Counter[str] = Counter()

    def apply(self, index: int, payload: bytes) -> None:
        command, self.redirected = self.read(payload), None
        states, name = self.states, command.get("name", "")
        match command["do"]:
            case "assign_shard" | "reassign_shard":
                self._assign(command)
            case "adopt_shards":
                state = "joining" if states else "open"
                self.states = dict.fromkeys(command["shards"], state) | states
            case "add_shard":
                states.setdefault(name, "joining")
            case "update_shard" if (
                states[name] == command["expected_state"] == "joining"
                and command.get("epoch", 0) >= self._epochs[name]
            ):
                states[name] = "open"
            case "set_shard_state" if name in states:
                self._set_state(name, command["state"])

    def _assign(self, command: dict[str, Any]) -> None:
        if (home := self.homes.get(command["username"])) is not None:
            if command["do"] != "reassign_shard" or self.states[home] != "lost":
                return
            self._epochs[home] += 1
        shard = command["shard"]
        accepting = ("open", "closed") if command.get("preferred") else ("open",)
        if self.states and self.states.get(shard) not in accepting:
            shard = self.redirected = getattr(self.outcome.result, "shard", "")
        self.homes[command["username"]] = shard

    def _set_state(self, name: str, state: str) -> None:
        before = self.states[name]
        if before in ("joining", "lost") and state != "lost":
            state = "joining" if state == "open" else before
        if state != before and "open" in (self.states | {name: state}).values():
            self.states[name] = state
            if state == "lost" and self._epochs[name]:
                self._epochs[name] += 1

    def check_map(self, cursor: Any, index: int, tally: Tally) -> None:
        """Compare the stored shard map with the model after the entry at ``index``."""
        states = dict(cursor.execute("SELECT name, state FROM shards"))
        details = "after ", index, ": ", states, ", expected ", self.states
        tally.require(
            "S11 D5 the shard map matches the model, at every index",
            states == self.states,
            *details,
        )
        if self.redirected is not None:
            tally.require(
                "S11 D4 a new username goes to an open shard",
                states.get(self.redirected) == "open",
                self.redirected,
                " ",
                *details,
            )
