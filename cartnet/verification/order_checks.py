"""Checks that orders, payments, events and restocks are consistent (guarantee S8)."""

from bisect import bisect_right
from collections.abc import Sequence
from typing import Final

from cartnet.base.limits import ENTRIES_LOST_MAX
from cartnet.ops.output import count
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup

SUCCESSOR_CHECKS: Final = (
    (
        "has several uncancelled successors",
        "WITH RECURSIVE chain (original, successor, status) AS ("
        " SELECT DISTINCT copied_from, copied_from, 'cancelled' FROM orders"
        " WHERE copied_from NOT NULL UNION SELECT original, log_index, o.status"
        " FROM chain JOIN orders o ON copied_from = successor"
        """ WHERE staff_entry LIKE '%"replaces":true%')"""
        " SELECT original FROM chain WHERE status IS NOT 'cancelled'"
        " GROUP BY original HAVING COUNT(*) > 1",
    ),
    (
        "has a payment that is both refunded and moved",
        "SELECT log_index FROM payments JOIN order_events ON order_index = log_index"
        " GROUP BY log_index HAVING MAX(what IN ('refunded', 'refund_done')) AND"
        " (MAX(what = 'refund_moved') OR moves_to IN (SELECT log_index FROM orders))",
    ),
    (
        "has a payment that does not fit its successor, or went elsewhere",
        "SELECT p.log_index FROM payments p JOIN orders s ON s.log_index = moves_to"
        " WHERE s.total <> amount OR EXISTS (SELECT 1 FROM order_events"
        " WHERE order_index = p.log_index AND what = 'refund_moved'"
        " AND note <> COALESCE(s.number, 0))",
    ),
)
"""The violations of guarantee P9. A promised payment need not have moved yet."""

INVOICE_ORDER_CHECKS: Final = (
    (
        "is on invoice, but has had to wait for its payment",
        "SELECT log_index FROM orders JOIN order_events ON order_index = log_index"
        " WHERE invoice_days NOT NULL AND what = 'unpaid'",
    ),
    (
        "is on invoice, but is listed as owed although it is paid, or the reverse",
        "SELECT log_index FROM orders WHERE invoice_days NOT NULL AND status IS NULL"
        " AND is_settled <> (log_index IN (SELECT log_index FROM payments))",
    ),
    (
        "has an unpaid invoice that does not state its due date",
        "SELECT DISTINCT order_index FROM documents JOIN orders o"
        " ON o.log_index = order_index WHERE invoice_days NOT NULL"
        " AND json_extract(content, '$.kind') = 'invoice'"
        " AND json_extract(content, '$.paid_at') IS NULL"
        " AND (json_extract(content, '$.pay_by') = due_at) IS NOT 1",
    ),
)
"""The possible inconsistencies of an order on invoice."""

