"""Lets a successor take its original's place among an order and its additions."""

from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.copies import (
    find_additions,
    find_first_order,
    orders_of_purchase,
)
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.steps.tables import JoinSuccessor, ListAddition
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.staff_orders import additions


class Links(NamedTuple):
    """The orders to which a successor will be linked. At most one field is set.

    :ivar adopted: The additions that it adopts.
    :ivar first: The order to which it will be an addition.
    """

    adopted: tuple[OrderRow, ...] = ()
    first: OrderRow | None = None


NO_LINKS: Final = Links()


def find_links(tables: Tables, original: OrderRow) -> Links | CommandRejected:
    """Return a new successor's links, or ``unavailable`` while they are changing.

    This searches, so call it before the command writes anything.
    """
    if not steps.can_store(tables):
        return NO_LINKS
    # An earlier successor may have adopted the additions, and then been cancelled too.
    replaced = list(orders_of_purchase(tables, original))
    adopted = [row for each in replaced for row in find_additions(tables, each)]
    first = find_first_order(tables, original)
    firsts = [] if first is None else list(orders_of_purchase(tables, first))
    if rejection := steps.check_idle(tables, *replaced, *adopted, *firsts):
        return rejection
    if adopted:
        return Links(adopted=tuple(adopted))
    for each in firsts:
        if each.placed_at is not None and additions.check(tables, each) is None:
            return Links(first=each)
    return NO_LINKS


def link(tables: Tables, successor: OrderRow, links: Links, by: str) -> OrderRow:
    """Store the other orders' steps, and return the successor with its own links."""
    index = successor.log_index
    if links.first is not None:
        steps.store(tables, index, successor, links.first, ListAddition(), by)
        return replace(successor, added_to=links.first.log_index)
    if not links.adopted:
        return successor
    for addition in links.adopted:
        steps.store(tables, index, successor, addition, JoinSuccessor(), by)
    indexes = sorted([each.log_index for each in links.adopted])
    return replace(successor, additions=msgspec.json.encode(indexes).decode())
