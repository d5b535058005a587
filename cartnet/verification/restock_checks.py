"""Checks the units that refunds have put back into stock (guarantees S7 and S8)."""

from typing import Final

from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.tables import PartialRestockRow
from cartnet.shop.refunds.restocks import list_partial
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup

_INVENTORY_CHECKS: Final = (
    (
        "has more units restocked than allocated",
        "SELECT DISTINCT group_id, order_index FROM partial_return_lines p"
        " GROUP BY group_id, order_index, item HAVING SUM(quantity) >"
        " (SELECT COALESCE(SUM(quantity), 0) FROM taking_lines l"
        " WHERE l.group_id = p.group_id AND l.order_index = p.order_index"
        " AND l.item = p.item)"
        " + (SELECT COALESCE(SUM(quantity), 0) FROM swap_lines s"
        " WHERE s.group_id = p.group_id AND s.order_index = p.order_index"
        " AND s.item = p.item)",
    ),
    (
        "was restocked both in full and in part",
        "SELECT DISTINCT group_id, order_index FROM partial_returns"
        " JOIN returns USING (group_id, order_index)",
    ),
    (
        "has a count of restocked units that differs from its restocks",
        "SELECT group_id, order_index FROM takings t WHERE restocked_units <>"
        " (SELECT COALESCE(SUM(quantity), 0) FROM partial_return_lines p"
        " WHERE p.group_id = t.group_id AND p.order_index = t.order_index)",
    ),
    (
        "has lines of a restock that does not exist",
        "SELECT DISTINCT group_id, order_index FROM partial_return_lines"
        " LEFT JOIN partial_returns r USING (group_id, order_index, refund)"
        " WHERE r.returned_at IS NULL",
    ),
    (
        "has lines of a swap that does not exist",
        "SELECT DISTINCT group_id, order_index FROM swap_lines"
        " LEFT JOIN stock_swaps s USING (group_id, order_index, swap)"
        " WHERE s.decision IS NULL",
    ),
    (
        "has lines of an exchange's restock that does not exist",
        "SELECT DISTINCT group_id, order_index FROM exchange_restock_lines"
        " LEFT JOIN exchange_restocks r USING (group_id, order_index, cause)"
        " WHERE r.cause IS NULL",
    ),
    (
        "was swapped or exchanged, but never allocated",
        "SELECT DISTINCT group_id, order_index FROM"
        " (SELECT group_id, order_index FROM swap_lines"
        " UNION SELECT group_id, order_index FROM exchange_restock_lines)"
        " LEFT JOIN takings t USING (group_id, order_index) WHERE t.total IS NULL",
    ),
)
"""Each possible inconsistency of an allocation, with the query that finds it."""


def check_inventory(inventory: ReplayedGroup, section: ReportSection) -> None:
    """Check each order's restocks and swaps against the stock allocated to it."""
    with section.reading(f"{inventory.name}: its restocks"):
        for problem, sql in _INVENTORY_CHECKS:
            for group, index in inventory.rows(f"{sql} ORDER BY 1, 2"):
                section.problems.append(
                    f"{inventory.name}: order {group}-{index} {problem}"
                )


def check_refunds(
    shard: ReplayedGroup, inventory: ReplayedGroup, section: ReportSection
) -> None:
    """Check that a shard's refunds and the inventory's partial restocks match."""
    with section.reading(f"{shard.name}: the restocks of its refunds"):
        tables = Tables(shard.cursor)
        refunds = {
            (begun.index, begun.refund or 0): (begun, is_done)
            for begun, is_done in list_partial(tables)
        }
        restocks = {
            (row.order_index, row.refund): row
            for row in Tables(inventory.cursor).select(
                PartialRestockRow, "group_id = ?", group_id(tables)
            )
        }
        for key in sorted(refunds.keys() | restocks.keys()):
            refund, is_done = refunds.get(key, (None, False))
            restock = restocks.get(key)
            name = f"refund {key[1]} of order {key[0]} of {shard.name}"
            if refund is None:
                (section.problems if shard.complete else section.notes).append(
                    f"{inventory.name} has restocked {name}, but {shard.name} has no"
                    " such restock"
                )
            elif restock is None:
                if is_done:
                    (section.problems if inventory.complete else section.notes).append(
                        f"{name} is restocked, but {inventory.name} has no such restock"
                    )
            elif {(line.item, line.quantity) for line in restock.lines} != {
                (line.item, line.quantity) for line in refund.lines or ()
            }:
                section.problems.append(
                    f"{inventory.name} has restocked other lines than those of {name}"
                )
