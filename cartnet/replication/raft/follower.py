"""The follower role: accepts a leader's entries, and campaigns if there is none."""

from __future__ import annotations

from typing import TYPE_CHECKING, assert_never

from cartnet.replication.raft.configurations import rosters_in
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
from cartnet.replication.raft.voting import consider_pre_vote

if TYPE_CHECKING:
    from cartnet.replication.raft.raft import Raft


class Follower:
    """The role in which every replica starts.

    :ivar leader: the current leader, or None if none is known.
    :ivar in_lease: whether a leader was heard from within the election timeout. If so,
        this replica grants no votes or pre-votes (leader stickiness, 4.2.3).
    """

    def __init__(self, raft: Raft, leader: str | None, ticks_allowed: int) -> None:
        self.raft = raft
        self.leader = leader
        self.ticks_waited = 0
        self.ticks_allowed = ticks_allowed
        self._put_off: dict[str, PreVote] = {}

    @property
    def in_lease(self) -> bool:
        return self.leader is not None and self.ticks_waited < self.raft.ticks.election

    def tick(self) -> None:
        self.ticks_waited += 1
        if self.ticks_waited >= self.ticks_allowed:
            self._campaign()

    def _campaign(self) -> None:
        self.leader = None
        self.ticks_waited = 0
        self.ticks_allowed = self.raft.preference.election_ticks()
        if self.raft.may_campaign:
            self.raft.become_pre_candidate()

    def put_off(self, sender: str, asked: PreVote) -> None:
        """Save a pre-vote that only the lease prevents, in case the leader crashed."""
        self._put_off[sender] = asked

    def voted(self) -> None:
        """Reset the election timer, to give the candidate time to win."""
        self._wait_again()

    def loop_was_held(self) -> None:
        """Extend the election timeout, because heartbeats may be waiting unread.

        The extension depends on rank, so that followers do not all campaign at once.
        """
        ticks = self.raft.ticks
        grace = 2 * ticks.heartbeat + self.raft.preference.rank() * ticks.rank
        self.ticks_waited = min(self.ticks_waited, self.ticks_allowed - grace)

    def leader_crashed(self, leader: str) -> None:
        """End the crashed leader's lease, and campaign after a short delay by rank."""
        if self.leader == leader:
            self.leader = None
            self.ticks_waited = 0
            self.ticks_allowed = self.raft.preference.crash_ticks(without=leader)
            # A replica that noticed the crash earlier has already asked. Answer it now,
            # because its next request would come after this replica has campaigned.
            for sender, asked in self._put_off.items():
                consider_pre_vote(self.raft, sender, asked)
            if self.ticks_allowed == 0:
                self._campaign()

    def step(self, sender: str, message: PeerMessage) -> None:
        match message:
            case AppendEntries():
                self._heard(sender)
                # Ignore entries during a snapshot installation. The leader resends
                # them.
                if not self.raft.installing:
                    self._append(sender, message)
            case Heartbeat():
                self._heard(sender)
                self.raft.digests.dispute = message.dispute
                if not self.raft.installing:
                    self.raft.commit_through(
                        min(message.commit_index, self.raft.log.last_index)
                    )
                self._answer(sender, message.round)
            case InstallSnapshot():
                self._heard(sender)
                self._consider_snapshot(sender, message)
            case Forgotten():
                self._heard(sender)
                if self.raft.log.lacks(message.index, message.entry_term):
                    self.raft.has_forgotten = True
            case Diverged():
                self._heard(sender)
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
                raise AssertionError("votes are considered before the roles")
            case _:
                assert_never(message)

    def _heard(self, leader: str) -> None:
        """Record a message from the current leader, and reset the election timer."""
        assert self.leader in (None, leader), "a term has one leader"
        if self.leader is None or self.ticks_waited:
            self.leader = leader
            self._wait_again()
        self._put_off.clear()

    def _wait_again(self) -> None:
        self.ticks_waited = 0
        self.ticks_allowed = self.raft.preference.election_ticks()

    def _answer(self, leader: str, round_: int) -> None:
        hears: tuple[str, ...] = ()
        if self.raft.preference.checked:
            hears = tuple(sorted(self.raft.connected))
        index = self.raft.digests.last_index
        digest = self.raft.digests.own(index) or ""
        reply = HeartbeatReply(self.raft.term, round_, hears, index, digest)
        self.raft.send(leader, reply)

    def _append(self, leader: str, sent: AppendEntries) -> None:
        raft, log = self.raft, self.raft.log
        # Compacted entries are committed, so they match every later leader's log.
        is_compacted = sent.previous_index < log.base_index
        if not is_compacted and log.term(sent.previous_index) != sent.previous_term:
            self._reject(leader, sent)
            return
        match_index = sent.previous_index + len(sent.entries)
        for at, entry in enumerate(sent.entries):
            assert entry.index == sent.previous_index + at + 1, "they follow each other"
            if entry.index <= log.last_index and log.holds(entry.index, entry.term):
                continue
            if entry.index <= raft.commit_index:
                raft.contradicted_at = entry.index
                return
            if entry.index <= log.last_index:
                raft.truncate_after(entry.index - 1)
            log.append(*sent.entries[at:])
            if sent.has_rosters:
                raft.rosters.append(*rosters_in(sent.entries[at:]))
                raft.regroup()
            break
        if match_index > log.base_index:
            raft.commit_through(min(sent.commit_index, match_index))
        if is_compacted:
            # Acknowledge all that both sides know to be committed, so the leader skips
            # it.
            known_index = min(sent.commit_index, raft.commit_index)
            match_index = max(match_index, known_index)
        self._matches(leader, match_index)

    def _matches(self, leader: str, match_index: int) -> None:
        reply = AppendEntriesReply(term=self.raft.term, match_index=match_index)
        self.raft.send_when_synced(leader, reply)

    def _consider_snapshot(self, leader: str, sent: InstallSnapshot) -> None:
        """Accept a snapshot part, unless the log already covers the snapshot."""
        raft = self.raft
        if raft.log.term(sent.last_index) == sent.last_term:
            raft.commit_through(sent.last_index)
        if sent.last_index <= raft.commit_index:
            self._matches(leader, raft.commit_index)
        else:
            raft.output.snapshot_parts.append((leader, sent))

    def _reject(self, leader: str, sent: AppendEntries) -> None:
        """Reject an append, with a hint that skips the whole conflicting term (3.5)."""
        raft, log = self.raft, self.raft.log
        conflict_term = log.term(sent.previous_index)
        if conflict_term is None:
            first, conflict_term = log.last_index + 1, 0
        else:
            first = log.first_index_of_run(sent.previous_index)
        reply = AppendEntriesReply(
            term=raft.term,
            rejected_index=sent.previous_index,
            conflict_index=max(first, raft.commit_index + 1),
            conflict_term=conflict_term,
        )
        raft.send(leader, reply)
