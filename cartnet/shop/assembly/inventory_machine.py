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
from cartnet.replication.objects.commands import (
    CommandRejected,
    InitGroup,
    RecordClockSkew,
    TimestampedCommand,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts import staff_rules
from cartnet.shop.accounts.commands import (
    CloseSession,
    CreateToken,
    EndSessions,
    OpenSession,
    PutStaff,
    RemoveStaff,
    RemoveToken,
    SetOperatorPassword,
    SetPassword,
)
from cartnet.shop.assembly.registry import InventoryCommand
from cartnet.shop.assembly.tables import INVENTORY_TABLES
from cartnet.shop.catalogue import import_jobs, imports, size, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CancelImport,
    ChangeItem,
    ChangeStock,
    CommitImport,
    ContinueImport,
    ImportItems,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
    StageItems,
)
from cartnet.shop.catalogue.results import InventoryChanged
from cartnet.shop.catalogue.rules import changes, find, items
from cartnet.shop.checkout import allocation, restocks
from cartnet.shop.checkout.commands import AllocateBatch, AllocateStock, Restock
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.commands import PutDiscount, RemoveDiscount
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.results import NEEDS_VERSION, NoResult
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.notifications import mail_limit
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.commands import (
    CountMail,
    PruneSubscribers,
    RecordMailFailure,
    RemoveMailFailure,
    RetryMail,
    UpdateSubscriber,
)
from cartnet.shop.notifications.subscriber_rules import (
    prune_subscribers,
    update_subscriber,
)
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders.commands import AssignOffsets
from cartnet.shop.pages import rules as pages
from cartnet.shop.pages.commands import PutPage, RemovePage
from cartnet.shop.payments import unmatched
from cartnet.shop.payments.commands import (
    RecordUnmatchedPayment,
    ResolveUnmatchedPayment,
)
from cartnet.shop.pricing import rules as currency
from cartnet.shop.pricing.commands import RecordCurrency
from cartnet.shop.sessions.commands import ExtendSession
from cartnet.shop.sessions.rules import UNAUTHENTICATED, extend_session
from cartnet.shop.sessions.users import FORBIDDEN, OPERATOR
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.commands import SaveSettings

if TYPE_CHECKING:
    from cartnet.base.environment import Cursor
    from cartnet.replication.objects.tables import Tables

__all__ = [
    "CatalogueCommand",
    "InventoryMachine",
    "changes",
    "find",
    "items",
    "known_result",
]

CatalogueCommand = PutItem | ChangeItem | RemoveItem | ChangeStock | ResetInventory
"""The catalogue changes whose outcome is stored under an idempotency key."""

SettingsCommand = SaveSettings | PutDiscount | RemoveDiscount | PutPage | RemovePage
"""The commands that need the right ``settings``, which a balancer has checked."""

ITEM_UNKNOWN: Final = stored_rejection(
    "not_found", "There is no such item in the inventory."
)

_DECODER = msgspec.json.Decoder(TimestampedCommand[InventoryCommand])


class InventoryMachine:
    """The state machine of the inventory group."""

    kinds = INVENTORY_TABLES

    def plan_read_ahead(self, cursor: Cursor) -> None:
        """Preload no rows: this state machine does not warm its cache at start-up."""

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        """Apply the command in the log entry at ``index``, and return its result."""
        stamped = _DECODER.decode(payload)
        now = accounts.advance(tables, stamped.time)
        command = stamped.command
        match command:
            case RecordClockSkew():
                group.record_clock_skew(tables, command.by)
                return NoResult()
            case RecordCurrency():
                currency.record(tables, command)
                return NoResult()
            case InitGroup():
                if group.initialise(tables, command.group_id):
                    catalogue.reset(tables, index)
                return NoResult()
            case SetOperatorPassword():
                return accounts.set_operator_password(
                    tables, now, command.password_hash, replaced=command.replace
                )
            case UpdateSubscriber() if group.version(tables) >= versions.V7:
                # A new shop registers its subscribers before it accepts an order.
                return update_subscriber(tables, command)
            case _ if group.group_id(tables) is None:
                # The initial items do not exist before the group's first command.
                return group.NOT_BOOTSTRAPPED
            case AllocateStock():
                return allocation.decide(tables, index, now, command)
            case AllocateBatch():
                return allocation.decide_batch(tables, index, now, command)
            case Restock():
                return restocks.restock(tables, index, now, command)
            case AssignOffsets():
                return feed_offsets.assign(tables, command)
            case UpdateSubscriber():
                return update_subscriber(tables, command)
            case PruneSubscribers():
                return prune_subscribers(tables, command)
            case RecordMailFailure():
                return undelivered.record(tables, command)
            case RemoveMailFailure():
                return undelivered.forget(tables, command)
            case RetryMail():
                return undelivered.retry(tables, command)
            case CountMail():
                return mail_limit.count(tables, now, command)
            case (
                PutItem()
                | ChangeItem()
                | RemoveItem()
                | ChangeStock()
                | ResetInventory()
            ):
                return _apply_once(tables, index, now, command)
            case (
                SaveSettings()
                | PutDiscount()
                | RemoveDiscount()
                | PutPage()
                | RemovePage()
            ):
                return _change_settings_once(tables, index, now, command)
            case RecordUnmatchedPayment():
                return unmatched.record(tables, now, command)
            case ResolveUnmatchedPayment():
                return unmatched.resolve(tables, command)
            case SetStock():
                return _set_stock(tables, index, command)
            case OpenSession():
                return accounts.open_session(tables, index, now, command)
            case ExtendSession():
                extend_session(tables, now, command.session, command.seconds)
                return NoResult()
            case CloseSession():
                return accounts.close_session(tables, now, command.session)
            case SetPassword():
                return accounts.set_password(tables, now, command)
            case EndSessions():
                accounts.end_sessions(tables, command.username)
                return NoResult()
            case StageItems() | ImportItems():
                key_owner = _authorise(tables, command, now)
                if isinstance(key_owner, CommandRejected):
                    return key_owner
                if isinstance(command, StageItems):
                    return imports.stage(tables, now, command)
                return imports.apply(tables, index, now, command)
            case BeginImport() | AddImportItems() | CommitImport() | CancelImport():
                key_owner = _authorise(tables, command, now)
                if isinstance(key_owner, CommandRejected):
                    return key_owner
                return import_jobs.apply(tables, index, now, command)
            case ContinueImport():
                import_jobs.step(tables, now)
                return NoResult()
            case RemoveStaff():
                return staff_rules.remove_staff(tables, command)
            case CreateToken() | RemoveToken() | PutStaff():
                rejection = staff_rules.reject_unless_operator(
                    tables, command.session, now
                )
                if rejection is not None:
                    return rejection
                return staff_rules.apply_staff_command(tables, now, command)
            case _:
                assert_never(command)


