"""The follower role: accepts a leader's entries, and campaigns if it has no leader."""

from typing import assert_never

from cartnet.replication.raft.configurations import find_configurations
from cartnet.replication.raft.messages import (
    AppendEntries,
    AppendEntriesReply,
    DivergenceNotice,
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
from cartnet.replication.raft.silence import Silence
from cartnet.replication.raft.votes import handle_pre_vote
lazy from cartnet.replication.raft.raft import Raft


class Follower:
    """The role in which every replica starts.

    :ivar leader: the current leader, or None if none is known.
    :ivar in_lease: whether a leader was heard from within the election timeout. If so,
        this replica grants no votes or pre-votes (leader stickiness; Raft dissertation,
        4.2.3).
    """

    def __init__(self, raft: Raft, leader: str | None, timeout_ticks: int) -> None:
        self.raft = raft
        self.leader = leader
        self.silence = Silence()
        self.timeout_ticks = timeout_ticks
        self._deferred_pre_votes: dict[str, PreVote] = {}

    @property
    def in_lease(self) -> bool:
        return self.leader is not None and self.silence.ticks < self.raft.ticks.election

    def tick(self) -> None:
        self.silence.tick()
        if self.silence.ticks >= self.timeout_ticks:
            self._campaign()

    def _campaign(self) -> None:
        self.leader = None
        self._reset_election_timer()
        if self.raft.may_campaign:
            self.raft.become_pre_candidate()

    def defer_pre_vote(self, sender: str, request: PreVote) -> None:
        """Hold a pre-vote that is refused only because the leader seems alive.

        The request is reconsidered if that leader turns out to have crashed.
        """
        self._deferred_pre_votes[sender] = request

    def on_vote_granted(self) -> None:
        """Reset the election timer, to give the candidate time to win."""
        self._reset_election_timer()

    def on_loop_stall(self, missed_ticks: int) -> None:
        """Excuse the leader's silence, because its heartbeats may be waiting unread.

        Each replica gives it a different grace period, so that followers do not all
        campaign at once.
        """
        ticks = self.raft.ticks
        stagger = self.raft.preference.rank() * ticks.rank
        self.silence.on_loop_stall(missed_ticks, ticks, self.timeout_ticks, stagger)

    def on_leader_crash(self, leader: str) -> None:
        """Stop following a crashed leader, and campaign after a staggered delay."""
        if self.leader == leader:
            self.leader = None
            self.silence.reset()
            self.timeout_ticks = self.raft.preference.crash_ticks(without=leader)
            # A replica that noticed the crash earlier may already have asked for a
            # pre-vote. Answer it now, because its next request would come only after
            # this replica has started its own campaign.
            for sender, request in self._deferred_pre_votes.items():
                handle_pre_vote(self.raft, sender, request)
            if self.timeout_ticks == 0:
                self._campaign()

    def step(self, sender: str, message: PeerMessage) -> None:
        match message:
            case AppendEntries():
                self._on_leader_message(sender)
                # Ignore entries during a snapshot installation. The leader resends
                # them.
                if not self.raft.installing:
                    self._handle_append(sender, message)
            case Heartbeat():
                self._on_leader_message(sender)
                self.raft.digests.dispute = message.dispute
                if not self.raft.installing:
                    self.raft.commit_through(
                        min(message.commit_index, self.raft.log.last_index)
                    )
                self._reply_to_heartbeat(sender, message.round)
            case InstallSnapshot():
                self._on_leader_message(sender)
                self._handle_snapshot(sender, message)
            case LostEntryNotice():
                self._on_leader_message(sender)
                if self.raft.log.lacks(message.index, message.entry_term):
                    self.raft.has_lost_entries = True
            case DivergenceNotice():
                self._on_leader_message(sender)
                own = self.raft.digests.own(message.index)
                if own is not None and own != message.digest:
                    self.raft.has_diverged = True
            case TimeoutNow():
                if sender == self.leader and self.raft.may_campaign:
                    self.raft.become_candidate(handed_over=True)
            case (
                AppendEntriesReply()
                | HeartbeatReply()
                | InstallSnapshotReply()
                | PreVoteReply()
                | RequestVoteReply()
            ):
                pass  # Replies to requests that this replica sent in another role.
            case PreVote() | RequestVote():
                raise AssertionError("Raft handles vote requests itself")
            case _:
                assert_never(message)

    def _on_leader_message(self, leader: str) -> None:
        """Record a message from the current leader, and reset the election timer."""
        assert self.leader in (None, leader), "a term has one leader"
        self.raft.required_index = 0
        if self.leader is None or self.silence.ticks:
            self.leader = leader
            self._reset_election_timer()
        self._deferred_pre_votes.clear()

    def _reset_election_timer(self) -> None:
        self.silence.reset()
        self.timeout_ticks = self.raft.preference.election_ticks()

    def _reply_to_heartbeat(self, leader: str, round_: int) -> None:
        hears: tuple[str, ...] = ()
        if self.raft.preference.is_verified:
            hears = tuple(sorted(self.raft.connected))
        index = self.raft.digests.last_index
        digest = self.raft.digests.own(index) or ""
        reply = HeartbeatReply(self.raft.term, round_, hears, index, digest)
        self.raft.send(leader, reply)

    def _handle_append(self, leader: str, message: AppendEntries) -> None:
        raft, log = self.raft, self.raft.log
        # Compacted entries are committed, so they match every later leader's log.
        is_compacted = message.previous_index < log.base_index
        if (
            not is_compacted
            and log.term(message.previous_index) != message.previous_term
        ):
            self._reject(leader, message)
            return
        match_index = message.previous_index + len(message.entries)
        for offset, entry in enumerate(message.entries):
            assert entry.index == message.previous_index + offset + 1, (
                "entries must be contiguous"
            )
            if entry.index <= log.last_index and log.holds(entry.index, entry.term):
                continue
            if entry.index <= raft.commit_index:
                raft.contradicted_at = entry.index
                return
            if entry.index <= log.last_index:
                raft.truncate_after(entry.index - 1)
            log.append(*message.entries[offset:])
            if message.has_rosters:
                raft.configurations.append(
                    *find_configurations(message.entries[offset:])
                )
                raft.switch_configuration()
            break
        if match_index > log.base_index:
            raft.commit_through(min(message.commit_index, match_index))
        if is_compacted:
            # Acknowledge every entry that both sides know to be committed, so that the
            # leader does not send those entries.
            known_index = min(message.commit_index, raft.commit_index)
            match_index = max(match_index, known_index)
        self._acknowledge(leader, match_index)

    def _acknowledge(self, leader: str, match_index: int) -> None:
        reply = AppendEntriesReply(term=self.raft.term, match_index=match_index)
        self.raft.send_when_synced(leader, reply)

    def _handle_snapshot(self, leader: str, message: InstallSnapshot) -> None:
        """Accept a snapshot part, unless the log already covers the snapshot."""
        raft = self.raft
        if raft.log.term(message.last_index) == message.last_term:
            raft.commit_through(message.last_index)
        if message.last_index <= raft.commit_index:
            self._acknowledge(leader, raft.commit_index)
        else:
            raft.output.snapshot_parts.append((leader, message))

    def _reject(self, leader: str, message: AppendEntries) -> None:
        """Reject an append, with a hint that skips the whole conflicting term.

        See the Raft dissertation, 3.5.
        """
        raft, log = self.raft, self.raft.log
        conflict_term = log.term(message.previous_index)
        if conflict_term is None:
            first, conflict_term = log.last_index + 1, 0
        else:
            first = log.first_index_of_run(message.previous_index)
        reply = AppendEntriesReply(
            term=raft.term,
            rejected_index=message.previous_index,
            conflict_index=max(first, raft.commit_index + 1),
            conflict_term=conflict_term,
        )
        raft.send(leader, reply)
