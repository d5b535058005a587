"""Recovers a group that has lost its majority, from one surviving database."""

import json
from collections.abc import Mapping
from typing import Final

import msgspec

from cartnet.base import versions
from cartnet.base.dbapi import Cursor
from cartnet.base.limits import ENTRIES_LOST_MAX, ENTRIES_PER_SECOND_MAX
from cartnet.base.manual import cite_manual
from cartnet.replication.cluster.topology import count_slots
from cartnet.replication.objects import group
from cartnet.replication.objects.machine import Machine
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.configurations import find_configurations
from cartnet.replication.raft.messages import (
    Admission,
    ClusterConfiguration,
    HardState,
    decode_group_command,
)
from cartnet.replication.storage import apply, digest, journal, owner, schema
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.set_aside import Recovery

RECOVERY_TERMS: Final = 2**20
"""The number of Raft terms that a recovered group skips, so that its new term is higher
than any that the lost replicas can have reached.
"""


def read_configurations(cursor: Cursor) -> tuple[ClusterConfiguration, ...]:
    """Read the applied cluster configuration, if any, and the later ones in the log."""
    applied = owner.configuration(owner.read(cursor))
    logged = find_configurations(journal.unapplied(cursor))
    return tuple(logged) if applied is None else (applied, *logged)


def latest_configuration(cursor: Cursor) -> ClusterConfiguration:
    """Read the latest cluster configuration, or else the bootstrap members."""
    if logged := read_configurations(cursor):
        return logged[-1]
    meta = owner.read(cursor)
    addresses = dict(json.loads(meta["members"]))
    members = {name: addresses.get(name, "") for name in owner.founders(meta)}
    return ClusterConfiguration(members, (), count_slots(members), 0)


def last_recovery(meta: Mapping[str, str]) -> Recovery | None:
    """Return the last recovery that was made from this file, if there was one."""
    return msgspec.json.decode(meta.get("recovery", "null"), type=Recovery | None)


def index_after_gap(last: int, now: int) -> int:
    """Return a log index that is higher than any the lost replicas may have used.

    The lost log may itself have skipped indexes in a recovery, so the result also
    depends on the clock.

    :param last: the last known index.
    :param now: the time in Unix seconds.
    """
    return max(last + ENTRIES_LOST_MAX, now * ENTRIES_PER_SECOND_MAX)


def force_single_voter(
    cursor: Cursor,
    machine: Machine,
    now_ms: int,
    members: Mapping[str, str] | None = None,
    slot_count: int = 0,
    last: int = 0,
) -> ClusterConfiguration:
    """Apply the whole log, and make this replica the only voter of a new epoch.

    The other members become learners. The log continues after a gap, as after a
    snapshot, because order ids contain log indexes and other groups may remember the
    ids of lost orders. The caller manages and syncs the transaction.

    :param now_ms: Unix time in milliseconds, which gives a later recovery a higher
        epoch.
    :param members: further members' addresses by replica name, from other database
        files or the configuration.
    :param slot_count: the number of replica names that the group is known to have used.
    :param last: the highest index known to have been used.
    :raises StartError: if the group cannot be recovered from this database.
    """
    meta, state = owner.read(cursor), journal.state(cursor)
    name, latest = meta["replica"], latest_configuration(cursor)
    if not journal.last(cursor)[0]:
        raise StartError(
            f"cannot recover from {name}: its database is new and still empty"
        )
    if group.version(Tables(cursor)) < versions.V6:
        raise StartError(
            f"cannot recover from {name}: its tables have a format version "
            f"below {versions.V6}; see "
            f"{cite_manual('operator/repair', 'Repairing a stopped group')}"
        )
    tables, founders = Tables(cursor), owner.founders(meta)
    for entry in list(journal.unapplied(cursor)):
        apply.apply(tables, entry.index, bytes(entry.command), machine)
        if isinstance(command := decode_group_command(bytes(entry.command)), Admission):
            founders[command.admit] = command.file
    tables.flush()
    if name not in latest.members or founders.get(name) != meta["file_id"]:
        raise StartError(
            f"the database of {name} is new and was never registered with its "
            "group: recover from another member"
        )
    all_members = {**latest.members, **(members or {})}
    index = index_after_gap(max(last, journal.last(cursor)[0]), now_ms // 1000)
    term = state.hard_state.term + RECOVERY_TERMS
    configuration = ClusterConfiguration(
        all_members,
        tuple(each for each in all_members if each != name),
        max(latest.places, slot_count, count_slots(all_members)),
        index,
    )
    recovery = Recovery(max(owner.epoch(meta) + 1, now_ms), *journal.last(cursor))
    digest.save(cursor, tables)
    schema.save_definitions(cursor)
    journal.replace(cursor, index, term)
    journal.save(cursor, journal.JournalState(HardState(term), index, index))
    owner.save_founders(cursor, founders)
    owner.save_configuration(cursor, configuration)
    owner.save_epoch(cursor, recovery.epoch)
    owner.save(cursor, "recovery", msgspec.json.encode(recovery).decode())
    return configuration
