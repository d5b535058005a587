"""The Raft state machine of one replica, with an interface like etcd's.

The driver calls :meth:`Raft.tick`, :meth:`Raft.step`, :meth:`Raft.propose` and
:meth:`Raft.read`. After each batch of those calls, it does the following:

1. It calls :meth:`Raft.flush` and handles :meth:`Raft.take_output` at once. Nothing in
   the output depends on unsynced state.
2. It applies as many entries as it can without I/O, up to
   :attr:`Raft.applicable_index`, and calls :meth:`Raft.mark_applied`.
3. Unless a Ready is pending, it calls :meth:`Raft.ready`. In one transaction it writes
   the hard state and entries, and applies the remaining committed entries. Then it
   sends the Ready's messages, calls :meth:`Raft.advance`, and repeats.

Everything that arrives during the transaction goes into the next Ready, so that many
entries share one disk sync (group commit).
"""

from collections.abc import Collection, Sequence
from random import Random
from typing import Final, Protocol

import msgspec

from cartnet.base.limits import CACHE_BYTES_MAX
from cartnet.replication.raft.candidate import Candidate, PreCandidate
from cartnet.replication.raft.configurations import ConfigurationHistory
from cartnet.replication.raft.digests import DigestTracker
from cartnet.replication.raft.follower import Follower
from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.leader_preference import Preference, TransferBackoff
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import (
    Admission,
    AppendEntries,
    AppendEntriesReply,
    ClusterConfiguration,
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
)
from cartnet.replication.raft.reads import ConfirmedRead
from cartnet.replication.raft.timing import Ticks
from cartnet.replication.raft.votes import (
    handle_pre_vote,
    handle_vote,
    should_ignore_vote,
)

APPLY_AHEAD_ENTRIES_MAX: Final = 8_192
"""The most committed entries that a replica applies before its own disk has them."""

APPLY_AHEAD_CACHE_BYTES_MAX: Final = 2 * CACHE_BYTES_MAX
"""A replica may apply committed entries before they are on its own disk, but only while
its in-memory log is within this size.
"""


AddressedMessage = tuple[str, PeerMessage]

NOBODY = "-"
"""A placeholder vote, which keeps the replica from voting in the current term."""

NO_OP = msgspec.Raw(b"null")
"""A leader's first entry. Committing it commits the entries of earlier terms.

See the Raft dissertation, 3.6.2.
"""


class Role(Protocol):
    """The interface of the follower, pre-candidate, candidate and leader roles."""

    leader: str | None

    @property
    def in_lease(self) -> bool: ...

    def tick(self) -> None: ...

    def step(self, sender: str, message: PeerMessage) -> None: ...

    def defer_pre_vote(self, sender: str, request: PreVote) -> None: ...

    def on_vote_granted(self) -> None: ...

    def on_loop_stall(self, missed_ticks: int) -> None: ...

    def on_leader_crash(self, leader: str) -> None: ...


class Output(msgspec.Struct):
    """Work for the driver that does not have to wait for the disk.

    :ivar messages: the messages to send now.
    :ivar confirmed_reads: the reads for which a quorum has confirmed leadership.
    :ivar fetches: ``(voter, first index)`` of entries to read from disk.
    :ivar snapshots: the peers that need a snapshot.
    :ivar snapshot_replies: the peers' replies to snapshot parts.
    :ivar snapshot_parts: the snapshot parts received from the leader.
    """

    messages: list[AddressedMessage] = []
    confirmed_reads: list[ConfirmedRead] = []
    fetches: list[tuple[str, int]] = []
    snapshots: list[str] = []
    snapshot_replies: list[tuple[str, InstallSnapshotReply]] = []
    snapshot_parts: list[tuple[str, InstallSnapshot]] = []


class Ready(msgspec.Struct, frozen=True):
    """The state to write in one transaction, and the messages to send afterwards.

    :ivar hard_state: the new hard state, or None if it is unchanged.
    :ivar entries: the entries to write, replacing any from the first one's index on.
    :ivar commit_index: the index up to which entries may be applied.
    :ivar messages: the messages to send once the transaction is synced.
    """

    hard_state: HardState | None
    entries: tuple[Entry, ...]
    commit_index: int
    messages: tuple[AddressedMessage, ...]

    @property
    def must_sync(self) -> bool:
        """Whether the transaction must be synced before the messages are sent.

        A transaction that only applies entries needs no sync, because they can be
        replayed from the log.
        """
        return self.hard_state is not None or bool(self.entries)


