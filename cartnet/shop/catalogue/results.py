"""Results and API responses for items, stock and imports."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.shop.catalogue.details import DETAILS, ItemDetails
from cartnet.shop.catalogue.tables import ImportState


class _BasicItem(msgspec.Struct, frozen=True):
    id: str
    name: str
    price: int
    stock: int


if TYPE_CHECKING:

    class _DetailedItem(ItemDetails, _BasicItem, frozen=True, kw_only=True):
        # Redeclare a flag here if code needs its type to be `bool`, not `bool | None`.
        hidden: bool = False
        requires_shipping: bool = True
        track_stock: bool = True

else:
    # In a response, the optional fields have no validation limits, and flags are never
    # null.
    _DetailedItem = msgspec.defstruct(
        "_DetailedItem",
        [
            (each.name, bool if each.type is bool else each.type | None, each.default)
            for each in DETAILS
        ],
        bases=(_BasicItem,),
    )


class Item(_DetailedItem, frozen=True, omit_defaults=True):
    """A catalogue item, without its description.

    :ivar picture: The name of an uploaded picture, or a URL.
    :ivar hidden: Whether the item is not for sale and only visible to staff.
    :ivar tax: The tax percentage included in its price, if it overrides the shop's.
    :ivar group: The name shared by the variants (such as sizes) on one product page.
    :ivar option: The label of this variant within its group.
    :ivar tax_class: The class that selects its tax rate; null for ``standard``.
    :ivar requires_shipping: False for goods that are not shipped, such as services.
    :ivar compare_at_price: The usual price of an item that is on sale.
    :ivar track_stock: False for goods that never run out. Their ``stock`` is always
        1,000,000,000.
    :ivar options: The variant's value for each named option, such as its size.
    :ivar pictures: All its pictures, starting with ``picture``. It is absent if only
        ``picture`` has been set.
    :ivar title: The title of its product. Unlike the group, it need not be unique.
    :ivar gtin: The number under its barcode (EAN or UPC).
    :ivar net_content: The amount that it contains, such as ``0.75 l``. The unit price
        is calculated from this.
    :ivar handle: Its product's slug in the URLs of the shop's old platform.
    :ivar extra_categories: The categories that list it besides ``category``.
    :ivar position: Its place in lists that are sorted by ``featured``, lowest first.
    :ivar preorder_date: The day on which it is expected to ship. The item is a
        pre-order until staff clear the date, even if that day has passed.
    :ivar text_field: The box in which a customer enters a personal text.
    :ivar variant_position: Its place among the variants of its group, lowest first.
        Variants without one come last, sorted by their options.
    :ivar regular_price: Its stored price, while a dated sale reduces ``price``.
    :ivar prior_price: Its lowest price in the 30 days before its reduction. Only
        reduced items have it, and only with the setting ``prior_prices``.
    """

    regular_price: int | None = None
    prior_price: int | None = None

    @property
    def former_price(self) -> int | None:
        """The price to strike through, or None if no reduction may be announced."""
        former = self.compare_at_price if self.prior_price is None else self.prior_price
        return former if former and former > self.price else None


class DescribedItem(Item, frozen=True, omit_defaults=True):
    """A catalogue item with its description.

    :ivar description: The description as plain text.
    :ivar description_markdown: The same description with formatting, if it has any.
    """

    description: str | None = None
    description_markdown: str | None = None


class SalePeriod(msgspec.Struct, frozen=True, omit_defaults=True):
    """A time during which dated sales keep an item's price at ``price`` or below.

    :ivar ends_at: The time at which the price rises again, if that is known.
    :ivar prior_price: The prior price that a future period will have, if it is shown.
    """

    price: int
    starts_at: int
    ends_at: int | None = None
    prior_price: int | None = None


class ScannedItem(DescribedItem, frozen=True, omit_defaults=True):
    """An item of ``scan_items``, with the period of its running or next sale."""

    sale_period: SalePeriod | None = None


class DescribedItems(msgspec.Struct, frozen=True, omit_defaults=True):
    """A page of items with their descriptions, sorted by id.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    :ivar has_extra_categories: Set on the first page if an item on any page has
        ``extra_categories``, so that an export can choose its columns.
    :ivar has_selling_fields: The same for ``preorder_date``, ``text_field`` and
        ``variant_position``. It may also be set while an import is being merged.
    :ivar refuses_variant_positions: Set on the first page if an import cannot store
        the order of variants until the upgrade is finished.
    """

    items: tuple[DescribedItem, ...]
    next: str | None
    has_extra_categories: bool = False
    has_selling_fields: bool = False
    refuses_variant_positions: bool = False


class Imported(msgspec.Struct, frozen=True):
    """The result of a catalogue import, or of its dry run.

    :ivar revision: The inventory's revision after the import.
    """

    revision: int
    added: int
    changed: int
    unchanged: int
    removed: int


class ImportStatus(msgspec.Struct, frozen=True, omit_defaults=True):
    """The progress of an import job, and the changes that it makes.

    :ivar state: ``merging`` and ``done`` both mean that the import has taken effect.
    :ivar total: The number of items that the client has announced.
    :ivar staged: The number of items that have arrived.
    :ivar merged: The number of staged items that have been merged into the stored
        catalogue.
    :ivar reason: Why the import was cancelled, if it was.
    """

    batch: str
    state: ImportState
    total: int | None
    staged: int
    merged: int
    added: int
    changed: int
    unchanged: int
    removed: int
    reason: str | None = None


class Staged(msgspec.Struct, frozen=True):
    """Confirms that one part of a catalogue import is stored, but not yet applied."""

    batch: str
    part: int


class Inventory(msgspec.Struct, frozen=True):
    """All items, sorted by id, and the log index of the latest change to any item."""

    revision: int
    items: tuple[Item, ...]


class InventoryChanged(msgspec.Struct, frozen=True):
    """The result of a command that changed the catalogue.

    The result does not include the items, because there are many. Callers fetch them
    with a separate read, which concurrent callers share.

    :ivar revision: The catalogue's revision (the log index of its latest change) after
        the command.
    """

    revision: int


class CatalogueChanges(msgspec.Struct, frozen=True, omit_defaults=True):
    """The changes that bring a subscriber's copy of the catalogue up to ``revision``.

    :ivar full: Whether ``items`` is the whole catalogue and replaces the copy.
    :ivar items: The new and changed items, sorted by id.
    :ivar removed: The ids of the removed items.
    :ivar reload: True if the catalogue is too large to send, and its changes cannot be
        listed. Any item in the subscriber's copy may then be outdated.
    """

    revision: int
    full: bool
    items: tuple[Item, ...]
    removed: tuple[str, ...]
    reload: bool = False


class Items(Inventory, omit_defaults=True, frozen=True):
    """All items, sorted by id. ``revision`` increases with every change.

    :ivar partial: Whether the catalogue is too large to list, so that ``items`` only
        has the changed item.
    """

    stale: bool = False
    partial: bool = False


class SelectedItems(Inventory, omit_defaults=True, frozen=True):
    """Those of the requested items that exist, sorted by id."""

    stale: bool = False


class ShownItem(DescribedItem, omit_defaults=True, frozen=True):
    """A catalogue item with its description."""

    stale: bool = False
