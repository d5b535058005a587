"""Checks that a backup contains every shard that its data refers to."""

from __future__ import annotations

from typing import Any

from cartnet.ops.backups.format import column
from cartnet.ops.errors import ToolError


class Coverage:
    """Records which shards a backup's rows refer to, while it is written or read.

    :ivar home_shards: the names of the shards that have accounts or orders.
    """

    def __init__(self) -> None:
        self.home_shards: set[str] = set()
        self._order_shard_ids: set[str] = set()
        self._group_ids: dict[str, str | None] = {}
        self._current_id: str | None = None

    def add_rows(self, table: str, rows: list[list[Any]]) -> None:
        """Record the shards that a batch of the current group's rows refers to."""
        if table == "homes":
            self.home_shards.update(column(table, "shard", rows))
        elif table == "finished_orders":
            self._order_shard_ids.update(column(table, "group_id", rows))
            self.home_shards.update(filter(None, column(table, "shard", rows)))
        elif table == "machine" and rows:
            self._current_id = column(table, "group_id", rows)[0]

    def end_group(self, name: str) -> None:
        """Record that the rows since the last call belonged to the group ``name``."""
        self._group_ids[name], self._current_id = self._current_id, None

    def check(self) -> list[str]:
        """Check that the backup can be restored, and return any warnings.

        :raises ToolError: if it cannot be restored.
        """
        for name, group_id in self._group_ids.items():
            if group_id is None:
                raise ToolError(
                    f"group {name} has never been initialised, so it holds no shop "
                    "data yet"
                )
        missing = sorted(self.home_shards - self._group_ids.keys())
        if missing:
            raise ToolError(
                "the backup cannot be restored: it lacks shards that have "
                f"user accounts: {', '.join(missing)}"
            )
        return [
            f"warning: no shard in the backup has the orders whose ids begin with"
            f" {group_id}: their shard lost all its files, or was not configured"
            for group_id in sorted(self._order_shard_ids - {*self._group_ids.values()})
        ]
