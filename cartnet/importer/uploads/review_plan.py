"""Decides which rows of a file are reviews to publish, and how to find their products.

For the manual:

A row is skipped, with a reason, if it was not published, has no rating or date, is too
long, or names no product of the shop. The statuses ``published``, ``approved``, ``ok``,
``active``, ``true``, ``yes`` and ``1`` count as published, and the report quotes any
that it does not know. WordPress does not say who speaks for the shop, so the first
approved reply by someone other than the reviewer becomes the shop's reply.

A review is recognised by its product's SKU or handle in the file, its minute, its name
and its text. Uploading it again changes nothing, even if it has been hidden or erased.
A review that release 0.12.0 read from the wrong columns is recognised too.
"""

import re
import unicodedata
from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC
from itertools import islice
from typing import Final, NamedTuple
from zoneinfo import ZoneInfo

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import quoted
from cartnet.importer.uploads.review_cells import (
    REMOVED,
    DateReader,
    Skipped,
    read_name,
    read_rating,
    read_text,
)
from cartnet.importer.uploads.review_report import ReviewUploadReport
from cartnet.importer.uploads.review_rows import CommentRow, OldProduct, ReviewFile
from cartnet.shop.api.field_types import ItemId, ItemName, is_valid
from cartnet.shop.catalogue.details import ID_SEPARATOR
from cartnet.shop.catalogue.split_ids import id_stem
from cartnet.shop.product_reviews.calls import REVIEW_TEXT_CHARACTERS_MAX
from cartnet.shop.product_reviews.queries import digest_of
from cartnet.shop.product_reviews.upload_calls import (
    UPLOADED_TEXT_CHARACTERS_MAX,
    ProductKey,
)

REVIEW_ROWS_MAX: Final = 200_000
"""The most rows in a file of reviews, including those that are skipped."""

_NAMED_MAX: Final = 20
_CLOCK_ERROR_SECONDS: Final = 24 * 3600
"""The time by which a date may be in the future, since its zone may be a guess."""

_PUBLISHED: Final = frozenset(
    {"ok", "published", "approved", "active", "true", "yes", "1", "1.0"}
)
_UNPUBLISHED: Final = re.compile(
    r"|false|no|0|0\.0|not.yet|(un|not.)(published|approved)|pending|hold|hidden"
    r"|inactive|rejected|spam|flagged|archived|deleted|trash|post-trashed"
)
_UNKNOWN_HANDLE: Final = (
    "No product has this handle. Import your products with their handles first."
)
_UNKNOWN_SKU: Final = (
    "No item has this SKU or id. For products with variants, upload WordPress's export"
    " of Products, from Tools, Export."
)
_UNKNOWN_POST: Final = "No product has this slug or SKU. Import your products first."


class PlannedReview(NamedTuple):
    """A review that will be published if its product is found.

    :ivar old_fingerprint: The fingerprint that release 0.12.0 gave the row, if that
        release read it differently.
    """

    place: str
    product: OldProduct
    fingerprint: str
    created_at: int
    rating: int
    name: str | None
    text: str | None
    reply: str | None
    old_fingerprint: str | None


class ReviewPlan(NamedTuple):
    """The usable reviews of a file.

    :ivar keys: The keys for finding each product in the shop, the best first.
    :ivar report: The report so far, with the rows that are not usable.
    """

    reviews: list[PlannedReview]
    keys: dict[OldProduct, list[ProductKey]]
    report: ReviewUploadReport


def plan_upload(
    data: bytes, zone: str, now: float, encoding: str | None = None
) -> ReviewPlan | UnreadableFile:
    """Return the reviews of a file, or why the file is of no use."""
    file = ReviewFile(data, encoding)
    try:
        rows = list(islice(file.read(), REVIEW_ROWS_MAX + 1))
    except UnreadableFile as error:
        return UnreadableFile(str(error))
    if len(rows) > REVIEW_ROWS_MAX:
        return UnreadableFile(f"it has more than {REVIEW_ROWS_MAX:,} rows")
    if not rows:
        return UnreadableFile("it has no reviews of products")
    planner = _Planner(rows, ZoneInfo(zone), now)
    reviews, report = planner.read(), planner.report
    report.notices += dict.fromkeys(file.notices)
    for sentence, texts in (
        ("These rows are above the titles, and are not read", file.unread_rows),
        ("These columns are not read", map(quoted, file.unread_columns)),
    ):
        _add_notice(report, sentence, texts)
    keys = {
        product: list(_list_keys(product, file.variations.get(product.post, ())))
        for product in dict.fromkeys(review.product for review in reviews)
    }
    return ReviewPlan(reviews, keys, report)


