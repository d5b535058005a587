"""The pre-candidate (Raft dissertation, 9.6) and candidate (Raft dissertation, 3.4)
roles.
"""

from typing import assert_never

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
from cartnet.replication.raft.quorum import majority
lazy from cartnet.replication.raft.raft import Raft


class _Campaign:
    """The vote counting that pre-candidates and candidates share."""

    leader: str | None = None
    in_lease = False

    def __init__(self, raft: Raft) -> None:
        self.raft = raft
        self.granted: set[str] = set()
        self.elapsed_ticks = 0

    @property
    def has_majority(self) -> bool:
        return self._is_quorum(self.granted)

    def _is_quorum(self, names: set[str]) -> bool:
        voters = self.raft.voters
        return len(names.intersection(voters)) >= majority(len(voters))

    def defer_pre_vote(self, sender: str, request: PreVote) -> None:
        raise AssertionError(
            "a candidate follows no leader, so it never defers a pre-vote"
        )

    def on_vote_granted(self) -> None:
        """Abandon the campaign after voting for another replica."""
        self.raft.become_follower(leader=None)

    def on_loop_stall(self, missed_ticks: int) -> None:
        """Count the stall in full, because unread votes still count after a timeout."""
        self.elapsed_ticks += missed_ticks

    def on_leader_crash(self, leader: str) -> None:
        """Ignore the crash, because this replica is already campaigning."""

    def step(self, sender: str, message: PeerMessage) -> None:
        match message:
            case AppendEntries() | Heartbeat() | InstallSnapshot():
                self.raft.become_follower(leader=sender).step(sender, message)
            case PreVoteReply() | RequestVoteReply():
                if sender not in self.raft.uncounted:
                    self.on_vote_reply(sender, message)
            case (
                AppendEntriesReply()
                | HeartbeatReply()
                | DivergenceNotice()
                | LostEntryNotice()
                | InstallSnapshotReply()
                | TimeoutNow()
            ):
                pass  # Left over from when this replica had another role.
            case PreVote() | RequestVote():
                raise AssertionError("Raft handles vote requests itself")
            case _:
                assert_never(message)

    def on_vote_reply(
        self, sender: str, reply: PreVoteReply | RequestVoteReply
    ) -> None:
        raise AssertionError("subclasses handle vote replies")


class PreCandidate(_Campaign):
    """Asks every voter whether it would vote for this replica in the next term.

    The term is not incremented, so a partitioned replica does not disrupt the group
    when it rejoins. If this replica's election in the current term has timed out, late
    votes for that election still count.
    """

    def __init__(self, raft: Raft, undecided: Candidate | None) -> None:
        super().__init__(raft)
        self._undecided = undecided
        self._ticks_asking = 0
        self.granted.add(raft.name)
        self._send_pre_votes()

    def _send_pre_votes(self) -> None:
        raft = self.raft
        request = PreVote(raft.term + 1, raft.log.last_index, raft.log.last_term)
        for voter in raft.others:
            raft.send(voter, request)

    def tick(self) -> None:
        """Repeat the pre-vote periodically, at a per-replica interval to avoid ties.

        Grants are collected for an election timeout, because voters that keep stalling
        may never reply in the same round.
        """
        self._ticks_asking += 1
        if self._ticks_asking % self.raft.ticks.election == 0:
            self.granted = {self.raft.name}
        self.elapsed_ticks += 1
        if self.elapsed_ticks >= self.raft.preference.pre_vote_ticks():
            self.elapsed_ticks = 0
            self._send_pre_votes()

    def on_vote_reply(
        self, sender: str, reply: PreVoteReply | RequestVoteReply
    ) -> None:
        match reply:
            case PreVoteReply(granted=True) if reply.term == self.raft.term + 1:
                self.granted.add(sender)
                if self.has_majority:
                    self.raft.become_candidate(handed_over=False)
            case PreVoteReply(granted=False):
                self.granted.discard(sender)
            case RequestVoteReply(granted=True) if self._undecided is not None:
                self._undecided.on_vote_reply(sender, reply)
            case _:
                pass


class Candidate(_Campaign):
    """The Raft candidate role. Its vote for itself counts once it is synced to disk."""

    def __init__(self, raft: Raft, *, handed_over: bool) -> None:
        super().__init__(raft)
        self.rejected: set[str] = set()
        self.timeout_ticks = raft.preference.election_ticks()
        log = raft.log
        request = RequestVote(raft.term, log.last_index, log.last_term, handed_over)
        own = RequestVoteReply(raft.term, granted=True)
        raft.send_when_synced(raft.name, own)
        for voter in raft.others:
            raft.send_when_synced(voter, request)

    def tick(self) -> None:
        """Start a new pre-vote when the election times out (Raft dissertation, 3.4)."""
        self.elapsed_ticks += 1
        if self.elapsed_ticks >= self.timeout_ticks:
            self.raft.become_pre_candidate(undecided=self)

    def on_vote_reply(
        self, sender: str, reply: PreVoteReply | RequestVoteReply
    ) -> None:
        match reply:
            case RequestVoteReply(granted=True) if reply.term == self.raft.term:
                self.granted.add(sender)
                if self.has_majority:
                    self.raft.become_leader()
            case RequestVoteReply(granted=False) if reply.term == self.raft.term:
                self.rejected.add(sender)
                if self._has_lost:
                    self._try_again_soon()
            case _:
                pass

    @property
    def _has_lost(self) -> bool:
        """Whether too few voters remain for this election to be won."""
        remaining = self.raft.connected - self.rejected - self.granted
        # Count its own vote even if that is not synced yet.
        own = self.granted | {self.raft.name}
        return not self._is_quorum(own | remaining)

    def _try_again_soon(self) -> None:
        """Shorten the election timeout after a split vote.

        The delay is random, because fixed delays can make candidates collide for ever.
        """
        soon = self.elapsed_ticks + self.raft.preference.split_vote_ticks()
        self.timeout_ticks = min(self.timeout_ticks, soon)
