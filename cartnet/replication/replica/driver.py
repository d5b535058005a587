"""The event loop that connects :mod:`cartnet.replication.raft.raft` to disk and
network.

Each round sends outgoing messages, applies committed entries, and passes the next
``Ready`` to the storage unless a write is in progress. A round runs after each message
and each write. Proposals and reads are deferred, so that all those of one reactor turn
share a round.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from twisted.internet.defer import Deferred, fail, succeed
from twisted.python.failure import Failure

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    APPEND_BYTES_MAX,
    APPEND_ENTRIES_MAX,
    APPLY_AT_ONCE_MAX,
    APPLY_BYTES_MAX,
    COMPACT_ENTRIES_MAX,
    LOG_HELD_ENTRIES_MAX,
    TICKS_CAUGHT_UP_MAX,
)
from cartnet.replication.objects.tables import NotInMemory, Tables
from cartnet.replication.raft.follower import Follower
from cartnet.replication.replica.flush_schedule import Flushing
from cartnet.replication.replica.pending import Proposals, Reads
from cartnet.replication.replica.snapshots import Snapshots
from cartnet.replication.storage.transaction import Write

if TYPE_CHECKING:
    from msgspec import Raw
    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.raft.messages import Dispute, Entry, PeerMessage, Roster
    from cartnet.replication.raft.raft import Raft, Ready
    from cartnet.replication.raft.reads import ConfirmedRead
    from cartnet.replication.storage.storage import Storage
    from cartnet.replication.storage.transaction import Admitted, Applied, Written

T = TypeVar("T")


class Outdated(Exception):
    """The database is stale or has diverged, so it must be quarantined and rebuilt."""


class Surroundings(Protocol):
    """The callbacks from a driver to its replica."""

    def send(self, voter: str, message: PeerMessage) -> None:
        """Send a message to a peer. It may be lost, because Raft retransmits."""

    def applied(self, index: int) -> None:
        """Handle the state machine having applied all entries up to ``index``."""

    def installed(self, last_index: int, founders: dict[str, str]) -> None:
        """Handle an installed snapshot, which carried the admitted file ids
        ``founders``.
        """

    def speaks(self, version: int) -> None:
        """Handle a report of the group's format version, which may be unchanged."""

    def file_admitted(self, admitted: Admitted) -> None:
        """Handle the admission of a replica's new file."""

    def regrouped(self) -> None:
        """Handle a possible change of the latest or applied membership."""

    def standing(self) -> None:
        """Handle a change of the term, the role or the known leader."""

    def may_serve(self, may: bool) -> None:
        """Handle this replica starting or ceasing to serve as the leader.

        A leader may serve once it has applied an entry of its own term.
        """

    def disputed(self, dispute: Dispute | None) -> None:
        """Handle the start or end of a digest mismatch with no majority (S4)."""

    def not_leader(self) -> Refused:
        """Return the ``not_leader`` error that redirects a client to the leader."""

    def failed_by(self, reason: Failure) -> None:
        """Stop the replica, because an invariant was violated or the disk failed."""