_ORDER_CHECKS: Final = (
    *SUCCESSOR_CHECKS,
    *INVOICE_ORDER_CHECKS,
    (
        "has a total that is not the sum of its lines and shipping",
        "SELECT log_index FROM orders o WHERE breakdown IS NULL"
        " AND total <> COALESCE(shipping, 0) +"
        " (SELECT COALESCE(SUM(quantity * price), 0) FROM order_lines l"
        " WHERE l.log_index = o.log_index)",
    ),
    (
        "is unpaid, but has no stock hold",
        "SELECT log_index FROM orders WHERE status = 'unpaid' AND log_index NOT IN"
        " (SELECT log_index FROM holds WHERE ends_at > 0)",
    ),
    (
        "holds stock, though it is neither unpaid nor cancelled",
        "SELECT h.log_index FROM holds h LEFT JOIN orders o ON o.log_index ="
        " h.log_index WHERE COALESCE(o.status, '') <>"
        " CASE WHEN h.ends_at > 0 THEN 'unpaid' ELSE 'cancelled' END",
    ),
    (
        "has a payment that differs from its total, or is still marked unpaid",
        "SELECT p.log_index FROM payments p LEFT JOIN orders o ON o.log_index ="
        " p.log_index WHERE o.total IS NULL OR o.total <> p.amount"
        " OR COALESCE(o.status, '') = 'unpaid'",
    ),
    (
        "has a refund due, though it is not cancelled",
        "SELECT p.log_index FROM payments p JOIN orders o ON o.log_index = p.log_index"
        " WHERE p.due = 1 AND COALESCE(o.status, '') <> 'cancelled'",
    ),
    (
        "was paid and cancelled, but is neither refunded nor due a refund",
        "SELECT p.log_index FROM payments p JOIN orders o ON o.log_index = p.log_index"
        " WHERE p.due = 0 AND o.status = 'cancelled' AND o.refunds = 0"
        " AND NOT EXISTS (SELECT 1 FROM order_events WHERE order_index = p.log_index"
        " AND what IN ('refunded', 'refund_moved'))",
    ),
    (
        "has a refund count that differs from its refunds",
        "SELECT log_index FROM orders o WHERE refunds <>"
        " (SELECT COUNT(*) FROM refunds r WHERE r.order_index = o.log_index)",
    ),
    (
        "has refunds, but is unpaid or does not exist",
        "SELECT DISTINCT order_index FROM refunds WHERE order_index NOT IN"
        " (SELECT log_index FROM orders WHERE placed_at IS NOT NULL"
        " AND status IS NOT 'unpaid')",
    ),
    (
        "has a payment session, but does not exist",
        "SELECT log_index FROM payment_sessions WHERE log_index NOT IN"
        " (SELECT log_index FROM orders WHERE placed_at IS NOT NULL)",
    ),
    (
        "has a change count that differs from its events",
        "SELECT log_index FROM orders o WHERE changes <> (SELECT COUNT(*) FROM"
        " order_events e WHERE e.order_index = o.log_index"
        " AND e.what NOT IN ('placed', 'unpaid'))",
    ),
    (
        "differs from its last event",
        "SELECT o.log_index FROM orders o JOIN order_events e ON e.number = (SELECT"
        " MAX(number) FROM order_events WHERE order_index = o.log_index)"
        " WHERE o.status IS NOT e.status"
        " OR o.delivery IS NOT e.delivery OR o.tracking IS NOT e.tracking",
    ),
    (
        "has events, but does not exist",
        "SELECT DISTINCT order_index FROM order_events WHERE order_index NOT IN"
        " (SELECT log_index FROM orders WHERE placed_at IS NOT NULL)",
    ),
)
"""Each possible inconsistency of an order, with the query that finds such orders."""


def check(
    shards: Sequence[ReplayedGroup],
    inventory: ReplayedGroup | None,
    section: ReportSection,
) -> None:
    """Check the payments, status changes, restocks and feed events of all orders."""
    for shard in shards:
        with section.reading(f"{shard.name}: its order history"):
            _check_shard(shard, section)
            if inventory is not None:
                _check_against_inventory(shard, inventory, section)
    if inventory is not None:
        with section.reading(f"{inventory.name}: its orders' numbers and events"):
            _check_numbers(inventory, section)
            _check_feed_offsets(inventory, section)


def _check_shard(shard: ReplayedGroup, section: ReportSection) -> None:
    for problem, sql in _ORDER_CHECKS:
        for (index,) in shard.rows(f"{sql} ORDER BY 1"):
            section.problems.append(f"order {index} of {shard.name} {problem}")
    (latest,) = shard.rows("SELECT COALESCE(MAX(number), 0) FROM order_events")[0]
    (events,) = shard.rows("SELECT events FROM last_order")[0]
    if latest != events:
        section.problems.append(
            f"{shard.name}: the last event of its orders should have number {events},"
            f" not {latest}"
        )


