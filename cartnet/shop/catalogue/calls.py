"""API calls and their arguments for items, stock and imports."""

from typing import Annotated, Final, Protocol, override

from msgspec import Meta

from cartnet.base import versions
from cartnet.base.categories import category_path
from cartnet.base.escapes import quote_value
from cartnet.base.limits import (
    IMPORT_JOB_PART_ITEMS_MAX,
    ITEM_IDS_MAX,
    PICTURE_CHARACTERS_MAX,
    STAGED_ITEMS_MAX,
)
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Needs, Trusted
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import AnyCall, Call
from cartnet.shop.api.field_types import (
    Batch,
    Category,
    Description,
    DescriptionMarkdown,
    Flag,
    ItemId,
    ItemIds,
    ItemName,
    JobPartNumber,
    JsonObject,
    PartCount,
    PartNumber,
    Price,
    QuantityChange,
    Revision,
    SingleLine,
    Stock,
    Total,
)
from cartnet.shop.carts.calls import FIND_ITEM
from cartnet.shop.catalogue import picture_copies
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CancelImport,
    ChangeItem,
    ChangeItems,
    ChangeStock,
    CommitImport,
    ImportItems,
    PutItem,
    RemoveItem,
    RenameCategory,
    ResetInventory,
    StageItems,
)
from cartnet.shop.catalogue.details import (
    ItemChange,
    ItemDetails,
    PreorderDate,
    ScheduledSale,
    SeoDescription,
    SeoTitle,
)
from cartnet.shop.catalogue.page_revision import PageRevision
from cartnet.shop.catalogue.renaming.renames import is_within
from cartnet.shop.catalogue.results import (
    DescribedItem,
    DescribedItems,
    Imported,
    ImportStatus,
    InventoryChanged,
    Items,
    SelectedItems,
    ShippingClasses,
    ShownItem,
    Staged,
)
from cartnet.shop.catalogue.stock_ledger import Balance
from cartnet.shop.catalogue.view import LISTED_CLASSES_MAX, shipping_classes
from cartnet.shop.pictures.links import LINK, LINKS_PER_CALL_MAX
from cartnet.shop.pictures.names import NAME

SHARED_CHANGES_MAX: Final = 500
"""The most entries in the argument ``items`` of ``change_items``."""

_AnyItemIds = Annotated[tuple[ItemId, ...], list_of(ITEM_IDS_MAX, "item ids", 0)]


class MayIncludeHidden(Protocol):
    """The arguments of a call that can ask for hidden items."""

    @property
    def all(self) -> bool: ...


class GetInventoryArgs(Arguments, frozen=True):
    """The arguments of ``get_inventory``.

    :ivar all: Includes hidden items. It needs the right ``catalogue``.
    """

    all: Flag = False


class GetItemArgs(Arguments, frozen=True):
    """The arguments of ``get_item``.

    :ivar all: Finds a hidden item too, and adds ``scheduled_sale``. It needs the right
        ``catalogue``.
    """

    item: ItemId
    all: Flag = False
    with_revision: Trusted[Flag] = False


class GetPageRevisionArgs(Arguments, frozen=True):
    settings_version: Revision


class ItemIdsArgs(Arguments, frozen=True):
    """The arguments of ``get_items`` and ``watch_items``.

    :ivar all: Includes hidden items. It needs the right ``catalogue``.
    """

    ids: ItemIds
    all: Flag = False


class WatchInventoryArgs(Arguments, frozen=True):
    """The arguments of ``watch_inventory``.

    ``reloads`` says that the subscriber understands ``reload`` events, and so need not
    be sent the whole catalogue. Balancers set it, so that they can also follow a large
    catalogue.

    :ivar from_revision: The last revision that you received, to get only the changes
        since then. If it is omitted or unknown, the first event has the whole
        catalogue.
    :ivar all: Includes hidden items. It needs the right ``catalogue``.
    """

    from_revision: Revision | None = None
    all: Flag = False
    reloads: Trusted[Flag] = False


class GetImportArgs(Arguments, frozen=True):
    batch: Batch | None = None
    by: Trusted[SingleLine] | None = None


EXPECTED_ITEMS_MAX: Final = 2 * ITEM_IDS_MAX
"""The most items that ``expected`` can name in ``change_items``."""


class ListItemsArgs(Arguments, frozen=True):
    """Selects a page of items: those whose ids sort above the id in ``after``."""

    after: ItemId | None = None
    by: Trusted[SingleLine] | None = None


