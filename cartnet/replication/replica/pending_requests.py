"""Tracks the proposals and reads that wait for the log, and completes them."""

from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from heapq import heappop, heappush
from typing import Any, Final

from msgspec import Raw
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import PROPOSALS_WAITING_MAX
from cartnet.base.logs.latencies import Latencies
from cartnet.replication.objects.tables import NotInMemory, Tables
from cartnet.replication.storage.transaction import AppliedEntry

READS_WAITING_MAX: Final = 8_192
"""The most pending reads on a leader. Further ones get ``overloaded``."""


class PendingProposals:
    """Tracks each command from its submission to its result (guarantee S10).

    :ivar completed_count: how many commands got a result from the state machine.
    :ivar latencies: how long those commands took.
    """

    def __init__(self, clock: IReactorTime, timeout: float) -> None:
        self._clock = clock
        self._timeout = timeout
        self.completed_count = 0
        self.latencies = Latencies()
        # (payload, deferred, submission time) of the commands not in the log yet.
        self.waiting: list[tuple[Raw, Deferred[Any], float]] = []
        self._in_log: dict[int, tuple[int, Deferred[Any], float]] = {}
        self._overwritten: dict[int, list[tuple[int, Deferred[Any], float]]] = {}
        self._deadlines: deque[tuple[float, Deferred[Any]]] = deque()

    def __len__(self) -> int:
        return len(self.waiting) + len(self._in_log) + len(self._overwritten)

    def add(self, payload: Raw) -> Deferred[Any]:
        """Queue a command, for the driver to propose in its next round.

        :raises ApiError: ``overloaded``.
        """
        if len(self) >= PROPOSALS_WAITING_MAX:
            raise ApiError(
                "overloaded",
                f"{PROPOSALS_WAITING_MAX} writes are already pending; try "
                "again shortly",
            )
        deferred: Deferred[Any] = Deferred()
        now = self._clock.seconds()
        self.waiting.append((payload, deferred, now))
        self._deadlines.append((now + self._timeout, deferred))
        return deferred

    def payloads(self) -> list[Raw]:
        """Return the queued commands, after dropping those that timed out."""
        self.waiting = [each for each in self.waiting if not each[1].called]
        return [payload for payload, _, _ in self.waiting]

    def mark_proposed(self, first_index: int, term: int) -> None:
        """Record that the queued commands are in the log from ``first_index`` on."""
        for index, (_, deferred, submitted_at) in enumerate(self.waiting, first_index):
            previous = self._in_log.get(index)
            if previous is not None:
                # Proposed in an earlier term and since overwritten in this log. Another
                # replica may still commit it, so wait for what is applied at this
                # index.
                self._overwritten.setdefault(index, []).append(previous)
            self._in_log[index] = (term, deferred, submitted_at)
        self.waiting.clear()

    def track_entry(self, index: int, term: int) -> Deferred[Any]:
        """Return a Deferred for an entry that was appended without being queued."""
        deferred: Deferred[Any] = Deferred()
        now = self._clock.seconds()
        if index in self._in_log:
            self._overwritten.setdefault(index, []).append(self._in_log[index])
        self._in_log[index] = (term, deferred, now)
        self._deadlines.append((now + self._timeout, deferred))
        return deferred

    def on_applied(self, entries: Iterable[AppliedEntry]) -> None:
        """Complete the proposals at the indexes of these applied entries."""
        if not self._in_log:
            return
        now = self._clock.seconds()
        for entry in entries:
            last = self._in_log.pop(entry.index, None)
            if last is None:
                continue
            earlier = self._overwritten.pop(entry.index, ())
            for term, deferred, submitted_at in (*earlier, last):
                if deferred.called:
                    continue
                if term == entry.term:
                    self.completed_count += 1
                    self.latencies.add(now, now - submitted_at)
                    deferred.callback(entry.answer)
                else:
                    # Another term's entry took the index, so this one never commits.
                    message = "the leader changed before the write was replicated"
                    deferred.errback(Failure(ApiError("unavailable", message)))

    def fail_as_unknown(self, last_index: int) -> None:
        """Fail the proposals up to ``last_index`` as having an unknown outcome.

        This is needed after a snapshot is installed, because a snapshot does not
        contain the results of the commands that it covers.
        """
        for index in [index for index in self._in_log if index <= last_index]:
            proposed = [*self._overwritten.pop(index, ()), self._in_log.pop(index)]
            for _, deferred, _ in proposed:
                if not deferred.called:
                    deferred.errback(Failure(self._outcome_unknown()))

    def _outcome_unknown(self) -> ApiError:
        return ApiError(
            "timeout",
            "the write may or may not have taken effect; retry with the same "
            "idempotency key",
        )

    def fail_queued(self, make_error: Callable[[], ApiError]) -> None:
        """Fail the queued commands. They never reached a log, so had no effect."""
        waiting, self.waiting = self.waiting, []
        for _, deferred, _ in waiting:
            if not deferred.called:
                deferred.errback(Failure(make_error()))

    def expire(self) -> None:
        """Fail overdue proposals with ``timeout``. They may still take effect."""
        now = self._clock.seconds()
        while self._deadlines and self._deadlines[0][0] <= now:
            _, deferred = self._deadlines.popleft()
            if deferred.called:
                continue
            deferred.errback(Failure(self._outcome_unknown()))
        self._drop_completed()

    def _drop_completed(self) -> None:
        while self._deadlines and self._deadlines[0][1].called:
            self._deadlines.popleft()


