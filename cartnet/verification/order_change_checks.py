"""Checks swaps, and the units that exchanges restock (guarantees S7 and S8)."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.tables import AllocationRow, RestockRow, StockSwapRow
from cartnet.shop.checkout.units import decode_units, sum_rows
from cartnet.shop.orders.results import decode_entry
from cartnet.shop.orders.swap_history.reads import (
    decode_swaps,
    done_swaps,
    lines_before,
)
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.orders.tables import OrderLineRow, OrderRow
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup

_HAS_CHANGES: Final = (
    "swapped IS NOT NULL OR exchanged IS NOT NULL OR (group_id, order_index) IN"
    " (SELECT group_id, order_index FROM swap_lines"
    " UNION SELECT group_id, order_index FROM exchange_restock_lines)"
    " ORDER BY group_id, order_index"
)

_SHARD_CHECKS: Final = (
    (
        "has swaps, but does not exist",
        "SELECT DISTINCT order_index FROM order_swaps WHERE order_index NOT IN"
        " (SELECT log_index FROM orders WHERE placed_at IS NOT NULL)",
    ),
    (
        "has a swap count that differs from its swaps",
        "SELECT log_index FROM orders o WHERE swaps <> (SELECT COUNT(*) FROM"
        " order_swaps s WHERE s.order_index = o.log_index AND s.state = 'done')",
    ),
    (
        "is frozen for a swap that is not pending",
        "SELECT log_index FROM orders WHERE pending_swap IS NOT NULL"
        " AND (log_index, pending_swap) NOT IN"
        " (SELECT order_index, swap FROM order_swaps WHERE state = 'pending')",
    ),
    (
        "has a pending swap, but is not frozen for it",
        "SELECT DISTINCT order_index FROM order_swaps JOIN orders"
        " ON log_index = order_index WHERE state = 'pending'"
        " AND pending_swap IS NOT swap",
    ),
)
"""Each possible inconsistency of an order, with the query that finds such orders."""


def check_inventory(inventory: ReplayedGroup, section: ReportSection) -> None:
    """Check each allocation against the stock that its swaps and exchanges moved."""
    with section.reading(f"{inventory.name}: its swaps and exchanges"):
        for row in Tables(inventory.cursor).select(AllocationRow, _HAS_CHANGES):
            name = f"{inventory.name}: order {row.group_id}-{row.order_index}"
            for problem in _allocation_problems(inventory, row):
                section.problems.append(f"{name} {problem}")


def _allocation_problems(
    inventory: ReplayedGroup, allocation: AllocationRow
) -> Iterator[str]:
    order = allocation.group_id, allocation.order_index

    def add_up(table: str) -> Counter[str]:
        rows = inventory.rows(
            f"SELECT item, SUM(quantity) FROM {table}"  # noqa: S608 (a constant)
            " WHERE group_id = ? AND order_index = ? GROUP BY item",
            *order,
        )
        return Counter(dict(rows))

    units, swapped = add_up("taking_lines"), add_up("swap_lines")
    if swapped != decode_units(allocation.swapped):
        yield "has a record of swapped units that differs from its swaps"
    units.update(swapped)
    if swapped.total() or -units:
        yield "has swaps that return other quantities than they take, or than it had"
    left = units - add_up("partial_return_lines")
    if Tables(inventory.cursor).get(RestockRow, order) is not None:
        left.clear()
    if add_up("exchange_restock_lines") != decode_units(allocation.exchanged) & left:
        yield "has too many or too few units restocked by exchanges"


def check_shard(shard: ReplayedGroup, section: ReportSection) -> None:
    """Check that each order's swaps lead from its first lines to its present ones."""
    with section.reading(f"{shard.name}: its swaps"):
        for problem, sql in _SHARD_CHECKS:
            for (index,) in shard.rows(f"{sql} ORDER BY 1"):
                section.problems.append(f"order {index} of {shard.name} {problem}")
        tables = Tables(shard.cursor)
        for order in tables.select(OrderRow, "swaps > 0 ORDER BY log_index"):
            if not _follows_swaps(order, done_swaps(tables, order)):
                section.problems.append(
                    f"order {order.log_index} of {shard.name} has lines that do not"
                    " follow from its swaps"
                )


