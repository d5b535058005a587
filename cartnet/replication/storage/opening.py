"""Prepares a database when it is opened, and reads the state that it holds."""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.base.limits import CACHE_BYTES_MAX, CACHE_ENTRIES_MAX
from cartnet.replication.objects import group
from cartnet.replication.raft.messages import (
    ClusterConfiguration,
    Entry,
    HardState,
    Incarnation,
)
from cartnet.replication.storage import incoming_snapshot, journal, owner, schema
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.owner import Owner
from cartnet.replication.storage.recovery import last_recovery, read_configurations
from cartnet.replication.storage.set_aside import Recovery
from cartnet.replication.storage.transaction import WriterState


@dataclass(frozen=True)
class RecoveredState:
    """The state that a database held when it was opened.

    :ivar base_index: the last compacted index.
    :ivar term_runs: ``(first index, term)`` for each term in the log.
    :ivar tail: the most recent entries that fit in the cache, oldest first.
    :ivar commit_index: an index known to be committed; at least ``applied_index``.
    :ivar file_id: the random database id, chosen when the database was created.
    :ivar starts: how often a replica has started with this database, including now.
    :ivar incarnations: the last known incarnation of each other member.
    :ivar founders: the registered database ids by replica; empty before the bootstrap.
    :ivar group_id: the group's original id; None until its first command is applied.
    :ivar version: the format version of the state tables.
    :ivar configurations: the applied cluster configuration, if any, and later ones.
    :ivar epoch: the epoch of the last restore or recovery, or 0.
    """

    hard_state: HardState
    last_index: int
    term_runs: tuple[tuple[int, int], ...]
    tail: tuple[Entry, ...]
    commit_index: int
    applied_index: int
    file_id: str
    founders: dict[str, str]
    group_id: str | None
    base_index: int = 0
    base_term: int = 0
    starts: int = 1
    incarnations: dict[str, Incarnation] = field(default_factory=dict)
    version: int = versions.FIRST
    configurations: tuple[ClusterConfiguration, ...] = ()
    epoch: int = 0
    recovery: Recovery | None = None


def create_or_check(
    cursor: Cursor, path: Path, expected: Owner, token_bytes: Callable[[int], bytes]
) -> None:
    """Create the storage layer's own tables, or check and update the existing ones.

    :raises StartError: if the database has another owner or foreign tables.
    """
    if owner.is_fresh(cursor):
        owner.create(cursor, expected, token_bytes)
        journal.create(cursor)
        incoming_snapshot.create(cursor)
    else:
        owner.check(cursor, expected, str(path))
        schema.check(cursor)
        schema.reject_additions(cursor, str(path))
        owner.renew(cursor, expected)
        incoming_snapshot.discard_staged(cursor)


def recover_state(writer: WriterState, path: Path) -> RecoveredState:
    """Count this start, initialise ``writer``, and return what the database holds.

    :raises Damaged: if the log and the hard state contradict each other.
    """
    cursor, tables = writer.cursor, writer.tables
    state = journal.state(cursor)
    writer.applied_index = state.applied_index
    writer.version = group.version(tables)
    writer.minimum_version = group.minimum_version(tables)
    starts = owner.count_start(cursor)
    meta = owner.read(cursor)
    base_index, base_term = journal.base(cursor)
    last_index, last_term = journal.last(cursor)
    term_runs = journal.term_runs(cursor)
    commit_index = max(state.commit_index, state.applied_index)
    if last_index < commit_index:
        raise Damaged(f"{path}: committed entries are missing from the log")
    if state.applied_index < base_index or state.hard_state.term < last_term:
        # Each row passes its checksum, but a lost write can leave pages of
        # different ages.
        raise Damaged(f"{path}: the row of hard_state is older than the log")
    return RecoveredState(
        hard_state=state.hard_state,
        base_index=base_index,
        base_term=base_term,
        last_index=last_index,
        term_runs=term_runs,
        tail=journal.tail(cursor, CACHE_ENTRIES_MAX, CACHE_BYTES_MAX),
        commit_index=commit_index,
        applied_index=state.applied_index,
        file_id=meta["file_id"],
        founders=owner.founders(meta),
        group_id=group.original_id(tables),
        starts=starts,
        incarnations=owner.incarnations(meta),
        configurations=read_configurations(cursor),
        epoch=owner.epoch(meta),
        recovery=last_recovery(meta),
        version=writer.version,
    )
