"""The inventory's state machine: items, stock allocations and the operator's account.

An item's revision is the log index of its last change, and a removed item keeps its
row, so the changes since any revision can be queried. Each row also sums the stock that
staff have added and removed. This lets stock be audited at every index (S7):
``initial_stock + operator_changes - stock`` equals the units allocated minus the units
restocked.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, assert_never

import msgspec

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts import staff_rules
from cartnet.shop.catalogue import imports
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.rules import changes, find, items
from cartnet.shop.checkout import allocation
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import (
    CloseSession,
    EndSessions,
    Found,
    KeepSession,
    NoteAhead,
    OpenSession,
    RecordCurrency,
    SetPassword,
    Stamped,
)
from cartnet.shop.machines.inventory_commands import (
    ChangeItem,
    ChangeStock,
    CreateToken,
    ForgetMail,
    ImportItems,
    InventoryCommand,
    KeepReceivers,
    NoteMail,
    NoteReceiver,
    PlaceEvents,
    PutItem,
    PutStaff,
    RemoveItem,
    RemoveToken,
    ResetInventory,
    RetryMail,
    SetOperatorPassword,
    SetStock,
    StageItems,
    Take,
    TakeBack,
)
from cartnet.shop.machines.results import Answer, InventoryChanged, Nothing, Refusal
from cartnet.shop.machines.state import (
    Account,
    Description,
    FinishedOrders,
    Group,
    Item,
    Key,
    OrderCounts,
    Places,
    Receiver,
    RecordedCurrency,
    RefusedTake,
    Return,
    Session,
    StaffMember,
    StagedItems,
    Taking,
    Token,
    UndeliveredMail,
)
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.orders import feed_offsets
from cartnet.shop.pricing import rules as currency

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

__all__ = [
    "InventoryMachine",
    "OperatorCommand",
    "changes",
    "find",
    "items",
    "remembered",
]

OperatorCommand = PutItem | ChangeItem | RemoveItem | ChangeStock | ResetInventory
"""The catalogue changes whose outcome is stored under an idempotency key."""

ITEM_UNKNOWN: Final = Refusal("not_found", "There is no such item in the inventory.")

_DECODER = msgspec.json.Decoder(Stamped[InventoryCommand])


class InventoryMachine:
    """The state machine of the inventory group."""

    kinds = (
        Group,
        RecordedCurrency,
        Account,
        Session,
        Key,
        Item,
        Taking,
        RefusedTake,
        FinishedOrders,
        Return,
        OrderCounts,
        Places,
        Receiver,
        Token,
        Description,
        StagedItems,
        StaffMember,
        UndeliveredMail,
    )

    def apply(self, tables: Tables, index: int, payload: msgspec.Raw | bytes) -> Answer:
        """Apply the command in the log entry at ``index``, and return its result."""
        stamped = _DECODER.decode(payload)
        now = accounts.advance(tables, stamped.time)
        command = stamped.command
        match command:
            case NoteAhead():
                group.note_ahead(tables, command.by)
                return Nothing()
            case RecordCurrency():
                currency.record(tables, command)
                return Nothing()
            case Found():
                if group.found(tables, command.group_id):
                    catalogue.reset(tables, index)
                return Nothing()
            case SetOperatorPassword():
                return accounts.set_operator_password(
                    tables, now, command.password_hash, replaced=command.replace
                )
            case NoteReceiver() if group.version(tables) >= versions.V7:
                # A new shop registers its receivers before it can take an order.
                return feed_offsets.note(tables, command)
            case _ if group.group_id(tables) is None:
                # The initial items do not exist before the group's first command.
                return group.FORMING
            case Take():
                return allocation.decide(tables, index, now, command)
            case TakeBack():
                return allocation.take_back(tables, index, now, command)
            case PlaceEvents():
                return feed_offsets.place(tables, command)
            case NoteReceiver():
                return feed_offsets.note(tables, command)
            case KeepReceivers():
                return feed_offsets.keep(tables, command)
            case NoteMail():
                return undelivered.note(tables, command)
            case ForgetMail():
                return undelivered.forget(tables, command)
            case RetryMail():
                return undelivered.retry(tables, command)
            case (
                PutItem()
                | ChangeItem()
                | RemoveItem()
                | ChangeStock()
                | ResetInventory()
            ):
                return _do_once(tables, index, now, command)
            case SetStock():
                return _set_stock(tables, index, command)
            case OpenSession():
                return accounts.open_session(tables, index, now, command)
            case KeepSession():
                accounts.keep_session(tables, now, command.session, command.seconds)
                return Nothing()
            case CloseSession():
                return accounts.close_session(tables, now, command.session)
            case SetPassword():
                return accounts.set_password(tables, now, command)
            case EndSessions():
                accounts.end_sessions(tables, command.username)
                return Nothing()
            case StageItems() | ImportItems():
                asker = _asker(tables, command, now)
                if isinstance(asker, Refusal):
                    return asker
                if isinstance(command, StageItems):
                    return imports.stage(tables, now, command)
                return imports.apply(tables, index, now, command)
            case CreateToken() | RemoveToken() | PutStaff():
                refused = staff_rules.refuse(tables, command.session, now)
                if refused is not None:
                    return refused
                return staff_rules.manage(tables, now, command)
            case _:
                assert_never(command)


def remembered(tables: Tables, command: OperatorCommand, now: int) -> Answer | None:
    """Return the result of a command if it is known without applying the command.

    That is an authorisation failure, or the outcome stored for the command's key.
    Return None if the command has no key or a new one. This only reads; ``now`` is in
    Unix seconds.
    """
    asker = _asker(tables, command, now)
    if isinstance(asker, Refusal):
        return asker
    keyed = idempotency.keyed_call(asker, command)
    return None if keyed is None else _recall(tables, keyed, now)


def _asker(
    tables: Tables, command: OperatorCommand | StageItems | ImportItems, now: int
) -> str | Refusal:
    """Authorise a command, and return the name under which its key is stored.

    A command without a session comes from the admin line, and counts as the operator's.
    """
    if command.by is not None:
        return f"staff:{command.by}"  # No username or token name can contain a colon.
    if command.session is None:
        return accounts.OPERATOR
    found = staff_rules.find(tables, command.session, now)
    if found is None:
        return accounts.UNAUTHENTICATED
    if "catalogue" not in found.rights:
        return staff_rules.FORBIDDEN
    return found.user


def _recall(tables: Tables, keyed: idempotency.KeyedCall, now: int) -> Answer | None:
    recalled = idempotency.recall(tables, keyed, now)
    if recalled is None or isinstance(recalled, Refusal):
        return recalled
    return recalled.refusal or _changed(tables)


def _do_once(tables: Tables, index: int, now: int, command: OperatorCommand) -> Answer:
    """Apply a catalogue command, unless its key already has a stored outcome."""
    asker = _asker(tables, command, now)
    if isinstance(asker, Refusal):
        return asker
    keyed = idempotency.keyed_call(asker, command)
    if keyed is None:
        return _do(tables, index, command) or _changed(tables)
    recalled = _recall(tables, keyed, now)
    if recalled is not None:
        return recalled
    refusal = _do(tables, index, command)
    idempotency.remember(tables, index, now, keyed, refusal)
    return refusal or _changed(tables)


def _do(tables: Tables, index: int, command: OperatorCommand) -> Refusal | None:
    """Change the catalogue, or return the reason for rejecting the command."""
    match command:
        case PutItem() | ChangeItem():
            if isinstance(command, ChangeItem) and find(tables, command.item) is None:
                return ITEM_UNKNOWN
            return catalogue.put(tables, index, command)
        case RemoveItem():
            if find(tables, command.item) is None:
                return ITEM_UNKNOWN
            catalogue.remove(tables, index, command.item)
        case ChangeStock():
            item = find(tables, command.item)
            if item is None:
                return ITEM_UNKNOWN
            stock = item.stock + command.quantity_change
            return catalogue.set_stock(tables, index, item, stock)
        case ResetInventory():
            catalogue.reset(tables, index)
        case _:
            assert_never(command)
    return None


def _set_stock(
    tables: Tables, index: int, command: SetStock
) -> InventoryChanged | Refusal:
    item = find(tables, command.item)
    if item is None:
        return ITEM_UNKNOWN
    refusal = catalogue.set_stock(tables, index, item, command.stock)
    return refusal or _changed(tables)


def _changed(tables: Tables) -> InventoryChanged:
    return InventoryChanged(catalogue.revision(tables))
