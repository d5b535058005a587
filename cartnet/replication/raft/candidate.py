"""The pre-candidate (9.6) and candidate (3.4) roles."""

from __future__ import annotations

from typing import TYPE_CHECKING, assert_never

from cartnet.replication.raft.messages import (
    AppendEntries,
    AppendEntriesReply,
    Diverged,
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
from cartnet.replication.raft.quorum import majority

if TYPE_CHECKING:
    from cartnet.replication.raft.raft import Raft


class _Campaign:
    """The vote counting that pre-candidates and candidates share."""

    leader: str | None = None
    in_lease = False

    def __init__(self, raft: Raft) -> None:
        self.raft = raft
        self.granted: set[str] = set()
        self.ticks_waited = 0

    @property
    def has_majority(self) -> bool:
        return self._are_majority(self.granted)

    def _are_majority(self, names: set[str]) -> bool:
        voters = self.raft.voters
        return len(names.intersection(voters)) >= majority(len(voters))

    def put_off(self, sender: str, asked: PreVote) -> None:
        raise AssertionError("a campaign has no lease")

    def voted(self) -> None:
        """Abandon the campaign after voting for another replica."""
        self.raft.become_follower(leader=None)

    def loop_was_held(self) -> None:
        self.ticks_waited = 0

    def leader_crashed(self, leader: str) -> None:
        """Ignore the crash, because this replica is already campaigning."""

    def step(self, sender: str, message: PeerMessage) -> None:
        match message:
            case AppendEntries() | Heartbeat() | InstallSnapshot():
                self.raft.become_follower(leader=sender).step(sender, message)
            case PreVoteReply() | RequestVoteReply():
                if sender not in self.raft.uncounted:
                    self.answered(sender, message)
            case (
                AppendEntriesReply()
                | HeartbeatReply()
                | Diverged()
                | Forgotten()
                | InstallSnapshotReply()
                | TimeoutNow()
            ):
                pass  # Left over from when this replica had another role.
            case PreVote() | RequestVote():
                raise AssertionError("votes are considered before the roles")
            case _:
                assert_never(message)

    def answered(self, sender: str, reply: PreVoteReply | RequestVoteReply) -> None:
        raise AssertionError("each campaign counts its own kind of votes")


class PreCandidate(_Campaign):
    """Asks every voter whether it would vote for this replica in the next term.

    The term is not incremented, so a partitioned replica does not disrupt the group
    when it rejoins. If this replica's election in the current term has timed out, late
    votes for that election still count.
    """

    def __init__(self, raft: Raft, undecided: Candidate | None) -> None:
        super().__init__(raft)
        self._undecided = undecided
        self.granted.add(raft.name)
        self._ask()

    def _ask(self) -> None:
        raft = self.raft
        asked = PreVote(raft.term + 1, raft.log.last_index, raft.log.last_term)
        for voter in raft.others:
            raft.send(voter, asked)

    def tick(self) -> None:
        """Repeat the pre-vote at an interval that depends on rank, to avoid ties."""
        self.ticks_waited += 1
        if self.ticks_waited >= self.raft.preference.pre_vote_ticks():
            self.ticks_waited = 0
            self.granted = {self.raft.name}
            self._ask()

    def answered(self, sender: str, reply: PreVoteReply | RequestVoteReply) -> None:
        match reply:
            case PreVoteReply(granted=True) if reply.term == self.raft.term + 1:
                self.granted.add(sender)
                if self.has_majority:
                    self.raft.become_candidate(handed_over=False)
            case RequestVoteReply(granted=True) if self._undecided is not None:
                self._undecided.answered(sender, reply)
            case _:
                pass


class Candidate(_Campaign):
    """Requests votes in its term. Its own vote counts once it is synced to disk."""

    def __init__(self, raft: Raft, *, handed_over: bool) -> None:
        super().__init__(raft)
        self.refused: set[str] = set()
        self.ticks_allowed = raft.preference.election_ticks()
        log = raft.log
        asked = RequestVote(raft.term, log.last_index, log.last_term, handed_over)
        own = RequestVoteReply(raft.term, granted=True)
        raft.send_when_synced(raft.name, own)
        for voter in raft.others:
            raft.send_when_synced(voter, asked)

    def tick(self) -> None:
        """Start a new pre-vote when the election times out (3.4)."""
        self.ticks_waited += 1
        if self.ticks_waited >= self.ticks_allowed:
            self.raft.become_pre_candidate(undecided=self)

    def answered(self, sender: str, reply: PreVoteReply | RequestVoteReply) -> None:
        match reply:
            case RequestVoteReply(granted=True) if reply.term == self.raft.term:
                self.granted.add(sender)
                if self.has_majority:
                    self.raft.become_leader()
            case RequestVoteReply(granted=False) if reply.term == self.raft.term:
                self.refused.add(sender)
                if self._has_lost:
                    self._try_again_soon()
            case _:
                pass

    @property
    def _has_lost(self) -> bool:
        """Whether too few voters remain for this election to be won."""
        left = self.raft.connected - self.refused - self.granted
        # Count its own vote even if that is not synced yet.
        own = self.granted | {self.raft.name}
        return not self._are_majority(own | left)

    def _try_again_soon(self) -> None:
        """Shorten the election timeout after a split vote.

        The delay depends on rank, so the candidates do not collide again.
        """
        soon = self.ticks_waited + self.raft.preference.pre_vote_ticks()
        self.ticks_allowed = min(self.ticks_allowed, soon)
