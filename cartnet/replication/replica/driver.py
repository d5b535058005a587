"""The event loop that connects :mod:`cartnet.replication.raft.raft` to disk and
network.

Each round sends outgoing messages, applies committed entries, and passes the next
``Ready`` to the storage unless a write is in progress. A round runs after each message
and each write. Proposals and reads are deferred, so that all those of one reactor turn
share a round.
"""

from collections.abc import Callable
from functools import partial
from typing import Any, Final, NoReturn, Protocol

from msgspec import Raw
from twisted.internet.defer import Deferred, fail, succeed
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.base.limits import APPEND_BYTES_MAX, APPEND_ENTRIES_MAX, APPLY_BYTES_MAX
from cartnet.base.manual import cite_manual
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import NotInMemory, Tables
from cartnet.replication.raft.follower import Follower
from cartnet.replication.raft.messages import (
    ClusterConfiguration,
    Dispute,
    Entry,
    PeerMessage,
)
from cartnet.replication.raft.raft import Raft, Ready
from cartnet.replication.raft.reads import ConfirmedRead
from cartnet.replication.raft.timing import STALL_TICKS
from cartnet.replication.replica.flush_schedule import FlushSchedule
from cartnet.replication.replica.log_source import LogHolds, not_in_log
from cartnet.replication.replica.pending_requests import PendingProposals, PendingReads
from cartnet.replication.replica.snapshots import SnapshotTransfers
from cartnet.replication.rpc.responses import LogPart
from cartnet.replication.storage.storage import Storage
from cartnet.replication.storage.transaction import (
    AppliedAdmission,
    AppliedEntry,
    Write,
    WriteResult,
)

LOG_HELD_ENTRIES_MAX: Final = 500_000
"""The most applied entries (about 200 MB) that a leader retains, regardless of
``log_kept``, for a follower that installs a snapshot or for an off-site backup. A
follower that falls further behind gets another snapshot. An off-site backup starts
again with a full backup.
"""

COMPACT_ENTRIES_MAX: Final = 2_000
"""The most log entries that one transaction deletes during compaction."""

APPLY_AT_ONCE_MAX: Final = 256
"""The most committed entries applied directly in the reactor thread. Larger batches go
to a transaction in the writer thread.
"""


class OutdatedDatabase(Exception):
    """The database is stale or has diverged, so it must be quarantined and rebuilt."""


class DriverCallbacks(Protocol):
    """The callbacks from a driver to its replica."""

    def send(self, voter: str, message: PeerMessage) -> None:
        """Send a message to a peer. It may be lost, because Raft retransmits."""

    def on_applied(self, index: int) -> None:
        """Handle the state machine having applied all entries up to ``index``."""

    def on_snapshot_installed(self, last_index: int, founders: dict[str, str]) -> None:
        """Handle an installed snapshot, and the registered database ids in it."""

    def on_version(self, version: int) -> None:
        """Handle a report of the group's format version, which may be unchanged."""

    def on_file_admitted(self, admitted: AppliedAdmission) -> None:
        """Handle the group having registered a replica's new database file."""

    def on_membership_changed(self) -> None:
        """Handle a possible change of the latest or applied membership."""

    def on_role_changed(self) -> None:
        """Handle a change of the term, the role or the known leader."""

    def on_serving_changed(self, may_serve: bool) -> None:
        """Handle this replica starting or ceasing to serve as the leader.

        A leader may serve once it has applied an entry of its own term.
        """

    def on_dispute_changed(self, dispute: Dispute | None) -> None:
        """Handle the start of a dispute, or its end if ``dispute`` is None.

        In a dispute, the replicas' state digests differ and no majority agrees.
        """

    def not_leader_error(self) -> ApiError:
        """Return the ``not_leader`` error that redirects a client to the leader."""

    def on_failure(self, reason: Failure) -> None:
        """Stop the replica, because an invariant was violated or the disk failed."""