def explain_unknown(product: OldProduct) -> str:
    """Return the reason for skipping the reviews of a product that was not found."""
    if not product.handle:
        return _UNKNOWN_SKU
    return _UNKNOWN_POST if product.post else _UNKNOWN_HANDLE


def describe_place(row: CommentRow | PlannedReview) -> str:
    """Name a row and its product for the report."""
    name = next(filter(None, row.product), None)
    return f"{row.place} ({quoted(name)})" if name else row.place


def _list_keys(product: OldProduct, variations: Sequence[str]) -> Iterator[ProductKey]:
    handle = product.handle
    for each in dict.fromkeys((handle, unicodedata.normalize("NFC", handle.lower()))):
        if is_valid(each, ItemName):
            yield ProductKey("handle", each)
    for each in (product.sku or product.post, *variations):
        if is_valid(each, ItemId):
            yield ProductKey("id", each)
            yield ProductKey("prefix", id_stem(each) + ID_SEPARATOR)


def _add_notice(
    report: ReviewUploadReport, sentence: str, texts: Iterable[str]
) -> None:
    """Add a notice that lists the first of some texts, unless there are none."""
    if first := list(islice(texts, _NAMED_MAX + 1)):
        more = " and more" if first[_NAMED_MAX:] else ""
        report.notices.append(f"{sentence}: {', '.join(first[:_NAMED_MAX])}{more}.")


def _parent_of(row: CommentRow) -> str:
    """Return the id of the comment that a row replies to, or nothing."""
    parent = row.cells.get("parent", "")
    return parent if parent.strip("0.") else ""


def _read_name_and_text(
    cells: dict[str, str], *, has_full_name: bool
) -> tuple[str | None, str]:
    name = read_name(cells.get("name", ""), is_full=has_full_name)
    title, text = (read_text(cells.get(each, "")) for each in ("title", "text"))
    return name, text if title == text else f"{title}\n{text}".strip()