def _follows_swaps(order: OrderRow, swaps: list[OrderSwapRow]) -> bool:
    units = _units_in(order.lines)
    for swap in reversed(swaps):
        units.subtract(_moved_by(swap))
        if units != _units_in(lines_before(swap)):
            return False
    return True


def _units_in(lines: Iterable[OrderLineRow]) -> Counter[str]:
    return Counter({line.item: line.quantity for line in lines})


def _moved_by(swap: OrderSwapRow) -> Counter[str]:
    """Return the units that a swap takes from stock, negative for the old items."""
    moved: Counter[str] = Counter()
    for each in decode_swaps(swap.swaps):
        moved[each.to] += each.quantity
        moved[each.item] -= each.quantity
    return moved


def compare_swaps(
    shard: ReplayedGroup, inventory: ReplayedGroup, section: ReportSection
) -> None:
    """Check that the inventory has moved stock for exactly a shard's swaps.

    It may or may not have done so for a pending swap.
    """
    with section.reading(f"{shard.name}: the stock of its swaps"):
        tables = Tables(shard.cursor)
        swaps = {
            (row.order_index, row.swap): row
            for row in tables.select(OrderSwapRow, "state <> 'refused'")
        }
        moves = {
            (row.order_index, row.swap): sum_rows(row.lines)
            for row in Tables(inventory.cursor).select(
                StockSwapRow, "group_id = ?", group_id(tables)
            )
            if row.lines
        }
        for key in sorted(swaps.keys() | moves.keys()):
            swap, moved = swaps.get(key), moves.get(key)
            name = f"swap {key[1]} of order {key[0]} of {shard.name}"
            if swap is None:
                (section.problems if shard.complete else section.notes).append(
                    f"{inventory.name} has moved stock for {name}, but {shard.name} has"
                    " not made that swap"
                )
            elif moved is not None and moved != _moved_by(swap):
                section.problems.append(
                    f"{inventory.name} has moved other units than those of {name}"
                )
            elif swap.state == "pending":
                section.notes.append(
                    f"{name} is pending: the shard's next leader finishes it"
                )
            elif moved is None:
                (section.problems if inventory.complete else section.notes).append(
                    f"{name} is done, but {inventory.name} has moved no stock for it"
                )


def compare_exchanges(
    shard: ReplayedGroup, inventory: ReplayedGroup, section: ReportSection
) -> None:
    """Check that allocations record the units that a shard's exchanges restock."""
    with section.reading(f"{shard.name}: the restocks of its exchanges"):
        tables, stock = Tables(shard.cursor), Tables(inventory.cursor)
        group = group_id(tables)
        returned: defaultdict[int, Counter[str]] = defaultdict(Counter)
        for index, original, encoded in shard.rows(
            "SELECT log_index, copied_from, staff_entry FROM orders"
            " WHERE is_follow_up = 1"
        ):
            entry = decode_entry(encoded)
            # A missing allocation is reported elsewhere, unless the order is pending.
            is_allocated = all(
                stock.get(AllocationRow, (group, each)) for each in (index, original)
            )
            if (units := entry.restocked_units) and is_allocated:
                returned[original].update({e.item: e.quantity for e in units})
        recorded = dict(
            inventory.rows(
                "SELECT order_index, exchanged FROM takings"
                " WHERE group_id = ? AND exchanged IS NOT NULL",
                group,
            )
        )
        is_complete = shard.complete and inventory.complete
        for index in sorted(returned.keys() | recorded.keys()):
            if returned[index] != decode_units(recorded.get(index)):
                (section.problems if is_complete else section.notes).append(
                    f"{inventory.name} has recorded other returned units than the"
                    f" exchanges of order {index} of {shard.name}"
                )
