"""Named points at which a process is killed, just before or after an action.

The points are recognised from the SQL statements that a replica runs and the lines that
it sends, so production code needs no hooks for them.
"""

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Final, Literal

from cartnet.verification.simulator.disk import LEVEL_FULL, Killed
from cartnet.verification.simulator.faults.hooks import Hooks
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.workload.findings import Tally

When = Literal["before", "after"]

STATEMENTS: Final = {
    "creating the file": "CREATE TABLE hard_state ",
    "creating the tables": "CREATE TABLE IF NOT EXISTS machine ",
    "writing the file's metadata": "INSERT INTO meta ",
    "writing to the log": "INSERT INTO log (",
    "truncating the log": "DELETE FROM log WHERE idx >= ",
    "compacting the log": "DELETE FROM log WHERE idx <= ",
    "writing the log's base": "UPDATE log_base ",
    "writing the commit and applied index": "UPDATE hard_state ",
    "writing a term or vote": "UPDATE hard_state ",
    "committing with a sync": "COMMIT",
    "committing without a sync": "COMMIT",
    "writing the digest": "INSERT INTO digest (",
    "recording a digest": "INSERT INTO digests (",
    "staging a part of a snapshot": "INSERT INTO incoming ",
    "clearing the staged snapshot": "DELETE FROM incoming",
    "emptying the tables for a snapshot": "DELETE FROM machine",
    "installing a snapshot's rows": "INSERT INTO machine VALUES",
    "writing accounts": "INSERT INTO accounts (",
    "writing homes": "INSERT INTO homes (",
    "writing sessions": "INSERT INTO sessions (",
    "writing cart lines": "INSERT INTO cart_lines (",
    "writing keys": "INSERT INTO remembered_keys (",
    "writing orders": "INSERT INTO orders (",
    "writing items": "INSERT INTO items (",
    "writing allocations": "INSERT INTO takings (",
    "writing rejected allocations": "INSERT INTO refused_takes (",
    "deleting rejected orders": "DELETE FROM orders ",
    "writing finished orders": "INSERT INTO finished_orders (",
}
"""The SQL statement prefix that identifies each storage action."""

_TERM: Final = "writing a term or vote"
_NO_TERM: Final = "writing the commit and applied index"
_SYNC: Final = "committing with a sync"
_NO_SYNC: Final = "committing without a sync"

LINES: Final = {
    "hello": rb'\{"hello":',
    "entries": rb'\{"type":"append_entries",.*"entries":\[\[',
    "append_entries_reply": rb'\{"type":"append_entries_reply"',
    "heartbeat": rb'\{"type":"heartbeat"',
    "heartbeat_reply": rb'\{"type":"heartbeat_reply"',
    "pre_vote": rb'\{"type":"pre_vote"',
    "pre_vote_reply": rb'\{"type":"pre_vote_reply"',
    "request_vote": rb'\{"type":"request_vote"',
    "request_vote_reply": rb'\{"type":"request_vote_reply"',
    "install_snapshot": rb'\{"type":"install_snapshot"',
    "install_snapshot_reply": rb'\{"type":"install_snapshot_reply"',
    "timeout_now": rb'\{"type":"timeout_now"',
    "begin_checkout to followers": rb'\{"type":"append.*"begin_checkout"',
    "an allocation request to the inventory": rb'\{"id":\d+,"call":"take"',
    "an allocation to followers": rb'\{"type":"append.*\{"do":"take"',
    "a successful allocation": rb'\{"id":\d+,"ok":\{"type":"taken"',
    "an out-of-stock decision": rb'\{"id":\d+,"ok":\{"type":"out_of_stock"',
    "finish_checkout to followers": rb'\{"type":"append.*"finish_checkout"',
    "an order": rb'\{"id":\d+,"ok":\{"id":"[0-9a-f]+-\d+"',
    "a session": rb'\{"id":\d+,"ok":\{"session":"',
    "a cart": rb'\{"id":\d+,"ok":\{"version":',
    "an inventory event": rb'\{"id":\d+,"event":\{"revision":',
}
"""For each kind of network message, a pattern that matches how the message starts."""


