"""What is not yet as it will be for good: each says so, or nothing."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cartnet.verification.simulator.cluster import SimulatedCluster


def pending(cluster: SimulatedCluster) -> str | None:
    """Which shard has a pending order; None where none has."""
    return _some(
        cluster,
        "pending orders",
        "SELECT COUNT(*) FROM orders WHERE placed_at IS NULL",
    )


def returning(cluster: SimulatedCluster) -> str | None:
    """Which shard has a cancelled order whose stock is not back yet."""
    return _some(
        cluster,
        "orders whose stock is on its way back",
        "SELECT COUNT(*) FROM holds WHERE ends_at = 0",
    )


def held(cluster: SimulatedCluster) -> str | None:
    """Which shard holds stock for an order that is not paid."""
    return _some(cluster, "orders that hold stock", "SELECT COUNT(*) FROM holds")


def hold_seconds(cluster: SimulatedCluster) -> float:
    """How long it takes at most until log time says that all those have ended."""
    longest = 0.0
    for group, cursor in _shards(cluster):
        last, ahead = cursor.execute(
            "SELECT (SELECT MAX(ends_at) FROM holds), ahead FROM machine"
        ).fetchone()
        if last is not None:
            hosts = [cluster.world.hosts[name] for name in group.names]
            now = min(host.seams.wall() for host in hosts)
            longest = max(longest, last - ahead - now)
    return longest


def untold(cluster: SimulatedCluster) -> str | None:
    """Which shard has events of orders that have no place in the feed."""
    inventory = cluster.plain_cursor(cluster.topology.inventory.names[0])
    placed = dict(inventory.execute("SELECT group_id, events FROM finished_orders"))
    for group, cursor in _shards(cluster):
        group_id, events = cursor.execute(
            "SELECT group_id, events FROM machine, last_order"
        ).fetchone()
        if events != placed.get(group_id, 0):
            return f"{group.name} has {events} events, the feed {placed.get(group_id)}"
    return None


def last_place(cluster: SimulatedCluster) -> int:
    """Return how many events the feed has."""
    inventory = cluster.plain_cursor(cluster.topology.inventory.names[0])
    row = inventory.execute("SELECT places FROM order_counts").fetchone()
    return 0 if row is None else int(row[0])


def _some(cluster: SimulatedCluster, what: str, sql: str) -> str | None:
    for group, cursor in _shards(cluster):
        if count := cursor.execute(sql).fetchone()[0]:
            return f"{group.name} has {count} {what}"
    return None


def _shards(cluster: SimulatedCluster) -> Iterator[tuple[Any, Any]]:
    for group in cluster.topology.shards:
        yield group, cluster.plain_cursor(group.names[0])
