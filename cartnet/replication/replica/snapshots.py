"""Sends snapshots part by part, and receives and installs them.

A part or its reply may be lost, or arrive while the receiver is busy. The sender
therefore resends an unacknowledged part, and the receiver acknowledges duplicates.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import msgspec
from twisted.internet.defer import maybeDeferred
from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.replication.raft.messages import (
    ClusterConfiguration,
    InstallSnapshot,
    InstallSnapshotReply,
)
from cartnet.replication.raft.raft import Output, Raft
from cartnet.replication.storage.digest import is_damage
from cartnet.replication.storage.snapshot import Snapshot
from cartnet.replication.storage.storage import Storage


@dataclass
class _OutgoingSnapshot:
    """A snapshot that is being sent to one follower, one part at a time."""

    term: int
    snapshot: Snapshot
    part: int = 0
    ticks_unanswered: int = 0


@dataclass
class _IncomingSnapshot:
    """A snapshot that is being received. ``part`` is the next part's number."""

    leader: str
    term: int
    last_index: int
    last_term: int
    founders: dict[str, str]
    digest: str
    version: int
    configuration: ClusterConfiguration | None
    part: int = 0
    staging: bool = False
    complete: bool = False

    def matches(self, leader: str, message: InstallSnapshot) -> bool:
        return (self.leader, self.term, self.last_index) == (
            leader,
            message.term,
            message.last_index,
        )