@dataclass(frozen=True)
class Failpoint:
    """A point at which to kill a process: just before or after an SQL statement or a
    message.

    :ivar action: a key of :data:`STATEMENTS` or of :data:`LINES`.
    """

    when: When
    action: str

    @property
    def name(self) -> str:
        description = (
            self.action if self.action in STATEMENTS else f"sending {self.action}"
        )
        return f"{self.when} {description}"


FAILPOINTS: Final = (
    *(Failpoint("before", action) for action in (*STATEMENTS, *LINES)),
    *(Failpoint("after", action) for action in (*STATEMENTS, *LINES)),
    Failpoint("after", "a sync"),
)


class Failpoints:
    """Arms one failpoint at a time. The first replica to reach it is killed.

    :ivar armed: the failpoint that is waiting to be reached, if any.
    """

    def __init__(
        self, victims: Victims, tally: Tally, kill: Callable[[str], None]
    ) -> None:
        self._victims = victims
        self._cluster = victims.cluster
        self._tally = tally
        self._kill = kill
        self._hooks = Hooks()
        self.armed: Failpoint | None = None

    def inject(self) -> bool:
        """Arm a random failpoint, for one replica or for all target replicas."""
        point = self._victims.random.choice(FAILPOINTS)
        name = self._victims.running()
        if name is None:
            return False
        alone = self._victims.random.random() < 0.5
        self.arm(point, [name] if alone else self._victims.names)
        return True

    def arm(self, point: Failpoint, names: Iterable[str]) -> None:
        """Kill the first of the named replicas that reaches ``point``."""
        self.disarm()
        self.armed = point
        for name in names:
            if point.action == "a sync":
                self._arm_sync(point, name)
            elif point.action in STATEMENTS:
                self._arm_statement(point, name)
            else:
                self._arm_line(point, name)

    def disarm(self) -> None:
        """Remove the armed failpoint, if any."""
        self._hooks.clear()
        self.armed = None

    def _on_reached(self, point: Failpoint) -> None:
        self.disarm()
        self._tally.reached[f"died {point.name}"] += 1

    def _arm_statement(self, point: Failpoint, name: str) -> None:
        disk = self._cluster.world.hosts[name].disk
        matched = False

        def before(sql: str) -> None:
            nonlocal matched
            matched = self._matches(point.action, name, sql)
            if matched and point.when == "before":
                kill_now()

        def after(sql: str) -> None:
            if matched and point.when == "after":
                kill_now()

        def kill_now() -> None:
            self._on_reached(point)
            raise Killed(lambda: self._kill(name))

        self._hooks.add(disk.before, before)
        self._hooks.add(disk.after, after)

    def _matches(self, action: str, name: str, sql: str) -> bool:
        if not sql.replace(" OR FAIL", "").startswith(STATEMENTS[action]):
            return False
        if action in (_TERM, _NO_TERM):
            return self._has_new_term(name) == (action == _TERM)
        if action in (_SYNC, _NO_SYNC):
            cursor = self._cluster.plain_cursor(name)
            (level,) = cursor.execute("PRAGMA synchronous").fetchone()
            return bool(level >= LEVEL_FULL) == (action == _SYNC)
        return True

    def _has_new_term(self, name: str) -> bool:
        """Return whether a replica's current term or vote has yet to be written to
        disk.
        """
        replica = self._cluster.replicas.get(name)
        raft = replica.raft if replica is not None else None
        if raft is None:
            return False
        stored = self._cluster.plain_cursor(name).execute(
            "SELECT term, vote FROM hard_state"
        )
        return bool(stored.fetchone() != (raft.term, raft.vote))

    def _arm_sync(self, point: Failpoint, name: str) -> None:
        def synced() -> None:
            self._on_reached(point)
            self._kill(name)

        self._hooks.add(self._cluster.world.hosts[name].disk.after_sync, synced)

    def _arm_line(self, point: Failpoint, name: str) -> None:
        search = re.compile(LINES[point.action], re.MULTILINE).search

        def before(data: bytes) -> None:
            if search(data) is None:
                return
            self._on_reached(point)
            if point.when == "before":
                self._kill(name)
            else:
                self._cluster.world.clock.callLater(0, self._kill, name)

        hooks = self._cluster.world.network.before_write.setdefault(name, {})
        self._hooks.add(hooks, before)