class ChangeItemArgs(ItemChange, frozen=True, kw_only=True):
    by: Trusted[SingleLine] | None = None

    @override
    def __post_init__(self) -> None:
        super().__post_init__()
        names = set(self.__struct_fields__) - {"item", "by", "expected_price"}
        if all(getattr(self, name) is None for name in names):
            raise ValueError("at least one field to change must be given")


class PutItemArgs(ChangeItemArgs, frozen=True):
    name: Logged[ItemName]
    price: Price
    stock: Stock


class SharedChangeArgs(ItemDetails, frozen=True):
    """The arguments of ``change_item``, for all the items in ``ids``.

    :ivar quantity_change: The amount to add to each item's stock. Stock that would fall
        below 0 is set to 0. Unlike setting ``stock``, this does not put back units that
        were sold in the meantime.
    :ivar expected_preorder_date: Refuses the call unless each item has this date, and
        enough stock for ``quantity_change``. A call that also clears the date can
        therefore take effect only once.
    :ivar expected_price: Refuses the call with ``conflict`` unless this is each item's
        stored price, before any sale. ``details.items`` names up to ten items that
        differ.
    """

    ids: Logged[ItemIds]
    name: Logged[ItemName] | None = None
    price: Price | None = None
    stock: Stock | None = None
    quantity_change: QuantityChange | None = None
    description: Description | None = None
    description_markdown: DescriptionMarkdown | None = None
    regular_price: Price | None = None
    expected_price: Price | None = None
    expected_preorder_date: PreorderDate | None = None
    seo_title: SeoTitle | None = None
    seo_description: SeoDescription | None = None
    scheduled_sale: Annotated[ScheduledSale, Since(versions.V15)] | None = None


class ExpectedValuesArgs(Arguments, frozen=True):
    """The values that you have seen in some items.

    :ivar values: Maps fields to what ``list_items`` showed, or to null if it showed
        none.
    """

    ids: ItemIds
    values: JsonObject

    def __post_init__(self) -> None:
        if unknown := self.values.keys() - DescribedItem.__struct_fields__:
            raise ValueError(f"an item has no field {quote_value(min(unknown))}")


_Expected = Annotated[
    tuple[ExpectedValuesArgs, ...],
    list_of(SHARED_CHANGES_MAX, "objects with ids and values", 0),
]


class ChangeItemsArgs(Arguments, frozen=True):
    """The arguments of ``change_items``.

    :ivar items: The changes. Each has the arguments of ``change_item``, with ``ids`` in
        place of ``item``, and may have a ``quantity_change``. If several set the same
        field of an item, the last one counts, but quantity changes add up. An id that
        neither exists nor is in ``add`` fails with ``not_found``.
    :ivar add: The ids of the items to create, whose fields you give in ``items``. An id
        that already exists fails with ``conflict``.
    :ivar remove: The ids of the items to remove. They need not exist. If ``items`` sets
        a ``group`` on one that has none, that group's variants take its place.
    :ivar expected: Keeps the call from replacing values that you have not seen. It
        fails with the reason ``changed_meanwhile`` if a stored value is neither the
        expected nor the new one. ``details.changed`` then lists up to ten objects with
        ``item`` and ``field``. If you expect any ``position``, the call also fails if
        another item has one that you give.
    """

    items: Annotated[
        Logged[tuple[SharedChangeArgs, ...]], list_of(SHARED_CHANGES_MAX, "changes", 0)
    ] = ()
    add: Logged[_AnyItemIds] = ()
    remove: Logged[_AnyItemIds] = ()
    by: Trusted[SingleLine] | None = None
    expected: Annotated[_Expected | None, Needs(versions.V16, "expected")] = None

    def __post_init__(self) -> None:
        ids = {item for each in self.expected or () for item in each.ids}
        if len(ids) > EXPECTED_ITEMS_MAX:
            raise ValueError(f"expected must name at most {EXPECTED_ITEMS_MAX} items")


class StagedItemArgs(ItemChange, frozen=True):
    """One item of an import, with the arguments of ``change_item``."""


class StageItemsArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    part: PartNumber
    items: Annotated[tuple[StagedItemArgs, ...], list_of(STAGED_ITEMS_MAX, "items")]
    by: Trusted[SingleLine] | None = None


class AddImportItemsArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    part: JobPartNumber
    items: Annotated[
        tuple[StagedItemArgs, ...], list_of(IMPORT_JOB_PART_ITEMS_MAX, "items")
    ]
    by: Trusted[SingleLine] | None = None


class RemoveItemArgs(Arguments, frozen=True):
    item: Logged[ItemId]
    by: Trusted[SingleLine] | None = None


class ChangeStockArgs(Arguments, frozen=True):
    item: Logged[ItemId]
    quantity_change: QuantityChange
    by: Trusted[SingleLine] | None = None


class ResetInventoryArgs(Arguments, frozen=True):
    by: Trusted[SingleLine] | None = None


class ImportItemsArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    parts: PartCount
    replace: Flag = False
    check: Flag = False
    by: Trusted[SingleLine] | None = None


class BeginImportArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    replace: Flag = False
    total: Total | None = None
    by: Trusted[SingleLine] | None = None


class RenameCategoryArgs(Arguments, frozen=True):
    category: Logged[Category]
    to: Logged[Category]
    by: Trusted[SingleLine] | None = None

    def __post_init__(self) -> None:
        old, new = category_path(self.category), category_path(self.to)
        if not old or not new:
            raise ValueError("category and to must not be blank")
        if is_within(new, old):
            raise ValueError("the new name must not be the old one, or lie below it")


class CommitImportArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    count: Total
    by: Trusted[SingleLine] | None = None


class CancelImportArgs(Arguments, frozen=True):
    batch: Logged[Batch]
    by: Trusted[SingleLine] | None = None


GET_INVENTORY: Final = Call(
    "get_inventory",
    GetInventoryArgs,
    "anyone",
    "List all items with their prices and stock, sorted by id. It fails with"
    " `too_large` if the catalogue is large. Use `find_items`, `list_items` or"
    " `get_items` in that case",
    Items,
    http="GET /inventory",
    errors=("too_large",),
    is_read=True,
    is_large=True,
    group="inventory",
    direct=True,
)

GET_ITEM: Final = Call(
    "get_item",
    GetItemArgs,
    "anyone",
    "Get an item with its description",
    ShownItem,
    http="GET /items/{item}",
    errors=("not_found",),
    is_read=True,
    group="inventory",
    direct=True,
)

GET_ITEMS: Final = Call(
    "get_items",
    ItemIdsArgs,
    "anyone",
    "Get several items by id, without their descriptions. Unknown ids are left out",
    SelectedItems,
    http="GET /lookup",
    errors=("too_large",),
    is_read=True,
    is_large=True,
    group="inventory",
    direct=True,
)

WATCH_ITEMS: Final = Call(
    "watch_items",
    ItemIdsArgs,
    "anyone",
    "Subscribe to the current values of some items, and to their changes. Only"
    " balancers and web servers serve it",
    errors=("overloaded", "too_large"),
    group="router",
)

WATCH_INVENTORY: Final = Call(
    "watch_inventory",
    WatchInventoryArgs,
    "anyone",
    "Subscribe to all changes of a small catalogue. More than 32 subscriptions "
    "fail with `overloaded`",
    errors=("overloaded", "too_large"),
    group="inventory",
    direct=True,
)

PUT_ITEM: Final = Call(
    "put_item",
    PutItemArgs,
    "staff",
    "Create an item, or update its name, price, stock and any other given fields. It"
    " always sets the stock, so writing back an item that you read earlier restores"
    " the units sold in between. Use `change_item` to avoid that. The response lists"
    " all items of a small catalogue, so use an import to add thousands. For a large"
    " catalogue, the response has only this item, and `partial` is true",
    Items,
    http="PUT /inventory/{item}",
    errors=("conflict", "too_large"),
    right="catalogue",
    is_large=True,
    group="inventory",
    command=PutItem,
)

CHANGE_ITEM: Final = Call(
    "change_item",
    ChangeItemArgs,
    "staff",
    "Change only the given fields of an item. Omit `stock` to keep the effect of"
    " concurrent orders. An empty value or 0 clears an optional field",
    Items,
    http="PATCH /inventory/{item}",
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    is_large=True,
    group="inventory",
    command=ChangeItem,
)

CHANGE_ITEMS: Final = Call(
    "change_items",
    ChangeItemsArgs,
    "staff",
    f"Change, add and remove up to {ITEM_IDS_MAX} items atomically. If the call fails"
    " because of one id, `details.item` names it",
    InventoryChanged,
    http="PATCH /inventory",
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    group="inventory",
    command=ChangeItems,
)

