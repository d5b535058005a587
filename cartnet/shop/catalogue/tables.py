"""Tables for items, stock and imports."""

from typing import Annotated, Final, Literal

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored

_ITEM_ROWS_CACHED_MAX: Final = 50_000
_ROWS_CACHED_MAX: Final = 2_000

MERGED_REVISION: Final = 0
"""The revision of an item that was last changed by an import job.

With this revision, the catalogue feed does not report each imported item. The job's
commit is recorded in a :class:`ReloadRow` instead, which makes subscribers reload.
"""

CURRENT_SALES: Final = 1
IMPORT_SALES: Final = 2
"""The ids of the :class:`SalesRow`, and of its copy from the last import job's commit.
"""

HAS_SELLING_FIELDS: Final = (
    "(preorder_date IS NOT NULL OR text_field IS NOT NULL"
    " OR variant_position IS NOT NULL)"
)
HAS_SHIPPING_FIELDS: Final = "(shipping_class IS NOT NULL OR lead_days IS NOT NULL)"
HAS_FILTER_VALUES: Final = "filter_values IS NOT NULL"
HAS_SEO_FIELDS: Final = "(seo_title IS NOT NULL OR seo_description IS NOT NULL)"

ImportState = Literal["staging", "merging", "done", "cancelled"]


