"""Anonymises the orders that guests have placed with one e-mail address.

Each guest account lasts for one session, so one person can have many of them. One guest
can also order with several e-mail addresses. Orders are therefore erased one by one,
and not by account.
"""

from typing import Final

from cartnet.base.contact import Contact
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts import rules as carts
from cartnet.shop.customers import deletion, released_names
from cartnet.shop.customers.commands import EraseGuestOrder
from cartnet.shop.customers.results import ErasedOrders
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import contacts, exchanges
from cartnet.shop.orders.order_rule import NOTHING, order_rule
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import is_guest

HAS_ACCOUNT: Final = CommandRejected(
    "conflict", "This order belongs to an account. Delete that to erase it."
)


def is_guest_with(user: str | None, contact: Contact | None, email: str) -> bool:
    """Return whether an order belongs to a guest with the address ``email``.

    No state machine may call this, because Unicode differs between Python versions.
    """
    stored = contact.email if contact is not None and is_guest(user or "") else None
    return stored is not None and is_same_address(stored, email)


def is_same_address(one: str, other: str) -> bool:
    """Return whether two e-mail addresses differ at most in letter case."""
    return contacts.fold_email(one) == contacts.fold_email(other)


def open_ids(tables: Tables, now: int, found: list[OrderRow]) -> list[str]:
    """Return the ids of the open orders, which cannot be anonymised yet."""
    return [order.order_id for order in found if is_open(tables, now, order)]


def is_open(tables: Tables, now: int, order: OrderRow) -> bool:
    """Return whether an order still needs its customer's details."""
    if deletion.open_orders(tables, now, "log_index", order.log_index):
        return True
    # Erasure would remove the only sign that the customer is owed goods or money.
    checks_exchanges = old_rules.OPEN_EXCHANGES.is_available(group.version(tables))
    return checks_exchanges and exchanges.has_problem(tables, order)


@order_rule(
    waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=ErasedOrders(0)
)
def erase(
    tables: Tables, index: int, now: int, order: OrderRow, command: EraseGuestOrder
) -> ErasedOrders | CommandRejected:
    """Anonymise a guest's order, and erase the personal texts in the guest's cart.

    The order is skipped if its contact details no longer match the command's digest, or
    if it has moved to a registered account.
    """
    if not is_guest(order.username):
        return ErasedOrders(0)
    if contacts.digest(order.contact) != command.contact_digest:
        return ErasedOrders(0)
    if is_open(tables, now, order):
        return deletion.has_open_orders("guest", [order.order_id])
    deletion.anonymise(tables, now, [order])
    if old_rules.ERASED_CART_TEXTS.is_available(group.version(tables)):
        carts.erase_texts(tables, order.username)
    if not tables.select(OrderRow, "username = ? LIMIT 1", order.username):
        released_names.forget(tables, order.username)
    return ErasedOrders(1)
