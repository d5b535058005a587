"""Log commands for items, stock and imports."""

from __future__ import annotations

from typing import Any, Final

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.commands import StaffCommand
from cartnet.shop.machines.locks import Lock

ITEM_DETAIL_FIELDS: Final = (
    "description",
    "category",
    "picture",
    "hidden",
    "tax",
    "group",
    "option",
)
"""The optional fields of an item, which format version 5 added."""

ITEM_SHIPPING_AND_TAX_FIELDS: Final = ("tax_class", "weight_grams", "requires_shipping")

ITEM_V7_FIELDS: Final = (
    *ITEM_SHIPPING_AND_TAX_FIELDS,
    "compare_at_price",
    "track_stock",
    "options",
    "pictures",
)
"""The optional fields of an item, which format version 7 added."""

_V6_CHARACTERS_MAX: Final = 100
_V6_PRICE_MAX: Final = 90_000_000

_CHANGES_ANY_ITEM: Final = (Lock.SETTINGS, Lock.CATALOGUE)
"""The locks that keep checkouts, restocks and staff away from all items."""


class PutItem(StaffCommand, frozen=True, tag="put_item"):
    """Create an item, or set the name, price and stock of an existing one.

    An optional field that is null keeps its value. An empty string, list or object
    clears a field, and so does 0 for the weight and the compare-at price.
    """

    call = "put_item"
    key_fields = ("item", "name", "price", "stock")
    optional_key_fields = (*ITEM_DETAIL_FIELDS, *ITEM_V7_FIELDS)
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, Lock.CATALOGUE, Lock.ITEM)

    item: str
    name: str
    price: int
    stock: int
    description: str | None = None
    category: str | None = None
    picture: str | None = None
    hidden: bool | None = None
    tax: str | None = None
    group: str | None = None
    option: str | None = None
    tax_class: str | None = None
    weight_grams: int | None = None
    requires_shipping: bool | None = None
    compare_at_price: int | None = None
    track_stock: bool | None = None
    options: dict[str, str] | None = None
    pictures: tuple[str, ...] | None = None
    by: str | None = None


class ChangeItem(StaffCommand, frozen=True, tag="change_item"):
    """Change the given fields of an existing item. Null fields keep their value."""

    since = 3
    call = "change_item"
    key_fields = ("item", "name", "price", "stock")
    optional_key_fields = (*ITEM_DETAIL_FIELDS, *ITEM_V7_FIELDS)
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, Lock.CATALOGUE, Lock.ITEM)

    item: str
    name: str | None
    price: int | None
    stock: int | None
    description: str | None = None
    category: str | None = None
    picture: str | None = None
    hidden: bool | None = None
    tax: str | None = None
    group: str | None = None
    option: str | None = None
    tax_class: str | None = None
    weight_grams: int | None = None
    requires_shipping: bool | None = None
    compare_at_price: int | None = None
    track_stock: bool | None = None
    options: dict[str, str] | None = None
    pictures: tuple[str, ...] | None = None
    by: str | None = None


class RemoveItem(StaffCommand, frozen=True, tag="remove_item"):
    """Remove an item from the catalogue and write off its stock."""

    call = "remove_item"
    key_fields = ("item",)
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, Lock.CATALOGUE, Lock.ITEM)

    item: str
    by: str | None = None


