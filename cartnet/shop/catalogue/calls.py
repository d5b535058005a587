"""API calls and their arguments for items, stock and imports."""

from __future__ import annotations

from typing import Any, Final

from cartnet.base.limits import IMPORT_JOB_PART_ITEMS_MAX, STAGED_ITEMS_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.arguments import NoArguments, arguments_for, list_of
from cartnet.shop.api.call import Call, by_name
from cartnet.shop.api.field_types import (
    Batch,
    Flag,
    ItemId,
    ItemIds,
    JobPartNumber,
    Revision,
    SingleLine,
    Total,
)
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CancelImport,
    ChangeItem,
    ChangeStock,
    CommitImport,
    ImportItems,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
    StagedItem,
    StageItems,
)
from cartnet.shop.catalogue.results import (
    DescribedItems,
    Imported,
    ImportStatus,
    Items,
    SelectedItems,
    ShownItem,
    Staged,
)


class GetInventoryArgs(Arguments, frozen=True):
    """Setting ``all`` includes hidden items; it needs the ``catalogue`` staff right."""

    all: Flag = False


class GetItemArgs(Arguments, frozen=True):
    item: ItemId
    all: Flag = False


class ItemIdsArgs(Arguments, frozen=True):
    ids: ItemIds
    all: Flag = False


class WatchInventoryArgs(Arguments, frozen=True):
    """Balancers set ``reloads``, to follow a large catalogue too."""

    from_revision: Revision | None = None
    all: Flag = False
    reloads: Flag = False


class GetImportArgs(Arguments, frozen=True):
    batch: Batch | None = None
    by: SingleLine | None = None


class ListItemsArgs(Arguments, frozen=True):
    """Selects a page of items: those whose ids sort above the id in ``after``."""

    after: ItemId | None = None
    by: SingleLine | None = None


class FindItemArgs(Arguments, frozen=True):
    item: ItemId


def _check_change(change: Any) -> None:
    names = (name for name in change.__struct_fields__ if name not in ("item", "by"))
    if all(getattr(change, name) is None for name in names):
        raise ValueError("at least one field to change must be given")


ChangeItemArgs = arguments_for(ChangeItem, _check_change)


StageItemsArgs = arguments_for(
    StageItems,
    items=list_of(StagedItem, STAGED_ITEMS_MAX, "items"),
)


AddImportItemsArgs = arguments_for(
    AddImportItems,
    part=JobPartNumber,
    items=list_of(StagedItem, IMPORT_JOB_PART_ITEMS_MAX, "items"),
)


CALLS: Final = by_name(
    Call(
        "get_inventory",
        GetInventoryArgs,
        "anyone",
        "List all items with their prices and stock, sorted by id. A large catalogue is"
        " `too_large`",
        Items,
        http="GET /inventory",
        errors=("too_large",),
        is_read=True,
        is_large=True,
    ),
    Call(
        "get_item",
        GetItemArgs,
        "anyone",
        "Get an item with its description",
        ShownItem,
        http="GET /items/{item}",
        errors=("not_found",),
        is_read=True,
    ),
    Call(
        "get_items",
        ItemIdsArgs,
        "anyone",
        "Get several items by id, without their descriptions. Unknown ids are left out",
        SelectedItems,
        http="GET /lookup",
        errors=("too_large",),
        is_read=True,
        is_large=True,
    ),
    Call(
        "watch_items",
        ItemIdsArgs,
        "anyone",
        "Subscribe to the current values of some items, and to their changes",
        errors=("overloaded", "too_large"),
    ),
    Call(
        "watch_inventory",
        WatchInventoryArgs,
        "anyone",
        "Subscribe to all changes of a small catalogue. More than 32 subscriptions "
        "fail with `overloaded`",
        errors=("overloaded", "too_large"),
    ),
    Call(
        "put_item",
        arguments_for(PutItem),
        "staff",
        "Create an item, or update its name, price, stock and any other given fields",
        Items,
        http="PUT /inventory/{item}",
        errors=("conflict", "too_large"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "change_item",
        ChangeItemArgs,
        "staff",
        "Change only the given fields of an item. Omit `stock` to avoid overwriting"
        " concurrent sales. An empty value or 0 clears an optional field",
        Items,
        http="PATCH /inventory/{item}",
        errors=("not_found", "conflict", "too_large"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "remove_item",
        arguments_for(RemoveItem),
        "staff",
        "Remove an item",
        Items,
        http="DELETE /inventory/{item}",
        errors=("not_found", "conflict"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "update_inventory",
        arguments_for(ChangeStock),
        "staff",
        "Add to or subtract from an item's stock. A negative result is a `conflict`",
        Items,
        errors=("not_found", "conflict", "too_large"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "reset_inventory",
        arguments_for(ResetInventory),
        "staff",
        "Restore the demo items A, B and C with 100 units each, and remove all others",
        Items,
        http="POST /inventory/reset",
        errors=("conflict",),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "list_items",
        ListItemsArgs,
        "staff",
        "List all items with their descriptions, one page at a time. It includes"
        " hidden items. `after` is an item id",
        DescribedItems,
        http="GET /items",
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "stage_items",
        StageItemsArgs,
        "staff",
        "Upload one part of a small import without applying it. Each of `items`"
        " has the arguments of `change_item`",
        Staged,
        http="POST /imports/{batch}/parts",
        via="catalogue",
        right="catalogue",
    ),
    Call(
        "import_items",
        arguments_for(ImportItems),
        "staff",
        "Apply all uploaded parts of a small import atomically. `replace` removes the"
        " items that are not in the import, and `check` is a dry run",
        Imported,
        http="POST /imports/{batch}",
        errors=("not_found", "conflict", "too_large"),
        via="catalogue",
        right="catalogue",
    ),
    Call(
        "begin_import",
        arguments_for(BeginImport, total=Total),
        "staff",
        "Start an import job of any size. `replace` removes the items that are not in"
        " the import, and `total` announces its number of items. While another job"
        " runs, this is a `conflict`",
        ImportStatus,
        http="PUT /imports/{batch}",
        errors=("conflict", "too_large"),
        via="catalogue",
        right="catalogue",
    ),
    Call(
        "add_import_items",
        AddImportItemsArgs,
        "staff",
        "Upload one part of an import job. Each of `items` has the arguments of"
        " `change_item`. Parts may arrive in any order, and more than once",
        ImportStatus,
        http="POST /imports/{batch}/items",
        errors=("not_found", "conflict", "too_large"),
        via="catalogue",
        right="catalogue",
    ),
    Call(
        "commit_import",
        arguments_for(CommitImport, count=Total),
        "staff",
        "Apply an import job atomically, provided that it has `count` items",
        ImportStatus,
        http="POST /imports/{batch}/commit",
        errors=("not_found", "conflict", "too_large"),
        via="catalogue",
        right="catalogue",
    ),
    Call(
        "cancel_import",
        arguments_for(CancelImport),
        "staff",
        "Discard an import job that has not been committed",
        ImportStatus,
        http="DELETE /imports/{batch}",
        errors=("not_found", "conflict"),
        via="catalogue",
        right="catalogue",
    ),
    Call(
        "get_import",
        GetImportArgs,
        "staff",
        "Get the progress of an import job. Without `batch`, get that of the latest",
        ImportStatus,
        http="GET /imports",
        errors=("not_found",),
        via="catalogue",
        right="catalogue",
    ),
)

INTERNAL_CALLS: Final = by_name(
    Call("find_item", FindItemArgs, "replica", is_read=True),
    Call("set_stock", arguments_for(SetStock), "replica"),
    Call("conservation", NoArguments, "replica", is_read=True),
)