class Driver:
    """Runs one replica's Raft node, and tracks the requests that wait for it.

    :ivar stopped: the driver ignores all further input.
    :ivar holds: the log entries that are kept for off-site backups.
    """

    def __init__(
        self,
        raft: Raft,
        storage: Storage,
        clock: IReactorTime,
        callbacks: DriverCallbacks,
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
        self._callbacks = callbacks
        self._proposals = PendingProposals(clock, request_timeout)
        self._reads = PendingReads(clock, request_timeout, storage.read_cached)
        self._snapshots = SnapshotTransfers(
            raft, storage, self.with_raft, self._fail, logger
        )
        self._log_kept = log_kept
        self.holds = LogHolds(clock)
        self._scheduled_drain: IDelayedCall | None = None
        self._may_serve = False
        self._dispute: Dispute | None = None
        self._role_state = (raft.term, type(raft.role), raft.leader)
        self._flush_schedule = FlushSchedule(raft, storage)
        self.stopped = False

    # --- inputs ---------------------------------------------------------------------

    def resume(self) -> None:
        """Schedule a first round, to apply the entries read from disk."""
        self._schedule_drain()

    def receive(self, sender: str, message: PeerMessage) -> None:
        """Process a message from an authenticated peer."""
        if self.stopped:
            return
        try:
            self.raft.step(sender, message)
        except Exception:
            self._fail(Failure())
        if self._scheduled_drain is None:
            self._drain()

    def tick(self, count: int) -> None:
        """Advance time by ``count`` ticks, replaying at most ``STALL_TICKS``.

        After a stall, a process must not fire all its timeouts at once, or depose a
        leader whose heartbeats it has not read yet.
        """
        if self.stopped:
            return
        role = self.raft.role
        try:
            if count > STALL_TICKS:
                self.raft.on_loop_stall(count - STALL_TICKS)
            for _ in range(min(count, STALL_TICKS)):
                self.raft.tick()
                self._snapshots.tick()
            self._proposals.expire()
            self._reads.expire()
        except Exception:
            self._fail(Failure())
            return
        self._flush_schedule.tick(count)
        if not isinstance(role, Follower) or self.raft.role is not role:
            self._drain()  # A tick alone never gives a follower any work.
        if self.stopped or self.raft.is_writing or self.raft.installing:
            return
        if self._flush_schedule.due:
            self._flush_schedule.reset()
            self._storage.flush().addErrback(self._fail)
        elif self._storage.may_read_ahead:
            self._storage.read_ahead().addErrback(self._fail)

    def with_raft(self, action: Callable[[Raft], object]) -> None:
        """Run ``action`` on the Raft node, then schedule a round."""
        if self.stopped:
            return
        try:
            action(self.raft)
        except Exception:
            self._fail(Failure())
            return
        self._schedule_drain()

    def propose(self, payload: Raw) -> Deferred[Any]:
        """Replicate and apply a command, and fire with the state machine's result.

        The Deferred fails with :class:`~cartnet.base.errors.ApiError`. After
        ``not_leader`` or ``unavailable`` the command had no effect. After ``timeout``
        it may have had one.

        :raises cartnet.base.errors.ApiError: ``not_leader``, ``unavailable`` or
            ``overloaded``.
        """
        self.check_undisputed()
        if not self.raft.is_leader:
            raise self._callbacks.not_leader_error()
        deferred = self._proposals.add(payload)
        if self._scheduled_drain is None and not self.raft.is_busy:
            self._schedule_drain()
        return deferred

    def propose_membership(self, membership: ClusterConfiguration) -> Deferred[Any]:
        """Append a membership change at once, and fire like :meth:`propose`."""
        self.with_raft(lambda raft: raft.propose_change(membership))
        return self._proposals.track_entry(membership.index, self.raft.term)

    def read[T](self, query: Callable[[Tables], T]) -> Deferred[T]:
        """Run ``query`` as a linearizable read, once leadership is confirmed.

        The Deferred fails with ``not_leader`` or ``unavailable``.

        :raises cartnet.base.errors.ApiError: ``not_leader``, ``unavailable`` or
            ``overloaded``.
        """
        self.check_undisputed()
        if not self.raft.is_leader:
            raise self._callbacks.not_leader_error()
        ticket, deferred = self._reads.add(query)
        self.raft.read(ticket)
        self._schedule_drain()
        return deferred

    def read_applied[T](self, query: Callable[[Tables], T]) -> Deferred[T]:
        """Run ``query`` as a stale read of the applied state, in any role.

        :raises cartnet.base.errors.ApiError: ``unavailable``.
        """
        self.check_undisputed()
        try:
            return succeed(self._storage.read_cached(query))
        except NotInMemory:
            pass
        except Exception:
            return fail()
        # Use a separate Deferred, so that a caller who cancels does not cancel the
        # flush.
        deferred: Deferred[T] = Deferred()

        def deliver(result: Any) -> None:
            if not deferred.called:
                deferred.callback(result)

        self._storage.read_objects(query, self._fail).addBoth(deliver)
        return deferred

    async def read_log(self, after: int | None, epoch: int) -> LogPart:
        """Return some of the committed entries after an index, as a linearizable read.

        :param after: the index after which to start, or None for the end of the log.
        :raises ApiError: ``not_found`` if the entries have been compacted away or the
            log ends before ``after``. It also raises the errors of :meth:`read`.
        """
        group = await self.read(group_id)
        raft, end = self.raft, self.raft.applied_index
        after = end if after is None else after
        previous_term = raft.log.term(after)
        if previous_term is None or after > end:
            raise not_in_log(after)
        entries = await self._read_entries(after + 1, end) if after < end else ()
        if after < end and not entries:
            raise not_in_log(after)
        return LogPart(
            [entry.command for entry in entries],
            previous_term,
            entries[-1].term if entries else previous_term,
            end,
            raft.term,
            group,
            epoch,
            raft.digests.own(raft.digests.last_index),
            raft.digests.last_index,
        )

    def _read_entries(self, first: int, last: int) -> Deferred[tuple[Entry, ...]]:
        """Read as many applied entries as fit in a message; none if compacted."""
        log = self.raft.log
        cached = log.slice(first, last - first + 1, APPEND_BYTES_MAX)
        if cached is not None:
            return succeed(cached)

        def on_disk_error(reason: Failure) -> NoReturn:
            self._fail(reason)
            raise ApiError("unavailable", f"{self.raft.name} cannot read its log")

        # The later entries may not be on disk yet.
        last = min(last, log.cached_from - 1)
        reading = self._storage.read_entries(first, last, APPEND_BYTES_MAX)
        return reading.addErrback(on_disk_error)

    def check_undisputed(self) -> None:
        """Reject a request while the replicas' states differ and no majority agrees.

        This replica's state may be wrong, so not even stale reads are served (guarantee
        S4).

        :raises ApiError: ``unavailable``.
        """
        if self.raft.digests.dispute is not None:
            raise _dispute_error()

    def stop(self) -> None:
        """Stop processing. Pending requests never get a result."""
        self.stopped = True
        self._snapshots.stop()
        if self._scheduled_drain is not None:
            self._scheduled_drain.cancel()
            self._scheduled_drain = None

    @property
    def pending_count(self) -> int:
        """The number of proposals and reads that await a result."""
        return len(self._proposals) + len(self._reads)

    @property
    def write_count(self) -> int:
        """The number of proposals that have been applied and answered."""
        return self._proposals.completed_count

    def write_latency(self, quantile: float) -> float | None:
        """Return the given quantile of recent proposal latencies, in seconds."""
        return self._proposals.latencies.quantile(self._clock.seconds(), quantile)

    # --- the loop -------------------------------------------------------------------

    def _schedule_drain(self) -> None:
        if self._scheduled_drain is None and not self.stopped:
            self._scheduled_drain = self._clock.callLater(0, self._run_scheduled_drain)

    def _run_scheduled_drain(self) -> None:
        self._scheduled_drain = None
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
        """Raise :class:`OutdatedDatabase` if peers show our database to be wrong."""
        if self.raft.has_lost_entries:
            raise OutdatedDatabase(
                "the database lacks entries that this replica has "
                "acknowledged: it is an old copy, or its disk does not honour "
                "syncs"
            )
        if (first := self.raft.contradicted_at) is not None:
            raise OutdatedDatabase(
                f"the entries {first} to {self.raft.commit_index} of this "
                "replica's log were committed, but the other replicas run on "
                "older copies of their database files that lack them. The "
                "group continues without these entries; to continue from this "
                "file instead, see "
                f"{cite_manual('operator/recovery', 'Copying replica files')}"
            )
        if self.raft.has_diverged:
            raise OutdatedDatabase(
                "this replica's tables differ from those of the other replicas"
            )

    def _advance(self) -> bool:
        """Run one round. Return whether another can follow without waiting for the
        disk.
        """
        raft = self.raft
        if raft.digests.dispute is not None or self._dispute is not None:
            self._check_dispute()
        if (
            self._proposals.waiting
            and raft.is_leader
            and not (raft.is_busy or raft.is_transferring)
        ):
            self._proposals.mark_proposed(
                raft.propose(self._proposals.payloads()), raft.term
            )
        raft.flush()
        output = raft.take_output()
        for voter, message in output.messages:
            self._callbacks.send(voter, message)
        if raft.commit_index > raft.applied_index:
            self._apply()
        self._check_role()
        if self._reads:
            self._run_reads(output.confirmed_reads)
        if output.fetches:
            self._fetch(output.fetches)
        self._snapshots.handle_output(output)
        if raft.configuration_changed:
            raft.configuration_changed = False
            self._callbacks.on_membership_changed()
        if self._snapshots.install_if_ready(self._on_snapshot_installed):
            return False
        ready = raft.ready()
        if ready is None:
            return False
        if not ready.must_sync and ready.commit_index <= raft.applied_index:
            self._finish_ready(ready, raft.applied_index)
            return True
        compact_through = self._compact_through()
        write = Write(
            ready.hard_state,
            ready.entries,
            # Store the commit index only if there are entries to apply. Otherwise leave
            # it to the next flush, which saves syncing a page.
            ready.commit_index if ready.commit_index > raft.applied_index else 0,
            ready.must_sync,
            compact_through=compact_through,
            # Entries must be flushed to the tables before they are compacted away.
            flush=self._flush_schedule.due
            or compact_through > self._storage.flushed_index,
        )
        if write.flush:
            self._flush_schedule.reset()
        written = self._storage.write(write)
        written.addCallback(partial(self._on_written, ready, write.compact_through))
        written.addErrback(self._fail)
        return False

    def _compact_through(self) -> int:
        """Return the index to compact the log to, or 0 for none.

        See the Raft dissertation, 5.1.
        """
        base_index, applied_index = self.raft.log.base_index, self.raft.applied_index
        kept_after = applied_index - self._log_kept
        for needed_after in (
            self._snapshots.log_needed_after,
            self.holds.needed_after,
            self.raft.deferred_after,
        ):
            if needed_after is not None:
                oldest_allowed = applied_index - LOG_HELD_ENTRIES_MAX
                kept_after = min(kept_after, max(needed_after, oldest_allowed))
        excess = kept_after - base_index
        if excess < min(self._log_kept, COMPACT_ENTRIES_MAX):
            return 0
        return base_index + min(excess, COMPACT_ENTRIES_MAX)

    def _on_snapshot_installed(
        self, last_index: int, founders: dict[str, str], version: int
    ) -> None:
        """Handle an installed snapshot.

        The results of any pending proposals that the snapshot covers are unknown.
        """
        self._proposals.fail_as_unknown(last_index)
        self._callbacks.on_version(version)
        self._callbacks.on_snapshot_installed(last_index, founders)
        self._callbacks.on_applied(last_index)
        self._drain()

    def _on_written(self, ready: Ready, compacted: int, written: WriteResult) -> None:
        if self.stopped:
            return
        self._finish_ready(ready, max(written.applied_index, self.raft.applied_index))
        if compacted:
            self.raft.compact(compacted)
        self._record_digests(written)
        if written.version is not None:
            self._callbacks.on_version(written.version)
        for admitted in written.admitted:
            self._callbacks.on_file_admitted(admitted)
        self._complete_requests(written.answers)
        self._drain()

    def _apply(self) -> None:
        """Apply committed entries synchronously, until one needs uncached data."""
        raft, storage = self.raft, self._storage
        count = raft.applicable_index - raft.applied_index
        if not 0 < count <= APPLY_AT_ONCE_MAX or raft.installing:
            return
        entries = raft.log.slice(raft.applied_index + 1, count, APPLY_BYTES_MAX) or ()
        while entries and (applied := storage.apply(entries, raft.written_index)):
            raft.mark_applied(applied[-1].index)
            if storage.is_digest_due:
                self._flush_schedule.record_digest().addCallback(
                    self._record_digests
                ).addErrback(self._fail)
            self._complete_requests(applied)
            entries = entries[len(applied) :]

    def _record_digests(self, written: WriteResult) -> None:
        for index, digest in written.digests:
            self.raft.digests.record_own(index, digest)

    def _complete_requests(self, answers: tuple[AppliedEntry, ...]) -> None:
        """Complete the proposals and reads that were waiting for these entries."""
        if answers:
            self._proposals.on_applied(answers)
            self._reads.on_applied(answers[-1].index)
            self._callbacks.on_applied(answers[-1].index)

    def _finish_ready(self, ready: Ready, applied_index: int) -> None:
        for voter, message in ready.messages:
            if voter != self.raft.name:
                self._callbacks.send(voter, message)
        self.raft.advance(applied_index)

    def _check_dispute(self) -> None:
        """Report when a mismatch between the replicas' state digests starts or ends.

        While the mismatch lasts, fail all pending requests.
        """
        dispute = self.raft.digests.dispute
        if dispute is not None:
            self._proposals.fail_queued(_dispute_error)
            self._proposals.fail_as_unknown(self.raft.log.last_index)
            self._reads.fail_all(_dispute_error)
        if dispute != self._dispute:
            self._dispute = dispute
            self._callbacks.on_dispute_changed(dispute)

    def _check_role(self) -> None:
        """Report changes of role, and fail waiting requests if leadership was lost."""
        role_state = (self.raft.term, type(self.raft.role), self.raft.leader)
        if role_state != self._role_state:
            self._role_state = role_state
            self._callbacks.on_role_changed()
            if not self.raft.is_leader:
                self._proposals.fail_queued(self._callbacks.not_leader_error)
                self._reads.fail_unconfirmed(self._callbacks.not_leader_error)
        if self.raft.may_serve != self._may_serve:
            self._may_serve = self.raft.may_serve
            self._callbacks.on_serving_changed(self._may_serve)

    def _run_reads(self, confirmed: list[ConfirmedRead]) -> None:
        for read in confirmed:
            self._reads.on_confirmed(read.ticket, read.read_index)
        self._reads.on_applied(self.raft.applied_index)
        queries = self._reads.take_runnable()
        if queries is not None:
            done = self._storage.read_objects(queries.run, self._fail)
            done.addCallback(queries.deliver).addCallback(self._on_reads_done)
            done.addErrback(self._fail)

    def _on_reads_done(self, _: None) -> None:
        self._reads.on_batch_done()
        self._schedule_drain()

    def _fetch(self, fetches: list[tuple[str, int]]) -> None:
        """Read entries that are no longer cached from disk, for slow followers."""
        for voter, first_index in fetches:
            if first_index <= self.raft.log.base_index:
                self.raft.on_entries_fetched(voter, ())
                continue
            last_index = first_index + APPEND_ENTRIES_MAX - 1
            fetched = self._storage.read_entries(
                first_index,
                min(last_index, self.raft.log.cached_from - 1),
                APPEND_BYTES_MAX,
            )
            fetched.addCallback(partial(self._on_fetched, voter)).addErrback(self._fail)

    def _on_fetched(self, voter: str, entries: tuple[Entry, ...]) -> None:
        self.with_raft(lambda raft: raft.on_entries_fetched(voter, entries))

    def _fail(self, reason: Failure) -> None:
        """Fail-stop: after an unexpected error, the replica must send nothing more."""
        if not self.stopped:
            self.stop()
            self._callbacks.on_failure(reason)


def _dispute_error() -> ApiError:
    return ApiError(
        "unavailable",
        "the replicas of this group hold different data, and no majority "
        "agrees: an operator must repair the group",
    )
