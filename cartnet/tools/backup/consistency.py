"""Checks that copies of all groups form a consistent shop, and summarises it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.ops.errors import ToolError
from cartnet.replication.objects import group as groups
from cartnet.verification.report import ReportSection, count
from cartnet.verification.shop_checks import ReplayedGroup
from cartnet.verification.shop_checks import check_stock as check_books

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.replication.cluster.topology import Topology
    from cartnet.tools.backup.group_copy import GroupCopy


def check_groups(copies: Mapping[str, GroupCopy], topology: Topology) -> None:
    """Raise ToolError if a group is uninitialised or a user's shard is missing."""
    for copy in copies.values():
        if groups.group_id(copy.objects) is None:
            raise ToolError(f"{copy.group.name} has never served: it holds no shop")
    directory = copies[topology.balancers.name].cursor
    directory.execute("SELECT DISTINCT shard FROM homes ORDER BY shard")
    missing = [shard for (shard,) in directory.fetchall() if shard not in copies]
    if missing:
        raise ToolError(
            f"users live on {', '.join(missing)}, which the configuration does not name"
        )


def check_stock(stock: GroupCopy) -> None:
    books = ReportSection()
    check_books(ReplayedGroup(stock.group.name, stock.cursor, stock.index, True), books)
    if books.problems:
        raise ToolError("\n".join(["stock is not conserved (S7):", *books.problems]))


def summary(copies: Mapping[str, GroupCopy], topology: Topology) -> str:
    shards = [copies[shard.name] for shard in topology.shards]
    items = copies[topology.inventory.name].count("items", "removed = 0")
    return (
        f"{count(sum(shard.count('accounts') for shard in shards), 'user')},"
        f" {count(items, 'item')},"
        f" {count(sum(shard.count('orders') for shard in shards), 'order')}"
    )
