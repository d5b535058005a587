"""The state machines' parts for unsubscribing."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import daily_notices, revocations
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import contacts, events
from cartnet.shop.orders.order_rule import NOTHING, order_rule
from cartnet.shop.orders.tables import InventoryCountersRow, OrderRow
from cartnet.shop.unsubscribes.commands import (
    CreateUnsubscribeKey,
    EraseUnsubscribe,
    FinishUnsubscribe,
    RecordUnsubscribe,
    RemoveConsent,
)
from cartnet.shop.unsubscribes.queries import to_result
from cartnet.shop.unsubscribes.results import Unsubscribe
from cartnet.shop.unsubscribes.tables import UnsubscribeKeyRow, UnsubscribeRow

_UNSUBSCRIBED_AGAIN: Final = CommandRejected(
    "unavailable", "This address has just unsubscribed again. Try again."
)


def _create_key(
    tables: Tables, index: int, now: int, command: CreateUnsubscribeKey
) -> None:
    if tables.get(UnsubscribeKeyRow, 1) is None:
        tables.put(UnsubscribeKeyRow(1, command.secret))


def _record(
    tables: Tables, index: int, now: int, command: RecordUnsubscribe
) -> Unsubscribe:
    """Record an address. Repeating this is news only if any order was placed since."""
    counters = tables.get(InventoryCountersRow, 1) or InventoryCountersRow()
    number = counters.numbers
    row = tables.get(UnsubscribeRow, command.email)
    if row is None or row.last_number < number:
        at = group.to_wall_time(tables, now)
        row = UnsubscribeRow(command.email, at, number, command.by)
        daily_notices.queue(tables, daily_notices.UNSUBSCRIBED, row.email, number)
    tables.put(replace(row, is_pending=1))
    return to_result(row)


def _finish(tables: Tables, index: int, now: int, command: FinishUnsubscribe) -> None:
    row = tables.get(UnsubscribeRow, command.email)
    if row is not None and row.last_number == command.last_number:
        tables.put(replace(row, is_pending=0))


def _erase(
    tables: Tables, index: int, now: int, command: EraseUnsubscribe
) -> CommandRejected | None:
    row = tables.get(UnsubscribeRow, command.email)
    if row is None:
        return None
    if row.last_number != command.last_number:
        return _UNSUBSCRIBED_AGAIN
    tables.remove(row)
    revocations.record(tables, "unsubscribe", row.subject, row.last_number, now)
    daily_notices.remove(tables, daily_notices.UNSUBSCRIBED, row.email)
    return None


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def _remove_consent(
    tables: Tables, index: int, now: int, order: OrderRow, command: RemoveConsent
) -> None:
    """Remove an order's consent without a mail, however often the order changed."""
    if contacts.digest(order.contact) != command.replaces:
        return
    contact = contacts.decode_stored(order.contact)
    if contact.marketing_consent is not None:
        encoded = contacts.encode(replace(contact, marketing_consent=None))
        order = replace(order, contact=encoded)
        events.record(tables, now, order, "corrected", command.by, unmailed=True)
        # The address's record may be erased, and then cannot void it after a restore.
        revocations.record(tables, "consent", order.order_id, order.placed_at or 0, now)


INVENTORY: Final = Part(
    (UnsubscribeRow, UnsubscribeKeyRow), (_create_key, _record, _finish, _erase)
)
SHARD: Final = Part(rules=(_remove_consent,))
