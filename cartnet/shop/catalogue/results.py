"""Results and API responses for items, stock and imports."""

from typing import TYPE_CHECKING

import msgspec

from cartnet.shop.catalogue.details import DETAILS, ItemDetails, ScheduledSale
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
    """A catalogue item, without its description. Each variant of a product is an item.
    When you change an item, an empty string, list or object clears an optional field,
    and so does 0.

    :ivar id: The SKU, such as ``CH 1042/b``. Calls name this argument ``item``.
    :ivar name: The name in carts and orders.
    :ivar price: The price of one unit. During a sale it is the sale price, except in
        ``list_items``.
    :ivar stock: The number of units that can be ordered.
    :ivar regular_price: The stored price, while a sale reduces ``price``.
    :ivar prior_price: The lowest price in the 30 days before the item's reduction. Only
        reduced items have it, and only with the setting ``prior_prices``.
    """

    described_by = (ItemDetails,)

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
    :ivar seo_title: The title of the product's page for search engines.
    :ivar seo_description: The description of that page for search engines.
    :ivar scheduled_sale: The item's own running or future sale. Only ``list_items``,
        and ``get_item`` with ``all``, return it.
    """

    description: str | None = None
    description_markdown: str | None = None
    seo_title: str | None = None
    seo_description: str | None = None
    scheduled_sale: ScheduledSale | None = None


class SalePeriod(msgspec.Struct, frozen=True, omit_defaults=True):
    """A time during which sales keep an item's price at ``price`` or below.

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
    :ivar has_selling_fields: Set on the first page if any item has ``preorder_date``,
        ``text_field`` or ``variant_position``. It may also be set while an import is
        being merged.
    :ivar has_shipping_fields: Set on the first page if any item has ``shipping_class``
        or ``lead_days``. It may also be set while an import is being merged.
    :ivar has_search_fields: Set on the first page if any item has ``filter_values``,
        ``seo_title`` or ``seo_description``. It may also be set while an import is
        being merged.
    :ivar has_scheduled_sales: Set on the first page if any item has a
        ``scheduled_sale``. It may also be set while an import is being merged.
    :ivar has_waiting_items: Like ``has_scheduled_sales``, for ``available_from``.
    """

    items: tuple[DescribedItem, ...]
    next: str | None
    has_extra_categories: bool = False
    has_selling_fields: bool = False
    has_shipping_fields: bool = False
    has_search_fields: bool = False
    has_scheduled_sales: bool = False
    has_waiting_items: bool = False


class ShippingClasses(msgspec.Struct, frozen=True):
    """The shipping classes that items have, sorted."""

    classes: tuple[str, ...]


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

    :ivar batch: The job's name.
    :ivar state: ``staging`` while the catalogue is unchanged. The job is cancelled if a
        minute passes in which neither a part arrives nor ``begin_import`` is repeated.
        ``merging`` once the imported prices and stock are in effect, while the stored
        items and the search index are still being updated. ``done`` when the next job
        can begin. ``cancelled`` if the job has ended without changing anything.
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
    """Those of the requested items that exist, sorted by id.

    :ivar removed: With ``all``, the requested ids whose items have been removed.
    """

    stale: bool = False
    removed: tuple[str, ...] = ()


class ShownItem(DescribedItem, omit_defaults=True, frozen=True):
    """A catalogue item with its description."""

    stale: bool = False
