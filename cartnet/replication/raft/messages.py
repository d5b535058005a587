"""The messages between the replicas of a group, and the records in their logs.

Names and section numbers follow the Raft dissertation (Ongaro, 2014).
"""

import msgspec

from cartnet.base import versions


class Incarnation(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Identifies one period in which a replica ran, from its start to its stop.

    :ivar file: the random id of the replica's database file.
    :ivar starts: the number of starts on this database, including this one.
    :ivar incarnation: a random id chosen at this start.
    """

    file: str
    starts: int
    incarnation: str

    def precedes(self, other: Incarnation) -> bool:
        """Return whether this incarnation has an older copy of ``other``'s database.

        A replica's start count is synced to disk before peers learn of it. A lower or
        repeated count therefore means that the database file was rolled back.
        """
        return self.file == other.file and (
            self.starts < other.starts
            or (self.starts == other.starts and self.incarnation != other.incarnation)
        )


class Entry(
    msgspec.Struct,
    frozen=True,
    array_like=True,
    forbid_unknown_fields=True,
    gc=False,
):
    """One entry of the replicated log.

    :ivar index: its position, starting at 1.
    :ivar term: the term in which a leader created it.
    :ivar command: the JSON command. ``null`` is a no-op, such as a leader's first entry
        in its term, and is not passed to the state machine (Raft dissertation, 3.6.2,
        6.4).
    """

    index: int
    term: int
    command: msgspec.Raw


class Admission(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A log command that registers a replica's new database with the group.

    A replica that loses its database also loses its votes and acknowledgements. It
    counts towards a quorum again only after a majority of the other replicas commits
    this entry.

    :ivar admit: the replica's name.
    :ivar file: the random id of the new database file.
    """

    admit: str
    file: str


class Upgrade(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """A log command that migrates the group to a newer format version.

    See :mod:`cartnet.replication.replica.version_upgrade` for when a leader proposes
    it. A duplicate from another leader has no effect.

    :ivar required: whether the group's clients must support the version too.
    """

    upgrade: int
    required: bool = False


class ClusterConfiguration(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The group's members. It takes effect as soon as it is in a log.

    See the Raft dissertation, 4.1.

    :ivar members: the address of each voter and learner, by name; empty if unknown.
    :ivar learners: the members that receive the log but do not vote.
    :ivar places: the number of replica names ever assigned. Names are never reused.
    :ivar index: the index of this entry; 0 for the initial members, which no entry
        records.
    """

    members: dict[str, str]
    learners: tuple[str, ...]
    places: int
    index: int

    @property
    def voters(self) -> tuple[str, ...]:
        """The voters in order of preference as the leader.

        They are sorted by address. Voters whose address is unknown come last.
        """
        addresses = self.members
        voters = (name for name in addresses if name not in self.learners)
        return tuple(
            sorted(voters, key=lambda name: (not addresses[name], addresses[name]))
        )


GroupCommand = Admission | Upgrade | ClusterConfiguration
"""A log command that changes the Raft group itself, not the application's state. It is
encoded as a JSON object, whereas other commands are JSON arrays.
"""

_decode_admission = msgspec.json.Decoder(Admission).decode
_decode_configuration = msgspec.json.Decoder(ClusterConfiguration).decode
_decode_upgrade = msgspec.json.Decoder(Upgrade).decode


def decode_group_command(command: bytes) -> GroupCommand | None:
    """Decode a :data:`GroupCommand`, or return None for any other command."""
    if not command.startswith(b"{"):
        return None
    if command.startswith(b'{"upgrade"'):
        return _decode_upgrade(command)
    if command.startswith(b'{"members"'):
        return _decode_configuration(command)
    return _decode_admission(command)


class HardState(msgspec.Struct, frozen=True):
    """The term and vote, which are synced before messages rely on them.

    See the Raft dissertation, 3.8.
    """

    term: int = 0
    vote: str | None = None


class Message(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    tag_field="type",
    omit_defaults=True,
):
    """The base class of peer messages. The connection identifies the sender."""

    term: int


class PreVote(Message, frozen=True, forbid_unknown_fields=True, tag="pre_vote"):
    """Asks whether the receiver would grant its vote in ``term``.

    See the Raft dissertation, 9.6.
    """

    last_index: int
    last_term: int


class PreVoteReply(
    Message, frozen=True, forbid_unknown_fields=True, tag="pre_vote_reply"
):
    """The reply to a :class:`PreVote`.

    ``term`` is the requested term if the pre-vote is granted, and otherwise the voter's
    own term.
    """

    granted: bool


class RequestVote(Message, frozen=True, forbid_unknown_fields=True, tag="request_vote"):
    """Requests a vote (Raft dissertation, 3.4).

    :ivar handed_over: whether this is a leadership transfer, which overrides the
        voter's lease (Raft dissertation, 4.2.3).
    """

    last_index: int
    last_term: int
    handed_over: bool = False


class RequestVoteReply(
    Message, frozen=True, forbid_unknown_fields=True, tag="request_vote_reply"
):
    granted: bool


class AppendEntries(
    Message, frozen=True, forbid_unknown_fields=True, tag="append_entries"
):
    """Replicates entries to a follower (Raft dissertation, 3.5).

    :ivar has_rosters: whether the leader's log has a cluster configuration after
        ``previous_index``. The follower scans the entries for one only if this is set.
    """

    previous_index: int
    previous_term: int
    commit_index: int
    entries: tuple[Entry, ...] = ()
    has_rosters: bool = False


class AppendEntriesReply(
    Message, frozen=True, forbid_unknown_fields=True, tag="append_entries_reply"
):
    """Acknowledges or rejects an :class:`AppendEntries` (Raft dissertation, 3.5).

    :ivar match_index: the index up to which the follower's synced log matches the
        leader's.
    :ivar rejected_index: the ``previous_index`` of a rejected append, or None.
    :ivar conflict_index: after a rejection, the next index for the leader to try.
    :ivar conflict_term: the follower's term at the rejected index, or 0 if it has none.
    """

    match_index: int = 0
    rejected_index: int | None = None
    conflict_index: int = 0
    conflict_term: int = 0


class Dispute(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A mismatch between the replicas' state digests at log index ``index``.

    No digest is known to have a majority (guarantee S4).

    :ivar digests: the known digests, by voter.
    """

    index: int
    digests: dict[str, str]


class Heartbeat(Message, frozen=True, forbid_unknown_fields=True, tag="heartbeat"):
    """Maintains leadership and confirms reads (Raft dissertation, 6.4).

    :ivar round: a sequence number, which replies echo so that reads can count them.
    :ivar dispute: the dispute that stops the group from serving, or None.
    :ivar clock_ms: the leader's estimate of Unix time in milliseconds, or 0 if unset.
        The replica fills it in.
    """

    commit_index: int
    round: int
    dispute: Dispute | None = None
    clock_ms: int = 0


class HeartbeatReply(
    Message, frozen=True, forbid_unknown_fields=True, tag="heartbeat_reply"
):
    """Acknowledges a :class:`Heartbeat`.

    :ivar hears: the peers that the sender is connected to. It is empty while the
        sender's tables are unverified, so that the sender is not chosen as the next
        leader.
    :ivar digest_index: the latest index with a recorded digest, or 0.
    :ivar digest: the digest of the sender's tables at that index.
    :ivar clock_ms: the sender's clock in Unix milliseconds, or 0 if unset.
    """

    round: int
    hears: tuple[str, ...] = ()
    digest_index: int = 0
    digest: str = ""
    clock_ms: int = 0


class TimeoutNow(Message, frozen=True, forbid_unknown_fields=True, tag="timeout_now"):
    """Tells the target of a leadership transfer to start an election at once.

    See the Raft dissertation, 3.10.
    """


class LostEntryNotice(
    Message, frozen=True, forbid_unknown_fields=True, tag="forgotten"
):
    """Tells a follower that it lacks an entry that it once acknowledged.

    The follower's database must be an old copy, and may have lost votes too. The
    follower therefore discards the database and rebuilds it from its peers.
    """

    index: int
    entry_term: int


class DivergenceNotice(
    Message, frozen=True, forbid_unknown_fields=True, tag="diverged"
):
    """Tells a replica the majority's state digest, so it can rebuild if diverged."""

    index: int
    digest: str


class InstallSnapshot(
    Message, frozen=True, forbid_unknown_fields=True, tag="install_snapshot"
):
    """One part of a snapshot of the tables at ``last_index`` (Raft dissertation, 5.2).

    :ivar part: the part's number, from 0. Each is sent after the previous one is
        stored.
    :ivar rows: ``[[table, [row, ...]], ...]``.
    :ivar done: whether this is the last part.
    :ivar founders: the registered database ids, by replica name.
    :ivar digest: the digest of the complete tables.
    :ivar version: the tables' format version.
    :ivar roster: the cluster configuration at ``last_index``, or None if none was
        logged.
    """

    last_index: int
    last_term: int
    part: int
    rows: msgspec.Raw
    done: bool = False
    founders: dict[str, str] = {}
    digest: str = ""
    version: int = versions.FIRST
    roster: ClusterConfiguration | None = None


class InstallSnapshotReply(
    Message, frozen=True, forbid_unknown_fields=True, tag="install_snapshot_reply"
):
    """Requests ``next_part`` of the snapshot at ``last_index``."""

    last_index: int
    next_part: int


PeerMessage = (
    PreVote
    | PreVoteReply
    | RequestVote
    | RequestVoteReply
    | AppendEntries
    | AppendEntriesReply
    | Heartbeat
    | HeartbeatReply
    | TimeoutNow
    | LostEntryNotice
    | DivergenceNotice
    | InstallSnapshot
    | InstallSnapshotReply
)
