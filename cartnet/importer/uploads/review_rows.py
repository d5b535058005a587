"""Finds the reviews and replies in another shop's export, without judging them.

For the manual:

A file of reviews is a CSV file or a workbook from Judge.me, Shopify Product Reviews or
WebToffee, or WordPress's own export. A table needs a column for the rating, one for the
date, and one for the product's handle or SKU. The report lists the columns that are not
read, such as those with pictures.

Of WordPress's export, only the comments on products are read. Products are found by
their slug or SKU, or by a variation's SKU. WebToffee's file names a product with
variants only by its parent's SKU, which the shop does not keep. If such reviews are
skipped, upload WordPress's export too. A product without a SKU is found by its post id,
which an import of WooCommerce's products makes its item's id.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from io import BytesIO
from typing import Final, NamedTuple
from urllib.parse import unquote

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Cell, Sheet, read_sheets
from cartnet.importer.rows.shown_cells import shown_rows
from cartnet.importer.rows.text import clean_cell, one_line, quoted, unescape_cell
from cartnet.importer.rows.wxr import is_wxr, read_posts

_TITLES: Final = {
    "handle": "product_handle handle",
    "sku": "product_sku sku",
    "post": "comment_post_id",
    "rating": "rating meta_rating",
    "date": "review_date created_at comment_date date",
    "utc_date": "comment_date_gmt",
    "name": "reviewer_name author comment_author",
    "title": "title",
    "text": "body comment_content",
    "reply": "reply",
    "status": "curated state status comment_approved",
    "id": "comment_id",
    "parent": "comment_parent",
}
_COLUMNS: Final = {
    title.replace("_", ""): column
    for column, titles in _TITLES.items()
    for title in titles.split()
}
_NEEDED: Final = {
    "rating": {"rating"},
    "review_date": {"date", "utc_date"},
    "product_handle or product_SKU": {"handle", "sku", "post"},
}
"""The columns of which a table must have one, under the titles to suggest."""

_CODED: Final = frozenset({"rating", "date", "utc_date", "status", "id", "parent"})
"""The columns in which full-width digits and invisible characters mean nothing."""

_VARIATIONS_MAX: Final = 3
"""The number of its variations by which a product of WordPress's export is sought."""


class OldProduct(NamedTuple):
    """A product as the previous shop names it. A missing name is empty.

    :ivar post: WordPress's id for the product.
    """

    handle: str
    sku: str
    post: str


class CommentRow(NamedTuple):
    """A review, a reply or another comment, as the file has it.

    :ivar place: Its place in the file, such as ``row 7``.
    :ivar cells: Its texts, by the keys of ``_TITLES``. A column that the file lacks has
        no entry.
    :ivar fault: The reason why its cells cannot be trusted, if there is one.
    """

    place: str
    product: OldProduct
    cells: dict[str, str]
    has_full_name: bool = False
    fault: str = ""


