"""Applies one log entry to the tables. Every replay of a log uses this."""

import msgspec

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.layout import add_columns
from cartnet.replication.objects.machine import CommandResult, Machine
from cartnet.replication.objects.tables import Tables
from cartnet.replication.raft.messages import Upgrade, decode_group_command
from cartnet.replication.storage import journal, schema


def apply(
    tables: Tables, index: int, command: bytes, machine: Machine
) -> CommandResult | None:
    """Apply an entry, and return its result; None for a no-op or group command."""
    if command == journal.NULL_COMMAND:
        return None
    decoded = decode_group_command(command)
    if decoded is None:
        return machine.apply(tables, index, msgspec.Raw(command))
    if isinstance(decoded, Upgrade):
        migrate(tables, decoded.upgrade)
        if decoded.required:
            group.require_version(tables, decoded.upgrade)
    return None


def migrate(tables: Tables, version: int) -> None:
    """Migrate the tables to a format version, unless they already have it."""
    current = group.version(tables)
    if version <= current:
        return
    assert version <= versions.NEWEST, (
        "an upgrade is only committed if every member supports the new format version"
    )
    tables.flush()
    names = schema.machine_tables(tables.cursor)
    add_columns(tables.cursor, names, current, version)
    tables.clear_cache()
    group.set_version(tables, version)
