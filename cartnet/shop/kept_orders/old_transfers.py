"""The orders that release 0.14.0 gave to an account for their private link alone.

Its command remains, so that its logs replay. :class:`SettleOrder` then decides once for
each such order whether the account may go on owning it.
"""

from collections import deque
from typing import Final

from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.kept_orders.rules import LinkCommand, find_order
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import kept, owners
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.copies import find_additions, find_copies
from cartnet.shop.orders.links import is_dependent
from cartnet.shop.orders.tables import OrderRow


class KeepOrder(LinkCommand, frozen=True, tag="keep_order"):
    """Give a guest's order and its linked orders to an account. Only 0.14.0 logs it."""

    locks = (Lock.FOLLOW_UPS, Lock.SESSION_ACCOUNT, Lock.ORDER, Lock.LINKED_ORDERS)


class SettleOrder(Command, frozen=True, tag="settle_order"):
    """Leave such an order with its account if it has the account's email address.

    Otherwise it passes to a new guest, and the account keeps only its link.

    :ivar user: The order's owner. If it has another by now, the command has no effect.
    :ivar email: That account's address, if the account still exists and has one.
    """

    since = versions.V16
    locks = (Lock.FOLLOW_UPS, Lock.ORDER)

    order: str
    user: str
    email: str | None


def _settle(tables: Tables, index: int, now: int, command: SettleOrder) -> None:
    order, user = orders.by_id(tables, command.order), command.user
    if order is None or (order.username, order.assigned_by) != (user, owners.BY_LINK):
        return
    owners.record_new_access(tables, now, order)
    if owners.is_addressed_to(tables, order, user, command.email):
        tables.put(replace(order, assigned_by=None))
        return
    owners.release(tables, order)
    if (alias := kept.find_alias(tables, user)) and order.access_key:
        tables.put(kept.KeptOrderRow(alias, order.log_index, order.access_key))


def _transfer(
    tables: Tables, index: int, now: int, command: KeepOrder
) -> CommandResult:
    found = find_order(tables, now, command)
    if isinstance(found, CommandRejected):
        return found
    order, owner = found
    for row in _find_gained(tables, order, owner):
        owners.transfer(tables, replace(row, assigned_by=owners.BY_LINK), owner)
    return NoResult()


def _find_gained(tables: Tables, order: OrderRow, owner: str) -> list[OrderRow]:
    """Return the orders that an owner gains with one order's link.

    A linked order with another email address may be meant for somebody else. One that
    is still pending gets its original's owner when it is placed.
    """
    found = {order.log_index: order}
    unvisited = deque([order])
    while unvisited:
        for row in _find_linked(tables, unvisited.popleft()):
            is_free = row.username == owner or not owners.has_account(row.username)
            is_new = row.log_index not in found and row.placed_at is not None
            if is_new and is_free and owners.may_open(tables, order, row):
                found[row.log_index] = row
                unvisited.append(row)
    return [row for row in found.values() if row.username != owner]


def _find_linked(tables: Tables, order: OrderRow) -> list[OrderRow]:
    """Return an order's exchanges, successors and additions.

    These include the additions that it has taken over from an order that it replaces.
    """
    linked = filter(is_dependent, find_copies(tables, order))
    return [*linked, *find_additions(tables, order)]


SHARD: Final = Part(rules=(_transfer, _settle))
