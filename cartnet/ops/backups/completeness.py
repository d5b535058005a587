"""Decides which shards a backup or a copy needs, and checks that it has them all."""

from collections.abc import Collection, Iterable
from dataclasses import replace
from typing import Any

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.format import OMISSION, column
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.shop.shards.missing_shards import describe_missing, shards_with_files
from cartnet.shop.shards.tables import ShardRow


def needed_shards(rows: Collection[ShardRow], in_use: Iterable[str] = ()) -> set[str]:
    """Return the shards that may hold customers' data, except those declared lost.

    :param rows: the shard map.
    :param in_use: the shards that the directory's or the inventory's rows refer to.
    """
    opened = {row.name for row in rows if row.state in ("open", "closed")}
    # A lost shard that is rejoining still has its orders, even if all its usernames
    # have since been registered on other shards.
    opened |= {row.name for row in rows if row.is_suspended}
    return opened.union(in_use) - {row.name for row in rows if row.state == "lost"}


def shards_to_copy(
    configuration: Configuration, rows: Collection[ShardRow]
) -> set[str]:
    """Return the shards to include in a copy of the shop, as known before copying.

    The copied rows may show that further shards are needed.

    :param rows: the shard map.
    :raises ToolError: if a shard with files is neither configured nor in the map.
    """
    mapped = {row.name for row in rows}
    unmapped = shards_with_files(configuration.data) - mapped
    require_configured(unmapped, configuration)
    if not rows:
        return {shard.name for shard in configuration.topology.shards}
    return needed_shards(rows) | unmapped


def require_configured(shards: set[str], configuration: Configuration) -> None:
    """Raise ToolError if any of these shards is missing from the configuration."""
    missing = shards - {shard.name for shard in configuration.topology.shards}
    if missing:
        raise ToolError(
            f"{describe_missing(missing, configuration.source)}, so the result would"
            " be incomplete"
        )


def with_shards(
    configuration: Configuration, rows: Iterable[ShardRow]
) -> Configuration:
    """Return the configuration plus the shards that only the shard map lists."""
    topology = configuration.topology
    configured = {shard.name for shard in topology.shards}
    for row in rows:
        if row.name not in configured:
            topology = topology.with_group(row.group)
    return replace(configuration, topology=topology)


def groups_in_copy_order(
    topology: Topology, shards: Collection[str] | None = None
) -> tuple[Group, ...]:
    """Return the groups in the order in which a running shop must be copied.

    The shards come first, then the inventory, then the balancers' directory. Each group
    refers to data in the groups before it, and this order ensures that its copy is at
    least as new as theirs.

    :param shards: the names of the shards to include, if not all.
    """
    chosen = (each for each in topology.shards if shards is None or each.name in shards)
    return (*chosen, topology.inventory, topology.balancers)


class Coverage:
    """Records which shards a backup's rows refer to, while it is written or read.

    :ivar shard_map: the rows of the shard map, by name.
    :ivar predecessor: the id of the shop that this one was restored from, if known.
    :ivar restored_at: the time of that restore in Unix seconds, or 0.
    """

    def __init__(self) -> None:
        self.predecessor: str | None = None
        self.restored_at = 0
        self.shard_map: dict[str, ShardRow] = {}
        self._in_use: set[str] = set()
        self._order_shard_ids: set[str] = set()
        self._group_ids: dict[str, str | None] = {}
        self._current_id: str | None = None

    def add_rows(self, table: str, rows: list[list[Any]]) -> None:
        """Record the shards that a batch of the current group's rows refers to."""
        if table == "homes":
            self._in_use.update(column(table, "shard", rows))
        elif table == "finished_orders":
            self._order_shard_ids.update(column(table, "group_id", rows))
            self._in_use.update(filter(None, column(table, "shard", rows)))
        elif table == "shards":
            self.shard_map |= {row[0]: ShardRow(*row) for row in rows}
        elif table == "machine" and rows:
            self._current_id = column(table, "group_id", rows)[0]
            if predecessor := column(table, "predecessor", rows)[0]:
                self.predecessor = predecessor
                self.restored_at = column(table, "restored_at", rows)[0]

    def end_group(self, name: str) -> None:
        """Record that the rows since the last call belonged to the group ``name``."""
        self._group_ids[name], self._current_id = self._current_id, None

    @property
    def group_ids(self) -> dict[str, str]:
        """The id of each group that has been written or read so far, by name."""
        return {name: known for name, known in self._group_ids.items() if known}

    @property
    def missing(self) -> set[str]:
        """The needed shards that the backup lacks so far."""
        needed = needed_shards(self.shard_map.values(), self._in_use)
        return needed - self._group_ids.keys()

    def check_against(self, configuration: Configuration) -> list[str]:
        """Check that the backup can be restored, and return any warnings.

        Unlike :meth:`check`, this explains that ``cartnet.ini`` lacks a section if a
        needed shard is in neither that file nor the shard map.
        """
        require_configured(self.missing - self.shard_map.keys(), configuration)
        return self.check()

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
        if self.missing:
            raise ToolError(
                "the backup cannot be restored: it lacks shards that have "
                f"user accounts: {', '.join(sorted(self.missing))}"
            )
        lost = [
            self.shard_map[name]
            for name in sorted(self._in_use - self._group_ids.keys())
        ]
        known_ids = {*self._group_ids.values(), *(row.group_id for row in lost)}
        return [
            f"{OMISSION} the customers of shard {row.name}, which was declared lost"
            for row in lost
        ] + [
            f"warning: no shard in the backup has the orders whose ids begin with"
            f" {group_id}: their shard lost all its files, or was not configured"
            for group_id in sorted(self._order_shard_ids - known_ids)
        ]
