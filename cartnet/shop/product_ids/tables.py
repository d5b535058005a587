"""The tables of the product index."""

from typing import Annotated, Final, Literal

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored

Kind = Literal["item", "group", "category"]

SOLD_OUT: Final = 1
HIDDEN: Final = 2
REMOVED: Final = 4
"""The bits of :attr:`ProductIdRow.availability`."""

HIDDEN_ALONE: Final = 1
HIDDEN_WITH_PRODUCT: Final = 2
"""The values of :attr:`ProductIdRow.hidden_as`."""


@stored(
    "product_ids",
    "kind",
    "name",
    unique=("id",),
    indexes=(
        "product_ids_by_name ON product_ids (kind, name COLLATE BINARY)",
        "product_ids_by_sku ON product_ids (folded_sku)",
        "product_ids_by_parent ON product_ids (parent_id, availability, price, id)"
        " WHERE parent_id > 0",
    ),
    cached_max=2_000,
)
class ProductIdRow(msgspec.Struct, frozen=True, gc=False):
    """The id of an item, group or category, and the values by which lists select it.

    Rows are never deleted. A group has the values of its cheapest available variant.
    Times are wall-clock Unix seconds.

    :ivar name: The item's SKU, the group's name or the category's path.
    :ivar parent_id: The id of an item's group or of a category's parent, or 0.
    :ivar category_ids: Its categories and their ancestors, with spaces around each id.
    :ivar product_count: The number of products in a category and its descendants.
    :ivar checksum: A hash of an item's values, by which a scan notices changes.
    :ivar prices: An item's latest prices, as a JSON list of
        :class:`~cartnet.shop.product_ids.prices.DatedPrices`.
    :ivar hidden_as: Why a variant is hidden, or 0 if no app has recorded that.
    """

    kind: Kind
    name: str
    id: int
    created_at: int
    modified_at: int
    parent_id: int = 0
    availability: int = REMOVED
    price: int = 0
    folded_sku: str = ""
    folded_title: str = ""
    category_ids: str = ""
    product_count: int = 0
    checksum: str = ""
    prices: Annotated[str | None, Since(versions.V10)] = None
    hidden_as: Annotated[int, Since(versions.V10)] = 0


@stored("product_scan", "id", kept=True, caches_absence=True)
class ProductScanRow(msgspec.Struct, frozen=True, gc=False):
    """The state of the product index.

    :ivar last_id: The highest id that has been assigned.
    :ivar is_complete: 1 if a scan has ended since the index began to follow changes.
    :ivar revision: The catalogue's revision up to which changes have been indexed, or
        null while the index does not follow them.
    :ivar scanned_until: The last SKU that a running scan has reached, or null.
    :ivar restored_at: The time of the latest restore that the index knows of.
    """

    id: int = 1
    last_id: int = 0
    is_complete: int = 0
    revision: int | None = None
    scanned_until: str | None = None
    restored_at: int = 0