def known_result(
    tables: Tables, command: CatalogueCommand, now: int
) -> CommandResult | None:
    """Return the result of a command if it is known without applying the command.

    Such a result is an authorisation failure, or the outcome stored for the command's
    idempotency key. Return None if the command has no key or a new one. Nothing is
    written. ``now`` is in Unix seconds.
    """
    key_owner = _authorise(tables, command, now)
    if isinstance(key_owner, CommandRejected):
        return key_owner
    keyed = idempotency.keyed_call(key_owner, command)
    return None if keyed is None else _stored_result(tables, keyed, now)


def _authorise(
    tables: Tables,
    command: CatalogueCommand | StageItems | ImportItems | import_jobs.JobCommand,
    now: int,
) -> str | CommandRejected:
    """Authorise a command, and return the name that owns its idempotency key.

    A command without a session comes from the admin port, and counts as the operator's.
    """
    if command.by is not None:
        return f"staff:{command.by}"  # No username or token name can contain a colon.
    if command.session is None:
        return OPERATOR
    found = staff_rules.find(tables, command.session, now)
    if found is None:
        return UNAUTHENTICATED
    if "catalogue" not in found.rights:
        return FORBIDDEN
    return found.user


def _stored_result(
    tables: Tables, keyed: idempotency.KeyedCall, now: int
) -> CommandResult | None:
    stored = idempotency.find_outcome(tables, keyed, now)
    if stored is None or isinstance(stored, CommandRejected):
        return stored
    return stored.refusal or _success(tables)


def _apply_once(
    tables: Tables, index: int, now: int, command: CatalogueCommand
) -> CommandResult:
    """Apply a catalogue command, unless its idempotency key has a stored outcome."""
    key_owner = _authorise(tables, command, now)
    if isinstance(key_owner, CommandRejected):
        return key_owner
    keyed = idempotency.keyed_call(key_owner, command)
    if keyed is None:
        return _change_catalogue(tables, index, now, command) or _success(tables)
    stored = _stored_result(tables, keyed, now)
    if stored is not None:
        return stored
    rejection = _change_catalogue(tables, index, now, command)
    if rejection is None or NEEDS_VERSION not in rejection.details:
        idempotency.store_outcome(tables, index, now, keyed, rejection)
    return rejection or _success(tables)


def _change_catalogue(
    tables: Tables, index: int, now: int, command: CatalogueCommand
) -> CommandRejected | None:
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
            if not size.is_small(tables):
                return import_jobs.reset(tables, index, now)
            catalogue.reset(tables, index)
        case _:
            assert_never(command)
    return None


def _change_settings_once(
    tables: Tables, index: int, now: int, command: SettingsCommand
) -> CommandResult:
    """Change the settings or a discount code and return them, or change a page."""

    def change() -> CommandRejected | None:
        match command:
            case SaveSettings():
                return settings.save(tables, command)
            case PutDiscount():
                return discounts.put(tables, command)
            case RemoveDiscount():
                return discounts.remove(tables, command)
            case PutPage():
                return pages.put(tables, command)
            case RemovePage():
                return pages.remove(tables, command)
            case _:
                assert_never(command)

    rejection = idempotency.apply_staff_command(
        tables, index, now, command, command.by, change
    )
    if rejection is not None:
        return rejection
    if isinstance(command, PutDiscount):
        return discounts.find(tables, command.code) or discounts.UNKNOWN
    saved = settings.saved(tables) if isinstance(command, SaveSettings) else None
    return saved or NoResult()


def _set_stock(
    tables: Tables, index: int, command: SetStock
) -> InventoryChanged | CommandRejected:
    item = find(tables, command.item)
    if item is None:
        return ITEM_UNKNOWN
    rejection = catalogue.set_stock(tables, index, item, command.stock)
    return rejection or _success(tables)


def _success(tables: Tables) -> InventoryChanged:
    return InventoryChanged(view.revision(tables))
