"""Deletes an account, and the personal data in its orders.

Orders are kept for the shop's accounting, but a deleted account's orders are
anonymised. They keep only the country and state that decided their tax.
"""

from collections.abc import Sequence
from typing import Final, Literal

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.erasure import erase_user
from cartnet.shop.accounts.results import AccountDeleted
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.checkout import clients
from cartnet.shop.customers import typed_references
from cartnet.shop.machines import idempotency, old_rules, revocations
from cartnet.shop.machines.tables import IdempotencyKeyRow
from cartnet.shop.orders import contacts, exchanges, kept
from cartnet.shop.orders.results import RELEASED
from cartnet.shop.orders.tables import (
    IS_OWED_ON_INVOICE,
    MAY_OWE_ON_DELIVERY,
    PAYMENT_METHOD,
    WAS_GIVEN_BY_LINK,
    OrderEventRow,
    OrderRow,
)
from cartnet.shop.refunds.disputes import EVENT_KINDS
from cartnet.shop.refunds.history import MOVED
from cartnet.shop.sessions.users import GUEST_PREFIX, is_guest

ORDERS_ANONYMISED_AT_ONCE_MAX: Final = 256
"""The most orders that one log entry anonymises after an account is deleted."""

OPEN_ORDER_SECONDS_MAX: Final = 90 * 24 * 3600
"""An unshipped order blocks the deletion of its account for at most this long. For a
pre-order, the time counts from its release. A debt does so for as long after it is due.
"""

OPEN_ORDERS_LISTED_MAX: Final = 10

UNSETTLED: Final = CommandRejected(
    "unavailable",
    "The upgrade has not checked this account's orders yet. Try again in a minute.",
    {"upgrading": True},
)

_IS_OPEN: Final = (
    "placed_at IS NULL OR status = 'unpaid'"
    " OR (status IS NULL AND (delivery IS NULL OR delivery = 'packed')"
    " AND placed_at > ?)"
    " OR log_index IN (SELECT log_index FROM payments WHERE due = 1)"
    " OR log_index IN (SELECT order_index FROM disputes WHERE status = 'open')"
    " OR log_index IN (SELECT order_index FROM refunds WHERE status <> 'done')"
)
"""The SQL condition for open orders, which still need their customers' details.

An order is open while it is pending, unpaid, or recent and unshipped, and while it has
an open dispute or an outstanding refund.
"""

_IS_CLEARING: Final = (
    "placed_at > ? AND log_index IN"
    " (SELECT log_index FROM payment_sessions WHERE is_open = 1 AND is_clearing = 1)"
)
"""The SQL condition for the orders with a payment that is still clearing.

Cancelling an order does not stop a direct debit, so the money may still arrive and have
to be refunded.
"""

_WAS_WAITING: Final = (
    "status IS NULL AND (delivery IS NULL OR delivery = 'packed')"
    " AND EXISTS (SELECT 1 FROM order_lines"
    " WHERE log_index = orders.log_index AND preorder_date IS NOT NULL)"
    " AND NOT EXISTS (SELECT 1 FROM order_events e WHERE order_index = orders.log_index"
    " AND e.at <= ? AND COALESCE(e.held_by, '') NOT LIKE 'preorder:%')"
)
"""The SQL condition for the unshipped pre-orders that were not released by a time.

It relies on ``PREORDER_HOLDER`` preceding all other holders.
"""

_IS_SWAPPED: Final = (
    "pending_swap IS NOT NULL OR swaps > 0"
    " AND status IS NULL AND (delivery IS NULL OR delivery = 'packed')"
    " AND (held_by LIKE 'preorder:%' OR EXISTS (SELECT 1 FROM order_events e"
    " WHERE order_index = orders.log_index AND e.at > ?"
    " AND e.what IN ('swapped', 'released')))"
)
"""The SQL condition for the orders that a swap keeps open.

An order is open while a swap is pending. A swapped order that is unshipped is also open
while it waits for a pre-order, or if it was swapped or released after a given time.
``_WAS_WAITING`` finds only orders that began as pre-orders.
"""

