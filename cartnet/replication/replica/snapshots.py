"""Sends snapshots part by part, and receives and installs them.

A part or its reply may be lost, or arrive while the receiver is busy. The sender
therefore resends an unacknowledged part, and the receiver acknowledges duplicates.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

import msgspec
from twisted.internet.defer import maybeDeferred

from cartnet.replication.raft.messages import InstallSnapshot, InstallSnapshotReply
from cartnet.replication.storage.digest import is_damage

if TYPE_CHECKING:
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.replication.raft.messages import Roster
    from cartnet.replication.raft.raft import Output, Raft
    from cartnet.replication.storage.snapshot import Snapshot
    from cartnet.replication.storage.storage import Storage


@dataclass
class _Sending:
    """A snapshot that is being sent to one follower, one part at a time."""

    term: int
    snapshot: Snapshot
    part: int = 0
    ticks_unanswered: int = 0


@dataclass
class _Taking:
    """A snapshot that is being received. ``part`` is the next one expected."""

    leader: str
    term: int
    last_index: int
    last_term: int
    founders: dict[str, str]
    digest: str
    version: int
    roster: Roster | None
    part: int = 0
    staging: bool = False
    complete: bool = False

    def is_of(self, leader: str, sent: InstallSnapshot) -> bool:
        return (self.leader, self.term, self.last_index) == (
            leader,
            sent.term,
            sent.last_index,
        )


class Snapshots:
    """Transfers one replica's snapshots between its Raft node and its storage."""

    def __init__(
        self,
        raft: Raft,
        storage: Storage,
        tell: Callable[[Callable[[Raft], None]], None],
        failed: Callable[[Failure], None],
        logger: Logger,
    ) -> None:
        """:param with_raft: runs a function on the Raft node, then wakes the driver.
        :param on_failure: called if the database is damaged or cannot be written.
        """
        self._raft = raft
        self._storage = storage
        self._tell = tell
        self._failed = failed
        self._logger = logger
        self._wanted: list[str] = []
        self._copying = False
        self._sending: dict[str, _Sending] = {}
        self._followed: dict[str, int] = {}
        self._taking: _Taking | None = None
        self._installing: _Taking | None = None
        self._stopped = False

    def go_on(self, output: Output) -> None:
        """Handle the snapshot requests, parts and replies in Raft's output."""
        if (self._wanted or self._followed or self._sending) and not self._raft.leads:
            self._forget()
        for voter in output.snapshots:
            self._end(voter)
            self._wanted.append(voter)
        if self._wanted and not self._copying:
            self._copy()
        for voter, reply in output.snapshot_replies:
            self._replied(voter, reply)
        for leader, part in output.snapshot_parts:
            self._take(leader, part)

    def tick(self) -> None:
        """Resend any part that has had no reply for an election timeout.

        The final reply to the last part comes only once the snapshot is installed.
        """
        for voter, sending in list(self._sending.items()):
            sending.ticks_unanswered += 1
            if not self._raft.awaits_snapshot(voter):
                self._end(voter)
            elif sending.ticks_unanswered >= self._raft.ticks.election:
                self._send(voter)

    @property
    def log_needed_after(self) -> int | None:
        """The index after which the log must be kept for snapshot receivers, or None.

        This covers followers that are receiving a snapshot or catching up after one.
        """
        raft = self._raft
        for voter in list(self._followed):
            if voter not in raft.connected or raft.has_caught_up(voter):
                del self._followed[voter]
        needed = (
            max(index, raft.match_index(voter))
            for voter, index in self._followed.items()
        )
        return min(needed, default=None)

    def stop(self) -> None:
        """Stop sending snapshots, and release them."""
        self._stopped = True
        self._forget()

    # --- sending --------------------------------------------------------------------

    def _copy(self) -> None:
        self._copying = True
        voter = self._wanted.pop(0)
        # The snapshot will be at this index or a later one.
        self._followed[voter] = self._raft.applied_index
        flushed = self._storage.flush()
        flushed.addCallback(partial(self._copy_for, voter, self._raft.term))
        flushed.addErrback(self._failed)

    def _copy_for(self, voter: str, term: int, _: object) -> None:
        copied = maybeDeferred(self._storage.snapshot)
        copied.addCallbacks(
            partial(self._copied, voter, term), partial(self._not_copied, voter)
        )
        copied.addErrback(self._failed)

    def _not_copied(self, voter: str, reason: Failure) -> None:
        """Handle a failed copy. Unless the cause is damage, the replica keeps running.

        Raft requests another snapshot after a timeout.
        """
        self._copying = False
        if is_damage(reason.value):
            self._failed(reason)
        elif not self._stopped:
            self._logger.warn(
                "the tables cannot be copied for {voter} now, but later: {why}",
                voter=voter,
                why=reason.value,
            )

    def _copied(self, voter: str, term: int, snapshot: Snapshot) -> None:
        self._copying = False
        if self._raft.leads and self._raft.term == term and not self._stopped:
            self._end(voter)
            self._sending[voter] = _Sending(term, snapshot)
            self._send(voter)
        else:
            snapshot.close()

    def _send(self, voter: str) -> None:
        sending = self._sending[voter]
        sending.ticks_unanswered = 0
        snapshot = sending.snapshot
        part = InstallSnapshot(
            sending.term,
            snapshot.last_index,
            snapshot.last_term,
            sending.part,
            msgspec.Raw(snapshot.part(sending.part)),
            done=sending.part == snapshot.parts - 1,
            founders=snapshot.founders,
            digest=snapshot.digest,
            version=snapshot.version,
            roster=snapshot.roster,
        )
        self._tell(lambda raft: raft.send_snapshot_part(voter, part))

    def _replied(self, voter: str, reply: InstallSnapshotReply) -> None:
        sending = self._sending.get(voter)
        if sending is None or sending.snapshot.last_index != reply.last_index:
            return
        if reply.next_part <= sending.part:
            return
        if reply.next_part < sending.snapshot.parts:
            sending.part = reply.next_part
            self._send(voter)

    def _end(self, voter: str) -> None:
        sending = self._sending.pop(voter, None)
        if sending is not None:
            sending.snapshot.close()

    def _forget(self) -> None:
        self._wanted.clear()
        self._followed.clear()
        for voter in list(self._sending):
            self._end(voter)

    # --- receiving ------------------------------------------------------------------

    def _take(self, leader: str, sent: InstallSnapshot) -> None:
        installing, taking = self._installing, self._taking
        if installing is not None:
            if installing.is_of(leader, sent):
                # The leader polls by resending the last part. Replying keeps it
                # waiting.
                self._answer(installing)
            return
        if taking is not None and taking.staging:
            return  # The leader will resend this part.
        if taking is None or not taking.is_of(leader, sent):
            if sent.part != 0:
                return
            taking = self._taking = _Taking(
                leader,
                sent.term,
                sent.last_index,
                sent.last_term,
                sent.founders,
                sent.digest,
                sent.version,
                sent.roster,
            )
        if sent.part < taking.part:
            self._answer(taking)  # Our earlier reply was lost.
        if sent.part != taking.part:
            return
        taking.staging = True
        staged = self._storage.stage(sent.part, bytes(sent.rows))
        staged.addCallback(lambda _: self._staged(taking, sent))
        staged.addErrback(self._failed)

    def _staged(self, taking: _Taking, sent: InstallSnapshot) -> None:
        taking.staging = False
        taking.part += 1
        taking.complete = sent.done
        self._answer(taking)

    def _answer(self, taking: _Taking) -> None:
        """Tell the leader which part is expected next."""
        self._tell(
            lambda raft: raft.send(
                taking.leader,
                InstallSnapshotReply(raft.term, taking.last_index, taking.part),
            )
        )

    def installs(self, installed: Callable[[int, dict[str, str], int], None]) -> bool:
        """Start to install a fully received snapshot, unless a write is in progress.

        :param on_installed: called with the snapshot's index, founders and version.
        :return: whether an installation is in progress, which blocks all other writes.
        """
        if self._installing is not None:
            return True
        taking, raft = self._taking, self._raft
        if taking is None or not taking.complete or raft.is_writing:
            return False
        self._taking = None
        if not raft.begins_install(taking.last_index, taking.last_term):
            return False
        self._installing = taking

        def done(sound: bool) -> None:
            self._installing = None
            if sound:
                raft.installed(
                    taking.leader, taking.last_index, taking.last_term, taking.roster
                )
                installed(taking.last_index, taking.founders, taking.version)
                return
            # Send no reply. The leader resends the last part, which may be the only
            # one, and makes a new snapshot after its timeout.
            self._logger.warn(
                "the snapshot of {leader} at {index} was dropped: its rows differ from"
                " their digest, so the tables of {leader} may be damaged",
                leader=taking.leader,
                index=taking.last_index,
            )
            self._tell(lambda raft: raft.install_refused())

        put_in_place = self._storage.install(
            taking.last_index,
            taking.last_term,
            taking.founders,
            taking.digest,
            taking.version,
            taking.roster,
        )
        put_in_place.addCallback(done).addErrback(self._failed)
        return True
