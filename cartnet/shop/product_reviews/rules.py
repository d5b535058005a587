"""Changes product reviews in the inventory's state machine."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.product_reviews import queries
from cartnet.shop.product_reviews.commands import (
    ChangeProductReview,
    EraseOrderReviews,
    StoreProductReview,
)
from cartnet.shop.product_reviews.results import OwnProductReview
from cartnet.shop.product_reviews.tables import ItemRatingRow, ProductReviewRow

_UNKNOWN: Final = stored_rejection("not_found", "There is no review with this id.")
_ALREADY_REVIEWED: Final = CommandRejected(
    "conflict",
    "This order has already reviewed this product.",
    {"reason": "already_reviewed"},
)
_ERASED: Final = stored_rejection(
    "conflict", "This review has been erased, and cannot change.", {"reason": "erased"}
)


def store(
    tables: Tables, index: int, now: int, command: StoreProductReview
) -> OwnProductReview | CommandRejected:
    item = view.get(tables, command.item)
    if item is None:
        return queries.ITEM_UNKNOWN
    earlier = queries.find_own(tables, command.order, command.items, item)
    content = (command.rating, command.name, command.text)
    for each in earlier:
        if (each.rating, each.name, each.text) == content:
            return queries.to_own(each)
    if earlier:
        return _ALREADY_REVIEWED
    row = ProductReviewRow(
        queries.digest_of(command.order, item.item),
        str(index),
        "pending",
        item.item,
        now,
        *content,
        option=item.option,
        order_id=command.order,
    )
    write(tables, None, row)
    return queries.to_own(row)


def change(
    tables: Tables, index: int, now: int, command: ChangeProductReview
) -> CommandRejected | None:
    return idempotency.apply_staff_command(
        tables, index, now, command, command.by, lambda: _change(tables, command)
    )


def _change(tables: Tables, command: ChangeProductReview) -> CommandRejected | None:
    found = tables.select(ProductReviewRow, "review = ?", command.review)
    if not found:
        return _UNKNOWN
    old = new = found[0]
    if old.status == "erased":
        return None if command.status == "erased" else _ERASED
    if command.reply is not None:
        new = replace(new, reply=command.reply or None)
    if command.status == "erased":
        new = _erased(old)
    if command.status is not None:
        new = replace(
            new, status=command.status, reason=command.reason, decided_by=command.by
        )
    write(tables, old, new)
    return None


def erase_orders(
    tables: Tables, index: int, now: int, command: EraseOrderReviews
) -> None:
    for row in queries.select_of_orders(tables, command.orders):
        write(tables, row, _erased(row))


def _erased(row: ProductReviewRow) -> ProductReviewRow:
    return ProductReviewRow(row.digest, row.review, "erased")


def write(tables: Tables, old: ProductReviewRow | None, new: ProductReviewRow) -> None:
    """Store a new or changed review, and keep its item's totals in step."""
    _update_totals(tables, (old or new).item, old, new)
    tables.put(new)


def delete(tables: Tables, row: ProductReviewRow) -> None:
    """Delete a review, and keep its item's totals in step."""
    _update_totals(tables, row.item, row, None)
    tables.remove(row)


def _update_totals(
    tables: Tables,
    item: str,
    old: ProductReviewRow | None,
    new: ProductReviewRow | None,
) -> None:
    totals = tables.get(ItemRatingRow, item) or ItemRatingRow(item)
    for row, sign in ((old, -1), (new, 1)):
        if row is not None and row.status == "published":
            totals = ItemRatingRow(
                item,
                totals.reviews + sign,
                totals.stars + sign * row.rating,
                totals.imported + sign * row.imported,
            )
    tables.put(totals)
