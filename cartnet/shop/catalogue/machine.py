"""The catalogue's part of the inventory's state machine.

An item's revision is the log index of its last change, and a removed item keeps its
row, so the changes since any revision can be queried. Each row also sums the stock that
staff have added and removed. This lets stock be audited at every index (S7):
``initial_stock + operator_changes - stock`` equals the units allocated minus the units
restocked.
"""

from functools import partial
from hashlib import sha256
from typing import Final, assert_never

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import (
    CommandRejected,
    InitGroup,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import staff_rules
from cartnet.shop.catalogue import (
    bulk_changes,
    drops,
    expected_prices,
    import_jobs,
    imports,
    sale_prices,
    size,
    succession,
    view,
)
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import (
    ChangeItem,
    ChangeItems,
    ChangeStock,
    ContinueImport,
    ImportItems,
    PutItem,
    RemoveItem,
    RenameCategory,
    ResetInventory,
    SetStock,
    StageItems,
)
from cartnet.shop.catalogue.results import InventoryChanged
from cartnet.shop.catalogue.rules import find
from cartnet.shop.catalogue.tables import (
    CatalogueRow,
    DescriptionRow,
    ImportedItemRow,
    ImportJobRow,
    ItemRow,
    OrphanedItemRow,
    ReloadRow,
    RenamedCategoryRow,
    SalesRow,
    ShrunkGroupRow,
    StagedItemsRow,
)
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NEEDS_VERSION
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from cartnet.shop.sessions.users import FORBIDDEN, OPERATOR
from cartnet.shop.settings.rules import awaits_opening

CatalogueCommand = (
    PutItem | ChangeItem | ChangeItems | RemoveItem | ChangeStock | ResetInventory
)
"""The catalogue changes whose outcome is stored under an idempotency key."""

ITEM_UNKNOWN: Final = stored_rejection(
    "not_found", "There is no such item in the inventory."
)


def _initialise(tables: Tables, index: int, now: int, command: InitGroup) -> None:
    if group.initialise(tables, command.group_id) and not awaits_opening(tables):
        catalogue.reset(tables, index)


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
        return idempotency.staff_key_owner(tables, now, command, command.by)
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
            old = view.get(tables, command.item)
            if rejection := expected_prices.check({command.item: old}, [command]):
                return rejection
            if rejection := bulk_changes.check_positions(tables, [command]):
                return rejection
            rows = {command.item: old}
            change = sale_prices.resolve(tables, old, command)
            (change,) = drops.inherit(tables, rows, [change])
            if rejection := catalogue.put(tables, index, change):
                return rejection
            sale_prices.report_ignored(tables, rows, [command])
            succession.record_changes(tables, [old])
        case ChangeItems():
            return bulk_changes.apply(tables, index, command)
        case RemoveItem():
            if find(tables, command.item) is None:
                return ITEM_UNKNOWN
            removal = ChangeItems(None, None, remove=(command.item,))
            return bulk_changes.apply(tables, index, removal)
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


def _import(
    tables: Tables,
    index: int,
    now: int,
    command: StageItems | ImportItems | import_jobs.JobCommand,
) -> CommandResult:
    key_owner = _authorise(tables, command, now)
    if isinstance(key_owner, CommandRejected):
        return key_owner
    if isinstance(command, StageItems):
        return imports.stage(tables, now, command)
    if isinstance(command, ImportItems):
        return imports.apply(tables, index, now, command)
    return import_jobs.apply(tables, index, now, command)


def _rename(
    tables: Tables, index: int, now: int, command: RenameCategory
) -> CommandResult:
    # A retry with the same key must return the same job.
    name = f"{command.caller} {command.key or index}"
    batch = f"rename-{sha256(name.encode()).hexdigest()[:32]}"
    begin = partial(import_jobs.begin_rename, tables, index, now, batch, command)
    rejection = idempotency.apply_staff_command(
        tables, index, now, command, command.by, begin
    )
    return rejection or import_jobs.find_status(tables, batch)


def _continue_import(
    tables: Tables, index: int, now: int, command: ContinueImport
) -> None:
    import_jobs.step(tables, index, now)


def _set_stock(
    tables: Tables, index: int, now: int, command: SetStock
) -> InventoryChanged | CommandRejected:
    item = find(tables, command.item)
    if item is None:
        return ITEM_UNKNOWN
    rejection = catalogue.set_stock(tables, index, item, command.stock)
    return rejection or _success(tables)


def _success(tables: Tables) -> InventoryChanged:
    return InventoryChanged(view.revision_after_command(tables))


INVENTORY: Final = Part(
    (
        ItemRow,
        DescriptionRow,
        StagedItemsRow,
        CatalogueRow,
        ReloadRow,
        ImportJobRow,
        ImportedItemRow,
        SalesRow,
        RenamedCategoryRow,
        OrphanedItemRow,
        ShrunkGroupRow,
    ),
    rules=(_apply_once, _import, _rename, _continue_import, _set_stock),
    opening_rules=(_initialise,),
)
