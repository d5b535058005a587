"""One file goes on for a group that has lost its majority."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import TYPE_CHECKING

import msgspec

from cartnet import versions
from cartnet.consensus.messages import (
    Admission,
    Entry,
    HardState,
    Roster,
    group_command,
)
from cartnet.consensus.rosters import rosters_in
from cartnet.limits import RECOVERY_TERMS
from cartnet.shop import group
from cartnet.shop.tables import Tables
from cartnet.storage import journal, owner
from cartnet.storage.owner import StartError
from cartnet.topology.groups import places_of

if TYPE_CHECKING:
    from cartnet.seams import Cursor


def rosters(cursor: Cursor) -> tuple[Roster, ...]:
    """Read the applied roster, if one was, and those behind it in the log."""
    applied = owner.roster(owner.read(cursor))
    logged = rosters_in(journal.unapplied(cursor))
    return tuple(logged) if applied is None else (applied, *logged)


def latest_roster(cursor: Cursor) -> Roster:
    """Read the roster that a file goes by: its founders, where it has logged none."""
    if logged := rosters(cursor):
        return logged[-1]
    meta = owner.read(cursor)
    addresses = dict(json.loads(meta["members"]))
    members = {name: addresses.get(name, "") for name in owner.founders(meta)}
    return Roster(members, (), places_of(members), 0)


def take_over(
    cursor: Cursor,
    now_ms: int,
    members: Mapping[str, str] | None = None,
    places: int = 0,
) -> Roster:
    """Commit a file's whole log, and make its replica the only voter of a new epoch.

    The other members become learners. The caller holds a transaction, and syncs it.

    :param now_ms: Unix time: of two recoveries the later has the greater epoch.
    :param members: addresses by name, and
    :param places: how many names were given, as far as other files or the
        configuration know more than this file.
    :raises StartError: the group cannot go on from this file.
    """
    meta, state = owner.read(cursor), journal.state(cursor)
    name, latest = meta["replica"], latest_roster(cursor)
    if group.version(Tables(cursor)) < versions.ROSTERS:
        raise StartError(
            f"the tables of {name} are older than version {versions.ROSTERS}: see"
            " `Repairing a stopped group` in docs/operations.md"
        )
    if name not in latest.members or not _counts(cursor, meta):
        raise StartError(
            f"the file of {name} does not count in its group: take another member's"
        )
    everybody = {**latest.members, **(members or {})}
    index, term = journal.last(cursor)[0] + 1, state.hard_state.term + RECOVERY_TERMS
    roster = Roster(
        everybody,
        tuple(each for each in everybody if each != name),
        max(latest.places, places, places_of(everybody)),
        index,
    )
    entry = Entry(index, term, msgspec.Raw(msgspec.json.encode(roster)))
    journal.append(cursor, [entry], state.commit_index)
    journal.save(cursor, journal.State(HardState(term), index, state.applied_index))
    owner.save_epoch(cursor, max(owner.epoch(meta) + 1, now_ms))
    return roster


def _counts(cursor: Cursor, meta: dict[str, str]) -> bool:
    """Whether the file is its replica's admitted one, once its whole log is applied."""
    founders = owner.founders(meta)
    for entry in journal.unapplied(cursor):
        command = group_command(bytes(entry.command))
        if isinstance(command, Admission):
            founders[command.admit] = command.file
    return founders.get(meta["replica"]) == meta["file_id"]
