"""Records a pre-ordered item's new date in the history of an order that waits for it.

The event causes the customer's mail, so a repeated command must not record another.
"""

from collections.abc import Sequence
from typing import Annotated, Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import contacts, events
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX
from cartnet.shop.orders.order_rule import NOTHING, order_rule
from cartnet.shop.orders.results import DELAYED, SWAPPED
from cartnet.shop.orders.swap_history.reads import (
    decode_swaps,
    done_swaps,
    lines_before,
)
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.orders.tables import OrderEventRow, OrderRow


class AnnounceDelay(Command, frozen=True, tag="announce_delay"):
    """Record an item's new date for an order, unless its customer knows the date.

    The fields are those of ``Change``.
    """

    locks = (Lock.ORDER,)

    order: str
    item: str
    preorder_date: str
    staff: str
    note: str | None = None
    ships_on: Annotated[str | None, Since(versions.V13)] = None
    agree_by: Annotated[str | None, Since(versions.V13)] = None
    unmailed: Annotated[bool, Since(versions.V13)] = False


def find_delays(
    tables: Tables, order: OrderRow, history: Sequence[OrderEventRow]
) -> list[OrderEventRow]:
    """Return the delays that still concern an order, oldest first.

    A swap of pre-ordered items ends their delays. Its mail gives the dates that remain,
    so the other items' delays then count as having announced the latest of those.

    :param history: The order's events, or at least its delays and swaps.
    """
    swaps = iter(done_swaps(tables, order))
    delays: list[OrderEventRow] = []
    for event in history:
        if event.what == DELAYED:
            delays.append(event)
        elif event.what == SWAPPED:
            delays = _after_swap(order, delays, next(swaps))
    return delays


def _after_swap(
    order: OrderRow, delays: list[OrderEventRow], swap: OrderSwapRow
) -> list[OrderEventRow]:
    swaps = decode_swaps(swap.swaps)
    gained = {each.to for each in swaps}
    changed = gained | {each.item for each in swaps}
    lines = (*lines_before(swap), *order.lines)
    if not any(line.preorder_date for line in lines if line.item in changed):
        return delays
    staying = {line.item for line in order.lines} - gained
    kept = [each for each in delays if each.item in staying]
    announced = {each.item: each.preorder_date for each in kept}
    day = max([announced.get(ln.item) or ln.preorder_date or "" for ln in order.lines])
    return [replace(each, ships_on=day) for each in kept]


def promised_day(order: OrderRow) -> str:
    """Return the shipping day that a pre-order had at the checkout, or at its swap."""
    return max([line.preorder_date or "" for line in order.lines])


def last_mailed(delays: Sequence[OrderEventRow]) -> OrderEventRow | None:
    """Return the latest of an order's delays that caused a mail."""
    return next((each for each in reversed(delays) if not each.unmailed), None)


def announced_day(delays: Sequence[OrderEventRow]) -> str | None:
    """Return the day in an order's latest mail about a delay, if there was one."""
    mailed = last_mailed(delays)
    if mailed is None:
        return None
    return mailed.ships_on or mailed.preorder_date


def told_day(order: OrderRow, delays: Sequence[OrderEventRow]) -> str:
    """Return the shipping day that an order's customer was last given."""
    return announced_day(delays) or promised_day(order)


def is_mail_owed(order: OrderRow, delays: Sequence[OrderEventRow]) -> bool:
    """Return whether an order's latest delay has a day that no mail has given yet."""
    if not delays or delays[-1].ships_on is None:
        return False
    return delays[-1].ships_on != told_day(order, delays)


def needs_notice(
    order: OrderRow, delays: Sequence[OrderEventRow], item: str, date: str
) -> bool:
    """Return whether an order's history lacks ``date`` for an awaited item.

    The customer knows the date that was last promised or announced for the item. An
    order ships as a whole, so dates announced for its other items since then count too,
    and variants that are delayed together cause one event. Another item's date stops
    counting once the customer has been told an earlier one.

    :param delays: The result of :func:`find_delays`.
    """
    own = next((ln.preorder_date for ln in order.lines if ln.item == item), None)
    others: list[str] = []
    for event in delays:
        assert event.preorder_date is not None, "a delay has a date"
        if event.item == item:
            own, others = event.preorder_date, []
        else:
            others = [each for each in others if each < event.preorder_date]
            others.append(event.preorder_date)
    return date not in (own, *others)


def is_reachable(order: OrderRow) -> bool:
    """Return whether an order has an email address, and room for another change."""
    has_email = bool(contacts.decode_stored(order.contact).email)
    return has_email and order.counted_changes < APP_CHANGES_MAX


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def _announce(
    tables: Tables, index: int, now: int, order: OrderRow, command: AnnounceDelay
) -> None:
    if not order.waits_for(command.item) or not is_reachable(order):
        return
    delays = find_delays(tables, order, events.history(tables, order))
    # A simultaneous announcement for another item may have mailed the same day.
    unmailed = command.unmailed or command.ships_on == told_day(order, delays)
    has_new_day = command.ships_on is not None and not unmailed
    if has_new_day or needs_notice(order, delays, command.item, command.preorder_date):
        events.record(
            tables,
            now,
            order,
            DELAYED,
            command.staff,
            command.note,
            item=command.item,
            preorder_date=command.preorder_date,
            ships_on=command.ships_on,
            agree_by=None if unmailed else command.agree_by,
            unmailed=unmailed,
        )


SHARD: Final = Part(rules=(_announce,))