def _check_against_inventory(
    shard: ReplayedGroup, inventory: ReplayedGroup, section: ReportSection
) -> None:
    """Check that only cancelled orders were restocked, and that the shard has every
    event that the order feed refers to.
    """
    group = group_id(Tables(shard.cursor))
    messages = section.problems if shard.complete else section.notes
    returned = inventory.rows(
        "SELECT order_index FROM returns WHERE group_id = ? ORDER BY order_index", group
    )
    if returned:
        sql = "SELECT log_index FROM orders WHERE status = 'cancelled'"
        cancelled = {index for (index,) in shard.rows(sql)}
        for (index,) in returned:
            if index not in cancelled:
                messages.append(
                    f"order {index} of {shard.name} is not cancelled, but "
                    f"{inventory.name} has restocked it"
                )
    (events,) = shard.rows("SELECT events FROM last_order")[0]
    # Event numbers that were assigned on PostgreSQL may have gaps.
    numbers = [
        each for (each,) in shard.rows("SELECT number FROM order_events ORDER BY 1")
    ]
    last = 0
    for event, published in inventory.rows(
        "SELECT event, count FROM places WHERE group_id = ? ORDER BY event", group
    ):
        found = bisect_right(numbers, event) - bisect_right(numbers, last)
        if last < event <= events and found != published:
            messages.append(
                f"{shard.name}: the order feed lists "
                f"{count(published, 'event')} of this shard, numbered "
                f"{last + 1} to {event}, but the shard has {found} in that "
                "range"
            )
        last = event
    for (published,) in inventory.rows(
        "SELECT events FROM finished_orders WHERE group_id = ?", group
    ):
        if published > events:
            messages.append(
                f"{shard.name}: the feed has {count(published, 'event')} of "
                f"its orders, but the shard has only {events}"
            )


def _check_numbers(inventory: ReplayedGroup, section: ReportSection) -> None:
    for number, times in inventory.rows(
        "SELECT number, COUNT(*) FROM takings WHERE number IS NOT NULL"
        " GROUP BY number HAVING COUNT(*) > 1 ORDER BY number"
    ):
        section.problems.append(f"{times} orders have the number {number}")
    for group, index in inventory.rows(
        "SELECT group_id, order_index FROM returns r WHERE NOT EXISTS (SELECT 1 FROM"
        " takings t WHERE t.group_id = r.group_id AND t.order_index = r.order_index)"
        " ORDER BY group_id, order_index"
    ):
        section.problems.append(
            f"{inventory.name}: order {group}-{index} was restocked, but never "
            "allocated"
        )


def _check_feed_offsets(inventory: ReplayedGroup, section: ReportSection) -> None:
    """Check that feed offsets map one-to-one to each shard's events."""
    last = 0
    events: dict[str, int] = {}
    seen: set[tuple[str, int]] = set()
    for offset, group, event, number in inventory.rows(
        "SELECT place, group_id, event, count FROM places ORDER BY place"
    ):
        # A recovery skips ENTRIES_LOST_MAX offsets, so allow multiples of that gap.
        skipped = (offset - number - last) % ENTRIES_LOST_MAX
        # PostgreSQL may publish a single event after one with a higher number.
        is_late = number == 1 and (group, event) not in seen
        if skipped or (event - number < events.get(group, 0) and not is_late):
            section.problems.append(
                f"{inventory.name}: the feed continues at offset "
                f"{offset - number + 1} with event {event - number + 1} of "
                f"{group}, not at {last + 1} with event "
                f"{events.get(group, 0) + 1}"
            )
        last, events[group] = offset, max(event, events.get(group, 0))
        seen.add((group, event))
    counted = dict(
        inventory.rows("SELECT group_id, events FROM finished_orders WHERE events > 0")
    )
    for group in sorted(counted.keys() | events.keys()):
        if counted.get(group) != events.get(group):
            section.problems.append(
                f"{inventory.name}: {counted.get(group, 0)} events of {group} "
                f"should be in the feed, but it has {events.get(group, 0)}"
            )
