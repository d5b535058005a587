"""The username-to-shard directory (guarantee S9).

A username moves to another shard only if its shard is declared lost and the name is
then registered again. The directory does not know whether an account exists: only the
shard decides that. Usernames that look alike share one entry, and therefore one shard
(see :mod:`cartnet.shop.accounts.usernames`).
"""

from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.commands import AssignShard, ReassignShard
from cartnet.shop.accounts.results import ShardAssigned
from cartnet.shop.accounts.tables import ShardAssignmentRow
from cartnet.shop.accounts.usernames import directory_key
from cartnet.shop.shards import rules as shard_map


def locate(tables: Tables, username: str) -> str | None:
    """Return the shard that ``username`` is assigned to, or ``None``."""
    assignment = tables.get(ShardAssignmentRow, username)
    return None if assignment is None else assignment.shard


def find(tables: Tables, username: str) -> ShardAssigned | None:
    """Return a username's shard and that shard's ``epoch``, or None if it has none."""
    shard = locate(tables, username)
    return (
        None if shard is None else ShardAssigned(shard, shard_map.epoch(tables, shard))
    )


def is_elsewhere(tables: Tables, account: str, shard: str) -> bool:
    """Return whether an account's username is assigned to any shard but ``shard``."""
    return locate(tables, directory_key(account)) not in (None, shard)


def shards_in_use(tables: Tables) -> list[str]:
    """Return the names of the shards that at least one username is assigned to."""
    assignments = tables.select(
        ShardAssignmentRow,
        "username IN (SELECT MIN(username) FROM homes GROUP BY shard)",
    )
    return sorted(assignment.shard for assignment in assignments)


def assign(tables: Tables, index: int, command: AssignShard) -> ShardAssigned:
    """Assign a shard to a username that has none.

    ``ReassignShard`` also assigns a new shard if the username's shard is lost.
    """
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
