"""Tables for product reviews."""

from typing import Final

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored

NOT_ERASED: Final = "rating > 0"
"""The SQL condition that excludes erased reviews. The index by status requires it.

A query for some items leaves it out. Otherwise SQLite would prefer that index, and read
all the shop's reviews.
"""

REMOVABLE: Final = "imported = 1 AND status = 'published'"
"""The SQL condition for the reviews that undoing the uploads deletes."""


@stored(
    "product_reviews",
    "digest",
    indexes=(
        "product_reviews_by_id ON product_reviews (review)",
        "product_reviews_by_item ON product_reviews"
        " (item, status, created_at, review COLLATE BINARY)",
        "product_reviews_by_status ON product_reviews"
        f" (status, created_at, review COLLATE BINARY) WHERE {NOT_ERASED}",
        "product_reviews_by_order ON product_reviews (order_id)"
        " WHERE order_id IS NOT NULL",
        (
            f"product_reviews_removable ON product_reviews (digest) WHERE {REMOVABLE}",
            Since(versions.V14),
        ),
    ),
)
class ProductReviewRow(msgspec.Struct, frozen=True, gc=False):
    """A review. An erased one keeps its row without content, so nothing revives it.

    :ivar digest: The hash of its order and item, or of an uploaded review's content.
    :ivar review: Its public id. ``digest`` cannot be public, because order ids are few
        enough to be guessed from it.
    :ivar imported: 1 if it was uploaded from the previous shop.
    """

    digest: str
    review: str
    status: str
    item: str = ""
    created_at: int = 0
    rating: int = 0
    name: str | None = None
    text: str | None = None
    option: str | None = None
    order_id: str | None = None
    imported: int = 0
    reply: str | None = None
    reason: str | None = None
    decided_by: str | None = None


@stored("item_ratings", "item")
class ItemRatingRow(msgspec.Struct, frozen=True, gc=False):
    """The totals of an item's published reviews. Every reviewed item has a row.

    :ivar imported: The number of those reviews that come from the previous shop.
    """

    item: str
    reviews: int = 0
    stars: int = 0
    imported: int = 0
