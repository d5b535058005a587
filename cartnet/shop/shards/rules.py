"""Applies the commands of the shard map, and chooses the shard of a new account.

The map is empty until the directory has format version 7, and is always empty on
PostgreSQL. While it is empty, the shop uses the configured shards, and all are open
(accept new accounts). A map that is not empty always has at least one open shard.
"""

from typing import assert_never

from msgspec.structs import replace

from cartnet.replication.cluster.topology import shard_order
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.results import NoResult
from cartnet.shop.shards.commands import (
    AddShard,
    AdoptShards,
    MapCommand,
    SetShardState,
    UpdateShard,
)
from cartnet.shop.shards.tables import ShardRow, State


def all_shards(tables: Tables) -> list[ShardRow]:
    """Return the map's rows, by shard number."""
    if not old_rules.SHARD_MAP.is_available(group.version(tables)):
        return []
    rows = tables.select(ShardRow, "TRUE")
    return sorted(rows, key=lambda row: shard_order(row.name))


def _open_shards(tables: Tables) -> list[str]:
    return [row.name for row in all_shards(tables) if row.state == "open"]


def _find(tables: Tables, name: str) -> ShardRow | None:
    return (
        tables.get(ShardRow, name)
        if old_rules.SHARD_MAP.is_available(group.version(tables))
        else None
    )


def is_lost(tables: Tables, name: str) -> bool:
    row = _find(tables, name)
    return row is not None and row.state == "lost"


def epoch(tables: Tables, name: str) -> int:
    row = _find(tables, name)
    return 0 if row is None else row.epoch


def advance_epoch(tables: Tables, name: str) -> None:
    """Increase a shard's epoch, to invalidate cached assignments of users to it."""
    row = _find(tables, name)
    assert row is not None
    tables.put(replace(row, epoch=row.epoch + 1))


def choose_shard(tables: Tables, index: int, proposed: str, preferred: bool) -> str:
    """Choose a new account's shard: ``proposed`` if possible, or else an open shard.

    :param index: The command's log index. It selects the open shard to use instead, so
        that such accounts are spread over all open shards.
    :param preferred: Whether the account's orders are on the proposed shard already. A
        closed shard takes such an account, because orders cannot move.
    """
    if not old_rules.SHARD_MAP.is_available(group.version(tables)):
        return proposed
    row = tables.get(ShardRow, proposed)
    if row and (row.state == "open" or (preferred and row.state == "closed")):
        return proposed
    names = _open_shards(tables)
    return names[index % len(names)] if names else proposed


def apply(tables: Tables, command: MapCommand) -> NoResult | CommandRejected:
    """Apply a command to the map. Repeating a command has no further effect."""
    match command:
        case AdoptShards():
            state: State = "joining" if all_shards(tables) else "open"
            for name, addresses in command.shards.items():
                if tables.get(ShardRow, name) is None:
                    tables.put(ShardRow(name, addresses, state))
            return NoResult()
        case AddShard():
            return _add(tables, command)
        case SetShardState():
            return _set_state(tables, command.name, command.state)
        case UpdateShard():
            _update(tables, command)
            return NoResult()
        case _:
            assert_never(command)


def _update(tables: Tables, command: UpdateShard) -> None:
    row = tables.get(ShardRow, command.name)
    if row and row.state == command.expected_state and row.epoch <= command.epoch:
        state = "open" if row.state == "joining" else row.state
        tables.put(
            ShardRow(
                row.name, command.addresses, state, command.group_id, command.epoch
            )
        )


def _add(tables: Tables, command: AddShard) -> NoResult | CommandRejected:
    row = tables.get(ShardRow, command.name)
    if row is None or (row.state in ("joining", "lost") and row.group_id is None):
        kept_epoch = epoch(tables, command.name)
        tables.put(
            ShardRow(command.name, command.addresses, "joining", None, kept_epoch)
        )
    elif row.state == "lost":
        return _conflict(
            f"shard {row.name} has been in use: choose a new name, or use open-shard "
            "if its replicas have returned"
        )
    elif row.addresses != command.addresses:
        return _conflict(f"shard {row.name} already exists, at {row.addresses}")
    return NoResult()


def _set_state(tables: Tables, name: str, state: State) -> NoResult | CommandRejected:
    row = tables.get(ShardRow, name)
    if row is None:
        return CommandRejected("not_found", f"the shop has no shard {name}")
    if state != "open" and _open_shards(tables) == [name]:
        return _conflict(f"{name} is the last open shard: open or add another first")
    if row.state in ("joining", "lost") and state != "lost":
        if state == "closed":
            return _conflict(f"shard {name} is {row.state}, so it gets no users anyway")
        if not row.addresses:
            return _conflict(f"the addresses of {name} are unknown: use add-shard")
        state = "joining"
    tables.put(replace(row, state=state))
    if row.epoch and state == "lost" and row.state != "lost":
        # Start a new epoch for each loss, so that the usernames that the shard gives up
        # on its next return are listed apart from earlier ones.
        advance_epoch(tables, name)
    return NoResult()


def _conflict(message: str) -> CommandRejected:
    return CommandRejected("conflict", message)
