"""Queries for work that is still outstanding after all faults are healed.

Most functions return a description of the outstanding work, or None if there is none.

For the manual:

:invariant R11: The replica with the lowest address eventually leads; this preference
    never affects which replicas are able to win an election.
:invariant F2: A subscriber never silently stops getting updates; a subscriber that is
    too far behind is told to start over.
"""

from collections.abc import Iterator
from typing import Any, Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.documents.rules import keeps_books
from cartnet.shop.orders.payment_sessions import SESSION_GRACE_SECONDS
from cartnet.verification.simulator.cluster import SimulatedCluster

_DEADLINES: Final = (
    "SELECT ends_at - ? * COALESCE(is_open, 0) FROM holds JOIN orders USING (log_index)"
    " LEFT JOIN payment_sessions USING (log_index)"
    " WHERE COALESCE(breakdown, '') NOT LIKE '%bank_transfer%'"
    " AND staff_entry IS NULL"
    " AND log_index NOT IN"
    " (SELECT order_index FROM order_events WHERE what = 'clearing')"
)
"""Selects the payment deadlines that a simulation waits for. It leaves out bank
transfers, direct debits and orders by staff, which may take days. The parameter is the
grace period of an open Stripe session.
"""


def pending_orders(cluster: SimulatedCluster) -> str | None:
    """Describe a shard that has a pending order, if any."""
    return _describe_first_nonzero(
        cluster,
        "pending orders",
        "SELECT COUNT(*) FROM orders WHERE placed_at IS NULL",
    )


def pending_swaps(cluster: SimulatedCluster) -> str | None:
    """Describe a shard that has a pending swap, if any."""
    sql = "SELECT COUNT(*) FROM order_swaps WHERE state = 'pending'"
    return _describe_first_nonzero(cluster, "pending swaps", sql)


def pending_steps(cluster: SimulatedCluster) -> str | None:
    """Describe a shard in which an order has yet to follow another, if any."""
    sql = "SELECT COUNT(*) FROM order_steps"
    return _describe_first_nonzero(cluster, "unfinished steps", sql)


def pending_restocks(cluster: SimulatedCluster) -> str | None:
    """Describe a shard that has yet to restock a cancellation or refund, if any."""
    return _describe_first_nonzero(
        cluster,
        "orders waiting to be restocked",
        "SELECT (SELECT COUNT(*) FROM holds WHERE ends_at = 0)"
        " + (SELECT COUNT(*) FROM refunds WHERE restock = 'pending')",
    )


def promised_payments(cluster: SimulatedCluster) -> str | None:
    """Describe a shard that has yet to move a payment to a successor, if any."""
    sql = "SELECT SUM(due) FROM payments JOIN orders o ON o.log_index = moves_to"
    return _describe_first_nonzero(cluster, "payments to move", sql)


def stock_holds(cluster: SimulatedCluster) -> str | None:
    """Describe a shard that holds stock for an unpaid order, if any."""
    for group, cursor in shard_cursors(cluster):
        if deadlines := _deadlines(cursor):
            return f"{group.name} has {len(deadlines)} orders that hold stock"
    return None


def stripe_tasks(cluster: SimulatedCluster) -> str | None:
    """Describe an open Stripe session, pending refund or undelivered webhook, if any.

    A refund may wait for ever after a server error, and during a dispute unless it is
    the full refund that ends an inquiry.
    """
    if cluster.stripe is not None and cluster.stripe.busy:
        return f"Stripe has {cluster.stripe.busy} webhooks and refunds under way"
    return _describe_first_nonzero(
        cluster,
        "open Stripe sessions and pending refunds",
        "SELECT (SELECT COUNT(*) FROM payment_sessions WHERE is_open = 1)"
        " + (SELECT COUNT(*) FROM refunds WHERE status = 'pending'"
        " AND order_index NOT IN (SELECT order_index FROM disputes d"
        " WHERE status = 'open' AND (EXISTS (SELECT 1 FROM disputes"
        " WHERE order_index = d.order_index AND status <> 'won' AND inquiry = 0)"
        " OR (SELECT TOTAL(amount) FROM refunds"
        " WHERE order_index = d.order_index AND failure IS NULL)"
        " < (SELECT total FROM orders WHERE log_index = d.order_index)))"
        " AND COALESCE(failure, '') NOT LIKE 'api_error:%')",
    )


def unfinished_books(cluster: SimulatedCluster) -> str | None:
    """Describe a shard with unnumbered documents or orders not yet in the books."""
    inventory = cluster.plain_cursor(cluster.topology.inventory.names[0])
    if not keeps_books(Tables(inventory)):
        return None
    return _describe_first_nonzero(
        cluster,
        "unnumbered documents and orders outside the books",
        "SELECT (SELECT COUNT(*) FROM documents WHERE day IS NULL)"
        " + (SELECT COUNT(*) FROM orders WHERE invoice_at IS NULL)",
    )


def hold_seconds(cluster: SimulatedCluster) -> float:
    """Return the seconds until the last stock hold expires, by the replicated clock."""
    longest = 0.0
    for group, cursor in shard_cursors(cluster):
        if deadlines := _deadlines(cursor):
            (ahead,) = cursor.execute("SELECT ahead FROM machine").fetchone()
            hosts = [cluster.world.hosts[name] for name in group.names]
            now = min(host.environment.wall() for host in hosts)
            longest = max(longest, max(deadlines) - ahead - now)
    return longest


def unpublished_events(cluster: SimulatedCluster) -> str | None:
    """Describe a shard whose order events are not all in the order feed, if any."""
    inventory = cluster.plain_cursor(cluster.topology.inventory.names[0])
    published = dict(inventory.execute("SELECT group_id, events FROM finished_orders"))
    for group, cursor in shard_cursors(cluster):
        group_id, events = cursor.execute(
            "SELECT group_id, events FROM machine, last_order"
        ).fetchone()
        if events != published.get(group_id, 0):
            return (
                f"{group.name} has {events} events, but the feed has "
                f"{published.get(group_id)}"
            )
    return None


def feed_length(cluster: SimulatedCluster) -> int:
    """Return the number of events in the order feed."""
    inventory = cluster.plain_cursor(cluster.topology.inventory.names[0])
    row = inventory.execute("SELECT places FROM order_counts").fetchone()
    return 0 if row is None else int(row[0])


def _deadlines(cursor: Any) -> list[int]:
    return [at for (at,) in cursor.execute(_DEADLINES, (SESSION_GRACE_SECONDS,))]


def _describe_first_nonzero(
    cluster: SimulatedCluster, noun: str, sql: str
) -> str | None:
    for group, cursor in shard_cursors(cluster):
        if count := cursor.execute(sql).fetchone()[0]:
            return f"{group.name} has {count} {noun}"
    return None


def shard_cursors(cluster: SimulatedCluster) -> Iterator[tuple[Any, Any]]:
    """Yield each shard, with a cursor on the tables of one of its replicas."""
    for group in cluster.topology.shards:
        # The first member may belong to a minority that is still down.
        yield group, cluster.plain_cursor(cluster.leader(group.name) or group.names[0])
