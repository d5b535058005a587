"""Reads product reviews and ratings from the inventory's tables."""

from bisect import bisect_right
from collections.abc import Collection, Sequence
from hashlib import sha256
from itertools import accumulate
from typing import Final, cast

import msgspec
from msgspec.structs import asdict

from cartnet.base.limits import LINE_BYTES_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables, among
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.succession import product_of
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.product_reviews.products import (
    find_reviewed_items,
    is_shown,
    name_of,
)
from cartnet.shop.product_reviews.results import (
    FoundProductReviews,
    OrderedProduct,
    OrderedProducts,
    OrderReviews,
    OwnProductReview,
    ProductRating,
    ProductRatings,
    ProductReview,
    ProductReviews,
    ReviewStatus,
    StaffProductReview,
)
from cartnet.shop.product_reviews.tables import NOT_ERASED, ProductReviewRow

REVIEWS_PER_PAGE: Final = 10
STAFF_REVIEWS_PER_PAGE: Final = 20

ITEM_UNKNOWN: Final = CommandRejected("not_found", "There is no item with this id.")

_LISTED_STATUSES: Final = ("pending", "published", "hidden")

_PAGE_BYTES_MAX: Final = LINE_BYTES_MAX // 2
"""The size of a page of one order's reviews. All of them might not fit in one line."""


def digest_of(*identity: object) -> str:
    """Return the key of the review that some values identify."""
    return sha256(msgspec.json.encode(identity)).hexdigest()[:32]


# --- For everybody -------------------------------------------------------------------


def get_ratings(tables: Tables, ids: Sequence[str]) -> ProductRatings:
    """Return the ratings of some items' products, except those of hidden items."""
    items = [item for item in view.get_many(tables, ids) if not item.hidden]
    reviewed = find_reviewed_items(tables, items)
    ratings = {}
    for item in items:
        totals = reviewed.get(product_of(tables, item), ())
        if count := sum(each.reviews for each in totals):
            stars = sum(each.stars for each in totals)
            imported = sum(each.imported for each in totals)
            ratings[item.item] = ProductRating(count, round(stars / count, 2), imported)
    return ProductRatings(ratings)


def list_published(tables: Tables, item_id: str, after: str | None) -> ProductReviews:
    item = view.get(tables, item_id)
    if item is None or item.removed or item.hidden:
        ITEM_UNKNOWN.raise_()
    items = _reviewed_ids(tables, item)
    rows, cursor = _page(tables, ("published",), items, after, REVIEWS_PER_PAGE)
    return ProductReviews(tuple(map(_to_public, rows)), cursor)


def _reviewed_ids(tables: Tables, item: ItemRow) -> list[str]:
    """Return the ids of the items whose reviews count for an item's product."""
    found = find_reviewed_items(tables, [item]).get(product_of(tables, item), ())
    return [each.item for each in found]


def _page(
    tables: Tables,
    statuses: Sequence[str],
    items: Sequence[str] | None,
    after: str | None,
    limit: int,
) -> tuple[list[ProductReviewRow], str | None]:
    """Return a page of reviews, newest first, and the cursor of the next page.

    :param items: The ids of the reviewed items, or None for all.
    """
    conditions = ["status = ?"]
    parameters: list[object] = []
    if items is None:
        conditions.append(NOT_ERASED)
    else:
        condition, ids = among("item", items)
        conditions.append(condition)
        parameters += ids
    if after is not None:
        created_at, _, review = after.partition("-")
        conditions.append("created_at <= ? AND (created_at < ? OR review < ?)")
        parameters += [int(created_at), int(created_at), review]
    query = f"{' AND '.join(conditions)} ORDER BY created_at DESC, review DESC LIMIT ?"
    rows = [
        row
        for status in statuses  # The indexes are sorted within each status.
        for row in tables.select(
            ProductReviewRow, query, status, *parameters, limit + 1
        )
    ]
    rows.sort(key=lambda row: (row.created_at, row.review), reverse=True)
    if len(rows) <= limit:
        return rows, None
    return rows[:limit], f"{rows[limit - 1].created_at}-{rows[limit - 1].review}"


def _to_public(row: ProductReviewRow) -> ProductReview:
    return ProductReview(
        row.review,
        row.rating,
        row.name,
        row.text,
        row.option,
        row.created_at,
        row.reply,
        bool(row.imported),
    )


# --- For authors ---------------------------------------------------------------------


def to_own(row: ProductReviewRow) -> OwnProductReview:
    return OwnProductReview(
        **asdict(_to_public(row)),
        item=row.item,
        status=cast("ReviewStatus", row.status),
        reason=row.reason,
    )


def find_own(
    tables: Tables, order: str, ordered: Sequence[str], item: ItemRow
) -> list[ProductReviewRow]:
    """Return an order's reviews of an item's product, including erased ones.

    There can be several if products have been merged since they were reviewed.

    :param ordered: The ids of the order's items.
    """
    product = product_of(tables, item)
    return [
        row
        for variant, row in _with_reviews(tables, order, ordered)
        if row is not None and product_of(tables, variant) == product
    ]


