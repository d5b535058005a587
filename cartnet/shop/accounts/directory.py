"""The username-to-shard directory (guarantee S9).

An assignment changes only if its shard is lost, and the name is then registered again.
The directory does not know whether an account exists: only the shard decides that.
Usernames that look alike share one entry, and therefore one shard (see
:mod:`cartnet.shop.accounts.usernames`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import (
    InitGroup,
    RecordClockSkew,
    TimestampedCommand,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.accounts.commands import AssignShard, ReassignShard
from cartnet.shop.accounts.results import ShardAssigned
from cartnet.shop.accounts.tables import ShardAssignmentRow
from cartnet.shop.accounts.usernames import directory_key
from cartnet.shop.assembly.registry import DirectoryCommand
from cartnet.shop.assembly.tables import DIRECTORY_TABLES
from cartnet.shop.machines.results import NoResult
from cartnet.shop.shards import rules as shard_map

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.tables import Tables

_DECODER = msgspec.json.Decoder(TimestampedCommand[DirectoryCommand])


def locate(tables: Tables, username: str) -> str | None:
    """Return the shard that ``username`` is assigned to, or ``None``."""
    assignment = tables.get(ShardAssignmentRow, username)
    return None if assignment is None else assignment.shard


def find(tables: Tables, username: str) -> ShardAssigned | None:
    """Act like :func:`locate`, but also return the shard's epoch."""
    shard = locate(tables, username)
    return (
        None if shard is None else ShardAssigned(shard, shard_map.epoch(tables, shard))
    )


def is_elsewhere(tables: Tables, account: str, shard: str) -> bool:
    """Return whether the name of an account on ``shard`` is assigned to another one."""
    return locate(tables, directory_key(account)) not in (None, shard)


def shards_in_use(tables: Tables) -> list[str]:
    """Return the names of the shards that at least one username is assigned to."""
    assignments = tables.select(
        ShardAssignmentRow,
        "username IN (SELECT MIN(username) FROM homes GROUP BY shard)",
    )
    return sorted(assignment.shard for assignment in assignments)


class Directory:
    """The state machine of the balancers: the username directory and the shard map."""

    kinds = DIRECTORY_TABLES

    def plan_read_ahead(self, cursor: Cursor) -> None:
        """Preload no rows: this state machine does not warm its cache at start-up."""

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        """Apply one command, and return its result."""
        stamped = _DECODER.decode(payload)
        group.advance(tables, stamped.time)
        command = stamped.command
        match command:
            case RecordClockSkew():
                group.record_clock_skew(tables, command.by)
                return NoResult()
            case InitGroup():
                group.initialise(tables, command.group_id)
                return NoResult()
            case AssignShard():
                return _assign(tables, index, command)
            case _:
                return shard_map.apply(tables, command)


def _assign(tables: Tables, index: int, command: AssignShard) -> ShardAssigned:
    shard = locate(tables, command.username)
    if (
        shard
        and isinstance(command, ReassignShard)
        and shard_map.is_lost(tables, shard)
    ):
        shard_map.advance_epoch(tables, shard)
        shard = None
    if shard is None:
        shard = shard_map.choose_shard(tables, index, command.shard, command.preferred)
        tables.put(ShardAssignmentRow(command.username, shard))
    return ShardAssigned(shard, shard_map.epoch(tables, shard))
