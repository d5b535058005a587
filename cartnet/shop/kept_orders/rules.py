"""A shard's commands for guests' orders that join an account, or are listed in it."""

import hmac
from typing import Final

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import other_shards
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.customers import guest_orders
from cartnet.shop.kept_orders.calls import Ticket
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import kept, owners
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.fulfilment import PENDING, UNKNOWN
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


class LinkCommand(Command, frozen=True):
    """The base of the commands in which an account presents an order's private link.

    :ivar session: The hash of the account's session, if this is the account's shard.
    :ivar alias: The account's alias, if this is any other shard.
    :ivar ticket: The number of the ticket that came with ``alias``.
    """

    order: str
    access_key: str
    session: str | None = None
    alias: str | None = None
    ticket: int = 0


class KeepLink(LinkCommand, frozen=True, tag="keep_link"):
    """List a guest's order in an account. The order itself does not change."""

    since = versions.V16
    locks = (Lock.FOLLOW_UPS, Lock.SESSION_ACCOUNT)


class DropLink(Command, frozen=True, tag="drop_link"):
    """Take an order off the list of the account with a username or an alias."""

    since = versions.V16
    locks = (Lock.FOLLOW_UPS, Lock.NAMED_ACCOUNT)

    username: str
    order: str


class JoinOrders(Command, frozen=True, tag="join_orders"):
    """Give an account those of a guest's orders that have its email address.

    :ivar username: The account's username, or its alias on another shard.
    :ivar ticket: The number of the ticket that came with the alias.
    """

    since = versions.V16
    locks = (Lock.FOLLOW_UPS, Lock.NAMED_ACCOUNT, Lock.GUEST_ACCOUNT, Lock.GUEST_ORDERS)

    username: str
    email: str
    guest_session: str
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
    tables: Tables, now: int, command: LinkCommand
) -> tuple[OrderRow, str] | CommandRejected:
    """Return a command's order and its account, or the reason to refuse it."""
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


def _keep(tables: Tables, index: int, now: int, command: KeepLink) -> CommandResult:
    found = find_order(tables, now, command)
    if isinstance(found, CommandRejected):
        return found
    order, user = found
    if (alias := kept.find_alias(tables, user)) and order.username != user:
        tables.put(kept.KeptOrderRow(alias, order.log_index, command.access_key))
    return NoResult()


def _drop(tables: Tables, index: int, now: int, command: DropLink) -> None:
    alias = kept.find_alias(tables, command.username)
    if alias is None or (order := orders.by_id(tables, command.order)) is None:
        return
    if row := tables.get(kept.KeptOrderRow, (alias, order.log_index)):
        tables.remove(row)


def _join(
    tables: Tables, index: int, now: int, command: JoinOrders
) -> CommandRejected | None:
    owner = command.username
    if is_guest(owner):
        if _is_fenced(tables, owner, command.ticket):
            return _FENCED
    elif (account := accounts.find(tables, owner)) is None or (
        account.email != command.email
    ):
        return None  # The account has been deleted or changed since the login.
    guest_orders.join(tables, now, command.guest_session, owner, command.email)
    return None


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


SHARD: Final = Part(
    (FenceRow, kept.KeptOrderRow), (_keep, _drop, _join, _add_shard, _fence)
)
