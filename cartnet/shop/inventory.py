"""The inventory: items, the decision of every checkout, and the operator's account.

An item's revision is the log index of its last change, and a removed item stays as a
row: "what changed since" is a query. Every row also counts what has been put in and
taken out by the operator, so that stock can be accounted for at every index (S7):
``initial_stock + operator_changes - stock`` is the sum of its takings, less what was
returned.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, assert_never

import msgspec

from cartnet import versions
from cartnet.shop import (
    accounts,
    catalogue,
    currency,
    feed,
    group,
    importing,
    keys,
    staff,
    takings,
    undelivered,
)
from cartnet.shop.answers import (
    Answer,
    InventoryChanged,
    Nothing,
    Refusal,
)
from cartnet.shop.catalogue import changes, find, items
from cartnet.shop.commands import (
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
from cartnet.shop.inventory_commands import (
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
from cartnet.shop.state import (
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

if TYPE_CHECKING:
    from cartnet.shop.tables import Tables

__all__ = [
    "InventoryMachine",
    "OperatorCommand",
    "changes",
    "find",
    "items",
    "remembered",
]

OperatorCommand = PutItem | ChangeItem | RemoveItem | ChangeStock | ResetInventory
"""What whoever may change the catalogue does, perhaps under a key; or the admin line.
"""

ITEM_UNKNOWN: Final = Refusal("not_found", "There is no such item in the inventory.")

_DECODER = msgspec.json.Decoder(Stamped[InventoryCommand])


class InventoryMachine:
    """The machine of the inventory's group."""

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
        """Apply one command, as :class:`~cartnet.shop.machine.Machine` says."""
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
                return feed.note(tables, command)
            case _ if group.group_id(tables) is None:
                # What it is to hold at first is not there yet: nothing could be taken.
                return group.FORMING
            case Take():
                return takings.decide(tables, index, now, command)
            case TakeBack():
                return takings.take_back(tables, index, now, command)
            case PlaceEvents():
                return feed.place(tables, command)
            case NoteReceiver():
                return feed.note(tables, command)
            case KeepReceivers():
                return feed.keep(tables, command)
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
                    return importing.stage(tables, now, command)
                return importing.apply(tables, index, now, command)
            case CreateToken() | RemoveToken() | PutStaff():
                refused = staff.refuse(tables, command.session, now)
                if refused is not None:
                    return refused
                return staff.manage(tables, now, command)
            case _:
                assert_never(command)


def remembered(tables: Tables, command: OperatorCommand, now: int) -> Answer | None:
    """Return the answer that the log would give without doing anything new.

    That is ``unauthenticated``, or what the command's key came to before; ``None``
    where the command has no key, or a new one. A read: ``now`` is in Unix seconds.
    """
    asker = _asker(tables, command, now)
    if isinstance(asker, Refusal):
        return asker
    keyed = keys.keyed_call(asker, command)
    return None if keyed is None else _recall(tables, keyed, now)


def _asker(
    tables: Tables, command: OperatorCommand | StageItems | ImportItems, now: int
) -> str | Refusal:
    """Say for whom keys are kept; without a session the admin line asks."""
    if command.by is not None:
        return f"staff:{command.by}"  # A name that no user and no program can have.
    if command.session is None:
        return accounts.OPERATOR
    found = staff.find(tables, command.session, now)
    if found is None:
        return accounts.UNAUTHENTICATED
    if "catalogue" not in found.rights:
        return staff.FORBIDDEN
    return found.user


def _recall(tables: Tables, keyed: keys.KeyedCall, now: int) -> Answer | None:
    recalled = keys.recall(tables, keyed, now)
    if recalled is None or isinstance(recalled, Refusal):
        return recalled
    return recalled.refusal or _changed(tables)


def _do_once(tables: Tables, index: int, now: int, command: OperatorCommand) -> Answer:
    """Do an operator's command, unless its key tells what it came to before."""
    asker = _asker(tables, command, now)
    if isinstance(asker, Refusal):
        return asker
    keyed = keys.keyed_call(asker, command)
    if keyed is None:
        return _do(tables, index, command) or _changed(tables)
    recalled = _recall(tables, keyed, now)
    if recalled is not None:
        return recalled
    refusal = _do(tables, index, command)
    keys.remember(tables, index, now, keyed, refusal)
    return refusal or _changed(tables)


def _do(tables: Tables, index: int, command: OperatorCommand) -> Refusal | None:
    """Change the inventory, or say why not."""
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
