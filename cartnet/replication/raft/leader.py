"""The leader role: replicates and commits entries, and confirms reads."""

from collections.abc import Callable, Sequence
from operator import attrgetter
from typing import Final, assert_never

from cartnet.base.limits import APPEND_BYTES_MAX, APPEND_ENTRIES_MAX
from cartnet.replication.raft.leader_preference import TransferPolicy
from cartnet.replication.raft.messages import (
    AppendEntries,
    AppendEntriesReply,
    DivergenceNotice,
    Entry,
    Heartbeat,
    HeartbeatReply,
    InstallSnapshot,
    InstallSnapshotReply,
    LostEntryNotice,
    PeerMessage,
    PreVote,
    PreVoteReply,
    RequestVote,
    RequestVoteReply,
    TimeoutNow,
)
from cartnet.replication.raft.progress import Progress
from cartnet.replication.raft.quorum import majority, reached_by_majority
from cartnet.replication.raft.reads import ReadIndexQueue
lazy from cartnet.replication.raft.raft import Raft

COMMITS_UNANNOUNCED_MAX: Final = 64
"""A leader announces its commit index at once when it has advanced by this many
entries. Smaller advances wait for the next tick.
"""

ENTRIES_DEFERRED_MAX: Final = 128
"""The most entries that a leader holds back from a follower that is not needed for a
majority. The follower can still apply a batch of this size without a transaction.
"""


_MATCH_INDEX = attrgetter("match_index")
_ACKED_ROUND = attrgetter("acked_round")


