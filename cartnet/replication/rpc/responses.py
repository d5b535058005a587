"""The responses of the calls that every replica serves to a backup."""

import msgspec


class CopyInfo(msgspec.Struct, frozen=True):
    """Describes a finished copy of a group's tables.

    :ivar index: the last log index that the copy includes.
    :ivar version: the format version of the tables.
    """

    index: int
    version: int
    digest: str
    parts: int


class CopyStatus(msgspec.Struct, frozen=True):
    """The state of a copy. ``taken`` is null until the copy is ready."""

    copy: str
    taken: CopyInfo | None


class CopyPart(msgspec.Struct, frozen=True):
    """One part of a :class:`~cartnet.replication.storage.snapshot.Snapshot`."""

    rows: msgspec.Raw


class LogPart(msgspec.Struct, frozen=True):
    """The commands of the committed entries after the index that a backup asked for.

    :ivar previous_term: the term of the entry at that index.
    :ivar last_term: the term of this part's last entry, or ``previous_term`` if the
        part is empty.
    :ivar end: the last applied index. A read up to it has every acknowledged write.
    :ivar term: the leader's term.
    :ivar group_id: the group's id, or null if it is still being formed.
    :ivar epoch: the epoch of the group's last restore or recovery, or 0.
    :ivar digest: the newest digest of the tables that the leader has recorded, or null.
    :ivar digest_index: the index at which the tables had that digest.
    """

    commands: list[msgspec.Raw]
    previous_term: int
    last_term: int
    end: int
    term: int
    group_id: str | None
    epoch: int
    digest: str | None
    digest_index: int
