"""Raft's centre: the term rule, the roles, and what the outside has to do.

The outside calls :meth:`Raft.tick`, :meth:`Raft.step`, :meth:`Raft.propose` and
:meth:`Raft.read`, and after each batch of those

1. calls :meth:`Raft.flush` and does what :meth:`Raft.take_output` says, at once:
   nothing in it promises what a crash could take back;
2. applies through :attr:`Raft.applicable_index`, as far as it can at once, and says so
   by :meth:`Raft.applied`;
3. unless a Ready is under way, takes :meth:`Raft.ready`, writes its hard state and
   entries, applies what is left, all in one transaction, then sends its messages, then
   calls :meth:`Raft.advance`, and looks for the next.

What arrives during the transaction fills the next Ready: that is the group commit.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from random import Random
from typing import Protocol

import msgspec

from cartnet.base.limits import AHEAD_CACHE_BYTES_MAX, AHEAD_ENTRIES_MAX
from cartnet.replication.raft.candidate import Candidate, PreCandidate
from cartnet.replication.raft.configurations import Rosters
from cartnet.replication.raft.digests import Digests
from cartnet.replication.raft.follower import Follower
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import (
    Admission,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    HardState,
    Heartbeat,
    HeartbeatReply,
    InstallSnapshot,
    InstallSnapshotReply,
    PeerMessage,
    PreVote,
    PreVoteReply,
    RequestVote,
    RequestVoteReply,
    Roster,
)
from cartnet.replication.raft.preference import HandOverPause, Preference
from cartnet.replication.raft.reads import ConfirmedRead
from cartnet.replication.raft.timing import Ticks
from cartnet.replication.raft.voting import consider_pre_vote, consider_vote, ignores

Addressed = tuple[str, PeerMessage]

NOBODY = "-"
"""A vote that nobody gets."""

NO_OP = msgspec.Raw(b"null")
"""A leader's first entry: it commits what earlier terms left (3.6.2)."""


class Role(Protocol):
    """What follower, pre-candidate, candidate and leader have in common."""

    leader: str | None

    @property
    def in_lease(self) -> bool: ...

    def tick(self) -> None: ...

    def step(self, sender: str, message: PeerMessage) -> None: ...

    def put_off(self, sender: str, asked: PreVote) -> None: ...

    def voted(self) -> None: ...

    def loop_was_held(self) -> None: ...

    def leader_crashed(self, leader: str) -> None: ...


class Output(msgspec.Struct):
    """What has come together for the outside, besides a Ready.

    :ivar messages: to be sent now.
    :ivar confirmed_reads: reads whose replica still led.
    :ivar fetches: ``(voter, first index)`` of entries to be read from disk.
    :ivar snapshots: voters that are to be sent the machine's tables.
    :ivar snapshot_replies: what they answered.
    :ivar snapshot_parts: parts of a snapshot that the leader sent.
    """

    messages: list[Addressed] = []
    confirmed_reads: list[ConfirmedRead] = []
    fetches: list[tuple[str, int]] = []
    snapshots: list[str] = []
    snapshot_replies: list[tuple[str, InstallSnapshotReply]] = []
    snapshot_parts: list[tuple[str, InstallSnapshot]] = []


class Ready(msgspec.Struct, frozen=True):
    """What is to be done in one transaction, and said after it.

    :ivar hard_state: to be written, None where it is as it was.
    :ivar entries: to be written, in place of any from the first one's index on.
    :ivar commit_index: entries through it may be applied.
    :ivar messages: to be sent once the transaction is synced.
    """

    hard_state: HardState | None
    entries: tuple[Entry, ...]
    commit_index: int
    messages: tuple[Addressed, ...]

    @property
    def must_sync(self) -> bool:
        """Whether its messages promise what it writes; applying alone promises
        nothing, the log has it."""
        return self.hard_state is not None or bool(self.entries)