@stored(
    "items",
    "item",
    indexes=(
        "items_by_revision ON items (revision)",
        "items_by_id ON items (item COLLATE BINARY) WHERE removed = 0",
        "items_by_handle ON items (handle, item COLLATE BINARY)"
        " WHERE handle IS NOT NULL AND removed = 0",
        (
            "removed_items_by_handle ON items (handle, item COLLATE BINARY)"
            " WHERE handle IS NOT NULL AND removed = 1",
            Since(versions.V15),
        ),
        "items_with_extra_categories ON items (removed)"
        " WHERE extra_categories IS NOT NULL",
        "items_with_position ON items (removed) WHERE position IS NOT NULL",
        f"items_with_selling_fields ON items (removed) WHERE {HAS_SELLING_FIELDS}",
        "items_with_shipping_fields ON items (removed, shipping_class)"
        f" WHERE {HAS_SHIPPING_FIELDS}",
        f"items_with_filter_values ON items (removed) WHERE {HAS_FILTER_VALUES}",
        (
            "items_by_group ON items (item_group) WHERE item_group IS NOT NULL",
            Since(versions.V13),
        ),
        "items_by_sale_start ON items (sale_starts_at)"
        " WHERE sale_starts_at IS NOT NULL AND removed = 0",
        "items_by_sale_end ON items (sale_ends_at)"
        " WHERE sale_price IS NOT NULL AND removed = 0",
        "items_by_available_from ON items (available_from)"
        " WHERE available_from IS NOT NULL AND removed = 0",
    ),
    kept=True,
    cached_max=_ITEM_ROWS_CACHED_MAX,
)
class ItemRow(msgspec.Struct, frozen=True, gc=False):
    """A catalogue item. Removed items keep their row.

    ``initial_stock + operator_changes - stock`` is the number of units sold (guarantee
    S7). Most columns with a ``Since`` annotation store the fields of
    :class:`~cartnet.shop.catalogue.details.ItemDetails`.

    :ivar removed: 1 if the item has been removed from the catalogue.
    :ivar revision: The log index of its last change, or :data:`MERGED_REVISION`.
    :ivar operator_changes: The units that staff have added, minus those they removed.
    :ivar category: The category under which it is listed, or null.
    :ivar picture: The name of an uploaded picture, or a URL.
    :ivar hidden: 1 if the item is not for sale and only visible to staff.
    :ivar tax: The tax percentage included in its price, if it overrides the shop's.
    :ivar item_group: The name shared by the variants (such as sizes) on one product
        page.
    :ivar option: The label of this variant within its group.
    :ivar tax_class: The class that selects its tax rate; null for ``standard``.
    :ivar requires_shipping: 0 for goods that are not shipped, such as services.
    :ivar compare_at_price: The usual price of an item that is on sale.
    :ivar track_stock: 0 for goods that never run out. Their stock stays at the maximum.
    :ivar options: The variant's value for each named option, as a JSON object.
    :ivar pictures: All its pictures as a JSON list, or null if it only has ``picture``.
    :ivar title: The title of its product. Unlike ``item_group``, it need not be unique.
    :ivar gtin: The number under its barcode (EAN or UPC).
    :ivar net_content: The amount in one package, such as ``0.75 l``. It is used to
        compute the price per litre or other unit.
    :ivar handle: The name that its product had in URLs on the shop's old platform.
    :ivar extra_categories: The other categories that list it, as a JSON list.
    :ivar price_history: Its earlier prices, as the JSON of a
        :class:`~cartnet.shop.catalogue.price_history.History`.
    :ivar tax_class_origin: ``APP:CLASS`` if an app has set its tax class. It repeats
        the class because an older process on PostgreSQL changes only ``tax_class``.
    :ivar text_field: The JSON of a :class:`~cartnet.shop.catalogue.details.TextField`.
    :ivar filter_values: Entries such as ``Colour:Red``, as a JSON list.
    :ivar sale_price: The price in the item's own sale, or null if it has none. See
        :class:`~cartnet.shop.catalogue.details.ScheduledSale`.
    :ivar sale_starts_at: The start of that sale, or null once it has been started.
    :ivar sale_ends_at: The first second after that sale, or null if it has no end.
    :ivar shipping_class_origin: Like ``tax_class_origin``, for the shipping class.
    :ivar ended_sale_price: The price in the item's last own sale that has run, by which
        a late write-back is recognised.
    :ivar sale_ended_at: The time at which that sale ended or was cancelled.
    """

    item: str
    name: str
    price: int
    stock: int
    removed: int
    revision: int
    initial_stock: int
    operator_changes: int
    category: Annotated[str | None, Since(5)] = None
    picture: Annotated[str | None, Since(5)] = None
    hidden: Annotated[int, Since(5)] = 0
    tax: Annotated[str | None, Since(5)] = None
    item_group: Annotated[str | None, Since(5)] = None
    option: Annotated[str | None, Since(5)] = None
    tax_class: Annotated[str | None, Since(7)] = None
    weight_grams: Annotated[int | None, Since(7)] = None
    requires_shipping: Annotated[int, Since(7)] = 1
    compare_at_price: Annotated[int | None, Since(7)] = None
    track_stock: Annotated[int, Since(7)] = 1
    options: Annotated[str | None, Since(7)] = None
    pictures: Annotated[str | None, Since(7)] = None
    title: Annotated[str | None, Since(8)] = None
    brand: Annotated[str | None, Since(8)] = None
    gtin: Annotated[str | None, Since(8)] = None
    net_content: Annotated[str | None, Since(8)] = None
    handle: Annotated[str | None, Since(8)] = None
    extra_categories: Annotated[str | None, Since(9)] = None
    price_history: Annotated[str | None, Since(9)] = None
    position: Annotated[int | None, Since(10)] = None
    tax_class_origin: Annotated[str | None, Since(11)] = None
    preorder_date: Annotated[str | None, Since(11)] = None
    text_field: Annotated[str | None, Since(11)] = None
    variant_position: Annotated[int | None, Since(11)] = None
    shipping_class: Annotated[str | None, Since(versions.V14)] = None
    lead_days: Annotated[int | None, Since(versions.V14)] = None
    filter_values: Annotated[str | None, Since(versions.V14)] = None
    sale_price: Annotated[int | None, Since(versions.V15)] = None
    sale_starts_at: Annotated[int | None, Since(versions.V15)] = None
    sale_ends_at: Annotated[int | None, Since(versions.V15)] = None
    shipping_class_origin: Annotated[str | None, Since(versions.V15)] = None
    ended_sale_price: Annotated[int | None, Since(versions.V15)] = None
    sale_ended_at: Annotated[int | None, Since(versions.V15)] = None
    available_from: Annotated[int | None, Since(versions.V15)] = None

    @property
    def id(self) -> str:
        """The item's id, under the name that it has in responses."""
        return self.item

    @property
    def own_price(self) -> int:
        """The price to pay without the shop's dated sales, but with the item's own."""
        if self.sale_price is None or self.sale_starts_at is not None:
            return self.price
        return min(self.price, self.sale_price)

    @property
    def tax_class_app(self) -> str | None:
        """The name of the app that has set the present tax class, if any."""
        app, _, tax_class = (self.tax_class_origin or "").partition(":")
        return app if tax_class == self.tax_class else None

    @property
    def shipping_class_app(self) -> str | None:
        """The name of the app that has set the present shipping class, if any."""
        app, _, name = (self.shipping_class_origin or "").partition(":")
        return app if name == self.shipping_class else None


