"""Tracks the proposals and reads that wait for the log, and completes them."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from heapq import heappop, heappush
from typing import TYPE_CHECKING, Any

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base.errors import Refused
from cartnet.base.limits import PROPOSALS_WAITING_MAX, READS_WAITING_MAX
from cartnet.base.logs.latencies import Latencies
from cartnet.replication.objects.tables import NotInMemory, Tables

if TYPE_CHECKING:
    from msgspec import Raw
    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.storage.transaction import Applied


class Proposals:
    """Tracks each command from its submission to its result (S10).

    :ivar completed_count: how many commands got a result from the state machine.
    :ivar latencies: how long those commands took.
    """

    def __init__(self, clock: IReactorTime, timeout: float) -> None:
        self._clock = clock
        self._timeout = timeout
        self.answered = 0
        self.latencies = Latencies()
        # (payload, deferred, submission time) of the commands not in the log yet.
        self.waiting: list[tuple[Raw, Deferred[Any], float]] = []
        self._in_log: dict[int, tuple[int, Deferred[Any], float]] = {}
        self._of_lost_office: dict[int, list[tuple[int, Deferred[Any], float]]] = {}
        self._deadlines: deque[tuple[float, Deferred[Any]]] = deque()

    def __len__(self) -> int:
        return len(self.waiting) + len(self._in_log) + len(self._of_lost_office)

    def add(self, payload: Raw) -> Deferred[Any]:
        """Queue a command, for the driver to propose in its next round.

        :raises Refused: ``overloaded``.
        """
        if len(self) >= PROPOSALS_WAITING_MAX:
            raise Refused(
                "overloaded",
                f"{PROPOSALS_WAITING_MAX} writes wait already; try again shortly",
            )
        answered: Deferred[Any] = Deferred()
        now = self._clock.seconds()
        self.waiting.append((payload, answered, now))
        self._deadlines.append((now + self._timeout, answered))
        return answered

    def payloads(self) -> list[Raw]:
        """Return the queued commands, after dropping those that timed out."""
        self.waiting = [each for each in self.waiting if not each[1].called]
        return [payload for payload, _, _ in self.waiting]

    def proposed(self, first_index: int, term: int) -> None:
        """Record that the queued commands are in the log from ``first_index`` on."""
        for index, (_, answered, since) in enumerate(self.waiting, first_index):
            former = self._in_log.get(index)
            if former is not None:
                # Proposed in an earlier term and since overwritten in this log. Another
                # replica may still commit it, so wait for what is applied at this
                # index.
                self._of_lost_office.setdefault(index, []).append(former)
            self._in_log[index] = (term, answered, since)
        self.waiting.clear()

    def appended(self, index: int, term: int) -> Deferred[Any]:
        """Return a Deferred for an entry that bypassed the queue into the log."""
        answered: Deferred[Any] = Deferred()
        now = self._clock.seconds()
        if index in self._in_log:
            self._of_lost_office.setdefault(index, []).append(self._in_log[index])
        self._in_log[index] = (term, answered, now)
        self._deadlines.append((now + self._timeout, answered))
        return answered

    def applied(self, entries: Iterable[Applied]) -> None:
        """Complete the proposals at the indexes of these applied entries."""
        if not self._in_log:
            return
        now = self._clock.seconds()
        for entry in entries:
            last = self._in_log.pop(entry.index, None)
            if last is None:
                continue
            earlier = self._of_lost_office.pop(entry.index, ())
            for term, answered, since in (*earlier, last):
                if answered.called:
                    continue
                if term == entry.term:
                    self.answered += 1
                    self.latencies.add(now, now - since)
                    answered.callback(entry.answer)
                else:
                    # Another term's entry took the index, so this one never commits.
                    lost = "the leader changed before it was replicated"
                    answered.errback(Failure(Refused("unavailable", lost)))

    def passed(self, last_index: int) -> None:
        """Fail the proposals up to ``last_index`` as having an unknown outcome.

        This is needed after a snapshot, which does not contain their results.
        """
        for index in [index for index in self._in_log if index <= last_index]:
            proposed = [*self._of_lost_office.pop(index, ()), self._in_log.pop(index)]
            for _, answered, _ in proposed:
                if not answered.called:
                    answered.errback(Failure(self._outcome_unknown()))

    def _outcome_unknown(self) -> Refused:
        return Refused(
            "timeout",
            "whether it was done is not known here; the same key finds out",
        )

    def refuse_waiting(self, not_leader: Callable[[], Refused]) -> None:
        """Fail the queued commands. They never reached a log, so had no effect."""
        waiting, self.waiting = self.waiting, []
        for _, answered, _ in waiting:
            if not answered.called:
                answered.errback(Failure(not_leader()))

    def expire(self) -> None:
        """Fail overdue proposals with ``timeout``. They may still take effect."""
        now = self._clock.seconds()
        while self._deadlines and self._deadlines[0][0] <= now:
            _, answered = self._deadlines.popleft()
            if answered.called:
                continue
            answered.errback(Failure(self._outcome_unknown()))
        self._forget_answered()

    def _forget_answered(self) -> None:
        while self._deadlines and self._deadlines[0][1].called:
            self._deadlines.popleft()


@dataclass
class _Read:
    query: Callable[[Tables], Any]
    answered: Deferred[Any]


@dataclass
class Queries:
    """Reads that run in one job, against one consistent view of the database."""

    reads: list[_Read]
    results: list[Any] = field(default_factory=list)

    def run(self, tables: Tables) -> None:
        """Run the queries in the reader thread. A failure affects only its read."""
        for read in self.reads:
            try:
                self.results.append(read.query(tables))
            except Exception:
                self.results.append(Failure())

    def answer(self, _: None) -> None:
        for read, result in zip(self.reads, self.results, strict=True):
            if not read.answered.called:
                read.answered.callback(result)


class Reads:
    """Tracks each linearizable read until its result (ReadIndex, thesis 6.4).

    Only one batch runs at a time. Reads that become ready meanwhile share the next.
    """

    def __init__(
        self,
        clock: IReactorTime,
        timeout: float,
        glance: Callable[[Callable[[Tables], Any]], Any],
    ) -> None:
        """:param read_cached: runs a query synchronously, or raises ``NotInMemory``."""
        self._clock = clock
        self._timeout = timeout
        self._glance = glance
        self._ticket = 0
        self._unconfirmed: dict[int, _Read] = {}
        self._confirmed: list[tuple[int, int, _Read]] = []
        self._runnable: list[_Read] = []
        self._running = 0
        self._deadlines: deque[tuple[float, Deferred[Any]]] = deque()

    def __len__(self) -> int:
        return (
            len(self._unconfirmed)
            + len(self._confirmed)
            + len(self._runnable)
            + self._running
        )

    def add(self, query: Callable[[Tables], Any]) -> tuple[int, Deferred[Any]]:
        """Queue a query. Return its confirmation ticket and its Deferred.

        :raises Refused: ``overloaded``.
        """
        if len(self) >= READS_WAITING_MAX:
            raise Refused(
                "overloaded",
                f"{READS_WAITING_MAX} reads wait already; try again shortly",
            )
        self._ticket += 1
        answered: Deferred[Any] = Deferred()
        self._unconfirmed[self._ticket] = _Read(query, answered)
        self._deadlines.append((self._clock.seconds() + self._timeout, answered))
        return self._ticket, answered

    def confirmed(self, ticket: int, read_index: int) -> None:
        """Record confirmed leadership: the read may run at ``read_index``."""
        read = self._unconfirmed.pop(ticket, None)
        if read is not None:
            heappush(self._confirmed, (read_index, ticket, read))

    def applied(self, index: int) -> None:
        """Run the reads that waited for ``index``, or queue them on a cache miss."""
        while self._confirmed and self._confirmed[0][0] <= index:
            read = heappop(self._confirmed)[2]
            if read.answered.called:
                continue
            try:
                result = self._glance(read.query)
            except NotInMemory:
                self._runnable.append(read)
                continue
            except Exception:
                result = Failure()
            read.answered.callback(result)

    def take_runnable(self) -> Queries | None:
        """Return the next batch, or None if it is empty or another is running."""
        if self._running or not self._runnable:
            return None
        queries = Queries([read for read in self._runnable if not read.answered.called])
        self._runnable = []
        self._running = len(queries.reads)
        return queries if queries.reads else None

    def finished(self) -> None:
        self._running = 0

    def refuse_unconfirmed(self, not_leader: Callable[[], Refused]) -> None:
        """Fail the unconfirmed reads, because leadership was lost."""
        unconfirmed, self._unconfirmed = self._unconfirmed, {}
        for read in unconfirmed.values():
            if not read.answered.called:
                read.answered.errback(Failure(not_leader()))

    def refuse_all(self, why: Callable[[], Refused]) -> None:
        """Fail every read that is not running yet."""
        self.refuse_unconfirmed(why)
        refused = [read for _, _, read in self._confirmed] + self._runnable
        self._confirmed, self._runnable = [], []
        for read in refused:
            if not read.answered.called:
                read.answered.errback(Failure(why()))

    def expire(self) -> None:
        """Fail overdue reads. They have no effect, so the error is ``unavailable``."""
        now = self._clock.seconds()
        while self._deadlines and (
            self._deadlines[0][0] <= now or self._deadlines[0][1].called
        ):
            _, answered = self._deadlines.popleft()
            if not answered.called:
                answered.errback(
                    Failure(Refused("unavailable", "no majority confirmed the leader"))
                )
        for ticket in [t for t, r in self._unconfirmed.items() if r.answered.called]:
            del self._unconfirmed[ticket]