class SnapshotTransfers:
    """Transfers one replica's snapshots between its Raft node and its storage."""

    def __init__(
        self,
        raft: Raft,
        storage: Storage,
        with_raft: Callable[[Callable[[Raft], None]], None],
        on_failure: Callable[[Failure], None],
        logger: Logger,
    ) -> None:
        """
        :param with_raft: runs a function on the Raft node, then wakes the driver.
        :param on_failure: called if the database is damaged or cannot be written.
        """
        self._raft = raft
        self._storage = storage
        self._with_raft = with_raft
        self._on_failure = on_failure
        self._logger = logger
        self._queued_voters: list[str] = []
        self._copying = False
        self._outgoing: dict[str, _OutgoingSnapshot] = {}
        self._log_holds: dict[str, int] = {}
        self._incoming: _IncomingSnapshot | None = None
        self._installing: _IncomingSnapshot | None = None
        self._stopped = False

    def handle_output(self, output: Output) -> None:
        """Handle the snapshot requests, parts and replies in Raft's output."""
        if (
            self._queued_voters or self._log_holds or self._outgoing
        ) and not self._raft.is_leader:
            self._end_all_transfers()
        for voter in output.snapshots:
            self._end_transfer(voter)
            self._queued_voters.append(voter)
        if self._queued_voters and not self._copying:
            self._copy()
        for voter, reply in output.snapshot_replies:
            self._on_reply(voter, reply)
        for leader, part in output.snapshot_parts:
            self._on_part(leader, part)

    def tick(self) -> None:
        """Resend any part that has had no reply for an election timeout.

        The final reply to the last part comes only once the snapshot is installed.
        """
        for voter, outgoing in list(self._outgoing.items()):
            outgoing.ticks_unanswered += 1
            if not self._raft.awaits_snapshot(voter):
                self._end_transfer(voter)
            elif outgoing.ticks_unanswered >= self._raft.ticks.election:
                self._send(voter)

    @property
    def log_needed_after(self) -> int | None:
        """The index after which the log must be kept for snapshot receivers, or None.

        This covers followers that are receiving a snapshot or catching up after one.
        """
        raft = self._raft
        for voter in list(self._log_holds):
            if voter not in raft.connected or raft.has_caught_up(voter):
                del self._log_holds[voter]
        needed = (
            max(index, raft.match_index(voter))
            for voter, index in self._log_holds.items()
        )
        return min(needed, default=None)

    def stop(self) -> None:
        """Stop sending snapshots, and release them."""
        self._stopped = True
        self._end_all_transfers()

    # --- sending --------------------------------------------------------------------

    def _copy(self) -> None:
        self._copying = True
        voter = self._queued_voters.pop(0)
        # The snapshot will be at this index or a later one.
        self._log_holds[voter] = self._raft.applied_index
        flushed = self._storage.flush()
        flushed.addCallback(partial(self._copy_for, voter, self._raft.term))
        flushed.addErrback(self._on_failure)

    def _copy_for(self, voter: str, term: int, _: object) -> None:
        copied = maybeDeferred(self._storage.scans.snapshot)
        copied.addCallbacks(
            partial(self._on_copied, voter, term), partial(self._on_copy_failed, voter)
        )
        copied.addErrback(self._on_failure)

    def _on_copy_failed(self, voter: str, reason: Failure) -> None:
        """Handle a failure to take a snapshot.

        The replica keeps running unless its database is damaged. Raft requests another
        snapshot after a timeout.
        """
        self._copying = False
        if is_damage(reason.value):
            self._on_failure(reason)
        elif not self._stopped:
            self._logger.warn(
                "could not make a snapshot for {voter}, and will try again "
                "later: {why}",
                voter=voter,
                why=reason.value,
            )

    def _on_copied(self, voter: str, term: int, snapshot: Snapshot) -> None:
        self._copying = False
        if self._raft.is_leader and self._raft.term == term and not self._stopped:
            self._end_transfer(voter)
            self._outgoing[voter] = _OutgoingSnapshot(term, snapshot)
            self._send(voter)
        else:
            snapshot.close()

    def _send(self, voter: str) -> None:
        outgoing = self._outgoing[voter]
        outgoing.ticks_unanswered = 0
        snapshot = outgoing.snapshot
        part = InstallSnapshot(
            outgoing.term,
            snapshot.last_index,
            snapshot.last_term,
            outgoing.part,
            msgspec.Raw(snapshot.part(outgoing.part)),
            done=outgoing.part == snapshot.parts - 1,
            founders=snapshot.founders,
            digest=snapshot.digest,
            version=snapshot.version,
            roster=snapshot.configuration,
        )
        self._with_raft(lambda raft: raft.send_snapshot_part(voter, part))

    def _on_reply(self, voter: str, reply: InstallSnapshotReply) -> None:
        outgoing = self._outgoing.get(voter)
        if outgoing is None or outgoing.snapshot.last_index != reply.last_index:
            return
        if reply.next_part <= outgoing.part:
            return
        if reply.next_part < outgoing.snapshot.parts:
            outgoing.part = reply.next_part
            self._send(voter)

    def _end_transfer(self, voter: str) -> None:
        outgoing = self._outgoing.pop(voter, None)
        if outgoing is not None:
            outgoing.snapshot.close()

    def _end_all_transfers(self) -> None:
        self._queued_voters.clear()
        self._log_holds.clear()
        for voter in list(self._outgoing):
            self._end_transfer(voter)

    # --- receiving ------------------------------------------------------------------

    def _on_part(self, leader: str, message: InstallSnapshot) -> None:
        installing, incoming = self._installing, self._incoming
        if installing is not None:
            if installing.matches(leader, message):
                # The leader polls by resending the last part. Replying keeps it
                # waiting.
                self._acknowledge(installing)
            return
        if incoming is not None and incoming.staging:
            return  # The leader will resend this part.
        if incoming is None or not incoming.matches(leader, message):
            if message.part != 0:
                return
            incoming = self._incoming = _IncomingSnapshot(
                leader,
                message.term,
                message.last_index,
                message.last_term,
                message.founders,
                message.digest,
                message.version,
                message.roster,
            )
        if message.part < incoming.part:
            self._acknowledge(incoming)  # Our earlier reply was lost.
        if message.part != incoming.part:
            return
        incoming.staging = True
        staged = self._storage.stage(message.part, bytes(message.rows))
        staged.addCallback(lambda _: self._on_staged(incoming, message))
        staged.addErrback(self._on_failure)

    def _on_staged(self, incoming: _IncomingSnapshot, message: InstallSnapshot) -> None:
        incoming.staging = False
        incoming.part += 1
        incoming.complete = message.done
        self._acknowledge(incoming)

    def _acknowledge(self, incoming: _IncomingSnapshot) -> None:
        """Tell the leader which part is expected next."""
        self._with_raft(
            lambda raft: raft.send(
                incoming.leader,
                InstallSnapshotReply(raft.term, incoming.last_index, incoming.part),
            )
        )

    def install_if_ready(
        self, on_installed: Callable[[int, dict[str, str], int], None]
    ) -> bool:
        """Start to install a fully received snapshot, unless a write is in progress.

        :param on_installed: called with the snapshot's index, registered database ids
            and format version.
        :return: whether an installation is in progress, which blocks all other writes.
        """
        if self._installing is not None:
            return True
        incoming, raft = self._incoming, self._raft
        if incoming is None or not incoming.complete or raft.is_writing:
            return False
        self._incoming = None
        if not raft.begin_install(incoming.last_index, incoming.last_term):
            return False
        self._installing = incoming

        def done(is_valid: bool) -> None:
            self._installing = None
            if is_valid:
                raft.finish_install(
                    incoming.leader,
                    incoming.last_index,
                    incoming.last_term,
                    incoming.configuration,
                )
                on_installed(incoming.last_index, incoming.founders, incoming.version)
                return
            # Send no reply. The leader resends the last part, which may be the only
            # one, and makes a new snapshot after its timeout.
            self._logger.warn(
                "discarded the snapshot that {leader} sent for log index "
                "{index}: its rows differ from their digest, so the tables of "
                "{leader} may be damaged",
                leader=incoming.leader,
                index=incoming.last_index,
            )
            self._with_raft(lambda raft: raft.abort_install())

        installation = self._storage.install(
            incoming.last_index,
            incoming.last_term,
            incoming.founders,
            incoming.digest,
            incoming.version,
            incoming.configuration,
        )
        installation.addCallback(done).addErrback(self._on_failure)
        return True
