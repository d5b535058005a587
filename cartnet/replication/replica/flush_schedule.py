"""Decides when a replica flushes its applied changes to its tables.

SQLite allows one writer per file, so log writes wait during a flush. The members of a
group therefore take turns to flush, in their order of preference as leader, so that a
majority stays responsive in a group of three or five. An operation that needs current
tables forces a flush out of turn.

While one of three members is down, writes have to wait for each flush.
"""

from typing import Final

from twisted.internet.defer import Deferred

from cartnet.replication.raft.raft import Raft
from cartnet.replication.storage.storage import Storage, WriteResult

UNFLUSHED_TICKS_MAX: Final = 80
"""The longest that applied entries stay unflushed while new entries keep arriving."""

UNFLUSHED_QUIET_TICKS_MAX: Final = 20
"""Applied entries are flushed after this many ticks without a new entry."""

FLUSH_TURNS: Final = 3
"""The number of slots over which members stagger their flushes, so that a majority is
always free to append to its log.
"""

FLUSH_TURN_ENTRIES_PER_TICK: Final = 16
"""Members flush in turns, which last one tick per this many unflushed entries."""


class FlushSchedule:
    """Counts how long the tables have been out of date, and decides when to flush.

    :ivar due: whether the next write should include a flush. The caller that starts the
        flush must call :meth:`reset`.
    """

    def __init__(self, raft: Raft, storage: Storage) -> None:
        self._raft = raft
        self._storage = storage
        self.due = False
        # A leader waits only one election timeout for a digest that resolves a dispute.
        self._turn_ticks_max = raft.ticks.election // (FLUSH_TURNS + 1)
        self._ticks_behind = self._ticks_quiet = 0
        self._applied_index = self._flushed_index = 0
        # The ticks that remain until this member's turn.
        self._turn_ticks = 0

    @property
    def _turn(self) -> int:
        return self._raft.preference.rank() % FLUSH_TURNS

    @property
    def _ticks_behind_max(self) -> int:
        """The most ticks between two flushes of this member.

        The interval is 10% shorter for the member that is second in turn, and 20%
        shorter for the third, so members flush at different times.
        """
        return UNFLUSHED_TICKS_MAX - self._turn * UNFLUSHED_TICKS_MAX // 10

    def tick(self, count: int) -> None:
        """Advance by ``count`` ticks, and update :attr:`due`.

        A stall brings the next flush closer. It ends no member's turn and is no quiet
        time, or all members would flush together when their process wakes.
        """
        storage, applied_index = self._storage, self._raft.applied_index
        if storage.flushed or storage.flushed_index != self._flushed_index:
            self._flushed_index = storage.flushed_index
            self.reset()
            return
        self._turn_ticks -= 1
        if self._turn_ticks <= 0:
            storage.write_captured()
        if applied_index != self._applied_index:
            self._applied_index, self._ticks_quiet = applied_index, 0
        self._ticks_behind += count
        self._ticks_quiet += 1
        self.due = (
            self._ticks_behind >= self._ticks_behind_max
            or self._ticks_quiet >= UNFLUSHED_QUIET_TICKS_MAX
        )

    def reset(self) -> None:
        """Restart the interval, because a flush has started."""
        self.due = False
        self._ticks_behind = self._ticks_quiet = 0

    def record_digest(self) -> Deferred[WriteResult]:
        """Record the state digest once it is this replica's turn to flush."""
        turn, index = self._turn, self._raft.applied_index
        ticks = (index - self._storage.flushed_index) // FLUSH_TURN_ENTRIES_PER_TICK
        self._turn_ticks = turn * min(ticks, self._turn_ticks_max)
        self.reset()
        written = self._storage.capture_flush()
        if not self._turn_ticks:
            self._storage.write_captured()
        return written
