"""Finds the reviews and replies in another shop's export, without judging them.

For the manual:

A file of reviews is a CSV file or a workbook from Judge.me, Loox, Yotpo, Shopify
Product Reviews or WebToffee, or WordPress's own export. A table needs a column for the
rating, one for the date, and one for the product's handle or SKU. The report lists the
columns that are not read, such as those with pictures. A table without a known column
of text, such as ``body``, is refused if an unread column holds sentences.

Yotpo's ``Comment Content`` is the shop's reply, and is left out if it was private. Its
``Product URL`` names the product if a row has neither a handle nor a SKU.

Of WordPress's export, only the comments on products are read. Products are found by
their slug or SKU, or by a variation's SKU. WebToffee's file names a product with
variants only by its parent's SKU, which the shop does not keep. If such reviews are
skipped, upload WordPress's export too. A product without a SKU is found by its post id,
which an import of WooCommerce's products makes its item's id.
"""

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
from cartnet.importer.uploads import review_columns
from cartnet.importer.uploads.review_columns import Columns

_CODED: Final = frozenset({"rating", "date", "utc_date", "status", "id", "parent"})
"""The columns in which full-width digits and invisible characters mean nothing."""

_PRODUCT_URL: Final = re.compile(r"/products?/([^/?#]+)/?(?:[?#]|$)")
_WORD: Final = re.compile(r"(?<!\S)[^\W\d_]")
_UNSPACED_SENTENCE: Final = re.compile(r"[\u0e00-\u0e7f\u3001-\u30ff\u4e00-\u9fff]{8}")
"""Matches Thai, Japanese and Chinese, which put no spaces between words."""

_SENTENCE_WORDS_MIN: Final = 4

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
    :ivar cells: Its texts, by column. A column that the file lacks has no entry.
    :ivar fault: The reason why its cells cannot be trusted, if there is one.
    :ivar old_cells: The cells as release 0.12.0 read them, if it read other columns.
    """

    place: str
    product: OldProduct
    cells: dict[str, str]
    has_full_name: bool = False
    fault: str = ""
    old_cells: dict[str, str] | None = None


@dataclass
class ReviewFile:
    """Reads an export's reviews, and records the parts that it leaves unread.

    :ivar encoding: The codec that the user has chosen, if any.
    :ivar variations: The SKUs or ids of a product's variations, by its post id.
    :ivar unread_rows: The places of the rows above a table's titles.
    :ivar unread_columns: The titles of the unknown columns that have a value.
    """

    data: bytes
    encoding: str | None
    notices: list[str] = field(default_factory=list)
    variations: dict[str, list[str]] = field(default_factory=lambda: defaultdict(list))
    unread_rows: list[str] = field(default_factory=list)
    unread_columns: dict[str, None] = field(default_factory=dict)
    _missing_titles: Sequence[str] = review_columns.NEEDED_TITLES

    def read(self) -> Iterator[CommentRow]:
        """Yield the file's rows.

        :raises UnreadableFile: if it is damaged, or has no table of reviews.
        """
        if is_wxr(self.data):
            yield from self._read_comments()
            return
        file = BytesIO(self.data)
        for sheet in read_sheets(file, self.encoding, is_title=review_columns.is_title):
            if sheet.is_hidden:
                self.notices.append(
                    f"The hidden sheet {quoted(sheet.name)} is not read."
                )
            else:
                yield from self._read_sheet(sheet)
        if self._missing_titles:
            raise UnreadableFile(
                f"it lacks these columns: {', '.join(self._missing_titles)}. Upload the"
                " export of Judge.me, Loox, Yotpo, Shopify Product Reviews, WordPress"
                " or WebToffee"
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
                    if (column := review_columns.find_comment_column(title))
                }
                cells.setdefault("status", "")
                yield CommentRow(f"comment {cells.get('id', '')[:20]}", product, cells)

    def _read_sheet(self, sheet: Sheet) -> Iterator[CommentRow]:
        hidden = sheet.hidden_rows()
        suffix = f" of {quoted(sheet.name)}" if sheet.name else ""
        table, above = None, []
        for number, _, cells in shown_rows(sheet):
            row = list(map(_to_text, cells))
            if not any(row):
                continue
            if table is None:
                table = self._begin_table(row)
                above.append(f"row {number}{suffix}")
            elif any(cell.lower() in ("rating", "review score") for cell in row) and (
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

    def _begin_table(self, row: list[str]) -> _Table | None:
        """Return the table that a row of titles begins, or None for any other row."""
        columns = review_columns.find_columns(row)
        missing = columns.list_missing()
        self._missing_titles = min(self._missing_titles, missing, key=len)
        if missing:
            return None
        if "status" not in columns.positions:
            self.notices.append(
                "The file has no column for a status, so all reviews are published."
            )
        return _Table(row, columns)


class _Table:
    """Reads the rows below one row of titles."""

    def __init__(self, titles: list[str], columns: Columns) -> None:
        self._titles = list(map(clean_cell, titles))
        self._positions = columns.positions
        self._old_positions = columns.old_positions
        self._has_full_names = columns.has_full_names

    def to_review(self, place: str, row: list[str]) -> CommentRow:
        cells = _read_cells(row, self._positions)
        if cells.get("is_reply_public", "").lower() not in ("", "true", "yes", "1"):
            cells["reply"] = ""
        fault = ""
        if any(row[len(self._titles) :]):
            fault = "The row has more cells than there are titles. Check its quotes."
        product = _read_product(cells)
        old_cells = _read_cells(row, self._old_positions) or None
        return CommentRow(place, product, cells, self._has_full_names, fault, old_cells)

    def list_unread(self, row: list[str]) -> Iterator[str]:
        """Yield the titles under which a row has a value that is not read.

        :raises UnreadableFile: if such a value may be the review's missing text.
        """
        read = self._positions.values()
        for at, (title, text) in enumerate(zip(self._titles, row, strict=False)):
            if text and at not in read:
                name = title or f"column {at + 1}"
                if "text" not in self._positions:
                    _refuse_unread_text(name, text)
                yield name


def _read_cells(row: list[str], positions: dict[str, int]) -> dict[str, str]:
    cells = {
        column: row[at] if at < len(row) else "" for column, at in positions.items()
    }
    for column in cells.keys() & _CODED:
        cells[column] = clean_cell(cells[column])
    return cells


def _refuse_unread_text(title: str, text: str) -> None:
    words = len(_WORD.findall(text))
    is_sentence = words >= _SENTENCE_WORDS_MIN or _UNSPACED_SENTENCE.search(text)
    if is_sentence and review_columns.may_hold_reviews(title):
        raise UnreadableFile(
            "it has no known column of text, but there are sentences in"
            f' {quoted(title)}. Give that column the title "body" if it holds the'
            " customers' texts. Otherwise delete it"
        )


def _read_product(cells: dict[str, str]) -> OldProduct:
    handle, sku, post = (one_line(cells.get(each, "")) for each in OldProduct._fields)
    if sku == "yotpo_site_reviews" or cells.get("kind", "").lower().startswith("site"):
        return OldProduct("", "", "")
    if not (handle or sku) and (found := _PRODUCT_URL.search(cells.get("url", ""))):
        handle = one_line(found[1])
    return OldProduct(unquote(handle), sku, post)


def _to_text(cell: Cell) -> str:
    text = f"{cell:f}" if isinstance(cell, Decimal) else unescape_cell(cell.strip())
    return "" if text in ("NULL", "\\N") else text