_IS_OWED: Final = (
    f"is_trial = 0 AND username <> '{GUEST_PREFIX}'"  # noqa: S608 (made of constants)
    f" AND ({IS_OWED_ON_INVOICE} AND due_at > ?"
    f" OR {MAY_OWE_ON_DELIVERY} AND delivery = 'shipped'"
    f" AND {PAYMENT_METHOD} = 'on_delivery'"
    " AND NOT EXISTS (SELECT 1 FROM payments WHERE log_index = orders.log_index)"
    " AND EXISTS (SELECT 1 FROM order_events e WHERE order_index = orders.log_index"
    " AND e.what = 'shipped' AND e.at > ?))"
)
"""The SQL condition for the unpaid orders whose payment fell due after a given time.

A payment on delivery is due when its order is shipped. A test order is no debt, and an
order that is already erased has no debtor to keep.
"""

_HAS_STEP: Final = (
    "log_index IN (SELECT log_index FROM order_steps)"
    " OR log_index IN (SELECT source_index FROM order_steps)"
)
"""The SQL condition for the orders between which a change is still being passed on."""

_KINDS_WITH_REFERENCE: Final = ("paid", "settled", MOVED, RELEASED, *EVENT_KINDS)
"""The kinds of event whose note identifies a payment, order, holder or dispute."""

_OLDEST: Final = "username = ? ORDER BY log_index LIMIT ?"

_FOLLOW_UPS: Final = "username = ? AND is_follow_up = 1 ORDER BY log_index"


def delete(tables: Tables, now: int, username: str) -> AccountDeleted | CommandRejected:
    """Anonymise one batch of a user's orders; after the last batch, delete the account.

    The command is rejected while the user has open orders. The caller repeats the
    command until the result has ``done`` set.
    """
    if username == GUEST_PREFIX:
        return AccountDeleted(done=True)
    if still_open := find_obstacles(tables, now, username):
        return has_open_orders("account", [order.order_id for order in still_open])
    orders = tables.select(OrderRow, _OLDEST, username, ORDERS_ANONYMISED_AT_ONCE_MAX)
    anonymise(tables, now, orders)
    if len(orders) == ORDERS_ANONYMISED_AT_ONCE_MAX:
        return AccountDeleted(done=False)
    if not is_guest(username) and (account := tables.get(AccountRow, username)):
        revocations.record(tables, "account", username, account.created_at, now)
    kept.drop_all(tables, username)
    erase_user(tables, username)
    return AccountDeleted(done=True)


def has_unsettled_orders(tables: Tables, username: str) -> bool:
    """Return whether release 0.14.0 may have given a user somebody else's order."""
    return old_rules.PROVEN_OWNERS.is_available(group.writers_version(tables)) and bool(
        tables.select(
            OrderRow, f"username = ? AND {WAS_GIVEN_BY_LINK} LIMIT 1", username
        )
    )


def find_obstacles(tables: Tables, now: int, username: str) -> list[OrderRow]:
    """Return the first few open orders of a user, or else the unsettled exchanges."""
    found = open_orders(tables, now, "username", username)
    if found or not old_rules.ORDER_OWNERS.is_available(group.version(tables)):
        return found
    # Erasure would remove the only sign that the customer is owed goods or money.
    follow_ups = tables.select(OrderRow, _FOLLOW_UPS, username)
    unsettled = [order for order in follow_ups if exchanges.has_problem(tables, order)]
    return unsettled[:OPEN_ORDERS_LISTED_MAX]


def open_orders(
    tables: Tables,
    now: int,
    column: Literal["username", "log_index"],
    value: str | int,
    after: int = 0,
) -> list[OrderRow]:
    """Return the first few open orders whose ``column`` equals ``value``.

    :param after: The log index of the last order of the previous page.
    """
    reasons = [_IS_OPEN]
    if old_rules.DELAYED_PAYMENTS.is_available(group.version(tables)):
        reasons.append(_IS_CLEARING)
    if old_rules.PREORDERS.is_available(group.version(tables)):
        reasons.append(_WAS_WAITING)
    if old_rules.ORDER_CHANGES.is_available(group.version(tables)):
        reasons.append(_IS_SWAPPED)
    times = [now - OPEN_ORDER_SECONDS_MAX] * len(reasons)
    if old_rules.ORDER_STEPS.is_available(group.version(tables)):
        reasons.append(_HAS_STEP)
    if old_rules.OPEN_DEBTS.is_available(group.writers_version(tables)):
        reasons.append(_IS_OWED)
        times += [group.to_wall_time(tables, now) - OPEN_ORDER_SECONDS_MAX] * 2
    return tables.select(
        OrderRow,
        f"{column} = ? AND log_index > ? AND ({' OR '.join(reasons)})"
        " ORDER BY log_index LIMIT ?",
        value,
        after,
        *times,
        OPEN_ORDERS_LISTED_MAX,
    )


