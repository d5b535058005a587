"""Applies the rules of format version 15 to the orders that older releases stored.

Those releases gave every copy to a new guest, so it missed its customer's download and
erasure. They also left typed payment references on erased orders, and before 0.13.0,
staff's notes and messages.

The migration takes a shard's orders from the oldest to the newest, so that an original
is settled before its copies. It cannot be undone, so it skips any doubtful order. Staff
can still find such an order by its email address, and erase it.
"""

from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.customers import deletion, guest_data, typed_references
from cartnet.shop.documents import rules as documents
from cartnet.shop.documents.results import Buyer
from cartnet.shop.documents.tables import DocumentRow
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import contacts, owners
from cartnet.shop.orders.copies import find_original, original_of
from cartnet.shop.orders.links import is_dependent
from cartnet.shop.orders.results import decode_entry
from cartnet.shop.orders.rules import INDEX_MAX
from cartnet.shop.orders.tables import MAY_OWE_ON_DELIVERY, OrderRow, PaymentRow
from cartnet.shop.sessions.users import GUEST_PREFIX

_ORDERS_PER_READ: Final = 2_000
_STEPS_AT_ONCE_MAX: Final = 32


@stored("order_migration", "id")
class MigrationRow(msgspec.Struct, frozen=True, gc=False):
    """The progress of the migration. It is restored together with the orders.

    :ivar through: The last migrated order's log index, or ``INDEX_MAX`` at the end.
    """

    id: int
    through: int


class MigrateOrder(Command, frozen=True, tag="migrate_order"):
    """Migrate the order with the log index ``order_index``.

    :ivar order: Its own id if it is erased, or else its original's. The lock on the
        original's account keeps a deletion from missing the copy.
    """

    locks = (Lock.ORDER, Lock.LISTED_ORDERS)

    order: str
    order_index: int

    @property
    def order_indexes(self) -> list[int]:
        return [self.order_index]


class RecordMigration(Command, frozen=True, tag="record_order_migration"):
    """Record that the orders up to the log index ``through`` have been migrated."""

    locks = ()

    through: int


class Migrated(msgspec.Struct, frozen=True):
    """The outcome for one order. ``cleaned`` is for one that was erased before."""

    outcome: Literal["skipped", "transferred", "erased", "cleaned"]


def is_finished(tables: Tables) -> bool:
    """Return whether a shard has no orders that wait for the migration."""
    return _progress(tables) == INDEX_MAX


def _progress(tables: Tables) -> int:
    if group.first_version(tables) >= versions.V15:
        return INDEX_MAX
    row = tables.get(MigrationRow, 1)
    return 0 if row is None else row.through


def plan_batch(tables: Tables) -> list[MigrateOrder | RecordMigration]:
    """Return the next few commands, all of which are safe to repeat.

    There are none while the next order is pending.
    """
    if is_finished(tables):
        return []
    start = through = _progress(tables)
    tables.cursor.execute(
        "SELECT log_index, username, copied_from, placed_at FROM orders"
        " WHERE log_index > ? ORDER BY log_index LIMIT ?",
        (start, _ORDERS_PER_READ),
    )
    rows = tables.cursor.fetchall()
    steps: list[MigrateOrder] = []
    for index, username, copied_from, placed_at in rows:
        if placed_at is None or len(steps) == _STEPS_AT_ONCE_MAX:
            break
        through = index
        if username == GUEST_PREFIX or copied_from is not None:
            locked = index if username == GUEST_PREFIX else copied_from
            # A plain copy's original may have been pending, and then rejected.
            if (order := tables.get(OrderRow, locked)) is not None:
                steps.append(MigrateOrder(order.order_id, index))
    else:
        if len(rows) < _ORDERS_PER_READ:
            through = INDEX_MAX
    return [] if through == start else [*steps, RecordMigration(through)]


def _record(tables: Tables, index: int, now: int, command: RecordMigration) -> None:
    if command.through > _progress(tables):
        tables.put(MigrationRow(1, command.through))


