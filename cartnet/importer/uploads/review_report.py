"""The report on an upload of reviews."""

from typing import Final

import msgspec

from cartnet.importer.rows.encodings import EncodingSample

SKIPPED_REVIEWS_SHOWN_MAX: Final = 100
"""The most rows that the report on an upload of reviews names for each reason."""


class SkippedReviews(msgspec.Struct):
    """The rows of a file that are skipped for one reason.

    :ivar places: The first of these rows, as in ``row 7 ("old-teapot")``.
    """

    reason: str
    count: int
    places: list[str]


class ExampleReview(msgspec.Struct, frozen=True):
    """A new review as it will be shown, with the beginning of its text.

    :ivar product: The name of the product that it belongs to.
    """

    product: str
    rating: int
    created_at: int
    name: str | None
    text: str | None


class ReviewUploadReport(msgspec.Struct):
    """The result or the preview of an upload of reviews.

    :ivar imported: False for a preview.
    :ivar added: The number of new reviews.
    :ivar known: The number of reviews that were uploaded before, and stay as they are.
    :ivar examples: The first new reviews.
    :ivar notices: Sentences about what the owner should check.
    :ivar encoding: The encoding to check, or null for Unicode or a modern workbook.
    """

    imported: bool
    added: int
    known: int
    examples: list[ExampleReview]
    skipped: list[SkippedReviews]
    notices: list[str]
    encoding: EncodingSample | None = None

    def skip(self, reason: str, place: str) -> None:
        rows = next((each for each in self.skipped if each.reason == reason), None)
        if rows is None:
            self.skipped.append(rows := SkippedReviews(reason, 0, []))
        rows.count += 1
        if len(rows.places) < SKIPPED_REVIEWS_SHOWN_MAX:
            rows.places.append(place)