@stored(
    "orphaned_items",
    "item",
    indexes=(
        "orphaned_items_by_successor ON orphaned_items (successor)"
        " WHERE successor IS NOT NULL",
    ),
)
class OrphanedItemRow(msgspec.Struct, frozen=True, gc=False):
    """A removed variant whose group has lost its last item since.

    If the item is put back, the row means nothing, and its next removal deletes it.

    :ivar successor: The group for which its reviews count now, or null if its product
        no longer exists.
    """

    item: str
    successor: str | None


@stored("shrunk_groups", "item_group")
class ShrunkGroupRow(msgspec.Struct, frozen=True, gc=False):
    """A group that has lost items, and may be empty. It is stored only during a merge.

    :ivar successor: The group to which its items have last moved, or null.
    """

    item_group: str
    successor: str | None


@stored(
    "descriptions",
    "item",
    indexes=(f"descriptions_with_seo ON descriptions (item) WHERE {HAS_SEO_FIELDS}",),
    kept=True,
    caches_absence=True,
    cached_max=_ROWS_CACHED_MAX,
)
class DescriptionRow(msgspec.Struct, frozen=True, gc=False):
    """An item's description. It has its own table because item rows change often.

    :ivar text: The description as plain text.
    :ivar markdown: The same description with formatting, or null.
    :ivar seo_title: The title of the item's page for search engines, or null.
    :ivar seo_description: The description of that page for search engines, or null.
    """

    item: str
    text: str
    markdown: Annotated[str | None, Since(8)] = None
    seo_title: Annotated[str | None, Since(versions.V14)] = None
    seo_description: Annotated[str | None, Since(versions.V14)] = None


@stored("staged_items", "batch", "part")
class StagedItemsRow(msgspec.Struct, frozen=True, gc=False):
    """One part of a small import that has not been applied yet.

    :ivar items: The part's items, as JSON.
    """

    batch: str
    part: int
    staged_at: int
    items: str


@stored("catalogue", "id", kept=True, caches_absence=True)
class CatalogueRow(msgspec.Struct, frozen=True, gc=False):
    """The catalogue's size and its latest import job.

    This row is created when the catalogue first changes after an upgrade has shut out
    the processes of older releases.

    :ivar length: An upper bound on the encoded size of all items, in bytes.
    :ivar number: The number of the latest job. ``batch`` and ``replaces`` describe the
        same job.
    :ivar merged_until: The last item id that has been processed while the job's items
        are merged into the catalogue, or null if no merge is running.
    :ivar discard_until: The number of the last cancelled job. It is set only while
        cancelled jobs still have rows to delete.
    :ivar renames: The value of that column in the last job that was committed.
    """

    id: int
    item_count: int
    length: int
    number: int = 0
    batch: str | None = None
    replaces: int = 0
    merged_until: str | None = None
    discard_until: int | None = None
    renames: Annotated[str | None, Since(10)] = None


@stored("catalogue_reload", "id", kept=True, caches_absence=True)
class ReloadRow(msgspec.Struct, frozen=True, gc=False):
    """The latest revision at which every copy of the catalogue had to be reloaded."""

    id: int
    revision: int


