"""The commands that give a guest's order to an account, and their rules in a shard."""

import hmac
from collections import deque
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import other_shards
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.kept_orders.calls import Ticket
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import owners
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.copies import find_additions, find_copies
from cartnet.shop.orders.fulfilment import PENDING, UNKNOWN
from cartnet.shop.orders.links import is_dependent
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.rules import UNAUTHENTICATED, session_user
from cartnet.shop.sessions.users import GUEST_PREFIX, is_guest

NO_ACCOUNT: Final = CommandRejected(
    "forbidden", "A guest cannot keep an order. Log in, or create an account."
)
HAS_ACCOUNT: Final = CommandRejected(
    "conflict",
    "This order belongs to another account. Log in to that one to see it.",
    {"reason": "has_account"},
)
FENCED_REASON: Final = "fenced"
_FENCED: Final = CommandRejected(
    "conflict",
    "The account's deletion has begun since this ticket was issued. Get a new ticket.",
    {"reason": FENCED_REASON},
)
_UPGRADING: Final = CommandRejected(
    "unavailable",
    "The shop is still being upgraded. Try again when the upgrade has finished.",
    {"upgrading": True},
)


@stored("alias_fences", "alias")
class FenceRow(msgspec.Struct, frozen=True, gc=False):
    """The last ticket of an alias that this shard refuses."""

    alias: str
    ticket: int


class KeepOrder(Command, frozen=True, tag="keep_order"):
    """Give a guest's order and its linked orders to an account. It records no event.

    :ivar session: The hash of the account's session, if this is the account's shard.
    :ivar alias: The account's alias, if this is any other shard.
    :ivar ticket: The number of the ticket that came with ``alias``.
    """

    locks = (Lock.FOLLOW_UPS, Lock.SESSION_ACCOUNT, Lock.ORDER, Lock.LINKED_ORDERS)

    order: str
    access_key: str
    session: str | None = None
    alias: str | None = None
    ticket: int = 0


class AddOtherShard(Command, frozen=True, tag="add_other_shard"):
    """Record another shard in the session's account, and issue a ticket for it."""

    locks = (Lock.SESSION_ACCOUNT,)

    session: str
    shard: str


class FenceAlias(Command, frozen=True, tag="fence_alias"):
    """Refuse an alias's tickets up to ``ticket``, ahead of its account's deletion."""

    locks = (Lock.FOLLOW_UPS,)

    alias: str
    ticket: int


def find_order(
    tables: Tables, now: int, command: KeepOrder
) -> tuple[OrderRow, str] | CommandRejected:
    """Return a command's order and its future owner, or the reason to refuse it."""
    owner = command.alias
    if owner is None:
        if (owner := session_user(tables, command.session, now)) is None:
            return UNAUTHENTICATED
        if is_guest(owner):
            return NO_ACCOUNT
    elif _is_fenced(tables, owner, command.ticket):
        return _FENCED
    order = orders.by_id(tables, command.order)
    if order is None or order.username == GUEST_PREFIX:
        return UNKNOWN
    if not hmac.compare_digest(order.access_key or "", command.access_key):
        return UNKNOWN
    if order.username != owner and owners.has_account(order.username):
        return HAS_ACCOUNT
    if order.placed_at is None:
        return PENDING
    return (order, owner) if owners.are_available(tables) else _UPGRADING


def _is_fenced(tables: Tables, alias: str, ticket: int) -> bool:
    fence = tables.get(FenceRow, alias) if owners.are_available(tables) else None
    return fence is not None and ticket <= fence.ticket


def find_unkept(tables: Tables, order: OrderRow, owner: str) -> list[OrderRow]:
    """Return the orders that an owner gains by keeping an order.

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


def _keep(tables: Tables, index: int, now: int, command: KeepOrder) -> CommandResult:
    found = find_order(tables, now, command)
    if isinstance(found, CommandRejected):
        return found
    order, owner = found
    for row in find_unkept(tables, order, owner):
        owners.transfer(tables, replace(row, assigned_by=owners.BY_LINK), owner)
    return NoResult()


def _add_shard(
    tables: Tables, index: int, now: int, command: AddOtherShard
) -> CommandResult:
    username = session_user(tables, command.session, now)
    if username is None or (account := accounts.find(tables, username)) is None:
        return UNAUTHENTICATED
    if is_guest(username):
        return NO_ACCOUNT
    if not owners.are_available(tables):
        return _UPGRADING
    account = other_shards.with_shard(account, command.shard)
    tables.put(account)
    return Ticket(other_shards.alias_of(account), account.last_ticket)


def _fence(tables: Tables, index: int, now: int, command: FenceAlias) -> None:
    if not _is_fenced(tables, command.alias, command.ticket):
        tables.put(FenceRow(command.alias, command.ticket))


SHARD: Final = Part((FenceRow,), (_keep, _add_shard, _fence))
