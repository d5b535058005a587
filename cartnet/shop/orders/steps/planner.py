"""Stores the steps by which additions and exchanges follow an order's changes.

These functions only read the other orders, which PostgreSQL has not locked. Each step
therefore checks its conditions again when it is applied.
"""

from collections.abc import Iterable
from typing import Final

from cartnet.base.contact import CONTACT_FIELDS
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders import contacts
from cartnet.shop.orders.commands import MarkOrder
from cartnet.shop.orders.contacts import StoredContact
from cartnet.shop.orders.copies import find_exchanges, find_listed, find_relatives
from cartnet.shop.orders.steps import tables as steps
from cartnet.shop.orders.steps.tables import CopyContact, ReplaceTracking
from cartnet.shop.orders.tables import OrderRow

_POSTAL_FIELDS: Final = ("name", "address", "postal_address")

_FIELD_GROUPS: Final = (
    _POSTAL_FIELDS,
    ("billing_address", "billing_label"),
    ("vat_id",),
    *[(name,) for name in CONTACT_FIELDS if name not in _POSTAL_FIELDS],
)
"""The fields of a contact that follow a correction. Each group moves as a whole."""


def check_settled(tables: Tables, order: OrderRow) -> CommandRejected | None:
    """Return ``unavailable`` while an order or its followers take an earlier change.

    Their values are outdated until then, so a new change cannot be compared with them.
    """
    # A successor lists the additions that it adopts before they are its relatives.
    linked = order, *_find_followers(tables, order), *find_listed(tables, order)
    return steps.check_idle(tables, *linked)


def _find_followers(tables: Tables, order: OrderRow) -> list[OrderRow]:
    """Return the orders that a correction can reach: relatives, and all exchanges."""
    relatives = find_relatives(tables, order)
    return [*relatives, *find_exchanges(tables, [order, *relatives])]


def pass_on_correction(
    tables: Tables, index: int, before: OrderRow, after: OrderRow, by: str | None
) -> None:
    """Make each follower copy the corrected fields in which it had the same value."""
    followers = _find_followers(tables, before)
    if not followers or not steps.can_store(tables):
        return
    old, new = map(contacts.decode_stored, (before.contact, after.contact))
    changed = [g for g in _FIELD_GROUPS if _values(old, g) != _values(new, g)]
    for target in followers:
        own = contacts.decode_stored(target.contact)
        equal = [name for g in changed if _agree(own, old, g) for name in g]
        if fields := select_copyable(target, equal):
            steps.store(tables, index, after, target, CopyContact(fields), by)


def _values(contact: StoredContact, fields: Iterable[str]) -> list[object]:
    return [getattr(contact, name) for name in fields]


def _agree(one: StoredContact, other: StoredContact, fields: tuple[str, ...]) -> bool:
    if fields == ("email",) and contacts.have_same_email(one, other):
        return True
    return _values(one, fields) == _values(other, fields)


def select_copyable(target: OrderRow, fields: Iterable[str]) -> tuple[str, ...]:
    """Return the fields that an order may copy. A shipped one keeps its address."""
    kept = _POSTAL_FIELDS if target.has_left else ()
    return tuple([name for name in fields if name not in kept])


def replaces_tracking(order: OrderRow, command: MarkOrder) -> bool:
    """Return whether a command replaces or removes a tracking number, and no more."""
    if order.tracking is None or command.tracking in (None, order.tracking):
        return False
    return command.delivery == (order.delivery or "open") and not command.another_parcel


def pass_on_tracking(
    tables: Tables, index: int, before: OrderRow, command: MarkOrder
) -> None:
    """Make each relative in the same parcel replace or remove its tracking number."""
    assert before.tracking is not None, "the command replaces a number"
    action = ReplaceTracking(before.tracking, command.tracking or "")
    for target in find_relatives(tables, before):
        if has_tracking(target, action.old) and steps.can_store(tables):
            steps.store(tables, index, before, target, action, command.by)


def has_tracking(order: OrderRow, number: str) -> bool:
    """Return whether a number is the latest of an order that is not cancelled."""
    return order.is_placed and order.tracking == number