REMOVE_ITEM: Final = Call(
    "remove_item",
    RemoveItemArgs,
    "staff",
    "Remove an item",
    Items,
    http="DELETE /inventory/{item}",
    errors=("not_found", "conflict"),
    right="catalogue",
    is_large=True,
    group="inventory",
    command=RemoveItem,
)

UPDATE_INVENTORY: Final = Call(
    "update_inventory",
    ChangeStockArgs,
    "staff",
    "Add to or subtract from an item's stock. It fails with `conflict` if the stock"
    " would fall below 0. Over HTTP, use `quantity_change` in `change_items`",
    Items,
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    is_large=True,
    group="inventory",
    command=ChangeStock,
)

RESET_INVENTORY: Final = Call(
    "reset_inventory",
    ResetInventoryArgs,
    "staff",
    "Restore the demo items A, B and C with 100 units each, and remove all others",
    Items,
    http="POST /inventory/reset",
    errors=("conflict",),
    right="catalogue",
    is_large=True,
    group="inventory",
    command=ResetInventory,
)

LIST_ITEMS: Final = Call(
    "list_items",
    ListItemsArgs,
    "staff",
    "List all items with their descriptions, one page at a time. It includes"
    " hidden items, and its prices ignore sales. The page starts after the item id in"
    " `after`",
    DescribedItems,
    http="GET /items",
    right="catalogue",
    is_large=True,
    group="inventory",
)

LIST_SHIPPING_CLASSES: Final = Call(
    "list_shipping_classes",
    NoArguments,
    "staff",
    f"List the shipping classes that items have, at most {LISTED_CLASSES_MAX:,}. The"
    " right `settings` is enough, too. An import's classes are listed once it is"
    " `done`",
    ShippingClasses,
    http="GET /shipping-classes",
    right="catalogue",
    is_large=True,
    group="inventory",
    query=lambda tables, _: ShippingClasses(shipping_classes(tables)),
)

STAGE_ITEMS: Final = Call(
    "stage_items",
    StageItemsArgs,
    "staff",
    "Upload one part of a small import without applying it. Each of `items`"
    " has the arguments of `change_item`",
    Staged,
    http="POST /imports/{batch}/parts",
    right="catalogue",
    group="inventory",
    command=StageItems,
)

IMPORT_ITEMS: Final = Call(
    "import_items",
    ImportItemsArgs,
    "staff",
    "Apply all uploaded parts of a small import atomically. `replace` removes the"
    " items that are not in the import, and `check` is a dry run",
    Imported,
    http="POST /imports/{batch}",
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    group="inventory",
    command=ImportItems,
)

BEGIN_IMPORT: Final = Call(
    "begin_import",
    BeginImportArgs,
    "staff",
    "Start an import job of any size. `replace` removes the items that are not in the"
    " import, and `total` is the number of items that will be uploaded. While another"
    " job runs, the call fails with `conflict`. The job is cancelled if a minute"
    " passes in which no part arrives and this call is not repeated",
    ImportStatus,
    http="PUT /imports/{batch}",
    errors=("conflict", "too_large"),
    right="catalogue",
    group="inventory",
    command=BeginImport,
)

ADD_IMPORT_ITEMS: Final = Call(
    "add_import_items",
    AddImportItemsArgs,
    "staff",
    "Upload one part of an import job. Each of `items` has the arguments of"
    " `change_item`. Parts may arrive in any order, and more than once",
    ImportStatus,
    http="POST /imports/{batch}/items",
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    group="inventory",
    command=AddImportItems,
)

COMMIT_IMPORT: Final = Call(
    "commit_import",
    CommitImportArgs,
    "staff",
    "Apply an import job atomically, provided that exactly `count` items were"
    " uploaded. It is safe to repeat. If staff have meanwhile removed one of the job's"
    " items, and the job lacks the name or price to recreate it, the job is cancelled."
    " It is also cancelled if an item's price no longer equals its `expected_price`",
    ImportStatus,
    http="POST /imports/{batch}/commit",
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    group="inventory",
    command=CommitImport,
)

CANCEL_IMPORT: Final = Call(
    "cancel_import",
    CancelImportArgs,
    "staff",
    "Discard an import job that has not been committed",
    ImportStatus,
    http="DELETE /imports/{batch}",
    errors=("not_found", "conflict"),
    right="catalogue",
    group="inventory",
    command=CancelImport,
)

