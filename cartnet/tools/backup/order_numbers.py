"""Finds the highest order number in the data that a restore or recovery leaves behind.

The usual gap is an estimate, which falls short if staff have raised the next number.
Numbers that they skipped count as used, because an earlier shop may have issued them.

A restore reads the shop's later backups if they are in the same bucket, or are named
``*.backup`` and are in the same folder.
"""

import zipfile
from contextlib import suppress
from pathlib import Path
from typing import Final

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import open_backup
from cartnet.ops.backups.completeness import with_shards
from cartnet.ops.backups.format import UNREADABLE, column, read_group_ids
from cartnet.ops.errors import ToolError
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.tables import InventoryCountersRow, OrderRow
from cartnet.verification.offline.shard_map import query_files, read_shard_map

_COLUMNS: Final = {"order_counts": "numbers", "takings": "number"}
"""The inventory's columns with order numbers. On PostgreSQL, the counter lags."""


def read_counter(inventory: Tables) -> int:
    """Return the last order number that an inventory has issued or skipped."""
    return (inventory.get(InventoryCountersRow, 1) or InventoryCountersRow()).numbers


def describe_next_number(inventory: Tables) -> str:
    """Return a note that names the next order number, for the user to check."""
    return (
        f"Order numbers continue at {read_counter(inventory) + 1}. If the shop had"
        " already reached that number, raise it under Settings > Checkout before"
        " customers can order."
    )


def find_highest_in_backup(path: Path) -> int:
    """Return the highest order number that a backup's inventory has used.

    :raises ToolError: if the file cannot be read.
    """
    highest = 0
    with open_backup(path) as backup:
        for group in backup.contents.groups:
            for table, rows in backup.rows(group) if group.kind == "inventory" else ():
                if table in _COLUMNS:
                    numbers = filter(None, column(table, _COLUMNS[table], rows))
                    highest = max([highest, *numbers])
    return highest


def list_later_backups(path: Path) -> list[Path]:
    """Return the same shop's later backups in a backup's folder. Skip damaged ones."""
    with open_backup(path) as backup:
        made_at = backup.contents.made_at
    later = []
    for other in sorted(path.parent.glob("*.backup")):
        with suppress(ToolError, OSError, *UNREADABLE), open_backup(other) as backup:
            is_later = backup.contents.made_at >= made_at and not other.samefile(path)
            if is_later and is_same_shop(other, path):
                later.append(other)
    return later


def is_same_shop(one: Path, other: Path) -> bool:
    """Return whether two backups are of one shop, or of its restored copies."""
    return bool(_ids(one) & _ids(other))


def _ids(backup: Path) -> set[str]:
    """Return the ids of a backup's groups. A restore keeps those of the shards."""
    with zipfile.ZipFile(backup) as archive:
        return set(filter(None, read_group_ids(archive).values()))


def find_highest_in_shards(configuration: Configuration) -> int:
    """Search the shards' files in the data folder, even if their replicas run."""

    def query(shard: Tables) -> list[OrderRow]:
        return shard.select(OrderRow, "number > 0 ORDER BY number DESC LIMIT 1")

    configuration = with_shards(configuration, read_shard_map(configuration))
    numbers = (
        order.number or 0
        for shard in configuration.topology.shards
        for order in query_files(configuration, shard, query)
    )
    return max(numbers, default=0)