@stored("sales", "id", kept=True, caches_absence=True)
class SalesRow(msgspec.Struct, frozen=True, gc=False):
    """The dated sales, and everything else that reads need to compute prices.

    :ivar shown_at: The time for which reads compute prices.
    :ivar recorded_since: The time since which all changes of prices are recorded.
    :ivar sales: A JSON list of :class:`~cartnet.shop.catalogue.sale_prices.DatedSale`.
    :ivar prior_prices: A copy of the setting with that name, as 0 or 1.
    :ivar notified_at: The time of the last notice about a sale price that was stored.
    :ivar offers_since: The time since which the history follows the rules of
        ``old_rules.OFFER_HISTORY``, or null if it does not yet.
    :ivar dropped_until: The latest end of a sale that was dropped to make room.
    :ivar has_grace: In an import job's copy, 1 if ``old_rules.COMPARE_AT_GRACE`` was
        available at the commit.
    """

    id: int
    shown_at: int
    recorded_since: int
    sales: str = "[]"
    prior_prices: int = 0
    notified_at: int = 0
    offers_since: Annotated[int | None, Since(10)] = None
    dropped_until: Annotated[int, Since(10)] = 0
    has_grace: Annotated[int, Since(11)] = 0


@stored("import_jobs", "batch", kept=True)
class ImportJobRow(msgspec.Struct, frozen=True, gc=False):
    """An import job, with totals that predict its effect on the catalogue.

    :ivar replaces: 1 if it removes the items that it does not list.
    :ivar active_at: The time at which the upload (staging) of its items last made
        progress.
    :ivar total: The number of items that the client has announced.
    :ivar length: The encoded size that its items will have.
    :ivar matched: The number of its items that are in the catalogue already.
    :ivar matched_length: The encoded size that those items have now.
    :ivar incomplete: The number of its items that have been removed since they were
        staged, and that lack the name or price to be created again.
    :ivar reason: Why it was cancelled.
    :ivar renames: The old and new path as JSON, if it renames a category. Such a job
        stages no rows, and its totals count the affected items up to ``scanned_until``.
    """

    batch: str
    number: int
    state: ImportState
    replaces: int
    active_at: int
    total: int | None
    staged: int = 0
    length: int = 0
    matched: int = 0
    matched_length: int = 0
    incomplete: int = 0
    unchanged: int = 0
    removed: int = 0
    merged: int = 0
    reason: str | None = None
    renames: Annotated[str | None, Since(10)] = None
    scanned_until: Annotated[str | None, Since(10)] = None


@stored("renamed_categories", "category")
class RenamedCategoryRow(msgspec.Struct, frozen=True, gc=False):
    """A category's old path, whose address redirects (format version 10)."""

    category: str
    new_path: str


@stored(
    "import_rows",
    "number",
    "item",
    indexes=(
        "import_rows_by_handle ON import_rows (handle, number, item)"
        " WHERE handle IS NOT NULL",
        "import_rows_with_extra_categories ON import_rows"
        " (has_extra_categories, number) WHERE has_extra_categories = 1",
        "import_rows_by_group ON import_rows (item_group, number, item)"
        " WHERE item_group IS NOT NULL",
    ),
    cached_max=_ROWS_CACHED_MAX,
)
class ImportedItemRow(msgspec.Struct, frozen=True, gc=False):
    """One item of the import job with the given ``number``.

    :ivar change: The item's fields as JSON. It is null if the item has been written
        since the job was committed, in which case its :class:`ItemRow` is up to date.
    :ivar handle: The :attr:`ItemRow.handle` that ``change`` sets. It lets a lookup by
        handle find the item before it is merged into the catalogue.
    :ivar has_extra_categories: 1 if ``change`` gives the item extra categories.
    :ivar item_group: The group that ``change`` sets, for finding a product's variants.
    """

    number: int
    item: str
    part: int = 0
    change: str | None = None
    handle: Annotated[str | None, Since(8)] = None
    has_extra_categories: Annotated[int, Since(9)] = 0
    item_group: Annotated[str | None, Since(versions.V15)] = None