@dataclass
class ReviewFile:
    """Reads an export's reviews, and records the parts that it leaves unread.

    :ivar variations: The SKUs or ids of a product's variations, by its post id.
    :ivar unread_rows: The places of the rows above a table's titles.
    :ivar unread_columns: The titles of the unknown columns that have a value.
    """

    data: bytes
    notices: list[str] = field(default_factory=list)
    variations: dict[str, list[str]] = field(default_factory=lambda: defaultdict(list))
    unread_rows: list[str] = field(default_factory=list)
    unread_columns: dict[str, None] = field(default_factory=dict)
    _missing_titles: Sequence[str] = tuple(_NEEDED)

    def read(self) -> Iterator[CommentRow]:
        """Yield the file's rows.

        :raises UnreadableFile: if it is damaged, or has no table of reviews.
        """
        if is_wxr(self.data):
            yield from self._read_comments()
            return
        for sheet in read_sheets(BytesIO(self.data), is_title=_is_title):
            if sheet.is_hidden:
                self.notices.append(
                    f"The hidden sheet {quoted(sheet.name)} is not read."
                )
            else:
                yield from self._read_sheet(sheet)
        if self._missing_titles:
            raise UnreadableFile(
                f"it lacks these columns: {', '.join(self._missing_titles)}. Upload the"
                " export of Judge.me, Shopify Product Reviews, WordPress or WebToffee"
            )

    def _read_comments(self) -> Iterator[CommentRow]:
        for post in read_posts(BytesIO(self.data), ["product", "product_variation"]):
            sku = post.meta.get("_sku", [""])[0]
            if post.type == "product_variation":
                known = self.variations[post.parent]
                if post.status != "trash" and len(known) < _VARIATIONS_MAX:
                    known.append(sku or post.id)
                continue
            product = OldProduct(post.slug, sku, post.id)
            for comment in post.comments:
                cells = {
                    column: text
                    for title, text in comment.items()
                    if (column := _column_of(title))
                }
                cells.setdefault("status", "")
                yield CommentRow(f"comment {cells.get('id', '')[:20]}", product, cells)

    def _read_sheet(self, sheet: Sheet) -> Iterator[CommentRow]:
        hidden = sheet.hidden_rows() or frozenset()
        suffix = f" of {quoted(sheet.name)}" if sheet.name else ""
        table, above = None, []
        for number, _, cells in shown_rows(sheet):
            row = list(map(_to_text, cells))
            if not any(row):
                continue
            if table is None:
                table = self._begin_table(row)
                above.append(f"row {number}{suffix}")
            elif any(cell.lower() == "rating" for cell in row) and (
                following := self._begin_table(row)
            ):
                table = following  # Several exports have been joined.
            else:
                found = table.to_review(f"row {number}{suffix}", row)
                if number in hidden:
                    found = found._replace(fault="The row is hidden in the workbook.")
                self.unread_columns.update(dict.fromkeys(table.list_unread(row)))
                yield found
        if table is not None:
            self.unread_rows += above[:-1]
        elif sheet.name:
            self.notices.append(f"The sheet {quoted(sheet.name)} has no reviews.")
        if sheet.encoding_doubt:
            self.notices.append(
                f"The file was read as {sheet.encoding}. If letters look wrong in the"
                " preview, save it as CSV UTF-8."
            )

    def _begin_table(self, row: list[str]) -> _Table | None:
        """Return the table that a row of titles begins, or None for any other row."""
        columns = set(map(_column_of, row))
        missing = [title for title, some in _NEEDED.items() if not some & columns]
        self._missing_titles = min(self._missing_titles, missing, key=len)
        if missing:
            return None
        if "status" not in columns:
            self.notices.append(
                "The file has no column for a status, so all reviews are published."
            )
        return _Table(row)


class _Table:
    """Reads the rows below one row of titles."""

    def __init__(self, titles: list[str]) -> None:
        self._titles = list(map(clean_cell, titles))
        self._positions: dict[str, int] = {}
        for at, column in enumerate(map(_column_of, titles)):
            if column:
                self._positions.setdefault(column, at)
        self._is_judge_me = "reviewername" in map(_simplify, titles)

    def to_review(self, place: str, row: list[str]) -> CommentRow:
        cells = {
            column: row[at] if at < len(row) else ""
            for column, at in self._positions.items()
        }
        for column in cells.keys() & _CODED:
            cells[column] = clean_cell(cells[column])
        handle, sku, post = (one_line(cells.get(c, "")) for c in OldProduct._fields)
        fault = ""
        if any(row[len(self._titles) :]):
            fault = "The row has more cells than there are titles. Check its quotes."
        product = OldProduct(unquote(handle), sku, post)
        return CommentRow(place, product, cells, self._is_judge_me, fault)

    def list_unread(self, row: list[str]) -> Iterator[str]:
        """Yield the titles under which a row has a value that is not read."""
        read = self._positions.values()
        for at, (title, text) in enumerate(zip(self._titles, row, strict=False)):
            if text and at not in read:
                yield title or f"column {at + 1}"


def _simplify(title: str) -> str:
    return re.sub("[^a-z0-9]", "", title.lower())


def _column_of(title: str) -> str:
    return _COLUMNS.get(_simplify(title), "")


def _is_title(text: str) -> bool:
    return bool(_column_of(text))


def _to_text(cell: Cell) -> str:
    text = f"{cell:f}" if isinstance(cell, Decimal) else unescape_cell(cell.strip())
    return "" if text in ("NULL", "\\N") else text