class StagedItem(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """One item of a catalogue import. A null field leaves that value unchanged."""

    item: str
    name: str | None = None
    price: int | None = None
    stock: int | None = None
    description: str | None = None
    category: str | None = None
    picture: str | None = None
    hidden: bool | None = None
    tax: str | None = None
    group: str | None = None
    option: str | None = None
    tax_class: str | None = None
    weight_grams: int | None = None
    requires_shipping: bool | None = None
    compare_at_price: int | None = None
    track_stock: bool | None = None
    options: dict[str, str] | None = None
    pictures: tuple[str, ...] | None = None


ItemChange = PutItem | ChangeItem | StagedItem


def needs_version_7(change: Any) -> bool:
    """Return whether a change has a field or a value that older releases reject."""
    return (
        any(getattr(change, name) is not None for name in ITEM_V7_FIELDS)
        or len(change.name or "") > _V6_CHARACTERS_MAX
        or len(change.category or "") > _V6_CHARACTERS_MAX
        or (change.price or 0) > _V6_PRICE_MAX
    )


class StageItems(StaffCommand, frozen=True, tag="stage_items"):
    """Store one part of a catalogue import, replacing an earlier copy of it."""

    since = versions.V5
    call = "stage_items"
    locks = ()  # Each part is a single row, which no other command writes.

    batch: str
    part: int
    items: tuple[StagedItem, ...]
    by: str | None = None


class ImportItems(StaffCommand, frozen=True, tag="import_items"):
    """Apply all staged parts of a catalogue import atomically.

    :ivar parts: The number of parts.
    :ivar replace: Whether to remove the items that are not in the import.
    :ivar check: Whether this is a dry run, which only reports the result.
    """

    since = versions.V5
    call = "import_items"
    key_fields = ("batch", "parts", "replace", "check")
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, *_CHANGES_ANY_ITEM, Lock.ALL_ITEMS)

    batch: str
    parts: int
    replace: bool = False
    check: bool = False
    by: str | None = None


class BeginImport(StaffCommand, frozen=True, tag="begin_import"):
    """Start an import job, or keep it from expiring.

    :ivar replace: Whether to remove the items that are not in the import.
    :ivar total: The number of items that will follow, if it is known.
    """

    since = versions.V7
    call = "begin_import"
    locks = (Lock.CATALOGUE,)

    batch: str
    replace: bool = False
    total: int | None = None
    by: str | None = None


class AddImportItems(StaffCommand, frozen=True, tag="add_import_items"):
    """Validate and stage one part of an import job."""

    since = versions.V7
    call = "add_import_items"
    locks = (Lock.CATALOGUE,)

    batch: str
    part: int
    items: tuple[StagedItem, ...]
    by: str | None = None


class CommitImport(StaffCommand, frozen=True, tag="commit_import"):
    """Make an import job take effect, provided that it has ``count`` items."""

    since = versions.V7
    call = "commit_import"
    locks = _CHANGES_ANY_ITEM

    batch: str
    count: int
    by: str | None = None


class CancelImport(StaffCommand, frozen=True, tag="cancel_import"):
    """Discard an import job that has not been committed."""

    since = versions.V7
    call = "cancel_import"
    locks = (Lock.CATALOGUE,)

    batch: str
    by: str | None = None


class ContinueImport(Command, frozen=True, tag="continue_import"):
    """Merge or delete the next rows of an import job, or cancel an abandoned one."""

    since = versions.V7
    locks = _CHANGES_ANY_ITEM


class ChangeStock(StaffCommand, frozen=True, tag="change_stock"):
    """Add ``quantity_change`` to an item's stock (the call ``update_inventory``).

    :ivar quantity_change: May be negative. The command is rejected with ``conflict`` if
        the stock would fall below zero, and with ``too_large`` if it would exceed
        ``STOCK_MAX``.
    """

    call = "update_inventory"
    key_fields = ("item", "quantity_change")
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, Lock.CATALOGUE, Lock.ITEM)

    item: str
    quantity_change: int
    by: str | None = None


class SetStock(Command, frozen=True, tag="set_stock"):
    """Set an item's stock (the admin command ``stock ITEM QUANTITY``)."""

    locks = (Lock.CATALOGUE, Lock.ITEM)

    item: str
    stock: int


class ResetInventory(StaffCommand, frozen=True, tag="reset_inventory"):
    """Restore the demo items of a new inventory, and remove all others."""

    call = "reset_inventory"
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, *_CHANGES_ANY_ITEM, Lock.ALL_ITEMS)

    by: str | None = None
