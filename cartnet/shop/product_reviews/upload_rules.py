"""Stores and removes the reviews that are uploaded from the previous shop."""

from collections.abc import Sequence
from typing import Final

import msgspec

from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.product_reviews import queries, rules
from cartnet.shop.product_reviews.tables import (
    REMOVABLE,
    ItemRatingRow,
    ProductReviewRow,
)

UPLOADED_REVIEWS_MAX: Final = 100_000
"""The most reviews that a shop can upload, including those that it erases later."""

REMOVED_REVIEWS_MAX: Final = 500
"""The most reviews that one call of ``remove_uploaded_reviews`` removes."""

TOO_MANY: Final = CommandRejected(
    "too_large", f"A shop can upload at most {UPLOADED_REVIEWS_MAX:,} reviews."
)


@stored("review_uploads", "id")
class ReviewUploadsRow(msgspec.Struct, frozen=True, gc=False):
    """The number of reviews that have been uploaded. The table has at most one row."""

    id: int
    reviews: int


class UploadedReview(msgspec.Struct, frozen=True, gc=False):
    """A review from the previous shop.

    :ivar fingerprint: A hash by which a later upload recognises the review.
    """

    fingerprint: str
    item: str
    created_at: int
    rating: int
    name: str | None = None
    text: str | None = None
    reply: str | None = None


class AddUploadedReviews(Command, frozen=True, tag="add_uploaded_reviews"):
    """Publish all reviews that are new, or none. Repeating this has no effect."""

    locks = (Lock.PRODUCT_REVIEWS,)

    reviews: tuple[UploadedReview, ...]


class RemoveUploadedReviews(Command, frozen=True, tag="remove_uploaded_reviews"):
    """Delete one batch of the uploaded reviews that are published.

    Hidden and erased reviews keep their rows, so that no later upload publishes them.
    """

    locks = (Lock.PRODUCT_REVIEWS,)


class RemovedReviews(msgspec.Struct, frozen=True):
    """The progress of removing the uploaded reviews.

    :ivar removed: The number of reviews that this call has removed.
    :ivar more: Whether there are more to remove.
    """

    removed: int
    more: bool


def _digest_of(fingerprint: str) -> str:
    """Return an uploaded review's key, which never equals that of a buyer's review."""
    return queries.digest_of(["upload", fingerprint])


def find_stored(tables: Tables, fingerprints: Sequence[str]) -> set[str]:
    """Return the fingerprints that have a review, even a hidden or erased one."""
    digests = {_digest_of(each): each for each in fingerprints}
    tables.load(ProductReviewRow, list(digests))
    return {each for key, each in digests.items() if tables.get(ProductReviewRow, key)}


def count_uploaded(tables: Tables) -> int:
    row = tables.get(ReviewUploadsRow, 1)
    return 0 if row is None else row.reviews


def add(
    tables: Tables, index: int, now: int, command: AddUploadedReviews
) -> CommandRejected | None:
    known = find_stored(tables, [each.fingerprint for each in command.reviews])
    new = {r.fingerprint: r for r in command.reviews if r.fingerprint not in known}
    total = count_uploaded(tables) + len(new)
    if total > UPLOADED_REVIEWS_MAX:
        return TOO_MANY
    items = sorted({review.item for review in new.values()})
    tables.load(ItemRow, items)
    tables.load(ItemRatingRow, items)
    if not all(view.get(tables, item) for item in items):
        return queries.ITEM_UNKNOWN
    for position, review in enumerate(new.values()):
        row = ProductReviewRow(
            _digest_of(review.fingerprint),
            f"{index}-{position}",
            "published",
            review.item,
            min(review.created_at, now),
            review.rating,
            review.name,
            review.text,
            imported=1,
            reply=review.reply,
        )
        rules.write(tables, None, row)
    tables.put(ReviewUploadsRow(1, total))
    return None


def remove(
    tables: Tables, index: int, now: int, command: RemoveUploadedReviews
) -> RemovedReviews:
    query = f"{REMOVABLE} ORDER BY digest LIMIT ?"
    found = tables.select(ProductReviewRow, query, REMOVED_REVIEWS_MAX + 1)
    batch = found[:REMOVED_REVIEWS_MAX]
    if batch:
        tables.load(ItemRatingRow, sorted({row.item for row in batch}))
        for row in batch:
            rules.delete(tables, row)
        tables.put(ReviewUploadsRow(1, count_uploaded(tables) - len(batch)))
    return RemovedReviews(len(batch), more=len(found) > len(batch))


INVENTORY: Final = Part((ReviewUploadsRow,), (add, remove))
