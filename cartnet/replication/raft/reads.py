"""Linearizable reads that need a round of heartbeats but no log entry.

See the Raft dissertation, 6.4.
"""

from collections import deque

import msgspec


class ConfirmedRead(msgspec.Struct, frozen=True):
    """A read that may run once the replica has applied ``read_index``."""

    ticket: int
    read_index: int


class ReadIndexQueue:
    """The reads that wait for a quorum to confirm that this replica still leads.

    A read joins the first heartbeat round that starts after it arrives. A new round is
    started for reads only when none is pending, so many reads share it.
    """

    def __init__(self) -> None:
        self._waiting: list[int] = []
        self._rounds: deque[tuple[int, int, list[int]]] = deque()

    def __bool__(self) -> bool:
        """Return whether any read is waiting for a round to start."""
        return bool(self._waiting)

    @property
    def has_pending_round(self) -> bool:
        return bool(self._rounds)

    def add(self, ticket: int) -> None:
        self._waiting.append(ticket)

    def start_round(self, round_: int, commit_index: int) -> None:
        """Attach all waiting reads to the heartbeat round that is being sent."""
        if self._waiting:
            self._rounds.append((round_, commit_index, self._waiting))
            self._waiting = []

    def confirm(self, round_: int) -> list[ConfirmedRead]:
        """Remove and return the reads of all rounds up to ``round_``."""
        ready: list[ConfirmedRead] = []
        while self._rounds and self._rounds[0][0] <= round_:
            _, read_index, tickets = self._rounds.popleft()
            ready += (ConfirmedRead(ticket, read_index) for ticket in tickets)
        return ready
