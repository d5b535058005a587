"""The leader role: replicates and commits entries, and confirms reads."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from operator import attrgetter
from typing import TYPE_CHECKING, assert_never

from cartnet.base.limits import APPEND_BYTES_MAX, APPEND_ENTRIES_MAX, COMMITS_UNTOLD_MAX
from cartnet.replication.raft.messages import (
    AppendEntries,
    AppendEntriesReply,
    Diverged,
    Entry,
    Forgotten,
    Heartbeat,
    HeartbeatReply,
    InstallSnapshot,
    InstallSnapshotReply,
    PeerMessage,
    PreVote,
    PreVoteReply,
    RequestVote,
    RequestVoteReply,
    TimeoutNow,
)
from cartnet.replication.raft.preference import HandOver
from cartnet.replication.raft.progress import Progress
from cartnet.replication.raft.quorum import majority, reached_by_majority
from cartnet.replication.raft.reads import Reads

if TYPE_CHECKING:
    from cartnet.replication.raft.raft import Raft

_MATCH_INDEX = attrgetter("match_index")
_ACKED_ROUND = attrgetter("acked_round")


class Leader:
    """The role of the replica that won the current term's election.

    :ivar progress: the replication state of each peer and of this replica.
    :ivar changed_index: the index of this leader's last admission or configuration
        change.
    :ivar transferee: the target of a leadership transfer, during which proposals wait.
    """

    in_lease = True
    """Always true, because a leader steps down without a quorum (check-quorum, 6.2)."""

    def __init__(self, raft: Raft) -> None:
        self.raft = raft
        self.leader: str | None = raft.name
        self.handing_over_to: str | None = None
        next_index = raft.log.last_index + 1
        self.progress = {
            name: Progress(next_index) for name in (raft.name, *raft.others)
        }
        self.changed_index = 0
        self._ticks_removed = 0
        self.reads = Reads()
        self._hand_over = HandOver(raft.preference, raft.ticks)
        self._hand_over_ticks = 0
        self._timeout_now_sent = False
        self._round = 0
        self._ticks_to_heartbeat = 0
        self._tells_commits = False
        self._told_index = 0
        self._last_append = AppendEntries(raft.term, 0, 0, 0)
        self.first_index = next_index

    # --- Called by Raft -------------------------------------------------------------

    def flush(self) -> None:
        """Send the pending appends, commit indexes and heartbeats for reads."""
        if self.reads and not self.reads.round_under_way and self.may_read:
            self._heartbeat()
        last_index = self.raft.log.last_index
        for voter in self.raft.others:
            progress = self.progress[voter]
            has_all = progress.next_index > last_index and progress.mode == "streaming"
            if self._tells_commits or not has_all:
                self._replicate(voter, progress, last_index)
        self._tells_commits = False
        if self.handing_over_to is not None:
            self._continue_hand_over(self.handing_over_to)

    @property
    def may_read(self) -> bool:
        """Whether an entry of this term is committed (6.4, step 1).

        Until then the commit index may be out of date.
        """
        return self.raft.commit_index >= self.first_index

    def hand_over(self, voter: str) -> None:
        """Bring ``voter`` up to date, then send it :class:`TimeoutNow` (3.10)."""
        assert voter in self.raft.others
        assert voter in self.raft.voters
        self.raft.hand_over_pause.handed_over()
        self.handing_over_to = voter
        self._hand_over_ticks = 0
        self._timeout_now_sent = False

    def forget(self, voter: str) -> None:
        """Discard everything known about ``voter``'s log."""
        self.progress[voter] = Progress(self.raft.log.last_index + 1)

    def connected(self, voter: str) -> None:
        """Probe ``voter`` again, since messages on its old connection may be lost."""
        self.progress[voter].probe()

    def fetched(self, voter: str, entries: Sequence[Entry]) -> None:
        """Send ``voter`` the entries that were read from disk for it."""
        progress = self.progress.get(voter)
        if progress is not None and progress.fetching:
            progress.fetching = False
            log, next_index = self.raft.log, progress.next_index
            # Since the read began, the entries may have been overwritten in another
            # term, or their predecessor may have been compacted.
            own = all(log.term(entry.index) == entry.term for entry in entries)
            if own and entries and log.base_index < entries[0].index == next_index:
                self._append(voter, progress, tuple(entries))

    # --- Timers ---------------------------------------------------------------------

    def tick(self) -> None:
        raft = self.raft
        self._tells_commits = True
        self._told_index = raft.commit_index
        for voter in raft.others:
            self.progress[voter].tick(raft.ticks.election)
        heard = self._heard()
        raft.digests.tick(heard, raft.ticks.election)
        votes = raft.name in raft.voters
        if not votes and raft.applied_index >= raft.rosters.latest.index:
            # A removed leader leads until its removal is committed (4.2.2).
            self._ticks_removed += 1
        if (
            votes + len(heard) < majority(len(raft.voters))
            or self._ticks_removed > raft.ticks.election
        ):
            raft.become_follower(leader=None)
            return
        self._ticks_to_heartbeat -= 1
        if self._ticks_to_heartbeat <= 0:
            self._hand_over.heartbeat(raft.commit_index, self.progress)
            self._heartbeat()
        if self.handing_over_to is not None:
            self._hand_over_ticks += 1
            if self._hand_over_ticks >= raft.ticks.election:
                self.handing_over_to = None
        elif raft.hand_over_pause.over or self._ticks_removed:
            if raft.disk_stalls or self._ticks_removed:
                target = raft.successor(heard)
            else:
                target = self._hand_over.target(raft.name, heard, self.progress)
            if target is not None:
                self.hand_over(target)

    def put_off(self, sender: str, asked: PreVote) -> None:
        """Ignore the pre-vote. Its sender will soon get a heartbeat."""

    def voted(self) -> None:
        raise AssertionError("a leader has its own vote")

    def loop_was_held(self) -> None:
        """Extend the followers' timeouts, since replies may be waiting unread."""
        for voter in self.raft.others:
            progress = self.progress[voter]
            grace = self.raft.ticks.election - 2 * self.raft.ticks.heartbeat
            progress.ticks_unheard = min(progress.ticks_unheard, max(0, grace))

    def leader_crashed(self, leader: str) -> None:
        """Ignore the crash of a former leader."""

    def hears(self, name: str) -> bool:
        """Return whether a peer was heard from within the election timeout."""
        return self.progress[name].ticks_unheard < self.raft.ticks.election

    def _heard(self) -> frozenset[str]:
        """Return the other voters that are active and count towards a quorum."""
        raft = self.raft
        return frozenset(
            voter
            for voter in raft.voters
            if voter != raft.name and self.hears(voter) and voter not in raft.uncounted
        )

    # --- Incoming messages ----------------------------------------------------------

    def step(self, sender: str, message: PeerMessage) -> None:
        progress = self.progress[sender]
        progress.ticks_unheard = 0
        match message:
            case AppendEntriesReply(rejected_index=None):
                index = message.match_index
                if progress.matched(index) and index > self.raft.commit_index:
                    self._commit()
            case AppendEntriesReply():
                self._rejected(sender, progress, message)
            case HeartbeatReply():
                progress.hears = frozenset(message.hears)
                progress.acked_round = max(progress.acked_round, message.round)
                self._confirm_reads()
                self._compare_digests(sender, message)
            case InstallSnapshotReply():
                progress.snapshot_goes_on()
                self.raft.output.snapshot_replies.append((sender, message))
            case (
                PreVoteReply()
                | RequestVoteReply()
                | TimeoutNow()
                | Forgotten()
                | Diverged()
            ):
                pass  # Left over from the election or from an earlier role.
            case AppendEntries() | Heartbeat() | InstallSnapshot():
                raise AssertionError("a term has one leader")
            case PreVote() | RequestVote():
                raise AssertionError("votes are considered before the roles")
            case _:
                assert_never(message)

    def _commit(self) -> None:
        """Commit the quorum's match index if its entry is of this term (3.6.2)."""
        raft = self.raft
        index = self._reached_by_majority(_MATCH_INDEX)
        if index > raft.commit_index and raft.log.term(index) == raft.term:
            raft.commit_through(index)

    def _reached_by_majority(self, value: Callable[[Progress], int]) -> int:
        """Return the highest value a quorum has reached. Uncounted voters have 0."""
        raft, progress = self.raft, self.progress
        return reached_by_majority(
            [0 if v in raft.uncounted else value(progress[v]) for v in raft.voters]
        )

    def _rejected(
        self, voter: str, progress: Progress, reply: AppendEntriesReply
    ) -> None:
        """Move the follower's next index back to where the logs may match (3.5)."""
        assert reply.rejected_index is not None
        if progress.lacks_what_it_had(reply.rejected_index):
            term = self.raft.log.term(reply.rejected_index)
            if term is None:
                progress.probe()  # The entry has been compacted, so a snapshot follows.
            else:
                forgotten = Forgotten(self.raft.term, reply.rejected_index, term)
                self.raft.send(voter, forgotten)
            return
        next_index = reply.conflict_index
        own = self.raft.log.last_index_of_term(reply.conflict_term)
        if own is not None and own <= reply.rejected_index:
            next_index = own + 1
        progress.rejected(reply.rejected_index, next_index)

    def _confirm_reads(self) -> None:
        self.progress[self.raft.name].acked_round = self._round
        round_ = self._reached_by_majority(_ACKED_ROUND)
        self.raft.output.confirmed_reads += self.reads.confirmed(round_)

    def _compare_digests(self, sender: str, reply: HeartbeatReply) -> None:
        """Tell replicas whose digest differs from the majority's to rebuild.

        This replica may be one of them. Nothing is compared until an entry of this term
        is committed, which makes all earlier entries final (6.4).
        """
        raft, index = self.raft, reply.digest_index
        counts = sender in raft.voters and sender not in raft.uncounted
        if not index or not self.may_read or not counts:
            return
        digest = raft.digests.heard(index, sender, reply.digest)
        if digest is None:
            return
        for voter in raft.digests.differing(index, digest):
            if voter == raft.name:
                raft.has_diverged = True
            else:
                raft.send(voter, Diverged(raft.term, index, digest))
                raft.digests.forget(voter)

    # --- Outgoing messages ----------------------------------------------------------

    def _heartbeat(self) -> None:
        raft = self.raft
        self._ticks_to_heartbeat = raft.ticks.heartbeat
        self._round += 1
        if self.may_read:
            self.reads.ask(self._round, raft.commit_index)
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
                return  # Do not copy tables that may be the wrong ones.
            progress.needs_snapshot()
            self.raft.output.snapshots.append(voter)
        while progress.next_index <= last_index and progress.may_send:
            count = min(last_index - progress.next_index + 1, APPEND_ENTRIES_MAX)
            entries = log.slice(progress.next_index, count, APPEND_BYTES_MAX)
            if entries is None:
                progress.fetching = True
                self.raft.output.fetches.append((voter, progress.next_index))
                return
            self._append(voter, progress, entries)
        if self._owes_commit(progress) and progress.may_send:
            self._append(voter, progress, ())

    def _owes_commit(self, progress: Progress) -> bool:
        """Return whether to send an append without entries.

        One is needed as a probe, or to announce a commit index that no entry has
        carried for a tick.
        """
        if progress.mode == "probing":
            return True
        commit_index = self.raft.commit_index
        return (
            self._tells_commits
            and progress.match_index == self.raft.log.last_index == commit_index
            and progress.commit_sent < commit_index
        )

    def _append(
        self, voter: str, progress: Progress, entries: tuple[Entry, ...]
    ) -> None:
        raft, last = self.raft, self._last_append
        previous_index = progress.next_index - 1
        previous_term = raft.log.term(previous_index)
        assert previous_term is not None, "what is sent follows on what is there"
        commit_index = self._index_to_tell()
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
                raft.rosters.latest.index > previous_index,
            )
        raft.send(voter, last)
        progress.sent(entries)
        progress.commit_sent = max(progress.commit_sent, commit_index)

    def _index_to_tell(self) -> int:
        """Return the commit index to put in an append.

        It advances in steps, because a follower applies committed entries before it
        acknowledges, and a batch costs little more than one entry. An admission or
        configuration change is announced at once: acknowledging a later append must
        imply that the follower knows the change is committed.
        """
        told, commit_index = self._told_index, self.raft.commit_index
        if (
            told < self.first_index
            or told < self.changed_index
            or commit_index - told >= COMMITS_UNTOLD_MAX
        ):
            self._told_index = commit_index
        return self._told_index

    def _continue_hand_over(self, voter: str) -> None:
        progress = self.progress[voter]
        if self._timeout_now_sent or progress.match_index < self.raft.log.last_index:
            return
        self._timeout_now_sent = True
        self.raft.send(voter, TimeoutNow(self.raft.term))
