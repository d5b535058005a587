"""Applies one log entry to the tables. Every replay of a log uses this."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.layout import add_columns
from cartnet.replication.raft.messages import Upgrade, group_command
from cartnet.replication.storage import journal, schema

if TYPE_CHECKING:
    from cartnet.replication.objects.machine import Answer, Machine
    from cartnet.replication.objects.tables import Tables


def apply(
    tables: Tables, index: int, command: bytes, machine: Machine
) -> Answer | None:
    """Apply an entry, and return its result; None for a no-op or group command."""
    if command == journal.NULL_COMMAND:
        return None
    concerning_group = group_command(command)
    if concerning_group is None:
        return machine.apply(tables, index, msgspec.Raw(command))
    if isinstance(concerning_group, Upgrade):
        upgrade(tables, concerning_group.upgrade)
    return None


def upgrade(tables: Tables, version: int) -> None:
    """Migrate the tables to a format version, unless they already have it."""
    present = group.version(tables)
    if version <= present:
        return
    assert version <= versions.NEWEST, "who cannot follow is not asked to"
    tables.flush()
    names = schema.machine_tables(tables.cursor)
    add_columns(tables.cursor, names, present, version)
    tables.forget()
    group.speak(tables, version)
