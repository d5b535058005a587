"""Decides who owns an order that its owner did not place, and transfers orders.

An email address alone never gives an account an order, because nobody has verified it.
"""

from hashlib import sha256
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.other_shards import ALIAS_PREFIX
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.machines import old_rules, revocations
from cartnet.shop.orders import contacts, events
from cartnet.shop.orders.links import link_of
from cartnet.shop.orders.results import StaffEntry
from cartnet.shop.orders.tables import OrderEventRow, OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX, is_guest

BY_STAFF: Final = "staff"
BY_LINK: Final = "link"
"""The values of an order's ``assigned_by``. Only release 0.14.0 set the second."""


def has_account(username: str) -> bool:
    """Return whether an order's owner is an account, on this shard or on another."""
    return not is_guest(username) or username.startswith(ALIAS_PREFIX)


def may_open(tables: Tables, order: OrderRow, linked: OrderRow) -> bool:
    """Return whether whoever can see an order may also see one that is linked to it.

    Both must have the same email address. That proves nothing about another user's
    order once the customer has changed the address, because she can type anybody's.
    """
    if not _have_same_email(order, linked):
        return False
    return linked.username == order.username or not any(
        (event.what, event.by) == ("corrected", order.username)
        for event in events.history(tables, order)
    )


def are_available(tables: Tables) -> bool:
    """Return whether every process that writes to a shard can transfer orders."""
    return old_rules.ORDER_OWNERS.is_available(group.writers_version(tables))


def assign(tables: Tables, order: OrderRow, entry: StaffEntry) -> OrderRow:
    """Return the row of an order that staff entered, with the owner that it is to get.

    That is the account that staff have picked, or else the owner of its original. The
    order stays with its own guest if that owner has been erased meanwhile, or if it is
    addressed to somebody else.
    """
    if entry.account is not None:
        account = tables.get(AccountRow, entry.account.user)
        if account is None or account.created_at != entry.account.created_at:
            return order
        return replace(order, username=account.username, key=None, assigned_by=BY_STAFF)
    if (link := link_of(order)) is None or not are_available(tables):
        return order
    original = tables.get(OrderRow, link.original)
    if original is None or original.placed_at is None:
        return order  # A plain copy can name an order that is still pending.
    is_same_customer = _have_same_email(order, original) or (
        link.is_dependent and _suits_account(tables, order, original.username)
    )
    if original.username == GUEST_PREFIX or not is_same_customer:
        return order
    assigned_by = original.assigned_by or (None if link.is_dependent else BY_STAFF)
    return replace(order, username=original.username, key=None, assigned_by=assigned_by)


def transfer(tables: Tables, order: OrderRow, username: str) -> OrderRow:
    """Transfer an order to another user, and return its new row.

    The order's events that name the former user as their author now name the new one.
    """
    # Drop the order's idempotency key. Keys are per user, so the new owner may use the
    # same key for another call.
    transferred = replace(order, username=username, key=None)
    tables.put(transferred)
    if order.changes:
        for event in tables.select(OrderEventRow, events.BY_ORDER, order.log_index):
            if event.by == order.username:
                tables.put(replace(event, by=username))
    return transferred


def record_new_access(tables: Tables, now: int, order: OrderRow) -> None:
    """Record an order's new owner or private link, so that no restore undoes it."""
    if old_rules.PROVEN_OWNERS.is_available(group.version(tables)):
        revocations.record(tables, "access", order.order_id, order.placed_at or 0, now)


def is_addressed_to(
    tables: Tables, order: OrderRow, username: str, email: str | None
) -> bool:
    """Return whether an order is for the user with an email address, ignoring case.

    An addition, an exchange or a successor without an address is for its original's
    owner.
    """
    if (own := _email_of(order)) is not None:
        return own == contacts.fold_term(email or "")
    if (link := link_of(order)) is None or not link.is_dependent:
        return False
    original = tables.get(OrderRow, link.original)
    return original is not None and original.username == username


def release(tables: Tables, order: OrderRow) -> OrderRow:
    """Pass an order to a new guest, and return its new row."""
    digest = sha256(f"released {order.order_id}".encode()).hexdigest()
    guest = GUEST_PREFIX + digest[:32]
    return transfer(tables, replace(order, assigned_by=None), guest)


def release_if_mistaken(tables: Tables, old: OrderRow, corrected: OrderRow) -> OrderRow:
    """Pass an assigned order to a new guest, if it is now addressed to somebody else.

    The order stays if the new email address is that of its account. Only the account's
    own shard knows that address, so on other shards every new address releases it.

    :return: The corrected order's row.
    """
    if (
        old.assigned_by is None
        or _have_same_email(old, corrected)
        or _suits_account(tables, corrected, old.username)
    ):
        return corrected
    return release(tables, corrected)


def _suits_account(tables: Tables, order: OrderRow, username: str) -> bool:
    """Return whether an order has an account's email address, or none at all."""
    if (email := _email_of(order)) is None:
        return True
    account = tables.get(AccountRow, username)
    return account is not None and contacts.fold_term(account.email or "") == email


def _have_same_email(one: OrderRow, other: OrderRow) -> bool:
    return (email := _email_of(one)) is not None and email == _email_of(other)


def _email_of(order: OrderRow) -> str | None:
    email = contacts.decode_stored(order.contact).email
    return contacts.fold_term(email) if email else None