class Leader:
    """The role of the replica that won the current term's election.

    :ivar progress: the replication state of each peer and of this replica.
    :ivar changed_index: the index of this leader's last log entry that changes the
        membership, or registers a replica's new database with the group.
    :ivar transferee: the replica to which leadership is being transferred, if any.
        Proposals wait during the transfer.
    """

    in_lease = True
    """Always true, because a leader steps down without a quorum (check-quorum; Raft
    dissertation, 6.2).
    """

    def __init__(self, raft: Raft) -> None:
        self.raft = raft
        self.leader: str | None = raft.name
        self.transferee: str | None = None
        next_index = raft.log.last_index + 1
        self.progress = {
            name: Progress(next_index) for name in (raft.name, *raft.others)
        }
        self.changed_index = 0
        self._ticks_removed = 0
        self.reads = ReadIndexQueue()
        self._transfer_policy = TransferPolicy(raft.preference, raft.ticks)
        self._transfer_ticks = 0
        self._timeout_now_sent = False
        self._round = 0
        self._ticks_to_heartbeat = 0
        self._ticks_led = 0
        self._should_announce_commit = False
        self._announced_index = 0
        self._last_index_at_tick = 0
        self._last_append = AppendEntries(raft.term, 0, 0, 0)
        self.first_index = next_index

    # --- Called by Raft -------------------------------------------------------------

    def flush(self) -> None:
        """Send pending entries and commit indexes, and heartbeats to confirm reads."""
        if self.reads and not self.reads.has_pending_round and self.may_read:
            self._broadcast_heartbeat()
        last_index = self.raft.log.last_index
        for voter in self.raft.others:
            progress = self.progress[voter]
            if progress.ticks_deferred and progress.next_index <= last_index:
                if last_index - progress.next_index + 1 < ENTRIES_DEFERRED_MAX:
                    continue
                progress.ticks_deferred = 0
            has_all = progress.next_index > last_index and progress.mode == "streaming"
            if self._should_announce_commit or not has_all:
                self._replicate(voter, progress, last_index)
        self._should_announce_commit = False
        if self.transferee is not None:
            self._continue_transfer(self.transferee)

    @property
    def may_read(self) -> bool:
        """Whether reads are safe, because an entry of this term is committed.

        Until then the commit index may be out of date (Raft dissertation, 6.4, step 1).
        """
        return self.raft.commit_index >= self.first_index

    def transfer_leadership(self, voter: str) -> None:
        """Bring ``voter`` up to date, then send it :class:`TimeoutNow`.

        See the Raft dissertation, 3.10.
        """
        assert voter in self.raft.others
        assert voter in self.raft.voters
        self.raft.transfer_backoff.on_transfer()
        self.transferee = voter
        self._transfer_ticks = 0
        self._timeout_now_sent = False
        self.stop_deferring()

    def stop_deferring(self) -> None:
        """Send new entries to every follower at once, as any of them may be needed."""
        for progress in self.progress.values():
            progress.ticks_deferred = 0

    def reset_progress(self, voter: str) -> None:
        """Discard everything known about ``voter``'s log."""
        self.progress[voter] = Progress(self.raft.log.last_index + 1)

    def on_peer_connected(self, voter: str) -> None:
        """Probe ``voter`` again, since messages on its old connection may be lost."""
        self.progress[voter].become_probe()

    def on_entries_fetched(self, voter: str, entries: Sequence[Entry]) -> None:
        """Send ``voter`` the entries that were read from disk for it."""
        progress = self.progress.get(voter)
        if progress is not None and progress.fetching:
            progress.fetching = False
            log, next_index = self.raft.log, progress.next_index
            # Since the read began, the entries may have been overwritten in another
            # term, or their predecessor may have been compacted.
            are_current = all(log.term(entry.index) == entry.term for entry in entries)
            if (
                are_current
                and entries
                and log.base_index < entries[0].index == next_index
            ):
                self._send_append(voter, progress, tuple(entries))

    # --- Timers ---------------------------------------------------------------------

    def tick(self) -> None:
        raft = self.raft
        self._should_announce_commit = True
        self._announced_index = raft.commit_index
        for voter in raft.others:
            self.progress[voter].tick(raft.ticks.election)
        if raft.commit_index < self._last_index_at_tick:
            self.stop_deferring()  # An entry has waited for a whole tick.
        self._last_index_at_tick = raft.log.last_index
        active = self._active_voters()
        raft.digests.tick(active, raft.ticks.election)
        is_voter = raft.name in raft.voters
        if not is_voter and raft.applied_index >= raft.configurations.latest.index:
            # A removed leader leads until its removal is committed (4.2.2).
            self._ticks_removed += 1
        if (
            is_voter + len(active) < majority(len(raft.voters))
            or self._ticks_removed > raft.ticks.election
        ):
            raft.become_follower(leader=None)
            return
        # Each read postpones the next heartbeat, but must not postpone a transfer.
        if self._ticks_led % raft.ticks.heartbeat == 0:
            self._transfer_policy.on_heartbeat(raft.commit_index, self.progress)
        self._ticks_led += 1
        self._ticks_to_heartbeat -= 1
        if self._ticks_to_heartbeat <= 0:
            self._broadcast_heartbeat()
        if self.transferee is not None:
            self._transfer_ticks += 1
            is_overdue = self._transfer_ticks >= raft.ticks.election
            if is_overdue or not self.is_active(self.transferee):
                self.transferee = None
        elif raft.transfer_backoff.has_elapsed or self._ticks_removed:
            if raft.is_disk_stalled or self._ticks_removed:
                target = raft.successor(active)
            else:
                target = self._transfer_policy.target(raft.name, active, self.progress)
            if target is not None:
                self.transfer_leadership(target)

    def defer_pre_vote(self, sender: str, request: PreVote) -> None:
        """Ignore the pre-vote. Its sender will soon get a heartbeat."""

    def on_vote_granted(self) -> None:
        raise AssertionError("a leader has already voted for itself")

    def on_loop_stall(self, missed_ticks: int) -> None:
        """Send an overdue heartbeat soon, and wait for replies that may be unread."""
        self._ticks_to_heartbeat -= missed_ticks
        ticks = self.raft.ticks
        for voter in self.raft.others:
            silence = self.progress[voter].silence
            silence.on_loop_stall(missed_ticks, ticks, ticks.election)

    def on_leader_crash(self, leader: str) -> None:
        """Ignore the crash of a former leader."""

    def is_active(self, name: str) -> bool:
        """Return whether a peer was heard from within the election timeout."""
        return self.progress[name].silence.ticks < self.raft.ticks.election

    def _active_voters(self) -> frozenset[str]:
        """Return the other voters that are active and count towards a quorum."""
        raft = self.raft
        return frozenset(
            voter
            for voter in raft.voters
            if voter != raft.name
            and self.is_active(voter)
            and voter not in raft.uncounted
        )

    # --- Incoming messages ----------------------------------------------------------

    def step(self, sender: str, message: PeerMessage) -> None:
        progress = self.progress[sender]
        progress.silence.reset()
        match message:
            case AppendEntriesReply(rejected_index=None):
                if progress.on_acknowledged(message.match_index):
                    self._on_stored(sender, progress)
            case AppendEntriesReply():
                self._handle_rejection(sender, progress, message)
            case HeartbeatReply():
                progress.reachable_peers = frozenset(message.hears)
                progress.acked_round = max(progress.acked_round, message.round)
                self._confirm_reads()
                self._compare_digests(sender, message)
            case InstallSnapshotReply():
                progress.on_snapshot_progress()
                self.raft.output.snapshot_replies.append((sender, message))
            case (
                PreVoteReply()
                | RequestVoteReply()
                | TimeoutNow()
                | LostEntryNotice()
                | DivergenceNotice()
            ):
                pass  # Left over from the election or from an earlier role.
            case AppendEntries() | Heartbeat() | InstallSnapshot():
                raise AssertionError("a term has one leader")
            case PreVote() | RequestVote():
                raise AssertionError("Raft handles vote requests itself")
            case _:
                assert_never(message)

    def _on_stored(self, name: str, progress: Progress) -> None:
        """Advance the commit index after a replica has stored entries.

        If those entries were already committed, the replica was not needed for the
        majority, and its next entries are held back. Sending it fewer, larger batches
        saves messages and syncs on both sides.
        """
        if progress.match_index > self.raft.commit_index:
            progress.ticks_deferred = 0
            self._maybe_commit()
        elif self._may_defer(name, progress):
            progress.ticks_deferred = self.raft.ticks.defer

    def _may_defer(self, name: str, progress: Progress) -> bool:
        """Return whether a replica is a voter that can lag without holding anything up.

        The leader and the most preferred followers, who together form a majority, never
        lag. After a crash, the first replica to campaign therefore has a log that is
        recent enough to win the election.
        """
        raft = self.raft
        order = [v for v in raft.voters if v != raft.name and v not in raft.uncounted]
        needed = majority(len(raft.voters)) - (raft.name in raft.voters)
        return (
            name in order[needed:]
            and raft.connected.issuperset(order[:needed])
            and self.transferee is None
            and progress.match_index > max(self.first_index, self.changed_index)
        )

    def _maybe_commit(self) -> None:
        """Advance the commit index to the last entry that a quorum has stored.

        That entry must be of the current term (Raft dissertation, 3.6.2).
        """
        raft = self.raft
        index = self._reached_by_majority(_MATCH_INDEX)
        if index > raft.commit_index and raft.log.term(index) == raft.term:
            raft.commit_through(index)

    def _reached_by_majority(self, value: Callable[[Progress], int]) -> int:
        """Return the highest value that a majority of the voters has reached.

        A voter whose new database is not yet registered with the group counts as 0.
        """
        raft, progress = self.raft, self.progress
        return reached_by_majority(
            [0 if v in raft.uncounted else value(progress[v]) for v in raft.voters]
        )

    def _handle_rejection(
        self, voter: str, progress: Progress, reply: AppendEntriesReply
    ) -> None:
        """Move the follower's next index back to where the logs may match.

        See the Raft dissertation, 3.5.
        """
        assert reply.rejected_index is not None
        if progress.has_lost_entry(reply.rejected_index):
            term = self.raft.log.term(reply.rejected_index)
            if term is None:
                progress.become_probe()  # The log is compacted: a snapshot follows.
            else:
                notice = LostEntryNotice(self.raft.term, reply.rejected_index, term)
                self.raft.send(voter, notice)
            return
        next_index = reply.conflict_index
        last_of_term = self.raft.log.last_index_of_term(reply.conflict_term)
        if last_of_term is not None and last_of_term <= reply.rejected_index:
            next_index = last_of_term + 1
        progress.on_rejected(reply.rejected_index, next_index)

    def _confirm_reads(self) -> None:
        self.progress[self.raft.name].acked_round = self._round
        round_ = self._reached_by_majority(_ACKED_ROUND)
        self.raft.output.confirmed_reads += self.reads.confirm(round_)

    def _compare_digests(self, sender: str, reply: HeartbeatReply) -> None:
        """Tell replicas whose state digest differs from the majority's to rebuild.

        The leader itself may be such a replica. Nothing is compared until an entry of
        this term is committed, which makes all earlier entries final (Raft
        dissertation, 6.4).
        """
        raft, index = self.raft, reply.digest_index
        counts = sender in raft.voters and sender not in raft.uncounted
        if not index or not self.may_read or not counts:
            return
        digest = raft.digests.record_peer(index, sender, reply.digest)
        if digest is None:
            return
        for voter in raft.digests.differing(index, digest):
            if voter == raft.name:
                raft.has_diverged = True
            else:
                raft.send(voter, DivergenceNotice(raft.term, index, digest))
                raft.digests.forget(voter)

    # --- Outgoing messages ----------------------------------------------------------

    def _broadcast_heartbeat(self) -> None:
        raft = self.raft
        self._ticks_to_heartbeat = raft.ticks.heartbeat
        self._round += 1
        if self.may_read:
            self.reads.start_round(self._round, raft.commit_index)
        for voter in raft.others:
            progress = self.progress[voter]
            commit_index = min(raft.commit_index, progress.match_index)
            progress.commit_sent = max(progress.commit_sent, commit_index)
            dispute = raft.digests.dispute
            raft.send(voter, Heartbeat(raft.term, commit_index, self._round, dispute))
        if raft.voters == (raft.name,):
            self._confirm_reads()

    def _replicate(self, voter: str, progress: Progress, last_index: int) -> None:
        log = self.raft.log
        if voter not in self.raft.connected:
            return
        if progress.next_index <= log.base_index and progress.may_send:
            if self.raft.digests.in_doubt:
                # Send no snapshot while digests disagree: our tables may be the wrong
                # ones.
                return
            progress.become_snapshot()
            self.raft.output.snapshots.append(voter)
        while progress.next_index <= last_index and progress.may_send:
            count = min(last_index - progress.next_index + 1, APPEND_ENTRIES_MAX)
            entries = log.slice(progress.next_index, count, APPEND_BYTES_MAX)
            if entries is None:
                progress.fetching = True
                self.raft.output.fetches.append((voter, progress.next_index))
                return
            self._send_append(voter, progress, entries)
        if self._needs_empty_append(progress) and progress.may_send:
            self._send_append(voter, progress, ())

    def _needs_empty_append(self, progress: Progress) -> bool:
        """Return whether to send an AppendEntries message without entries.

        Such a message probes where the logs match, or announces a commit index that has
        gone unannounced for a whole tick.
        """
        if progress.mode == "probing":
            return True
        commit_index = self.raft.commit_index
        return (
            self._should_announce_commit
            and progress.match_index == self.raft.log.last_index == commit_index
            and progress.commit_sent < commit_index
        )

    def _send_append(
        self, voter: str, progress: Progress, entries: tuple[Entry, ...]
    ) -> None:
        raft, last = self.raft, self._last_append
        previous_index = progress.next_index - 1
        previous_term = raft.log.term(previous_index)
        assert previous_term is not None, "the previous entry must be in the log"
        commit_index = self._commit_index_to_announce()
        # A leader's log only grows, so the same range always has the same entries.
        # Reuse the message, so that it is encoded only once for all followers.
        if (last.previous_index, last.commit_index, len(last.entries)) != (
            previous_index,
            commit_index,
            len(entries),
        ):
            last = self._last_append = AppendEntries(
                raft.term,
                previous_index,
                previous_term,
                commit_index,
                entries,
                raft.configurations.latest.index > previous_index,
            )
        raft.send(voter, last)
        progress.on_sent(entries)
        progress.commit_sent = max(progress.commit_sent, commit_index)

    def _commit_index_to_announce(self) -> int:
        """Return the commit index to put in an AppendEntries message.

        The announced index advances in batches, because a follower applies committed
        entries before it acknowledges, and a batch costs little more than one entry.
        The commit of a membership change or of a new database's registration is
        announced at once. If a follower acknowledges any later message, the leader then
        knows that the follower has seen that commit.
        """
        announced, commit_index = self._announced_index, self.raft.commit_index
        if (
            announced < self.first_index
            or announced < self.changed_index
            or commit_index - announced >= COMMITS_UNANNOUNCED_MAX
        ):
            self._announced_index = commit_index
        return self._announced_index

    def _continue_transfer(self, voter: str) -> None:
        progress = self.progress[voter]
        if self._timeout_now_sent or progress.match_index < self.raft.log.last_index:
            return
        self._timeout_now_sent = True
        self.raft.send(voter, TimeoutNow(self.raft.term))
