"""Log commands for items, stock and imports."""

from hashlib import sha256
from typing import TYPE_CHECKING, Annotated, Any, Final, override

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.catalogue.details import DETAILS, SEO_FIELDS, ItemChange, plain_fields
from cartnet.shop.machines.commands import StaffCommand
from cartnet.shop.machines.locks import Lock

CHANGES_ANY_ITEM: Final = (Lock.SETTINGS, Lock.CATALOGUE)
"""The locks taken by a command that may change any item.

While they are held, no checkout, restock or staff command can change an item.
"""

_OPTIONAL_FIELDS: Final = (
    "description",
    "description_markdown",
    *(each.name for each in DETAILS),
    "regular_price",
    "expected_price",
    *SEO_FIELDS,
    "scheduled_sale",
)

# A struct can inherit fields from only one base class, and would inherit the fields'
# validation limits too. So only the type checker sees these classes as subclasses of
# ItemChange.
if TYPE_CHECKING:

    class _ItemCommand(ItemChange, StaffCommand, frozen=True): ...

    class _PlainChange(ItemChange, frozen=True): ...

    class _PlainFields(ItemChange, frozen=True): ...

else:
    _ItemCommand = msgspec.defstruct(
        "_ItemCommand", plain_fields(), bases=(StaffCommand,)
    )
    _PlainChange = msgspec.defstruct("_PlainChange", plain_fields(), frozen=True)
    _PlainFields = msgspec.defstruct(
        "_PlainFields",
        [each for each in plain_fields() if each[0] != "item"],
        frozen=True,
    )


class PutItem(_ItemCommand, frozen=True, tag="put_item"):
    """Create an item, or set the name, price and stock of an existing one.

    It also has the optional fields of an ``ItemChange``.
    """

    call = "put_item"
    key_fields = ("item", "name", "price", "stock")
    optional_key_fields = _OPTIONAL_FIELDS
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, Lock.CATALOGUE, Lock.ITEM)

    name: str
    price: int
    stock: int
    by: str | None = None


class ChangeItem(_ItemCommand, frozen=True, tag="change_item"):
    """Apply an ``ItemChange`` to an existing item. Null fields keep their value."""

    call = "change_item"
    key_fields = ("item", "name", "price", "stock")
    optional_key_fields = _OPTIONAL_FIELDS
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, Lock.CATALOGUE, Lock.ITEM)

    # The log's format has these even if they are null, so they have no defaults.
    name: str | None
    price: int | None
    stock: int | None
    by: str | None = None


class RemoveItem(StaffCommand, frozen=True, tag="remove_item"):
    """Remove an item from the catalogue and write off its stock."""

    call = "remove_item"
    key_fields = ("item",)
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, *CHANGES_ANY_ITEM)

    item: str
    by: str | None = None


class SharedChange(
    _PlainFields,
    frozen=True,
    kw_only=True,
    forbid_unknown_fields=True,
    omit_defaults=True,
):
    """One change to several items: an ``ItemChange`` with ``ids`` instead of ``item``.

    :ivar quantity_change: The amount to add to each item's stock. The result is clamped
        to the valid range.
    """

    ids: tuple[str, ...]
    quantity_change: int | None = None
    expected_preorder_date: Annotated[str | None, Since(versions.V11)] = None


def given_fields(change: SharedChange) -> dict[str, Any]:
    """Return the fields that a change sets, by name."""
    values = msgspec.structs.asdict(change)
    return {name: value for name, value in values.items() if value is not None}


class ExpectedValues(msgspec.Struct, frozen=True):
    """The values that the author of a change saw in some items, by field."""

    ids: tuple[str, ...]
    values: dict[str, Any]


class ChangeItems(StaffCommand, frozen=True, tag="change_items"):
    """Change, add and remove several items atomically.

    :ivar add: The ids in ``items`` that must be new. All others must exist.
    """

    call = "change_items"
    key_fields = ("items", "add", "remove")
    locks = (
        Lock.SESSION_ACCOUNT,
        Lock.API_TOKEN,
        *CHANGES_ANY_ITEM,
        Lock.ALL_DISCOUNTS,
    )

    items: tuple[SharedChange, ...] = ()
    add: tuple[str, ...] = ()
    remove: tuple[str, ...] = ()
    by: str | None = None
    expected: Annotated[tuple[ExpectedValues, ...] | None, Since(versions.V16)] = None

    @override
    def key_arguments(self) -> list[Any]:
        """Return a hash of the arguments, because they can be as long as a request."""
        arguments = [[given_fields(each) for each in self.items], self.add, self.remove]
        return [sha256(msgspec.json.encode(arguments, order="sorted")).hexdigest()]


class StagedItem(
    _PlainChange, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """One item of a catalogue import. A null field leaves that value unchanged."""


class StageItems(StaffCommand, frozen=True, tag="stage_items"):
    """Store one part of a catalogue import, replacing an earlier copy of it."""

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

    call = "import_items"
    key_fields = ("batch", "parts", "replace", "check")
    locks = (
        Lock.SESSION_ACCOUNT,
        Lock.API_TOKEN,
        *CHANGES_ANY_ITEM,
        Lock.ALL_DISCOUNTS,
    )

    batch: str
    parts: int
    replace: bool = False
    check: bool = False
    by: str | None = None


class BeginImport(StaffCommand, frozen=True, tag="begin_import"):
    """Start an import job. Repeating the command keeps the job from expiring.

    :ivar replace: Whether to remove the items that are not in the import.
    :ivar total: The number of items that will follow, if it is known.
    """

    call = "begin_import"
    locks = (Lock.CATALOGUE,)

    batch: str
    replace: bool = False
    total: int | None = None
    by: str | None = None


class AddImportItems(StaffCommand, frozen=True, tag="add_import_items"):
    """Validate and stage one part of an import job."""

    call = "add_import_items"
    locks = (Lock.CATALOGUE,)

    batch: str
    part: int
    items: tuple[StagedItem, ...]
    by: str | None = None


class CommitImport(StaffCommand, frozen=True, tag="commit_import"):
    """Make an import job take effect, provided that it has ``count`` items."""

    call = "commit_import"
    locks = (*CHANGES_ANY_ITEM, Lock.ALL_DISCOUNTS)

    batch: str
    count: int
    by: str | None = None


class CancelImport(StaffCommand, frozen=True, tag="cancel_import"):
    """Discard an import job that has not been committed."""

    call = "cancel_import"
    locks = (Lock.CATALOGUE,)

    batch: str
    by: str | None = None


class RenameCategory(StaffCommand, frozen=True, tag="rename_category"):
    """Start an import job that renames a category, and take its first step."""

    call = "rename_category"
    key_fields = ("category", "to")
    locks = (*CHANGES_ANY_ITEM, Lock.ALL_DISCOUNTS)

    category: str
    to: str
    by: str | None = None


class ContinueImport(Command, frozen=True, tag="continue_import"):
    """Take the next background step of an import job.

    A step merges some staged rows into the catalogue, deletes some staged rows, or
    cancels a job that its client has abandoned. For a job that renames a category, it
    may also scan some items, and commit the job after the last.
    """

    locks = (*CHANGES_ANY_ITEM, Lock.ALL_DISCOUNTS)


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
    """Reset the catalogue to its initial demo items, and remove all other items."""

    call = "reset_inventory"
    locks = (Lock.SESSION_ACCOUNT, Lock.API_TOKEN, *CHANGES_ANY_ITEM)

    by: str | None = None
