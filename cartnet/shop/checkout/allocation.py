"""Stock allocation: one log entry allocates all lines of an order, or none (S8).

Decisions are stored by the order's shard and log index, so repeated, late or concurrent
requests change nothing. Allocations are kept permanently, and rejections until the
shard reports the order as finished.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, assert_never

import msgspec
from msgspec.structs import replace

from cartnet.config.shop import rate_of
from cartnet.replication.objects import group
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.machines.commands import (
    Decision,
    Lapsed,
    OrderLine,
    OutOfStock,
    PriceChanged,
    Shortage,
    Taken,
)
from cartnet.shop.machines.results import Nothing, Refusal
from cartnet.shop.machines.state import (
    FinishedOrders,
    Item,
    OrderCounts,
    RefusedTake,
    Return,
    Taking,
    TakingLine,
)

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.inventory_commands import Take, TakeBack, TakeLine

OTHER_ORDER: Final = Refusal(
    "conflict",
    "Another order of this shard had the same number: the shard's files or the"
    " inventory's are an old copy.",
)

NOT_TAKEN: Final = Refusal(
    "conflict",
    "This order was never taken from stock: the inventory's files are an old copy.",
)

_ENCODER = msgspec.json.Encoder()
_REFUSAL: msgspec.json.Decoder[OutOfStock | PriceChanged] = msgspec.json.Decoder(
    OutOfStock | PriceChanged
)


def decide(tables: Tables, index: int, now: int, take: Take) -> Decision | Refusal:
    """Allocate stock for an order or reject it, or return the stored decision.

    Stock is checked before prices, and an unknown item has no stock. If the stored
    decision is for different lines, the command is rejected and the order stays
    pending.
    """
    assert take.lines, "an order has lines"
    assert all(line.quantity > 0 for line in take.lines), "no line puts stock back"
    assert len({line.item for line in take.lines}) == len(take.lines)
    finished = _finish(tables, take.group_id, take.finished)
    decided = _decided(tables, take.group_id, take.index)
    if decided is not None:
        return decided if _is_about(decided, take) else OTHER_ORDER
    if take.index <= finished:
        return Lapsed()
    decision = _judge(tables, now, take)
    if isinstance(decision, Taken):
        if take.numbered:
            decision = replace(decision, number=_number(tables))
        _record(tables, take, decision)
        catalogue.sell(
            tables, index, [(line.item, line.quantity) for line in take.lines]
        )
    else:
        encoded = _ENCODER.encode(decision).decode()
        refused = RefusedTake(take.group_id, take.index, encoded)
        tables.note(take.index, refused, _refused(tables, take.group_id))
        tables.add(refused)
    return decision


def _finish(tables: Tables, group_id: str, reported: int) -> int:
    """Record up to which index a shard's orders are finished, and drop their
    rejections.
    """
    known = tables.get(FinishedOrders, group_id)
    if known is not None and reported <= known.finished_index:
        return known.finished_index
    if known is None and reported <= 0:
        return 0
    tables.put(replace(known or FinishedOrders(group_id, 0), finished_index=reported))
    refused = _refused(tables, group_id)
    over = [index for index in refused if index <= reported]
    for index in over:
        tables.remove(refused[index])
    if over:
        left = {index: refused[index] for index in refused if index > reported}
        tables.note((RefusedTake, group_id), left)
    return reported


def know_none(tables: Tables, group_id: str) -> None:
    """Cache that no decision is stored for a shard, so that the next order counts as
    new.
    """
    tables.know(FinishedOrders(group_id, 0))
    tables.note((RefusedTake, group_id), {})
    tables.note((Taking, group_id), 0)


def _refused(tables: Tables, group_id: str) -> dict[int, RefusedTake]:
    """Return a shard's stored rejections by log index. There are only a few."""
    refused: dict[int, RefusedTake] | None = tables.notes.get((RefusedTake, group_id))
    if refused is None:
        known = tables.select(
            RefusedTake, "group_id = ? ORDER BY order_index", group_id
        )
        refused = {each.order_index: each for each in known}
        tables.note((RefusedTake, group_id), refused)
    return refused


def _last_taken(tables: Tables, group_id: str) -> int:
    """Return the highest log index among a shard's allocated orders."""
    last: int | None = tables.notes.get((Taking, group_id))
    if last is None:
        # No flush is needed: recording an allocation fills this cache first.
        tables.cursor.execute(
            "SELECT COALESCE(MAX(order_index), 0) FROM takings WHERE group_id = ?",
            (group_id,),
        )
        last = int(tables.cursor.fetchone()[0])
        tables.note((Taking, group_id), last)
    return last


