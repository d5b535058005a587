"""Finds the orders that are linked to an order. ``links.py`` explains the kinds."""

from collections import deque
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders import owners
from cartnet.shop.orders.links import is_exchange, is_replacement, link_of
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.results import ListedAddition, ListedCopy, Order, decode_entry
from cartnet.shop.orders.tables import OrderRow

COPIES_LISTED_MAX: Final = 100
"""The most copies that an order lists. The oldest plain copies are left out first."""

_CANCELLED_ADDITIONS_MAX: Final = 20


def find_copies(tables: Tables, original: OrderRow) -> list[OrderRow]:
    """Return an order's copies on its own shard, oldest first."""
    if not old_rules.LISTED_COPIES.is_available(group.version(tables)):
        return []
    rows = tables.select(
        OrderRow,
        "copied_from = ? ORDER BY is_follow_up DESC, log_index DESC LIMIT ?",
        original.log_index,
        COPIES_LISTED_MAX,
    )
    return sorted(rows, key=lambda row: row.log_index)


def find_additions(tables: Tables, first: OrderRow) -> list[OrderRow]:
    """Return an order's uncancelled additions, oldest first. Some may be pending."""
    return [
        row
        for row in find_listed(tables, first)
        if row.stage != "cancelled" and _first_index(row) == first.log_index
    ]


def find_listed(tables: Tables, first: OrderRow) -> list[OrderRow]:
    """Return the existing orders in an order's column ``additions``."""
    indexes = msgspec.json.decode(first.additions or "[]", type=list[int])
    return [row for index in indexes if (row := tables.get(OrderRow, index))]


def find_relatives(tables: Tables, order: OrderRow) -> list[OrderRow]:
    """Return the others among a first order and its additions, even if cancelled."""
    if not order.is_linked:
        return []
    first = find_first_order(tables, order) or order
    own = [r for r in find_listed(tables, first) if _first_index(r) == first.log_index]
    return [row for row in (first, *own) if row.log_index != order.log_index]


def find_exchanges(tables: Tables, orders: Iterable[OrderRow]) -> list[OrderRow]:
    """Return the free orders of some orders' exchanges, and of theirs in turn."""
    found: list[OrderRow] = []
    originals = deque(orders)
    while originals:
        free = [*filter(is_exchange, find_copies(tables, originals.popleft()))]
        found += free
        originals += free
    return found


def with_addition(tables: Tables, first: OrderRow, index: int) -> OrderRow:
    """Return an order's row with one more addition, and without the rejected ones.

    The latest cancelled additions stay, because a correction must still reach them.
    """
    listed = find_listed(tables, first)
    rows = [row for row in listed if row.stage != "cancelled"]
    if old_rules.ORDER_STEPS.is_available(group.writers_version(tables)):
        cancelled = [row for row in listed if row.stage == "cancelled"]
        rows += cancelled[-_CANCELLED_ADDITIONS_MAX:]
    indexes = sorted([index, *[row.log_index for row in rows]])
    return replace(first, additions=msgspec.json.encode(indexes).decode())


def find_original(tables: Tables, order: OrderRow) -> OrderRow | None:
    """Return the order from which an order was copied, if this shard has it."""
    link = link_of(order)
    return None if link is None else tables.get(OrderRow, link.original)


def original_of(tables: Tables, copy: OrderRow) -> OrderRow:
    """Return the order from which a follow-up was copied."""
    original = find_original(tables, copy)
    assert original is not None, "only a pending order is ever deleted"
    return original


def _first_index(order: OrderRow) -> int | None:
    return None if (link := link_of(order)) is None else link.first


def find_first_order(tables: Tables, order: OrderRow) -> OrderRow | None:
    """Return the order with which an addition is shipped, or None for other orders."""
    index = _first_index(order)
    return None if index is None else tables.get(OrderRow, index)


def _describe(copy: OrderRow) -> ListedCopy:
    assert copy.staff_entry is not None, "only staff make copies"
    entry = decode_entry(copy.staff_entry)
    return ListedCopy(
        copy.order_id,
        copy.number,
        copy.shown_status,
        entry.replaces,
        entry.returned,
        ships_with=entry.ships_with,
        restock_returned=entry.restock_returned,
    )


def with_copies(tables: Tables, order: OrderRow) -> Order:
    """Convert an order row to a response that lists the order's copies."""
    copies = tuple(map(_describe, find_copies(tables, order)))
    return replace(to_response(tables, order), copies=copies)


def with_successor(tables: Tables, order: OrderRow, response: Order) -> Order:
    """Add the number of the order that has replaced ``order`` to its response."""
    if order.stage == "cancelled":
        for copy in successors_of(tables, order):
            if copy.status != "cancelled":
                return replace(response, replaced_by=copy.number)
    return response


def with_exchanges(tables: Tables, order: OrderRow, response: Order) -> Order:
    """Add the numbers of the other orders of its exchanges to an order's response."""
    if (number := find_exchanged_number(tables, order)) is not None:
        response = replace(response, exchange_for=number)
    if not order.has_left:
        return response
    exchanges = filter(is_exchange, find_copies(tables, order))
    numbers = [e.number for e in exchanges if e.number and e.stage != "cancelled"]
    return replace(response, exchanged_in=tuple(numbers))


def with_added_to(tables: Tables, order: OrderRow, response: Order) -> Order:
    """If the order is an addition, name its first order in its response."""
    if (first := find_first_order(tables, order)) is None:
        return response
    return replace(response, added_to=first.order_id, addition_to=first.number)


def with_additions(tables: Tables, order: OrderRow, response: Order) -> Order:
    """Name an order's first order, or its placed additions, in its response.

    The additions that were mailed to the same customer come with their keys.
    """
    if order.additions is None:
        return with_added_to(tables, order, response)
    listed = []
    for row in find_additions(tables, order):
        if row.placed_at is not None:
            key = row.access_key if owners.may_open(tables, order, row) else None
            listed.append(ListedAddition(row.order_id, row.number, key))
    return replace(response, additions=tuple(listed))


def find_exchanged_number(tables: Tables, order: OrderRow) -> int | None:
    """Return the number of the order that ``order`` is an exchange for, if any."""
    return original_of(tables, order).number if is_exchange(order) else None


def successors_of(tables: Tables, order: OrderRow) -> Iterator[ListedCopy]:
    """Yield all successors of the oldest order that ``order`` descends from."""
    return map(_describe, islice(orders_of_purchase(tables, order), 1, None))


def orders_of_purchase(tables: Tables, order: OrderRow) -> Iterator[OrderRow]:
    """Yield the oldest order that ``order`` descends from, and then its successors.

    Each of them stands for the same purchase, so at most one may be uncancelled.
    """
    while is_replacement(order):
        order = original_of(tables, order)
    yield order
    originals = deque([order])
    while originals:
        for row in find_copies(tables, originals.popleft()):
            if is_replacement(row):
                yield row
                originals.append(row)


def check_not_replaced(copies: Iterable[ListedCopy]) -> CommandRejected | None:
    """Return a rejection that names an order's uncancelled successor, if it has one."""
    for copy in copies:
        if copy.replaces and copy.status != "cancelled":
            name = "a new order" if copy.number is None else f"order {copy.number}"
            details = {"successor": copy.id, "number": copy.number}
            return stored_rejection(
                "conflict",
                f"The cancelled order was replaced by {name}. Look at that one first.",
                {"reason": "already_replaced", **details},
            )
    return None
