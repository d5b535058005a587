"""Recovers a group that has lost its majority, from one surviving database."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import TYPE_CHECKING

from cartnet.base import versions
from cartnet.base.limits import ENTRIES_A_SECOND_MAX, ENTRIES_LOST_MAX, RECOVERY_TERMS
from cartnet.replication.cluster.topology import places_of
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.configurations import rosters_in
from cartnet.replication.raft.messages import (
    Admission,
    HardState,
    Roster,
    group_command,
)
from cartnet.replication.storage import apply, digest, journal, owner, schema
from cartnet.replication.storage.owner import StartError

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.machine import Machine


def rosters(cursor: Cursor) -> tuple[Roster, ...]:
    """Read the applied cluster configuration, if any, and the later ones in the log."""
    applied = owner.roster(owner.read(cursor))
    logged = rosters_in(journal.unapplied(cursor))
    return tuple(logged) if applied is None else (applied, *logged)


def latest_roster(cursor: Cursor) -> Roster:
    """Read the latest cluster configuration, or else the bootstrap members."""
    if logged := rosters(cursor):
        return logged[-1]
    meta = owner.read(cursor)
    addresses = dict(json.loads(meta["members"]))
    members = {name: addresses.get(name, "") for name in owner.founders(meta)}
    return Roster(members, (), places_of(members), 0)


def behind_gap(last: int, now: int) -> int:
    """Return an index beyond any that a lost continuation of the log has used.

    The lost log may itself have skipped indexes in a recovery, so the result also
    depends on the clock.

    :param last: the last known index.
    :param now: the time in Unix seconds.
    """
    return max(last + ENTRIES_LOST_MAX, now * ENTRIES_A_SECOND_MAX)


def take_over(
    cursor: Cursor,
    machine: Machine,
    now_ms: int,
    members: Mapping[str, str] | None = None,
    places: int = 0,
    last: int = 0,
) -> Roster:
    """Apply the whole log, and make this replica the only voter of a new epoch.

    The other members become learners. The log continues after a gap, as after a
    snapshot, because order ids contain log indexes and other groups remember the lost
    ones. The caller manages and syncs the transaction.

    :param now_ms: Unix time in milliseconds, which gives a later recovery a higher
        epoch.
    :param members: further addresses by name, from other files or the configuration.
    :param slot_count: the most replica names known to have been assigned.
    :param last: the highest index known to have been used.
    :raises StartError: if the group cannot be recovered from this database.
    """
    meta, state = owner.read(cursor), journal.state(cursor)
    name, latest = meta["replica"], latest_roster(cursor)
    if not journal.last(cursor)[0]:
        raise StartError(f"the file of {name} is new, and holds nothing yet")
    if group.version(Tables(cursor)) < versions.ROSTERS:
        raise StartError(
            f"the tables of {name} are older than version {versions.ROSTERS}: see"
            " `Repairing a stopped group` in docs/operations.md"
        )
    tables, founders = Tables(cursor), owner.founders(meta)
    for entry in list(journal.unapplied(cursor)):
        apply.apply(tables, entry.index, bytes(entry.command), machine)
        if isinstance(command := group_command(bytes(entry.command)), Admission):
            founders[command.admit] = command.file
    tables.flush()
    if name not in latest.members or founders.get(name) != meta["file_id"]:
        raise StartError(
            f"the file of {name} does not count in its group: take another member's"
        )
    everybody = {**latest.members, **(members or {})}
    index = behind_gap(max(last, journal.last(cursor)[0]), now_ms // 1000)
    term = state.hard_state.term + RECOVERY_TERMS
    roster = Roster(
        everybody,
        tuple(each for each in everybody if each != name),
        max(latest.places, places, places_of(everybody)),
        index,
    )
    digest.save(cursor, tables)
    schema.keep(cursor)
    journal.replace(cursor, index, term)
    journal.save(cursor, journal.State(HardState(term), index, index))
    owner.save_founders(cursor, founders)
    owner.save_roster(cursor, roster)
    owner.save_epoch(cursor, max(owner.epoch(meta) + 1, now_ms))
    return roster