@dataclass
class _Read:
    query: Callable[[Tables], Any]
    deferred: Deferred[Any]


@dataclass
class ReadBatch:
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

    def deliver(self, _: None) -> None:
        for read, result in zip(self.reads, self.results, strict=True):
            if not read.deferred.called:
                read.deferred.callback(result)


class PendingReads:
    """Tracks each linearizable read until its result.

    This is the ReadIndex protocol (Raft dissertation, 6.4).

    Only one batch runs at a time. Reads that become ready meanwhile share the next.
    """

    def __init__(
        self,
        clock: IReactorTime,
        timeout: float,
        read_cached: Callable[[Callable[[Tables], Any]], Any],
    ) -> None:
        """
        :param read_cached: runs a query synchronously, or raises ``NotInMemory``.
        """
        self._clock = clock
        self._timeout = timeout
        self._read_cached = read_cached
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
        """Queue a query. Return a ticket for :meth:`on_confirmed`, and its Deferred.

        :raises ApiError: ``overloaded``.
        """
        if len(self) >= READS_WAITING_MAX:
            raise ApiError(
                "overloaded",
                f"{READS_WAITING_MAX} reads are already pending; try again shortly",
            )
        self._ticket += 1
        deferred: Deferred[Any] = Deferred()
        self._unconfirmed[self._ticket] = _Read(query, deferred)
        self._deadlines.append((self._clock.seconds() + self._timeout, deferred))
        return self._ticket, deferred

    def on_confirmed(self, ticket: int, read_index: int) -> None:
        """Record confirmed leadership: the read may run at ``read_index``."""
        read = self._unconfirmed.pop(ticket, None)
        if read is not None:
            heappush(self._confirmed, (read_index, ticket, read))

    def on_applied(self, index: int) -> None:
        """Run the reads that waited for ``index``, or queue them on a cache miss."""
        while self._confirmed and self._confirmed[0][0] <= index:
            read = heappop(self._confirmed)[2]
            if read.deferred.called:
                continue
            try:
                result = self._read_cached(read.query)
            except NotInMemory:
                self._runnable.append(read)
                continue
            except Exception:
                result = Failure()
            read.deferred.callback(result)

    def take_runnable(self) -> ReadBatch | None:
        """Return the next batch, or None if it is empty or another is running."""
        if self._running or not self._runnable:
            return None
        batch = ReadBatch([read for read in self._runnable if not read.deferred.called])
        self._runnable = []
        self._running = len(batch.reads)
        return batch if batch.reads else None

    def on_batch_done(self) -> None:
        self._running = 0

    def fail_unconfirmed(self, make_error: Callable[[], ApiError]) -> None:
        """Fail the unconfirmed reads, because leadership was lost."""
        unconfirmed, self._unconfirmed = self._unconfirmed, {}
        for read in unconfirmed.values():
            if not read.deferred.called:
                read.deferred.errback(Failure(make_error()))

    def fail_all(self, make_error: Callable[[], ApiError]) -> None:
        """Fail every read that is not running yet."""
        self.fail_unconfirmed(make_error)
        reads = [read for _, _, read in self._confirmed] + self._runnable
        self._confirmed, self._runnable = [], []
        for read in reads:
            if not read.deferred.called:
                read.deferred.errback(Failure(make_error()))

    def expire(self) -> None:
        """Fail overdue reads. They have no effect, so the error is ``unavailable``."""
        now = self._clock.seconds()
        while self._deadlines and (
            self._deadlines[0][0] <= now or self._deadlines[0][1].called
        ):
            _, deferred = self._deadlines.popleft()
            if not deferred.called:
                deferred.errback(
                    Failure(
                        ApiError(
                            "unavailable",
                            "the read timed out before a majority confirmed the"
                            " leader; try again",
                        )
                    )
                )
        for ticket in [t for t, r in self._unconfirmed.items() if r.deferred.called]:
            del self._unconfirmed[ticket]