GET_IMPORT: Final = Call(
    "get_import",
    GetImportArgs,
    "staff",
    "Get the progress of the import job with the id `batch`, by default the latest job",
    ImportStatus,
    http="GET /imports",
    errors=("not_found",),
    right="catalogue",
    group="inventory",
)

RENAME_CATEGORY: Final = Call(
    "rename_category",
    RenameCategoryArgs,
    "staff",
    "Rename a category with its subcategories, in items, sales, codes and the menu."
    " It also needs the right `settings`. The result is an import job, which has taken"
    " effect once it is `merging`. The call fails with `not_found` if the category is"
    " empty, and with `conflict` if the renaming is refused or another job is running."
    " It checks only the first 1,000 items, so a problem that is found later cancels"
    " the job",
    ImportStatus,
    http="POST /categories/rename",
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    group="inventory",
    command=RenameCategory,
)


class SetStockArgs(Arguments, frozen=True):
    item: ItemId
    stock: Stock


GET_PAGE_REVISION: Final = Call(
    "get_page_revision",
    GetPageRevisionArgs,
    "replica",
    response=PageRevision,
    group="inventory",
)

SCAN_ITEMS: Final = Call(
    "scan_items",
    ListItemsArgs,
    "replica",
    response=DescribedItems,
    is_large=True,
    group="inventory",
)

SET_STOCK: Final = Call(
    "set_stock", SetStockArgs, "replica", response=InventoryChanged, group="inventory"
)

CONSERVATION: Final = Call(
    "conservation",
    NoArguments,
    "replica",
    response=Balance,
    is_read=True,
    group="inventory",
)

CALLS: Final[tuple[AnyCall, ...]] = (
    GET_INVENTORY,
    GET_ITEM,
    GET_ITEMS,
    WATCH_ITEMS,
    WATCH_INVENTORY,
    PUT_ITEM,
    CHANGE_ITEM,
    CHANGE_ITEMS,
    REMOVE_ITEM,
    UPDATE_INVENTORY,
    RESET_INVENTORY,
    LIST_ITEMS,
    LIST_SHIPPING_CLASSES,
    STAGE_ITEMS,
    IMPORT_ITEMS,
    BEGIN_IMPORT,
    ADD_IMPORT_ITEMS,
    COMMIT_IMPORT,
    CANCEL_IMPORT,
    GET_IMPORT,
    RENAME_CATEGORY,
    FIND_ITEM,
    GET_PAGE_REVISION,
    SCAN_ITEMS,
    SET_STOCK,
    CONSERVATION,
)


ITEMS_PER_COPY_MAX: Final = 200
"""The most items in which one call replaces a linked picture with its copy."""

PictureUrl = Annotated[
    str,
    Meta(
        pattern=rf"\A{LINK.pattern}\Z",
        max_length=PICTURE_CHARACTERS_MAX,
        description="an http:// or https:// URL",
    ),
]
UploadedName = Annotated[
    str,
    Meta(pattern=rf"\A{NAME.pattern}\Z", description="the name of an uploaded picture"),
]


class FindPictureCopiesArgs(Arguments, frozen=True):
    urls: Annotated[tuple[PictureUrl, ...], list_of(LINKS_PER_CALL_MAX, "URLs")]


class UsePictureCopyArgs(Arguments, frozen=True):
    url: PictureUrl
    picture: Logged[UploadedName]
    items: Annotated[tuple[ItemId, ...], list_of(ITEMS_PER_COPY_MAX, "item ids")]
    by: Trusted[SingleLine] | None = None


FIND_PICTURE_COPIES: Final = Call(
    "find_picture_copies",
    FindPictureCopiesArgs,
    "staff",
    "Find the uploaded pictures that are copies of the pictures at `urls`",
    picture_copies.PictureCopies,
    http="POST /picture-copies/find",
    right="catalogue",
    is_large=True,
    group="inventory",
    query=lambda tables, args: picture_copies.find(tables, args.urls),
)

USE_PICTURE_COPY: Final = Call(
    "use_picture_copy",
    UsePictureCopyArgs,
    "staff",
    "Record that an uploaded `picture` is a copy of `url`. Each of the `items` that"
    " still links to `url` gets the uploaded picture instead",
    http="POST /picture-copies",
    right="catalogue",
    group="inventory",
    command=picture_copies.UsePictureCopy,
)

PICTURE_COPY_CALLS: Final = (FIND_PICTURE_COPIES, USE_PICTURE_COPY)