class Driver:
    """Runs one replica's Raft node, and tracks the requests that wait for it.

    :ivar stopped: the driver ignores all further input.
    """

    def __init__(
        self,
        raft: Raft,
        storage: Storage,
        clock: IReactorTime,
        surroundings: Surroundings,
        request_timeout: float,
        log_kept: int,
        logger: Logger,
    ) -> None:
        """:param request_timeout: how long, in seconds, a proposal or read may wait.
        :param log_kept: how many applied entries the log keeps for slow followers.
        """
        self.raft = raft
        self._storage = storage
        self._clock = clock
        self._surroundings = surroundings
        self._proposals = Proposals(clock, request_timeout)
        self._reads = Reads(clock, request_timeout, storage.glance)
        self._snapshots = Snapshots(raft, storage, self.tell, self._fail, logger)
        self._log_kept = log_kept
        self._drain_soon: IDelayedCall | None = None
        self._may_serve = False
        self._dispute: Dispute | None = None
        self._standing = (raft.term, type(raft.role), raft.leader)
        self._flushing = Flushing(raft, storage)
        self.stopped = False

    # --- inputs ---------------------------------------------------------------------

    def resume(self) -> None:
        """Schedule a first round, to apply the entries read from disk."""
        self._wake()

    def receive(self, sender: str, message: PeerMessage) -> None:
        """Process a message from an authenticated peer."""
        if self.stopped:
            return
        try:
            self.raft.step(sender, message)
        except Exception:
            self._fail(Failure())
        if self._drain_soon is None:
            self._drain()

    def tick(self, count: int) -> None:
        """Advance time by ``count`` ticks, but by at most ``TICKS_CAUGHT_UP_MAX``.

        After a stall, a process must not fire all its timeouts at once, or depose a
        leader whose heartbeats it has not read yet.
        """
        if self.stopped:
            return
        role = self.raft.role
        try:
            if count > TICKS_CAUGHT_UP_MAX:
                self.raft.loop_was_held()
            for _ in range(min(count, TICKS_CAUGHT_UP_MAX)):
                self.raft.tick()
                self._snapshots.tick()
            self._proposals.expire()
            self._reads.expire()
        except Exception:
            self._fail(Failure())
            return
        self._flushing.tick()
        if not isinstance(role, Follower) or self.raft.role is not role:
            self._drain()  # A tick alone never gives a follower any work.
        if self.stopped or self.raft.is_writing or self.raft.installing:
            return
        if self._flushing.due:
            self._flushing.begun()
            self._storage.flush().addErrback(self._fail)
        elif self._storage.may_read_ahead:
            self._storage.read_ahead().addErrback(self._fail)

    def tell(self, inform: Callable[[Raft], object]) -> None:
        """Run ``action`` on the Raft node, then schedule a round."""
        if self.stopped:
            return
        try:
            inform(self.raft)
        except Exception:
            self._fail(Failure())
            return
        self._wake()

    def propose(self, payload: Raw) -> Deferred[Any]:
        """Replicate and apply a command, and fire with the state machine's result.

        The Deferred fails with :class:`~cartnet.base.errors.Refused`. After
        ``not_leader`` or ``unavailable`` the command had no effect. After ``timeout``
        it may have had one.

        :raises cartnet.base.errors.Refused: ``not_leader``, ``unavailable`` or
            ``overloaded``.
        """
        self.check_undisputed()
        if not self.raft.leads:
            raise self._surroundings.not_leader()
        answered = self._proposals.add(payload)
        if self._drain_soon is None and not self.raft.is_busy:
            self._wake()
        return answered

    def change(self, roster: Roster) -> Deferred[Any]:
        """Append a membership change at once, and fire like :meth:`propose`."""
        self.tell(lambda raft: raft.change(roster))
        return self._proposals.appended(roster.index, self.raft.term)

    def read(self, query: Callable[[Tables], T]) -> Deferred[T]:
        """Run ``query`` as a linearizable read, once leadership is confirmed.

        The Deferred fails with ``not_leader`` or ``unavailable``.

        :raises cartnet.base.errors.Refused: ``not_leader``, ``unavailable`` or
            ``overloaded``.
        """
        self.check_undisputed()
        if not self.raft.leads:
            raise self._surroundings.not_leader()
        ticket, answered = self._reads.add(query)
        self.raft.read(ticket)
        self._wake()
        return answered

    def read_applied(self, query: Callable[[Tables], T]) -> Deferred[T]:
        """Run ``query`` as a stale read of the applied state, in any role.

        :raises cartnet.base.errors.Refused: ``unavailable``.
        """
        self.check_undisputed()
        try:
            return succeed(self._storage.glance(query))
        except NotInMemory:
            pass
        except Exception:
            return fail()
        # Use a separate Deferred, so that a caller who cancels does not cancel the
        # flush.
        answered: Deferred[T] = Deferred()

        def answer(result: Any) -> None:
            if not answered.called:
                answered.callback(result)

        self._storage.read_objects(query, self._fail).addBoth(answer)
        return answered

    def check_undisputed(self) -> None:
        """Reject a request while the replicas' digests differ without a majority (S4).

        The tables may be wrong, so not even stale reads are served.

        :raises Refused: ``unavailable``.
        """
        if self.raft.digests.dispute is not None:
            raise _in_dispute()

    def stop(self) -> None:
        """Stop processing. Pending requests never get a result."""
        self.stopped = True
        self._snapshots.stop()
        if self._drain_soon is not None:
            self._drain_soon.cancel()
            self._drain_soon = None

    @property
    def in_hand(self) -> int:
        """The number of proposals and reads that await a result."""
        return len(self._proposals) + len(self._reads)

    @property
    def writes(self) -> int:
        """The number of proposals that have been applied and answered."""
        return self._proposals.answered

    def write_seconds(self, share: float) -> float | None:
        """Return the given quantile of recent proposal latencies, in seconds."""
        return self._proposals.latencies.quantile(self._clock.seconds(), share)

    # --- the loop -------------------------------------------------------------------

    def _wake(self) -> None:
        if self._drain_soon is None and not self.stopped:
            self._drain_soon = self._clock.callLater(0, self._drained_soon)

    def _drained_soon(self) -> None:
        self._drain_soon = None
        self._drain()

    def _drain(self) -> None:
        """Run rounds until there is nothing to do but wait."""
        if self.stopped:
            return
        try:
            self._check_file()
            while not self.stopped and self._advance():
                pass
        except Exception:
            self._fail(Failure())

    def _check_file(self) -> None:
        """Raise :class:`Outdated` if peers show that the file is wrong."""
        if self.raft.has_forgotten:
            raise Outdated(
                "the database lacks what this replica has acknowledged: it is an old"
                " copy, or its disk lies about what is synced"
            )
        if (first := self.raft.contradicted_at) is not None:
            raise Outdated(
                f"the entries {first} to {self.raft.commit_index} of its log were"
                " committed, and the other replicas have lost them: their files are"
                " older copies. They go on without these; to go on from here instead"
                " see `Backups` in docs/operations.md"
            )
        if self.raft.has_diverged:
            raise Outdated("the tables differ from those of the other replicas")

    def _advance(self) -> bool:
        """Run one round. Return whether another can follow without waiting for the
        disk.
        """
        raft = self.raft
        if raft.digests.dispute is not None or self._dispute is not None:
            self._notice_dispute()
        if (
            self._proposals.waiting
            and raft.leads
            and not (raft.is_busy or raft.handing_over)
        ):
            self._proposals.proposed(
                raft.propose(self._proposals.payloads()), raft.term
            )
        raft.flush()
        output = raft.take_output()
        for voter, message in output.messages:
            self._surroundings.send(voter, message)
        if raft.commit_index > raft.applied_index:
            self._apply()
        self._notice_office()
        if self._reads:
            self._read(output.confirmed_reads)
        if output.fetches:
            self._fetch(output.fetches)
        self._snapshots.go_on(output)
        if raft.regrouped:
            raft.regrouped = False
            self._surroundings.regrouped()
        if self._snapshots.installs(self._installed):
            return False
        ready = raft.ready()
        if ready is None:
            return False
        if not ready.must_sync and ready.commit_index <= raft.applied_index:
            self._finish(ready, raft.applied_index)
            return True
        compact_through = self._compact_through()
        write = Write(
            ready.hard_state,
            ready.entries,
            # Otherwise the next flush stores the commit index, which saves syncing a
            # page.
            ready.commit_index if ready.commit_index > raft.applied_index else 0,
            ready.must_sync,
            compact_through=compact_through,
            # Entries must be flushed to the tables before they are compacted away.
            flush=self._flushing.due or compact_through > self._storage.flushed_index,
        )
        if write.flush:
            self._flushing.begun()
        written = self._storage.write(write)
        written.addCallback(partial(self._written, ready, write.compact_through))
        written.addErrback(self._fail)
        return False

    def _compact_through(self) -> int:
        """Return the index to compact the log to, or 0 for none (thesis 5.1)."""
        base_index, applied_index = self.raft.log.base_index, self.raft.applied_index
        kept_after = applied_index - self._log_kept
        needed_after = self._snapshots.log_needed_after
        if needed_after is not None:
            most = applied_index - LOG_HELD_ENTRIES_MAX
            kept_after = min(kept_after, max(needed_after, most))
        too_many = kept_after - base_index
        if too_many < min(self._log_kept, COMPACT_ENTRIES_MAX):
            return 0
        return base_index + min(too_many, COMPACT_ENTRIES_MAX)

    def _installed(
        self, last_index: int, founders: dict[str, str], version: int
    ) -> None:
        """Handle an installed snapshot. Its proposals' results are unknown."""
        self._proposals.passed(last_index)
        self._surroundings.speaks(version)
        self._surroundings.installed(last_index, founders)
        self._surroundings.applied(last_index)
        self._drain()

    def _written(self, ready: Ready, compacted: int, written: Written) -> None:
        if self.stopped:
            return
        self._finish(ready, max(written.applied_index, self.raft.applied_index))
        if compacted:
            self.raft.compact(compacted)
        self._recorded(written)
        if written.version is not None:
            self._surroundings.speaks(written.version)
        for admitted in written.admitted:
            self._surroundings.file_admitted(admitted)
        self._answer(written.answers)
        self._drain()

    def _apply(self) -> None:
        """Apply committed entries synchronously, while their objects are cached."""
        raft, storage = self.raft, self._storage
        count = raft.applicable_index - raft.applied_index
        if not 0 < count <= APPLY_AT_ONCE_MAX or raft.installing:
            return
        entries = raft.log.slice(raft.applied_index + 1, count, APPLY_BYTES_MAX) or ()
        while entries and (applied := storage.apply(entries, raft.written_index)):
            raft.applied(applied[-1].index)
            if storage.owes_digest:
                self._flushing.record().addCallback(self._recorded).addErrback(
                    self._fail
                )
            self._answer(applied)
            entries = entries[len(applied) :]

    def _recorded(self, written: Written) -> None:
        for index, digest in written.digests:
            self.raft.digests.recorded(index, digest)

    def _answer(self, answers: tuple[Applied, ...]) -> None:
        """Complete the proposals and reads that were waiting for these entries."""
        if answers:
            self._proposals.applied(answers)
            self._reads.applied(answers[-1].index)
            self._surroundings.applied(answers[-1].index)

    def _finish(self, ready: Ready, applied_index: int) -> None:
        for voter, message in ready.messages:
            if voter != self.raft.name:
                self._surroundings.send(voter, message)
        self.raft.advance(applied_index)

    def _notice_dispute(self) -> None:
        """Report changes in the digest dispute, and fail requests during one."""
        dispute = self.raft.digests.dispute
        if dispute is not None:
            self._proposals.refuse_waiting(_in_dispute)
            self._proposals.passed(self.raft.log.last_index)
            self._reads.refuse_all(_in_dispute)
        if dispute != self._dispute:
            self._dispute = dispute
            self._surroundings.disputed(dispute)

    def _notice_office(self) -> None:
        """Report changes of role, and fail waiting requests if leadership was lost."""
        standing = (self.raft.term, type(self.raft.role), self.raft.leader)
        if standing != self._standing:
            self._standing = standing
            self._surroundings.standing()
            if not self.raft.leads:
                self._proposals.refuse_waiting(self._surroundings.not_leader)
                self._reads.refuse_unconfirmed(self._surroundings.not_leader)
        if self.raft.may_serve != self._may_serve:
            self._may_serve = self.raft.may_serve
            self._surroundings.may_serve(self._may_serve)

    def _read(self, confirmed: list[ConfirmedRead]) -> None:
        for read in confirmed:
            self._reads.confirmed(read.ticket, read.read_index)
        self._reads.applied(self.raft.applied_index)
        queries = self._reads.take_runnable()
        if queries is not None:
            done = self._storage.read_objects(queries.run, self._fail)
            done.addCallback(queries.answer).addCallback(self._read_more)
            done.addErrback(self._fail)

    def _read_more(self, _: None) -> None:
        self._reads.finished()
        self._wake()

    def _fetch(self, fetches: list[tuple[str, int]]) -> None:
        """Read entries that are no longer cached from disk, for slow followers."""
        for voter, first_index in fetches:
            if first_index <= self.raft.log.base_index:
                self.raft.fetched(voter, ())
                continue
            last_index = first_index + APPEND_ENTRIES_MAX - 1
            fetched = self._storage.read_entries(
                first_index,
                min(last_index, self.raft.log.cached_from - 1),
                APPEND_BYTES_MAX,
            )
            fetched.addCallback(partial(self._fetched, voter)).addErrback(self._fail)

    def _fetched(self, voter: str, entries: tuple[Entry, ...]) -> None:
        self.tell(lambda raft: raft.fetched(voter, entries))

    def _fail(self, reason: Failure) -> None:
        """Fail-stop: after an unexpected error, the replica must send nothing more."""
        if not self.stopped:
            self.stop()
            self._surroundings.failed_by(reason)


def _in_dispute() -> Refused:
    return Refused(
        "unavailable",
        "the replicas of this group have different tables, and no majority says whose"
        " are right: an operator must repair it",
    )