class Raft:
    """One replica of one group.

    :ivar name: this replica's.
    :ivar rosters: who the members are; without any, the ``voters`` that it is given.
    :ivar voters: those of the latest roster, the most preferred first.
    :ivar others: all that it speaks with, voters or not: a leader sends them its log.
    :ivar regrouped: the latest or the applied roster may be another; the outside
        takes note before the next Ready, and resets it.
    :ivar admitted: whether it may vote, campaign and be counted; one with an empty
        file may have forgotten a vote.
    :ivar uncounted: the other voters of which the same is known: they are sent
        entries, but what they say makes no majority.
    :ivar connected: the other voters that messages reach.
    :ivar installing: a snapshot is taking the place of tables and log.
    :ivar commit_index: entries through it are committed.
    :ivar applied_index: entries through it are applied.
    :ivar written_index: entries through it have been in a Ready, and
    :ivar synced_index: those through this one are on this replica's disk.
    :ivar output: what the outside is to do next; it takes that.
    :ivar has_forgotten: the file lacks what it has acknowledged: it is an old copy.
    :ivar contradicted_at: the first committed entry that a leader has another one for,
        None without any: the files of a majority are older copies.
    :ivar digests: of the machine's tables, here and at the other voters.
    :ivar has_diverged: a majority's tables are others than this replica's.
    """

    def __init__(
        self,
        name: str,
        voters: tuple[str, ...],
        *,
        ticks: Ticks,
        random: Random,
        log: Log,
        hard_state: HardState,
        commit_index: int = 0,
        applied_index: int = 0,
        admitted: bool = True,
        lexical: bool = True,
        checked: bool = True,
        rosters: Rosters | None = None,
    ) -> None:
        assert log.base_index <= applied_index <= commit_index <= log.last_index
        assert hard_state.term >= log.last_term
        self.name = name
        self.rosters = rosters or Rosters(Roster(dict.fromkeys(voters, ""), (), 0, 0))
        self.regrouped = False
        self.voters = voters
        self.others = tuple(voter for voter in voters if voter != name)
        self.ticks = ticks
        self.preference = Preference(
            name, voters, ticks, random, lexical=lexical, checked=checked
        )
        self.hand_over_pause = HandOverPause(ticks)
        self.log = log
        self.term = hard_state.term
        self.vote = hard_state.vote
        self.commit_index = commit_index
        self.applied_index = applied_index
        self.synced_index = log.last_index
        self.admitted = admitted
        self.uncounted: set[str] = set()
        self.connected: set[str] = set()
        self.output = Output()
        self.has_forgotten = False
        self.has_diverged = False
        self.contradicted_at: int | None = None
        self.digests = Digests(name, voters)
        self.role: Role = Follower(self, None, self.preference.start_ticks())
        self._written_hard_state = self._synced_hard_state = hard_state
        self.written_index = log.last_index
        self.installing = False
        self._under_way: Ready | None = None
        self._ticks_writing = 0
        self._when_synced: list[Addressed] = []
        self.know(*self.rosters.latest.members)

    # --- what the outside tells -----------------------------------------------------

    def tick(self) -> None:
        """Let one tick pass."""
        self.hand_over_pause.tick()
        self._ticks_writing = self._ticks_writing + 1 if self.is_writing else 0
        # Time spent waiting for the disk does not count towards an election's timeout.
        if self.admitted and (self.leader is not None or self.vote_is_synced):
            self.role.tick()

    def loop_was_held(self) -> None:
        """Ticks are late, and messages may be waiting that belong before them."""
        self.role.loop_was_held()

    def admit(self, term: int = 0) -> None:
        """From now on this replica votes, campaigns and counts.

        :param term: that of the entry which admitted its file: what the former file
            voted in it is not known, so there is no vote left for it.
        """
        self.admitted = True
        if self.term <= term and self.vote is None:
            self.vote = NOBODY

    def know(self, *names: str) -> None:
        """Speak with these replicas, too."""
        for name in names:
            if name != self.name and name not in self.others:
                self.others += (name,)
                if isinstance(self.role, Leader):
                    self.role.forget(name)

    def drop(self, name: str) -> None:
        """Speak no more with a replica that is no member."""
        assert name not in self.rosters.latest.members
        self.others = tuple(other for other in self.others if other != name)
        if isinstance(self.role, Leader):
            self.role.forget(name)

    def count(self, voter: str, *, counts: bool) -> None:
        """Say whether ``voter`` has the file that the group knows."""
        if counts:
            self.uncounted.discard(voter)
        else:
            self.uncounted.add(voter)

    def has_new_file(self, voter: str) -> None:
        """What ``voter`` has acknowledged was in another file."""
        self.digests.forget(voter)
        if isinstance(self.role, Leader):
            self.role.forget(voter)

    def has_caught_up(self, voter: str) -> bool:
        """Whether ``voter`` holds all that is committed, as far as a leader knows."""
        return (
            isinstance(self.role, Leader)
            and self.role.progress[voter].streaming
            and self.role.progress[voter].match_index >= self.commit_index
        )

    def successor(self, among: Collection[str]) -> str | None:
        """Who of some voters should lead next: one that holds all that is committed,
        with checked tables if there is such a one. Leaders alone."""
        assert isinstance(self.role, Leader)
        progress = self.role.progress
        able = [v for v in self.voters if v in among and self.has_caught_up(v)]
        return min(able, key=lambda voter: not progress[voter].hears, default=None)

    def match_index(self, voter: str) -> int:
        """The last index that ``voter`` is known to hold, as far as a leader knows."""
        role = self.role
        return role.progress[voter].match_index if isinstance(role, Leader) else 0

    def awaits_snapshot(self, voter: str) -> bool:
        """Whether ``voter`` is to install the machine's tables, for all that a leader
        knows."""
        return (
            isinstance(self.role, Leader)
            and self.role.progress[voter].mode == "snapshot"
        )

    def peer_connected(self, voter: str) -> None:
        """Messages reach ``voter`` from now on; earlier ones may be lost."""
        self.connected.add(voter)
        if isinstance(self.role, Leader):
            self.role.connected(voter)

    def peer_disconnected(self, voter: str) -> None:
        self.connected.discard(voter)

    def leader_crashed(self, leader: str) -> None:
        """``leader`` closed its connection and does not lead where it listened.

        A hint: it ends this replica's own lease and nobody else's.
        """
        if self.admitted:
            self.role.leader_crashed(leader)

    def step(self, sender: str, message: PeerMessage) -> None:
        """Take a message of another replica, unless that was dropped since."""
        if sender in self.others:
            self._step(sender, message)

    def propose(self, commands: Sequence[msgspec.Raw]) -> int:
        """Append commands to the log; return the first one's index. Leaders alone."""
        assert isinstance(self.role, Leader)
        first = self.log.last_index + 1
        numbered = enumerate(commands, first)
        self.log.append(*[Entry(index, self.term, each) for index, each in numbered])
        own = AppendEntriesReply(self.term, match_index=self.log.last_index)
        self.send_when_synced(self.name, own)
        return first

    def change(self, command: Admission | Roster) -> None:
        """Append what changes who counts. Only where it :attr:`may_change`."""
        assert isinstance(self.role, Leader)
        assert self.may_change
        index = self.propose([msgspec.Raw(msgspec.json.encode(command))])
        self.role.changed_index = index
        if isinstance(command, Roster):
            assert command.index == index
            self.rosters.append(command)
            self.regroup()

    def read(self, ticket: int) -> None:
        """Ask whether this replica still leads; ``ticket`` comes back in the output's
        ``confirmed_reads``, or never if it does not. Leaders alone."""
        assert isinstance(self.role, Leader)
        self.role.reads.add(ticket)

    def hand_over(self, voter: str) -> None:
        """Make ``voter`` the leader, gracefully (3.10). Leaders alone."""
        assert isinstance(self.role, Leader)
        self.role.hand_over(voter)

    def fetched(self, voter: str, entries: Sequence[Entry]) -> None:
        """Give the entries that ``fetches`` of an output asked for."""
        if isinstance(self.role, Leader):
            self.role.fetched(voter, entries)

    def compact(self, through: int) -> None:
        """The entries up to ``through`` are applied, and gone from the disk (5.1)."""
        assert through <= self.applied_index
        self.log.compact(through)

    def send_snapshot_part(self, voter: str, part: InstallSnapshot) -> None:
        """Send a part of a snapshot, in the term in which it was asked for."""
        if self.digests.in_doubt:
            return
        if isinstance(self.role, Leader) and part.term == self.term:
            self.send(voter, part)

    def begins_install(self, last_index: int, last_term: int) -> bool:
        """A snapshot is there whole: say whether it is to be installed.

        It is not where the log has come to hold its last entry: what follows that may
        have been acknowledged, and must not go. While it is installed no entries are
        taken, since the log that they would follow on is being replaced.
        """
        if self.log.term(last_index) == last_term:
            self.commit_through(last_index)
        self.installing = last_index > self.commit_index
        return self.installing

    def install_refused(self) -> None:
        """The snapshot was not sound: tables and log are as they were."""
        assert self.installing
        self.installing = False

    def installed(
        self, leader: str, last_index: int, last_term: int, roster: Roster | None = None
    ) -> None:
        """The machine's tables are those of a snapshot; the log begins behind it."""
        assert self._under_way is None
        assert self.installing
        self.installing = False
        assert last_index > self.commit_index
        self.log.replace(last_index, last_term)
        self.rosters.replace(roster)
        self.regroup()
        self.commit_index = self.applied_index = last_index
        self.synced_index = self.written_index = last_index
        reply = AppendEntriesReply(self.term, match_index=last_index)
        self.send_when_synced(leader, reply)

    # --- what the outside asks ------------------------------------------------------

    @property
    def leader(self) -> str | None:
        """Whom this replica takes for its term's leader."""
        return self.role.leader

    @property
    def leads(self) -> bool:
        return type(self.role) is Leader

    @property
    def disk_stalls(self) -> bool:
        """Whether one transaction takes so long that another should lead (L3)."""
        return self._ticks_writing >= self.ticks.disk_stall

    @property
    def is_writing(self) -> bool:
        """Whether a Ready is under way."""
        return self._under_way is not None

    @property
    def vote_is_synced(self) -> bool:
        """Whether the current term and vote are on disk."""
        synced = self._synced_hard_state
        return synced.term == self.term and synced.vote == self.vote

    @property
    def may_serve(self) -> bool:
        """Whether it leads, has applied an entry of its own term (6.4), and nobody
        disputes its tables (S4)."""
        return (
            isinstance(self.role, Leader)
            and self.applied_index >= self.role.first_index
            and self.digests.dispute is None
        )

    @property
    def may_change(self) -> bool:
        """Whether it may change who counts: once the last change is committed, and an
        entry of its own term, which shuts out the changes of former leaders."""
        return (
            isinstance(self.role, Leader)
            and self.may_serve
            and self.applied_index >= self.role.changed_index
            and self.name in self.voters
            and not self.handing_over
        )

    @property
    def may_campaign(self) -> bool:
        """Whether it may stand: until its removal is committed it may be the only one
        whose log can win (4.2.2)."""
        committed = self.rosters.at(self.commit_index)
        return self.admitted and self.name in (*self.voters, *committed.voters)

    @property
    def applied_roster(self) -> Roster:
        return self.rosters.at(self.applied_index)

    @property
    def is_busy(self) -> bool:
        """Whether proposals had better gather: its own disk and the majority both
        have entries in hand."""
        return self._under_way is not None and self.commit_index < self.log.last_index

    @property
    def applicable_index(self) -> int:
        """The last entry that may be applied at once. What a majority has synced need
        not wait for this replica's disk (10.2.1), once that has been given the term."""
        has_term = self._written_hard_state.term == self.term
        last_index = self.synced_index
        if has_term and self.log.cache_bytes <= AHEAD_CACHE_BYTES_MAX:
            last_index += AHEAD_ENTRIES_MAX
        return min(self.commit_index, last_index)

    @property
    def handing_over(self) -> bool:
        """Whether proposals are to wait."""
        return type(self.role) is Leader and self.role.handing_over_to is not None

    def flush(self) -> None:
        """Turn what has come together into messages."""
        if isinstance(self.role, Leader):
            self.role.flush()

    def take_output(self) -> Output:
        """What is to be done now; the next one begins empty."""
        output, self.output = self.output, Output()
        return output

    def ready(self) -> Ready | None:
        """What is to be written, applied and then said; None where nothing is.

        One at a time: the next comes after :meth:`advance`.
        """
        if self._under_way is not None:
            return None
        hard_state = HardState(self.term, self.vote)
        changed = hard_state != self._written_hard_state
        unwritten = self.log.last_index - self.written_index
        applies = self.commit_index > self.applied_index
        if not (changed or unwritten or applies or self._when_synced):
            return None
        entries = self.log.slice(self.written_index + 1, unwritten, 2**63)
        assert entries is not None, "what is not written yet is in memory"
        self._under_way = Ready(
            hard_state if changed else None,
            entries,
            self.commit_index,
            tuple(self._when_synced),
        )
        self._written_hard_state = hard_state
        self.written_index = self.log.last_index
        self._when_synced = []
        return self._under_way

    def applied(self, index: int) -> None:
        """Entries through ``index`` are applied."""
        assert self.applied_index <= index <= self.commit_index
        self.applied_index = index

    def advance(self, applied_index: int) -> None:
        """The Ready under way is written, and applied through ``applied_index``."""
        ready = self._under_way
        assert ready is not None
        self._under_way = None
        self._ticks_writing = 0
        self._synced_hard_state = self._written_hard_state
        # What a leader has contradicted meanwhile is not among the written.
        self.synced_index = self.written_index
        self.regrouped |= self.applied_index < self.rosters.latest.index
        self.applied(applied_index)
        self.log.forget(min(applied_index, self.written_index))
        for receiver, message in ready.messages:
            if receiver == self.name:
                self._step(self.name, message)

    # --- what the roles use ---------------------------------------------------------

    def send(self, voter: str, message: PeerMessage) -> None:
        """Send at once: the message promises nothing that a crash could take back."""
        self.output.messages.append((voter, message))

    def send_when_synced(self, voter: str, message: PeerMessage) -> None:
        """Send after the transaction that holds what the message promises.

        A later acknowledgement of the same term stands for the earlier ones.
        """
        if isinstance(message, AppendEntriesReply) and self._when_synced:
            receiver, last = self._when_synced[-1]
            if (
                receiver == voter
                and isinstance(last, AppendEntriesReply)
                and last.term == message.term
                and last.match_index <= message.match_index
            ):
                self._when_synced.pop()
        self._when_synced.append((voter, message))

    def commit_through(self, index: int) -> None:
        assert index <= self.log.last_index
        self.commit_index = max(self.commit_index, index)

    def truncate_after(self, index: int) -> None:
        """Drop the entries after ``index``, which the leader has contradicted."""
        assert index >= self.commit_index, "a committed entry is never dropped"
        self.log.truncate_after(index)
        self.written_index = min(self.written_index, index)
        self.synced_index = min(self.synced_index, index)
        if index < self.rosters.latest.index:
            self.rosters.truncate_after(index)
            self.regroup()

    def regroup(self) -> None:
        """Go by the latest roster."""
        self.regrouped = True
        self.voters = self.preference.order = self.rosters.latest.voters
        self.digests.regroup(self.voters)
        self.know(*self.rosters.latest.members)

    def become_follower(self, leader: str | None) -> Follower:
        follower = Follower(self, leader, self.preference.election_ticks())
        self.role = follower
        return follower

    def become_pre_candidate(self, undecided: Candidate | None = None) -> None:
        """Ask whether an election could be won; alone in the group, it can.

        :param undecided: this term's election, if it has timed out.
        """
        campaign = PreCandidate(self, undecided)
        self.role = campaign
        if campaign.has_majority:
            self.become_candidate(handed_over=False)

    def become_candidate(self, *, handed_over: bool) -> None:
        """Stand for election in the next term."""
        assert self.admitted
        self.term += 1
        self.vote = self.name
        self.role = Candidate(self, handed_over=handed_over)

    def become_leader(self) -> None:
        """Lead this term, and begin it with an entry of its own."""
        assert self.vote == self.name
        self.role = Leader(self)
        self.propose([NO_OP])

    # --- the term rule --------------------------------------------------------------

    def _step(self, sender: str, message: PeerMessage) -> None:
        match message:
            case PreVote():
                consider_pre_vote(self, sender, message)
                return
            case RequestVote() if ignores(self, message):
                return
            case PreVoteReply(granted=True):
                pass  # Its term is the one that was asked for, not the voter's.
            case _ if message.term > self.term:
                self._raise_term(sender, message)
        if message.term < self.term:
            self._answer_old_term(sender, message)
        elif isinstance(message, RequestVote):
            consider_vote(self, sender, message)
        else:
            self.role.step(sender, message)

    def _raise_term(self, sender: str, message: PeerMessage) -> None:
        """A greater term makes everyone a follower in it (3.3)."""
        self.term = message.term
        self.vote = None
        leads = isinstance(message, AppendEntries | Heartbeat | InstallSnapshot)
        self.become_follower(leader=sender if leads else None)

    def _answer_old_term(self, sender: str, message: PeerMessage) -> None:
        """Tell a leader or candidate of an older term about this one (3.3)."""
        match message:
            case AppendEntries() | Heartbeat() | InstallSnapshot():
                self.send(sender, HeartbeatReply(self.term, round=0))
            case RequestVote():
                self.send(sender, RequestVoteReply(self.term, granted=False))
            case _:
                pass