def has_open_orders(
    customer: Literal["account", "guest"], ids: list[str]
) -> CommandRejected:
    subject = "It" if customer == "account" else "Their data"
    return CommandRejected(
        "conflict",
        f"This {customer} has open orders. {subject} can be deleted once they have "
        "been shipped and paid for, or cancelled, and any refunds have been paid.",
        {"orders": ids},
    )


def anonymise(tables: Tables, now: int, orders: Sequence[OrderRow]) -> None:
    """Remove the customer's personal data from orders, their events and their keys.

    Invoices and credit notes still name the buyer.
    """
    version = group.version(tables)
    anonymise_events(tables, orders)
    if orders and old_rules.HASHED_KEY_ARGUMENTS.is_available(version):
        _anonymise_keys(tables, orders)
    keeps_place = old_rules.ANONYMISED_COUNTRY.is_available(version)
    can_repeat = old_rules.REPEATED_ERASURE.is_available(version)
    # An older release would take a repeated payment for a second one.
    writers = group.writers_version(tables)
    erases_references = old_rules.ERASED_REFERENCES.is_available(writers)
    for order in orders:
        revocations.record(tables, "order", order.order_id, order.placed_at or 0, now)
        clients.forget(tables, order.log_index)
        country, region = contacts.decode_place(order.contact if keeps_place else None)
        if order.username == GUEST_PREFIX and can_repeat:
            country, region = order.country, order.region
        anonymised = replace(
            order,
            username=GUEST_PREFIX,
            key=None,
            contact=None,
            found_by=None,
            meta=None,
            buyer_email=None,
            source=None,
            lines=tuple([replace(line, texts=None) for line in order.lines]),
            access_key=None,
            country=country,
            region=region,
        )
        tables.put(anonymised)
        if erases_references:
            typed_references.erase(tables, anonymised)


def anonymise_events(tables: Tables, orders: Sequence[OrderRow]) -> None:
    """Remove the customer's name and notes from the events of some orders.

    The staff's internal notes and their messages to the customer are removed too,
    because they may name the customer.
    """
    users = {order.log_index: order.username for order in orders if order.changes}
    if not users:
        return
    version = group.version(tables)
    of_orders = f"order_index IN ({', '.join('?' * len(users))}) ORDER BY number"
    for event in tables.select(OrderEventRow, of_orders, *users):
        erased = event
        if event.by == users[event.order_index]:
            erased = replace(erased, by=GUEST_PREFIX, note=None)
        if old_rules.CORRECTIONS.is_available(version):
            erased = replace(erased, internal_note=None)
        if old_rules.ERASED_MESSAGES.is_available(version) and _has_message(event):
            erased = replace(erased, note=None)
        if erased != event:
            tables.put(erased)


def _has_message(event: OrderEventRow) -> bool:
    """Return whether an event's note, if any, is free text that a person wrote."""
    return event.by is not None and event.what not in _KINDS_WITH_REFERENCE


def _anonymise_keys(tables: Tables, orders: Sequence[OrderRow]) -> None:
    """Erase the notes and the region that some orders' idempotency keys hold.

    The keys themselves stay, or a late retry could refund or order a second time.
    """
    keys = idempotency.staff_keys_about(tables, [order.order_id for order in orders])
    for order in orders:
        checkout = tables.get(IdempotencyKeyRow, (order.username, order.key))
        if checkout is not None and checkout.order_index == order.log_index:
            keys.append(checkout)
    for key in keys:
        idempotency.erase_arguments(tables, key)
