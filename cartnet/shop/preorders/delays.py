"""Records a pre-ordered item's new date in the history of an order that waits for it.

The event causes the customer's mail, so a repeated command must not record another.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import contacts, events
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX
from cartnet.shop.orders.results import DELAYED

if TYPE_CHECKING:
    from collections.abc import Sequence

    from cartnet.shop.orders.tables import OrderEventRow, OrderRow


class AnnounceDelay(Command, frozen=True, tag="announce_delay"):
    """Tell an order's customer the new date of an item, unless they know it."""

    since = versions.V12
    locks = (Lock.ORDER,)

    order: str
    item: str
    preorder_date: str
    staff: str
    note: str | None = None


def needs_notice(
    order: OrderRow, delays: Sequence[OrderEventRow], item: str, date: str
) -> bool:
    """Return whether an order waits for an item, and was not yet told ``date``.

    The customer knows the date that was last promised or announced for the item. An
    order ships as a whole, so dates announced for its other items since then count too,
    and variants that are delayed together cause one mail. Another item's date stops
    counting once the customer has been told an earlier one.

    :param delays: The order's events of the kind ``delayed``, oldest first.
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
    return order.waits_for(item) and date not in (own, *others)


def is_reachable(order: OrderRow) -> bool:
    """Return whether an order has an email address, and room for another change."""
    has_email = bool(contacts.decode_stored(order.contact).email)
    return has_email and order.counted_changes < APP_CHANGES_MAX


def _announce(tables: Tables, index: int, now: int, command: AnnounceDelay) -> None:
    order = orders.by_id(tables, command.order)
    if order is None or not is_reachable(order):
        return
    delays = [each for each in events.history(tables, order) if each.what == DELAYED]
    if needs_notice(order, delays, command.item, command.preorder_date):
        events.record(
            tables,
            now,
            order,
            DELAYED,
            command.staff,
            command.note,
            item=command.item,
            preorder_date=command.preorder_date,
        )


SHARD: Final = Part(rules=(_announce,))