def _is_about(decision: Taken | OutOfStock | PriceChanged, take: Take) -> bool:
    """Return whether a stored decision matches the lines of the request."""
    asked = [(line.item, line.quantity) for line in take.lines]
    match decision:
        case Taken() | PriceChanged():
            return [(line.item, line.quantity) for line in decision.lines] == asked
        case OutOfStock():
            short = decision.shortages
            return all((each.item, each.wanted) in asked for each in short)
        case _:
            assert_never(decision)


def _decided(
    tables: Tables, group_id: str, order_index: int
) -> Taken | OutOfStock | PriceChanged | None:
    """Return the stored decision for an order, or None."""
    taking = None
    if order_index <= _last_taken(tables, group_id):
        taking = tables.get(Taking, (group_id, order_index))
    if taking is not None:
        lines = tuple(
            [OrderLine(ln.item, ln.name, ln.quantity, ln.price) for ln in taking.lines]
        )
        return Taken(
            lines,
            taking.total,
            taking.taken_at,
            taking.number,
            taking.shipping,
            taking.tax,
        )
    refused = _refused(tables, group_id).get(order_index)
    return None if refused is None else _REFUSAL.decode(refused.decision)


def _judge(tables: Tables, now: int, take: Take) -> Taken | OutOfStock | PriceChanged:
    """Decide a new order without changing anything. Stock is checked first."""
    found: list[tuple[TakeLine, Item]] = []
    shortages: list[Shortage] = []
    for line in take.lines:
        item = tables.get(Item, line.item)
        stock = 0 if item is None or item.removed or item.hidden else item.stock
        if item is None or stock < line.quantity:
            shortages.append(Shortage(line.item, line.quantity, stock))
        else:
            found.append((line, item))
    if shortages:
        return OutOfStock(tuple(shortages))
    lines = tuple(
        [
            OrderLine(line.item, item.name, line.quantity, item.price)
            for line, item in found
        ]
    )
    total = sum(line.quantity * line.price for line in lines)
    shipping = shipping_of(total, take.shipping, take.shipping_free_from)
    total += shipping or 0
    if take.expected_total is not None and take.expected_total != total:
        return PriceChanged(total, lines)
    tax = _tax(found, shipping or 0, take.tax)
    return Taken(lines, total, group.date(tables, now), None, shipping, tax)


def shipping_of(total: int, shipping: int | None, free_from: int | None) -> int | None:
    """Return what it costs to send an order whose lines come to ``total``."""
    if shipping is None or free_from is None or total < free_from:
        return shipping
    return 0


def _tax(
    lines: list[tuple[TakeLine, Item]], shipping: int, rate: int | None
) -> int | None:
    """Return how much of an order is tax: each rate's share of what is sold at it.

    :param rate: the shop's, where an item has none of its own, or None.
    """
    sums: dict[int, int] = {} if rate is None else {rate: shipping}
    for line, item in lines:
        own = rate if item.tax is None else rate_of(item.tax)
        if own is not None:
            sums[own] = sums.get(own, 0) + line.quantity * item.price
    if not sums:
        return None
    return sum(share_of_tax(total, each) for each, total in sums.items())


def share_of_tax(total: int, rate: int) -> int:
    """Return how much of a total is tax that it includes, to the nearest cent.

    :param rate: in hundredths of a per cent.
    """
    whole = 10_000 + rate
    return (total * rate + whole // 2) // whole


def take_back(
    tables: Tables, index: int, now: int, command: TakeBack
) -> Nothing | Refusal:
    """Put an order's lines back into stock, unless that has already been done."""
    taking = tables.get(Taking, (command.group_id, command.index))
    if taking is None:
        return NOT_TAKEN
    if tables.get(Return, (command.group_id, command.index)) is None:
        tables.add(Return(command.group_id, command.index, group.date(tables, now)))
        catalogue.take_back(
            tables, index, [(line.item, line.quantity) for line in taking.lines]
        )
    return Nothing()


def _number(tables: Tables) -> int:
    """Assign the next order number."""
    counts = tables.get(OrderCounts, 1) or OrderCounts()
    tables.put(replace(counts, numbers=counts.numbers + 1))
    return counts.numbers + 1


def _record(tables: Tables, take: Take, taken: Taken) -> None:
    lines = tuple(
        [
            TakingLine(position, line.item, line.name, line.quantity, line.price)
            for position, line in enumerate(taken.lines)
        ]
    )
    tables.add(
        Taking(
            take.group_id,
            take.index,
            taken.total,
            taken.taken_at,
            taken.number,
            taken.shipping,
            taken.tax,
            lines,
        )
    )
    last = max(take.index, _last_taken(tables, take.group_id))
    tables.note((Taking, take.group_id), last)