def _make_fingerprint(
    product: OldProduct, created_at: int, name: str | None, text: str
) -> str:
    # WebToffee's file and WordPress's export must agree, and only the latter has
    # handles. Spreadsheets drop the seconds of a time.
    key = product.sku or product.post or product.handle
    return digest_of(key, created_at // 60, name, text)


class _Planner:
    """Turns a file's rows into reviews, and reports on the others."""

    def __init__(self, rows: list[CommentRow], zone: ZoneInfo, now: float) -> None:
        self.report = ReviewUploadReport(False, 0, 0, [], [], [])
        self._rows, self._zone, self._now = rows, zone, now
        dates = (row.cells.get(c, "") for row in rows for c in ("date", "utc_date"))
        self._dates = DateReader(dates, now + _CLOCK_ERROR_SECONDS)
        self._reviews: dict[str, PlannedReview] = {}
        self._comments: dict[tuple[OldProduct, str], str] = {}  # Gives fingerprints.
        self._repliers: dict[str, None] = {}
        self._long_replies: list[str] = []
        self._unknown_statuses: set[str] = set()

    def read(self) -> list[PlannedReview]:
        # A reply may come before its review.
        for row in sorted(self._rows, key=lambda row: bool(_parent_of(row))):
            try:
                self._check_published(row)
                if _parent_of(row):
                    self._add_reply(row)
                else:
                    self._add_review(row)
            except Skipped as reason:
                self.report.skip(str(reason), describe_place(row))
        self._add_notices()
        return list(self._reviews.values())

    def _check_published(self, row: CommentRow) -> None:
        if row.fault:
            raise Skipped(row.fault)
        status = row.cells.get("status", "ok")
        if status.lower() in _PUBLISHED:
            return
        if _UNPUBLISHED.fullmatch(status.lower()):
            raise Skipped("The previous shop had not published this review.")
        if len(self._unknown_statuses) < _NAMED_MAX:
            self._unknown_statuses.add(status)
        name = f" {quoted(status)}" if status in self._unknown_statuses else ""
        raise Skipped(
            f'The status{name} is unknown. Change it to "published" if the previous'
            " shop showed the review."
        )

    def _add_review(self, row: CommentRow) -> None:
        cells, product = row.cells, row.product
        rating = read_rating(cells.get("rating", ""))
        if not any(product):
            raise Skipped("The row names no product. It may be about the shop.")
        created_at = self._read_time(cells)
        name, text = _read_name_and_text(cells, has_full_name=row.has_full_name)
        if len(text) > UPLOADED_TEXT_CHARACTERS_MAX:
            limit = f"{UPLOADED_TEXT_CHARACTERS_MAX:,}"
            raise Skipped(f"The text has more than {limit} characters. Shorten it.")
        fingerprint = _make_fingerprint(product, created_at, name, text)
        if fingerprint in self._reviews:
            raise Skipped("The row repeats an earlier one.")
        reply = self._read_reply(row, "reply")
        self._reviews[fingerprint] = PlannedReview(
            row.place,
            product,
            fingerprint,
            created_at,
            rating,
            name,
            text or None,
            reply,
            self._find_old_fingerprint(row, fingerprint),
        )
        if comment := cells.get("id"):
            self._comments[product, comment] = fingerprint

    def _find_old_fingerprint(self, row: CommentRow, fingerprint: str) -> str | None:
        if row.old_cells is None:
            return None
        # If that release knew no column of dates, the owner had to rename this one.
        cells = {"date": row.cells.get("date", ""), **row.old_cells}
        try:
            created_at = self._read_time(cells)
        except Skipped:
            return None
        name, text = _read_name_and_text(cells, has_full_name=row.has_full_name)
        old = _make_fingerprint(row.product, created_at, name, text)
        return None if old == fingerprint else old

    def _read_time(self, cells: dict[str, str]) -> int:
        utc_date = cells.get("utc_date", "")
        if utc_date.strip("0-: "):  # WordPress may write zeros there.
            seconds = self._dates.read(utc_date, UTC)
        else:
            seconds = self._dates.read(cells.get("date", ""), self._zone)
        if seconds > self._now + _CLOCK_ERROR_SECONDS:
            raise Skipped("The date is in the future.")
        return seconds

    def _read_reply(self, row: CommentRow, column: str) -> str | None:
        reply = read_text(row.cells.get(column, ""))
        if len(reply) > REVIEW_TEXT_CHARACTERS_MAX:
            self._long_replies.append(row.place)
            return None
        return reply or None

    def _add_reply(self, row: CommentRow) -> None:
        fingerprint = self._comments.get((row.product, _parent_of(row)))
        if fingerprint is None:
            raise Skipped("The row replies to a comment that is not a usable review.")
        review = self._reviews[fingerprint]
        name = read_name(row.cells.get("name", ""), is_full=False)
        if review.reply or (name and name == review.name):
            raise Skipped("The row is a further reply, or the reviewer's own.")
        if reply := self._read_reply(row, "text"):
            self._reviews[fingerprint] = review._replace(reply=reply)
            self._repliers[quoted(name) if name else "someone without a name"] = None

    def _add_notices(self) -> None:
        shortened = (
            each.place
            for each in self._reviews.values()
            if REMOVED in f"{each.text}{each.reply}"
        )
        for sentence, texts in (
            ("Replies by these authors are shown as the shop's", self._repliers),
            ("Email or IP addresses are removed from these texts", shortened),
            (
                f"These replies have over {REVIEW_TEXT_CHARACTERS_MAX:,} characters,"
                " and are left out",
                self._long_replies,
            ),
        ):
            _add_notice(self.report, sentence, texts)