def _migrate(tables: Tables, index: int, now: int, command: MigrateOrder) -> Migrated:
    order = tables.get(OrderRow, command.order_index)
    if order is None:
        return Migrated("skipped")  # PostgreSQL has been restored since the read.
    if order.log_index <= _progress(tables):
        return Migrated("skipped")  # A former leader has proposed the command too.
    tables.put(MigrationRow(1, order.log_index))
    if order.username == GUEST_PREFIX:
        return _clean(tables, now, order)
    original = find_original(tables, order)
    if original is None or owners.has_account(order.username):
        return Migrated("skipped")
    if original.username == GUEST_PREFIX:
        return _erase_copy(tables, now, order)
    return _transfer_copy(tables, order)


def _clean(tables: Tables, now: int, order: OrderRow) -> Migrated:
    """Erase the texts that older releases left on an erased order.

    A late payment or a dispute may have opened it again, and staff then need them.
    """
    if guest_data.is_open(tables, now, order):
        return Migrated("skipped")
    # `anonymise` would lose the country, which it takes from the contact.
    deletion.anonymise_events(tables, [order])
    typed_references.erase(tables, order)
    return Migrated("cleaned")


def _transfer_copy(tables: Tables, copy: OrderRow) -> Migrated:
    """Pass a copy to its original's owner, unless it is addressed to somebody else."""
    assert copy.staff_entry is not None, "only staff make copies"
    assigned = owners.assign(tables, copy, decode_entry(copy.staff_entry))
    if assigned.username == copy.username:
        return Migrated("skipped")
    copy = replace(copy, assigned_by=assigned.assigned_by)
    owners.transfer(tables, copy, assigned.username)
    return Migrated("transferred")


def _erase_copy(tables: Tables, now: int, copy: OrderRow) -> Migrated:
    """Erase the finished addition, exchange or successor of an erased order."""
    if (
        not is_dependent(copy)
        or guest_data.is_open(tables, now, copy)
        or _is_owed_on_delivery(tables, now, copy)
        or not _is_for_erased_buyer(tables, copy)
    ):
        return Migrated("skipped")
    deletion.anonymise(tables, now, [copy])
    return Migrated("erased")


def _is_owed_on_delivery(tables: Tables, now: int, order: OrderRow) -> bool:
    recent = f"log_index = ? AND placed_at > ? AND {MAY_OWE_ON_DELIVERY}"
    since = now - deletion.OPEN_ORDER_SECONDS_MAX
    is_unpaid = tables.get(PaymentRow, order.log_index) is None
    return is_unpaid and bool(tables.select(OrderRow, recent, order.log_index, since))


def _is_for_erased_buyer(tables: Tables, copy: OrderRow) -> bool:
    """Return whether a linked copy is known to be for its erased original's buyer.

    Only an invoice or a credit note still has the email address of an erased order.
    """
    ancestors = [original_of(tables, copy)]
    while is_dependent(ancestors[-1]):
        ancestors.append(original_of(tables, ancestors[-1]))
    # An order that staff entered was a guest's. Erasing a guest includes all orders
    # with the address, so a copy that is left was not meant to go.
    if ancestors[-1].staff_entry is not None:
        return False
    email = contacts.decode_stored(copy.contact).email
    erased = [order for order in ancestors if order.username == GUEST_PREFIX]
    invoiced = filter(None, [_invoiced_email(tables, order) for order in erased])
    return bool(
        email and contacts.fold_term(email) in map(contacts.fold_term, invoiced)
    )


def _invoiced_email(tables: Tables, order: OrderRow) -> str | None:
    """Return the buyer's address on an order's latest document, if there is one."""
    rows = tables.select(DocumentRow, documents.BY_ORDER, order.log_index)
    if not rows or rows[-1].buyer is None:
        return None
    return msgspec.json.decode(rows[-1].buyer, type=Buyer).email


SHARD: Final = Part((MigrationRow,), (_migrate, _record))
