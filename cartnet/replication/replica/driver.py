"""Runs one Raft on one file: the loop that :mod:`cartnet.replication.raft.raft` asks
for.

A round sends what may leave, applies what is committed, and hands the next Ready to the
storage unless one is there already. One follows each message and each write. Proposals
and reads are put aside, so that all of one turn of the reactor share a round.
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
    """The file is not what it was: it is set aside, and the replica begins anew."""


class Surroundings(Protocol):
    """What the driver tells its replica."""

    def send(self, voter: str, message: PeerMessage) -> None:
        """Send a message; it may be lost, Raft repeats itself."""

    def applied(self, index: int) -> None:
        """The state machine has reached ``index``."""

    def installed(self, last_index: int, founders: dict[str, str]) -> None:
        """A snapshot has taken the place of the tables; ``founders`` came with it."""

    def speaks(self, version: int) -> None:
        """The group speaks a version, a new one or the one that it spoke before."""

    def file_admitted(self, admitted: Admitted) -> None:
        """A replica's new file counts from now on."""

    def regrouped(self) -> None:
        """The latest roster, or the applied one, may be another."""

    def standing(self) -> None:
        """The term, this replica's role or the leader that it knows has changed."""

    def may_serve(self, may: bool) -> None:
        """This replica leads and has applied an entry of its term, or no longer."""

    def disputed(self, dispute: Dispute | None) -> None:
        """The group's tables differ without a majority, or no longer (S4)."""

    def not_leader(self) -> Refused:
        """Say where to go instead."""

    def failed_by(self, reason: Failure) -> None:
        """A belief was broken or the disk failed: the replica must stop."""


class Driver:
    """One replica's Raft, and the requests that wait for it.

    :ivar stopped: it does nothing any more.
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
        """
        :param request_timeout: how long, in seconds, a proposal or read may wait.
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

    # --- what comes from outside ----------------------------------------------------

    def resume(self) -> None:
        """Go on from what was recovered: entries may wait to be applied."""
        self._wake()

    def receive(self, sender: str, message: PeerMessage) -> None:
        """Take a message of a proven peer."""
        if self.stopped:
            return
        try:
            self.raft.step(sender, message)
        except Exception:
            self._fail(Failure())
        if self._drain_soon is None:
            self._drain()

    def tick(self, count: int) -> None:
        """Let ``count`` ticks pass; of many at once most are dropped.

        A process that was held must neither depose a leader that it could not hear
        nor run through its time-outs at once.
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
            self._drain()  # Time alone gives a follower nothing to do or to say.
        if self.stopped or self.raft.is_writing or self.raft.installing:
            return
        if self._flushing.due:
            self._flushing.begun()
            self._storage.flush().addErrback(self._fail)
        elif self._storage.may_read_ahead:
            self._storage.read_ahead().addErrback(self._fail)

    def tell(self, inform: Callable[[Raft], object]) -> None:
        """Tell Raft what happened to a peer or to this replica."""
        if self.stopped:
            return
        try:
            inform(self.raft)
        except Exception:
            self._fail(Failure())
            return
        self._wake()

    def propose(self, payload: Raw) -> Deferred[Any]:
        """Replicate and apply; fires with the machine's answer.

        Fails with :class:`~cartnet.base.errors.Refused`: ``not_leader`` and
        ``unavailable`` were not done, ``timeout`` may have been.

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
        """Append a roster here and now; fires and fails as :meth:`propose` does."""
        self.tell(lambda raft: raft.change(roster))
        return self._proposals.appended(roster.index, self.raft.term)

    def read(self, query: Callable[[Tables], T]) -> Deferred[T]:
        """Run ``query`` once this replica is known to lead and has caught up.

        Fails with :class:`~cartnet.base.errors.Refused`: ``not_leader``,
        ``unavailable``.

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
        """Run ``query`` over what this replica has applied, leader or not.

        :raises cartnet.base.errors.Refused: ``unavailable``.
        """
        self.check_undisputed()
        try:
            return succeed(self._storage.glance(query))
        except NotInMemory:
            pass
        except Exception:
            return fail()
        # One of its own: who gives up must not cancel the flush.
        answered: Deferred[T] = Deferred()

        def answer(result: Any) -> None:
            if not answered.called:
                answered.callback(result)

        self._storage.read_objects(query, self._fail).addBoth(answer)
        return answered

    def check_undisputed(self) -> None:
        """:raises Refused: ``unavailable``, where nobody knows whose tables are right.

        Then these serve nobody: no write, and no read, not even a stale one (S4).
        """
        if self.raft.digests.dispute is not None:
            raise _in_dispute()

    def stop(self) -> None:
        """Do nothing from now on; what waits is never answered."""
        self.stopped = True
        self._snapshots.stop()
        if self._drain_soon is not None:
            self._drain_soon.cancel()
            self._drain_soon = None

    @property
    def in_hand(self) -> int:
        """Proposals and reads that were not answered yet."""
        return len(self._proposals) + len(self._reads)

    @property
    def writes(self) -> int:
        """How many proposals were answered."""
        return self._proposals.answered

    def write_seconds(self, share: float) -> float | None:
        """How long, at most, ``share`` of the last seconds' proposals took."""
        return self._proposals.latencies.quantile(self._clock.seconds(), share)

    # --- the loop -------------------------------------------------------------------

    def _wake(self) -> None:
        if self._drain_soon is None and not self.stopped:
            self._drain_soon = self._clock.callLater(0, self._drained_soon)

    def _drained_soon(self) -> None:
        self._drain_soon = None
        self._drain()

    def _drain(self) -> None:
        """Do rounds until one has to wait."""
        if self.stopped:
            return
        try:
            self._check_file()
            while not self.stopped and self._advance():
                pass
        except Exception:
            self._fail(Failure())

    def _check_file(self) -> None:
        """:raises Outdated: the other replicas know better than this one's file."""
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
        """Do one round; say whether another is due without waiting for the disk."""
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
            # Else the file hears of it with the tables: that is a page less to sync.
            ready.commit_index if ready.commit_index > raft.applied_index else 0,
            ready.must_sync,
            compact_through=compact_through,
            # What is compacted is in the tables alone.
            flush=self._flushing.due or compact_through > self._storage.flushed_index,
        )
        if write.flush:
            self._flushing.begun()
        written = self._storage.write(write)
        written.addCallback(partial(self._written, ready, write.compact_through))
        written.addErrback(self._fail)
        return False

    def _compact_through(self) -> int:
        """Up to where the log may go now, 0 where it is short enough (5.1)."""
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
        """The tables are a snapshot's: what was proposed before it is not known."""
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
        """Apply what is committed at once, as far as memory is enough for it."""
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
        """Tell all who wait for entries that have been applied."""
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
        """Tell the replica, and let nobody wait for tables that may be wrong."""
        dispute = self.raft.digests.dispute
        if dispute is not None:
            self._proposals.refuse_waiting(_in_dispute)
            self._proposals.passed(self.raft.log.last_index)
            self._reads.refuse_all(_in_dispute)
        if dispute != self._dispute:
            self._dispute = dispute
            self._surroundings.disputed(dispute)

    def _notice_office(self) -> None:
        """Tell the replica, and those who wait, that an office was won or lost."""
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
        """Read entries from disk that are too old for memory, for a slow follower."""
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
        """Fail-stop: a replica whose beliefs are broken says nothing more."""
        if not self.stopped:
            self.stop()
            self._surroundings.failed_by(reason)


def _in_dispute() -> Refused:
    return Refused(
        "unavailable",
        "the replicas of this group have different tables, and no majority says whose"
        " are right: an operator must repair it",
    )