def list_ordered(
    tables: Tables, order: str, ordered: Sequence[str], left_out: Collection[str] = ()
) -> list[OrderedProduct]:
    """Return an entry for each of an order's reviews, and for each unreviewed product.

    :param ordered: The ids of the order's items, whose sequence the entries keep.
    :param left_out: The items that get an entry only if they have a review. Another
        variant of the order may stand for their product.
    """
    found = _with_reviews(tables, order, ordered)
    listed = {product_of(tables, item) for item, row in found if row is not None}
    entries = []
    for item, row in found:
        product = product_of(tables, item)
        if row is not None or not (product in listed or item.item in left_out):
            listed.add(product)
            review = None if row is None else to_own(row)
            entries.append(OrderedProduct(item.item, name_of(item), review))
    return entries


def names_to_request(
    tables: Tables, order: str, ordered: Sequence[str], unsent: Collection[str]
) -> list[str]:
    """Return the names of the products that a request for a review lists.

    There are none if the order has already written a review.
    """
    items = filter(None, (view.get(tables, each) for each in ordered))
    left_out = {*unsent, *(each.item for each in items if not is_shown(tables, each))}
    products = list_ordered(tables, order, ordered, left_out)
    if any(each.review for each in products):
        return []
    return [each.name for each in products]


def page_of_ordered(
    tables: Tables,
    order: str,
    ordered: Sequence[str],
    after: str | None,
    left_out: Collection[str],
) -> OrderedProducts:
    """Return a page of :func:`list_ordered`, which follows the item ``after``."""
    items = list(dict.fromkeys(ordered))
    later = items[items.index(after) + 1 :] if after in items else items
    listed = list_ordered(tables, order, ordered, left_out)
    entries = [each for each in listed if each.item in later]
    page = _fit_in_page(entries)
    is_last = len(page) == len(entries)
    return OrderedProducts(page, next=None if is_last else page[-1].item)


def _with_reviews(
    tables: Tables, order: str, ordered: Sequence[str]
) -> list[tuple[ItemRow, ProductReviewRow | None]]:
    """Return each of an order's items, with the order's review of that very item."""
    digests = {item: digest_of(order, item) for item in ordered}
    tables.load(ItemRow, list(digests))
    tables.load(ProductReviewRow, list(digests.values()))
    items = filter(None, (view.get(tables, each) for each in digests))
    return [(item, tables.get(ProductReviewRow, digests[item.item])) for item in items]


def _fit_in_page[T](entries: Sequence[T]) -> tuple[T, ...]:
    """Return as many of the first entries as fit in one response."""
    sizes = accumulate(len(msgspec.json.encode(each)) for each in entries)
    return tuple(entries[: bisect_right(list(sizes), _PAGE_BYTES_MAX)])


def select_of_orders(tables: Tables, orders: Sequence[str]) -> list[ProductReviewRow]:
    """Return the reviews that some orders have written, except the erased ones."""
    condition, ids = among("order_id", orders)
    return tables.select(ProductReviewRow, f"{condition} ORDER BY digest", *ids)


def page_of_order(tables: Tables, order: str, after: str | None) -> OrderReviews:
    """Return a page of an order's reviews, which follows the review ``after``."""
    rows = select_of_orders(tables, [order])
    rows.sort(key=lambda row: row.review)
    reviews = [to_own(row) for row in rows if row.review > (after or "")]
    page = _fit_in_page(reviews)
    return OrderReviews(page, None if len(page) == len(reviews) else page[-1].id)


def list_reviewing_orders(tables: Tables) -> list[str]:
    """Return the ids of all orders that have reviews."""
    tables.flush()
    tables.cursor.execute(
        "SELECT DISTINCT order_id FROM product_reviews WHERE order_id IS NOT NULL"
    )
    return [order for (order,) in tables.cursor.fetchall()]


# --- For staff -----------------------------------------------------------------------


def find(
    tables: Tables, status: str | None, item_id: str | None, after: str | None
) -> FoundProductReviews:
    """Return a page of reviews for staff. A filter that is None selects all."""
    items = None
    if item_id is not None:
        item = view.get(tables, item_id)
        items = _reviewed_ids(tables, item) if item else ITEM_UNKNOWN.raise_()
    statuses = (status,) if status else _LISTED_STATUSES
    rows, cursor = _page(tables, statuses, items, after, STAFF_REVIEWS_PER_PAGE)
    tables.load(ItemRow, [row.item for row in rows])
    reviews = tuple(_to_staff(tables, row) for row in rows)
    tables.cursor.execute(
        "SELECT count(*) FROM product_reviews"  # noqa: S608 (made of constants)
        f" WHERE status = 'pending' AND {NOT_ERASED}"
    )
    return FoundProductReviews(reviews, cursor, tables.cursor.fetchone()[0])


def _to_staff(tables: Tables, row: ProductReviewRow) -> StaffProductReview:
    item = view.get(tables, row.item)
    return StaffProductReview(
        **asdict(to_own(row)),
        product=name_of(item) if item else row.item,
        decided_by=row.decided_by,
        order=row.order_id,
    )
