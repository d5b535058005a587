"""When a replica's tables follow what it has applied.

SQLite has one writer a file, so a replica's log waits while its tables are written. The
members of a group therefore take turns, by rank: of three or five, the others are a
majority meanwhile. Whatever needs the tables has them written out of turn.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.limits import (
    FLUSH_TURN_ENTRIES_PER_TICK,
    FLUSH_TURNS,
    UNFLUSHED_QUIET_TICKS_MAX,
    UNFLUSHED_TICKS_MAX,
)

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred

    from cartnet.replication.raft.raft import Raft
    from cartnet.replication.storage.storage import Storage, Written


class Flushing:
    """Counts the ticks for which the tables are behind.

    :ivar due: whether they are to follow with the next write; who sees to that calls
        :meth:`begun`.
    """

    def __init__(self, raft: Raft, storage: Storage) -> None:
        self._raft = raft
        self._storage = storage
        self.due = False
        # A leader waits an election timeout for a digest that decides a dispute.
        self._turn_ticks_max = raft.ticks.election // (FLUSH_TURNS + 1)
        self._ticks_behind = self._ticks_quiet = 0
        self._applied_index = self._flushed_index = 0
        # This member's turn comes after so many ticks.
        self._turn_ticks = 0

    @property
    def _turn(self) -> int:
        return self._raft.preference.rank() % FLUSH_TURNS

    @property
    def _ticks_behind_max(self) -> int:
        """A tenth less for each turn: members that began together drift apart."""
        return UNFLUSHED_TICKS_MAX - self._turn * UNFLUSHED_TICKS_MAX // 10

    def tick(self) -> None:
        """Let a tick pass."""
        storage, applied_index = self._storage, self._raft.applied_index
        if storage.flushed or storage.flushed_index != self._flushed_index:
            self._flushed_index = storage.flushed_index
            self.begun()
            return
        self._turn_ticks -= 1
        if self._turn_ticks <= 0:
            storage.write_cut()
        if applied_index != self._applied_index:
            self._applied_index, self._ticks_quiet = applied_index, 0
        self._ticks_behind += 1
        self._ticks_quiet += 1
        self.due = (
            self._ticks_behind >= self._ticks_behind_max
            or self._ticks_quiet >= UNFLUSHED_QUIET_TICKS_MAX
        )

    def begun(self) -> None:
        """The tables are on their way."""
        self.due = False
        self._ticks_behind = self._ticks_quiet = 0

    def record(self) -> Deferred[Written]:
        """Have the digest at the applied index recorded, in this member's turn."""
        turn, index = self._turn, self._raft.applied_index
        ticks = (index - self._storage.flushed_index) // FLUSH_TURN_ENTRIES_PER_TICK
        self._turn_ticks = turn * min(ticks, self._turn_ticks_max)
        self.begun()
        written = self._storage.cut()
        if not self._turn_ticks:
            self._storage.write_cut()
        return written