class Raft:
    """The Raft state of one replica.

    :ivar name: this replica's name.
    :ivar configurations: the cluster configurations; by default just the given
        ``voters``.
    :ivar voters: the voters of the latest configuration, most preferred first.
    :ivar others: all known peers, including non-voters. A leader replicates to them
        all.
    :ivar configuration_changed: set when the latest or the applied configuration may
        have changed. The driver handles and clears it before the next Ready.
    :ivar admitted: whether this replica may vote, campaign and count towards a quorum.
        This is false for a replica with a new database, because it may have forgotten a
        vote that it cast.
    :ivar required_index: an index that a source outside the group shows to be
        committed. Until this replica hears from a leader, it helps to elect only a
        candidate whose log reaches that index. A group of old copies thus elects
        nobody.
    :ivar uncounted: the other voters that are not admitted. They receive entries, but
        do not count towards a quorum.
    :ivar connected: the peers with an open connection.
    :ivar installing: whether a snapshot is replacing the tables and the log.
    :ivar commit_index: the last committed index.
    :ivar applied_index: the last applied index.
    :ivar written_index: the last index that has been handed out in a Ready.
    :ivar synced_index: the last index that is on this replica's disk.
    :ivar output: pending work for the driver; see :meth:`take_output`.
    :ivar has_lost_entries: whether acknowledged entries are missing, which means that
        the database is an old copy.
    :ivar contradicted_at: the first committed index at which a leader sent a different
        entry, or None. This means that a majority was restored from old copies.
    :ivar digests: the table digests of this replica and the other voters.
    :ivar has_diverged: whether this replica's tables differ from the majority's.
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
        is_verified: bool = True,
        configurations: ConfigurationHistory | None = None,
        required_index: int = 0,
    ) -> None:
        assert log.base_index <= applied_index <= commit_index <= log.last_index
        assert hard_state.term >= log.last_term
        self.name = name
        self.configurations = configurations or ConfigurationHistory(
            ClusterConfiguration(dict.fromkeys(voters, ""), (), 0, 0)
        )
        self.configuration_changed = False
        self.voters = voters
        self.others = tuple(voter for voter in voters if voter != name)
        self.ticks = ticks
        self.preference = Preference(
            name, voters, ticks, random, lexical=lexical, is_verified=is_verified
        )
        self.transfer_backoff = TransferBackoff(ticks)
        self.log = log
        self.term = hard_state.term
        self.vote = hard_state.vote
        self.commit_index = commit_index
        self.applied_index = applied_index
        self.synced_index = log.last_index
        self.admitted = admitted
        self.required_index = required_index
        self.uncounted: set[str] = set()
        self.connected: set[str] = set()
        self.output = Output()
        self.has_lost_entries = False
        self.has_diverged = False
        self.contradicted_at: int | None = None
        self.digests = DigestTracker(name, voters)
        self.role: Role = Follower(self, None, self.preference.start_ticks())
        self._written_hard_state = self._synced_hard_state = hard_state
        self.written_index = log.last_index
        self.installing = False
        self._pending_ready: Ready | None = None
        self._ticks_writing = 0
        self._messages_after_sync: list[AddressedMessage] = []
        self.add_peers(*self.configurations.latest.members)

    # --- Inputs from the driver -----------------------------------------------------

    def tick(self) -> None:
        """Advance the logical clock by one tick."""
        self.transfer_backoff.tick()
        self._ticks_writing = self._ticks_writing + 1 if self.is_writing else 0
        # Time spent waiting for the disk does not count towards an election's timeout.
        if self.admitted and (self.leader is not None or self.vote_is_synced):
            self.role.tick()

    def on_loop_stall(self, missed_ticks: int) -> None:
        """Allow for an event loop stall, after which messages may be waiting unread.

        The missed ticks count towards a peer's silence, an election, the next heartbeat
        and the pause between leadership transfers. All other timers wait for work that
        a stall holds up, such as a disk write, so they advance only while the process
        runs.
        """
        self.transfer_backoff.tick(missed_ticks)
        self.role.on_loop_stall(missed_ticks)

    def admit(self, term: int = 0) -> None:
        """Allow this replica to vote, campaign and count towards a quorum.

        :param term: the term of the log entry that registered this replica's new
            database. The replica may have voted in that term before it lost its old
            database, so it must not vote in that term again.
        """
        self.admitted = True
        if self.term <= term and self.vote is None:
            self.vote = NOBODY

    def add_peers(self, *names: str) -> None:
        """Start exchanging messages with the named replicas."""
        for name in names:
            if name != self.name and name not in self.others:
                self.others += (name,)
                if isinstance(self.role, Leader):
                    self.role.reset_progress(name)

    def remove_peer(self, name: str) -> None:
        """Stop exchanging messages with a replica that is not a member."""
        assert name not in self.configurations.latest.members
        self.others = tuple(other for other in self.others if other != name)
        if isinstance(self.role, Leader):
            self.role.reset_progress(name)

    def set_counted(self, voter: str, *, counts: bool) -> None:
        """Set whether ``voter`` counts towards a quorum.

        It counts once its database is registered with the group.
        """
        if counts:
            self.uncounted.discard(voter)
        else:
            self.uncounted.add(voter)

    def on_storage_replaced(self, voter: str) -> None:
        """Forget ``voter``'s progress and digests after its database is replaced."""
        self.digests.forget(voter)
        if isinstance(self.role, Leader):
            self.role.reset_progress(voter)

    def has_caught_up(self, voter: str) -> bool:
        """Return whether this replica leads and ``voter`` has all committed entries."""
        return (
            isinstance(self.role, Leader)
            and self.role.progress[voter].streaming
            and self.role.progress[voter].match_index >= self.commit_index
        )

    def successor(self, among: Collection[str]) -> str | None:
        """Choose the next leader from the given voters. Only a leader may call this.

        The successor must have all committed entries. Voters whose database has been
        checked for damage are preferred.
        """
        assert isinstance(self.role, Leader)
        progress = self.role.progress
        candidates = [v for v in self.voters if v in among and self.has_caught_up(v)]
        return min(
            candidates,
            key=lambda voter: not progress[voter].reachable_peers,
            default=None,
        )

    def match_index(self, voter: str) -> int:
        """Return ``voter``'s match index, or 0 if this replica is not the leader."""
        role = self.role
        return role.progress[voter].match_index if isinstance(role, Leader) else 0

    def awaits_snapshot(self, voter: str) -> bool:
        """Return whether this replica leads and is sending ``voter`` a snapshot."""
        return (
            isinstance(self.role, Leader)
            and self.role.progress[voter].mode == "snapshot"
        )

    def peer_connected(self, voter: str) -> None:
        """Record a new connection to ``voter``. Earlier messages may have been lost."""
        self.connected.add(voter)
        if isinstance(self.role, Leader):
            self.role.on_peer_connected(voter)

    def peer_disconnected(self, voter: str) -> None:
        self.connected.discard(voter)
        if isinstance(self.role, Leader):
            self.role.stop_deferring()

    def on_leader_crash(self, leader: str) -> None:
        """Handle a hint that ``leader`` has crashed.

        The hint comes when the connection to the leader has closed and no leader
        answers at its address. Only this replica stops following that leader. Other
        replicas decide for themselves.
        """
        if self.admitted:
            self.role.on_leader_crash(leader)

    def step(self, sender: str, message: PeerMessage) -> None:
        """Process a peer's message, unless that peer has been removed."""
        if sender in self.others:
            self._step(sender, message)

    def propose(self, commands: Sequence[msgspec.Raw]) -> int:
        """Append commands and return the first index. Only a leader may call this."""
        assert isinstance(self.role, Leader)
        first = self.log.last_index + 1
        numbered = enumerate(commands, first)
        self.log.append(*[Entry(index, self.term, each) for index, each in numbered])
        own = AppendEntriesReply(self.term, match_index=self.log.last_index)
        self.send_when_synced(self.name, own)
        return first

    def propose_change(self, command: Admission | ClusterConfiguration) -> None:
        """Append a membership change, or the registration of a new database.

        :attr:`may_change` must be true.
        """
        assert isinstance(self.role, Leader)
        assert self.may_change
        index = self.propose([msgspec.Raw(msgspec.json.encode(command))])
        self.role.changed_index = index
        self.role.stop_deferring()
        if isinstance(command, ClusterConfiguration):
            assert command.index == index
            self.configurations.append(command)
            self.switch_configuration()

    def read(self, ticket: int) -> None:
        """Start a linearizable read. Only a leader may call this.

        ``ticket`` appears in the output's ``confirmed_reads`` once a quorum confirms
        the leadership, and never otherwise.
        """
        assert isinstance(self.role, Leader)
        self.role.reads.add(ticket)

    def transfer_leadership(self, voter: str) -> None:
        """Transfer leadership to ``voter`` (Raft dissertation, 3.10). Only a leader may
        call this.
        """
        assert isinstance(self.role, Leader)
        self.role.transfer_leadership(voter)

    def on_entries_fetched(self, voter: str, entries: Sequence[Entry]) -> None:
        """Pass in the log entries that Raft asked the driver to read from disk."""
        if isinstance(self.role, Leader):
            self.role.on_entries_fetched(voter, entries)

    def compact(self, through: int) -> None:
        """Record that entries up to ``through`` were deleted from disk.

        See the Raft dissertation, 5.1.
        """
        assert through <= self.applied_index
        self.log.compact(through)

    def send_snapshot_part(self, voter: str, part: InstallSnapshot) -> None:
        """Send a snapshot part, unless the term has changed or state digests differ."""
        if self.digests.in_doubt:
            return
        if isinstance(self.role, Leader) and part.term == self.term:
            self.send(voter, part)

    def begin_install(self, last_index: int, last_term: int) -> bool:
        """Return whether to install a fully received snapshot, and begin if so.

        The snapshot is skipped if the log now contains the snapshot's last entry,
        because later entries may have been acknowledged and must be kept. During an
        installation no entries are accepted, since the log is being replaced.
        """
        if self.log.term(last_index) == last_term:
            self.commit_through(last_index)
        self.installing = last_index > self.commit_index
        return self.installing

    def abort_install(self) -> None:
        """Cancel the installation of an invalid snapshot. Nothing was changed."""
        assert self.installing
        self.installing = False

    def finish_install(
        self,
        leader: str,
        last_index: int,
        last_term: int,
        configuration: ClusterConfiguration | None = None,
    ) -> None:
        """Record that a snapshot was installed, and continue the log after it."""
        assert self._pending_ready is None
        assert self.installing
        self.installing = False
        assert last_index > self.commit_index
        self.log.replace(last_index, last_term)
        self.configurations.replace(configuration)
        self.switch_configuration()
        self.commit_index = self.applied_index = last_index
        self.synced_index = self.written_index = last_index
        reply = AppendEntriesReply(self.term, match_index=last_index)
        self.send_when_synced(leader, reply)

    # --- State and outputs for the driver -------------------------------------------

    @property
    def leader(self) -> str | None:
        """The leader of the current term, if this replica knows it."""
        return self.role.leader

    @property
    def is_leader(self) -> bool:
        return type(self.role) is Leader

    @property
    def is_disk_stalled(self) -> bool:
        """Whether a disk write is so slow that another replica should become leader."""
        return self._ticks_writing >= self.ticks.disk_stall

    @property
    def is_writing(self) -> bool:
        """Whether a disk write from :meth:`ready` is still awaiting :meth:`advance`."""
        return self._pending_ready is not None

    @property
    def vote_is_synced(self) -> bool:
        """Whether the current term and vote are on disk."""
        synced = self._synced_hard_state
        return synced.term == self.term and synced.vote == self.vote

    @property
    def may_serve(self) -> bool:
        """Whether this replica may serve requests.

        It must be the leader, and have applied an entry of its own term (Raft
        dissertation, 6.4). The group must also have no unresolved mismatch of state
        digests (guarantee S4).
        """
        return (
            isinstance(self.role, Leader)
            and self.applied_index >= self.role.first_index
            and self.digests.dispute is None
        )

    @property
    def may_change(self) -> bool:
        """Whether this replica may propose a membership change or register a database.

        The previous such change must be applied. An entry of this term must be applied
        too, which rules out uncommitted changes of former leaders.
        """
        return (
            isinstance(self.role, Leader)
            and self.may_serve
            and self.applied_index >= self.role.changed_index
            and self.name in self.voters
            and not self.is_transferring
        )

    @property
    def may_campaign(self) -> bool:
        """Whether this replica may start an election.

        It must be an admitted voter whose log reaches ``required_index``. A removed
        replica may still campaign until its removal is committed, because its log may
        be the only one that can win (Raft dissertation, 4.2.2).
        """
        committed = self.configurations.at(self.commit_index)
        return (
            self.admitted
            and self.name in (*self.voters, *committed.voters)
            and self.log.last_index >= self.required_index
        )

    @property
    def applied_configuration(self) -> ClusterConfiguration:
        return self.configurations.at(self.applied_index)

    @property
    def deferred_after(self) -> int | None:
        """The index after which a leader is delaying entries to followers, or None."""
        if not isinstance(self.role, Leader):
            return None
        followers = self.role.progress.values()
        unsent = [each.next_index for each in followers if each.ticks_deferred]
        return min(unsent) - 1 if unsent else None

    @property
    def is_busy(self) -> bool:
        """Whether both a disk write and a commit are pending.

        New proposals are batched meanwhile.
        """
        return (
            self._pending_ready is not None and self.commit_index < self.log.last_index
        )

    @property
    def applicable_index(self) -> int:
        """The last log index that may be applied now.

        A committed entry may be applied before it is on this replica's own disk (Raft
        dissertation, 10.2.1), provided that the current term has already been passed to
        storage.
        """
        has_term = self._written_hard_state.term == self.term
        last_index = self.synced_index
        if has_term and self.log.cache_bytes <= APPLY_AHEAD_CACHE_BYTES_MAX:
            last_index += APPLY_AHEAD_ENTRIES_MAX
        return min(self.commit_index, last_index)

    @property
    def is_transferring(self) -> bool:
        """Whether a leadership transfer is in progress, during which proposals wait."""
        return type(self.role) is Leader and self.role.transferee is not None

    def flush(self) -> None:
        """Turn accumulated proposals, commits and reads into messages."""
        if isinstance(self.role, Leader):
            self.role.flush()

    def take_output(self) -> Output:
        """Return the pending output and clear it."""
        output, self.output = self.output, Output()
        return output

    def ready(self) -> Ready | None:
        """Return the next state to write, or None if there is none.

        Only one Ready is pending at a time. Call :meth:`advance` before the next.
        """
        if self._pending_ready is not None:
            return None
        hard_state = HardState(self.term, self.vote)
        changed = hard_state != self._written_hard_state
        unwritten = self.log.last_index - self.written_index
        applies = self.commit_index > self.applied_index
        if not (changed or unwritten or applies or self._messages_after_sync):
            return None
        entries = self.log.slice(self.written_index + 1, unwritten, 2**63)
        assert entries is not None, "unwritten entries are always cached"
        self._pending_ready = Ready(
            hard_state if changed else None,
            entries,
            self.commit_index,
            tuple(self._messages_after_sync),
        )
        self._written_hard_state = hard_state
        self.written_index = self.log.last_index
        self._messages_after_sync = []
        return self._pending_ready

    def mark_applied(self, index: int) -> None:
        """Record that the entries up to ``index`` are applied."""
        assert self.applied_index <= index <= self.commit_index
        self.applied_index = index

    def advance(self, applied_index: int) -> None:
        """Record that the last :class:`Ready` has been written.

        :param applied_index: the index of the last entry that is now applied.
        """
        ready = self._pending_ready
        assert ready is not None
        self._pending_ready = None
        self._ticks_writing = 0
        self._synced_hard_state = self._written_hard_state
        # A truncation during the write has already lowered written_index.
        self.synced_index = self.written_index
        self.configuration_changed |= (
            self.applied_index < self.configurations.latest.index
        )
        self.mark_applied(applied_index)
        self.log.evict(min(applied_index, self.written_index))
        for receiver, message in ready.messages:
            if receiver == self.name:
                self._step(self.name, message)

    # --- Used by the roles ----------------------------------------------------------

    def send(self, voter: str, message: PeerMessage) -> None:
        """Send a message that does not depend on unsynced state."""
        self.output.messages.append((voter, message))

    def send_when_synced(self, voter: str, message: PeerMessage) -> None:
        """Send a message once the next disk write has been synced.

        A new acknowledgement replaces a queued one for the same term and receiver.
        """
        if isinstance(message, AppendEntriesReply) and self._messages_after_sync:
            receiver, last = self._messages_after_sync[-1]
            if (
                receiver == voter
                and isinstance(last, AppendEntriesReply)
                and last.term == message.term
                and last.match_index <= message.match_index
            ):
                self._messages_after_sync.pop()
        self._messages_after_sync.append((voter, message))

    def commit_through(self, index: int) -> None:
        assert index <= self.log.last_index
        self.commit_index = max(self.commit_index, index)

    def truncate_after(self, index: int) -> None:
        """Drop the entries after ``index``, which conflict with the leader's."""
        assert index >= self.commit_index, "a committed entry is never dropped"
        self.log.truncate_after(index)
        self.written_index = min(self.written_index, index)
        self.synced_index = min(self.synced_index, index)
        if index < self.configurations.latest.index:
            self.configurations.truncate_after(index)
            self.switch_configuration()

    def switch_configuration(self) -> None:
        """Switch to the latest cluster configuration."""
        self.configuration_changed = True
        self.voters = self.preference.order = self.configurations.latest.voters
        self.digests.set_voters(self.voters)
        self.add_peers(*self.configurations.latest.members)

    def become_follower(self, leader: str | None) -> Follower:
        follower = Follower(self, leader, self.preference.election_ticks())
        self.role = follower
        return follower

    def become_pre_candidate(self, undecided: Candidate | None = None) -> None:
        """Start a pre-vote, which succeeds at once in a group of one.

        :param undecided: the current term's election, if it has timed out.
        """
        campaign = PreCandidate(self, undecided)
        self.role = campaign
        if campaign.has_majority:
            self.become_candidate(handed_over=False)

    def become_candidate(self, *, handed_over: bool) -> None:
        """Start an election in the next term."""
        assert self.admitted
        self.term += 1
        self.vote = self.name
        self.role = Candidate(self, handed_over=handed_over)

    def become_leader(self) -> None:
        """Become the leader, and append this term's no-op entry."""
        assert self.vote == self.name
        self.role = Leader(self)
        self.propose([NO_OP])

    # --- Term handling --------------------------------------------------------------

    def _step(self, sender: str, message: PeerMessage) -> None:
        match message:
            case PreVote():
                handle_pre_vote(self, sender, message)
                return
            case RequestVote() if should_ignore_vote(self, message):
                return
            case PreVoteReply(granted=True):
                pass  # This carries the requested term, not the voter's.
            case _ if message.term > self.term:
                self._raise_term(sender, message)
        if message.term < self.term:
            self._reply_to_stale_term(sender, message)
        elif isinstance(message, RequestVote):
            handle_vote(self, sender, message)
        else:
            self.role.step(sender, message)

    def _raise_term(self, sender: str, message: PeerMessage) -> None:
        """Adopt a higher term and become a follower (Raft dissertation, 3.3)."""
        self.term = message.term
        self.vote = None
        leads = isinstance(message, AppendEntries | Heartbeat | InstallSnapshot)
        self.become_follower(leader=sender if leads else None)

    def _reply_to_stale_term(self, sender: str, message: PeerMessage) -> None:
        """Send the current term to a leader or candidate of an older one.

        See the Raft dissertation, 3.3.
        """
        match message:
            case AppendEntries() | Heartbeat() | InstallSnapshot():
                self.send(sender, HeartbeatReply(self.term, round=0))
            case RequestVote():
                self.send(sender, RequestVoteReply(self.term, granted=False))
            case _:
                pass
