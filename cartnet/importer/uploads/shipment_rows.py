"""Reads the orders and tracking numbers in a label tool's export."""

from __future__ import annotations

import re
from io import BytesIO
from itertools import islice
from typing import TYPE_CHECKING, Final, Literal

import msgspec

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_letters
from cartnet.importer.rows.sheets import Cell, Sheet, read_sheets
from cartnet.importer.rows.text import clean_cell, shorten
from cartnet.shop.api.field_types import CONTACT_CHARACTERS_MAX

if TYPE_CHECKING:
    from collections.abc import Sequence

SHIPMENT_ROWS_MAX: Final = 5_000
"""The most parcels in one file of tracking numbers."""

_HEAD_ROWS: Final = 20
_SPREADSHEET_DIGITS: Final = 15

# The first match counts: Click & Drop's "Order number" is its own, and not the shop's.
_TITLES: Final = (
    ("channelreference", "sendungsreferenz", "ordernumber", "orderid", "order"),
    ("trackingnumber", "sendungsnummer", "tracking"),
)

_TRACKING: Final = re.compile(r"(?=.*[0-9])(\w[\w ./-]*|https?://[!-~]+)", re.ASCII)
_ROUNDED: Final = re.compile(r"(?i)\d([.,]\d+E\+?|E\+)\d+|[1-9]\d{14}0{5,}")

# Voided labels and return labels are skipped. A status column marks them, or a column
# such as "Voided" says yes.
_STATUS_TITLE: Final = re.compile(r"(?i)status|type")
_SKIPPED_STATUS: Final = re.compile(
    r"(?i)(?!(no[nt]?|nicht)\b)(.*[ _])?"
    r"(void|refund|cancel|storn|return([ _]label)?$)"
)
_FLAG_TITLES: Final = (
    *("void", "voided", "refunded", "cancelled", "canceled", "storniert"),
    *("isreturn", "isreturnlabel"),
)
_YES: Final = ("yes", "y", "true", "1", "x", "ja")


class Parcel(msgspec.Struct):
    """A row of a file of tracking numbers, and its effect.

    :ivar outcome: ``ship`` ships the order, and ``add`` adds the tracking number to an
        order that has been shipped. ``skip`` comes with a ``reason``.
    :ivar order_id: The id of the order that the row matches.
    :ivar customer: The name on that order.
    """

    row: int
    order: str
    tracking: str
    outcome: Literal["ship", "add", "unchanged", "skip"] = "skip"
    reason: str | None = None
    order_id: str | None = None
    customer: str | None = None


class ShipmentReport(msgspec.Struct):
    """The report on an uploaded file of tracking numbers.

    :ivar columns: The title of each column, by its letter.
    :ivar order_column: A column's letter. If it or ``tracking_column`` is null, the
        report is returned as the details of a ``bad_request``.
    :ivar orders: The number of orders that the file ships or adds a parcel to.
    :ivar imported: False for a preview.
    """

    columns: dict[str, str]
    order_column: str | None
    tracking_column: str | None
    rows: list[Parcel] = []
    orders: int = 0
    imported: bool = False


def read_parcels(data: bytes, *chosen: str) -> ShipmentReport | UnreadableFile:
    """Read the first visible sheet that has both columns.

    :param chosen: The title or letter of the orders' and the tracking numbers' column.
        An empty one is recognised by its title.
    """
    report = None
    try:
        for sheet in read_sheets(BytesIO(data), is_title=_is_title):
            if not sheet.is_hidden and (found := _read_sheet(sheet, chosen)):
                if found.rows:
                    return found
                report = report or found
    except UnreadableFile as error:
        return error
    return report or UnreadableFile("it is empty")


def _read_sheet(sheet: Sheet, chosen: tuple[str, ...]) -> ShipmentReport | None:
    def rank(titles: list[str]) -> tuple[int, int]:
        words = [title for title in titles if title and not _has_digit(title)]
        known = [t for t in titles if _is_title(t) or t in filter(None, chosen)]
        return len(known), len(words)

    head = [list(map(_text, row)) for _, row in islice(sheet.rows(), _HEAD_ROWS)]
    if not any(map(any, head)):
        return None
    titles = max(filter(any, head), key=rank)
    columns = {column_letters(at): title for at, title in enumerate(titles)}
    letters = [_find_column(columns, *c) for c in zip(chosen, _TITLES, strict=True)]
    report = ShipmentReport(columns, letters[0], letters[1])
    positions = [list(columns).index(letter) for letter in letters if letter]
    if len(set(positions)) < len(letters):
        report.tracking_column = None if report.order_column else letters[1]
        return report
    # Without titles, the first row is a parcel too.
    start = 0 if _has_digit(titles[positions[1]]) else head.index(titles) + 1
    statuses = [at for at, title in enumerate(titles) if _STATUS_TITLE.search(title)]
    flags = [at for at, title in enumerate(titles) if _simplify(title) in _FLAG_TITLES]
    skipped = set()
    for number, row in islice(sheet.rows(), start, None):
        order, tracking = _texts(row, positions)
        is_flagged = any(text.lower() in _YES for text in _texts(row, flags))
        if is_flagged or any(map(_SKIPPED_STATUS.match, _texts(row, statuses))):
            skipped.add(tracking)
        if _has_digit(order + tracking):
            report.rows.append(Parcel(number, order, tracking, reason=_check(tracking)))
        if len(report.rows) > SHIPMENT_ROWS_MAX:
            raise UnreadableFile(f"it has more than {SHIPMENT_ROWS_MAX} rows: split it")
    # A label's purchase and its refund can be separate rows.
    for parcel in report.rows:
        if parcel.tracking in skipped and not parcel.reason:
            parcel.reason = "The file marks this label as voided, refunded or a return."
    return report


def _find_column(
    columns: dict[str, str], choice: str, known: tuple[str, ...]
) -> str | None:
    if choice in columns:
        return choice
    letters = {_simplify(title): letter for letter, title in reversed(columns.items())}
    wanted = [_simplify(choice)] if choice else known
    return next((letters[title] for title in wanted if title in letters), None)


def _simplify(title: str) -> str:
    return re.sub(r"[\W_]", "", title.lower())


def _is_title(text: str) -> bool:
    return any(_simplify(text) in titles for titles in _TITLES)


def _has_digit(text: str) -> bool:
    return any(map(str.isdigit, text))


def _texts(row: Sequence[Cell], positions: list[int]) -> list[str]:
    return [_text(row[at]) if at < len(row) else "" for at in positions]


def _text(cell: Cell) -> str:
    """Return a cell as text. A number that has lost digits gets an exponent."""
    if not isinstance(cell, str) and cell.adjusted() >= _SPREADSHEET_DIGITS:
        return f"{cell:.4E}"
    # Exports write ="0034" to keep a spreadsheet from reading it as a number.
    text = re.sub(r"""^(?:="(.*)"|'(.*)|(\d+)[.,]00?)$""", r"\1\2\3", clean_cell(cell))
    return shorten(text, CONTACT_CHARACTERS_MAX)


def _check(tracking: str) -> str | None:
    if _ROUNDED.fullmatch(tracking):
        return "A spreadsheet has rounded this number. Upload the original export."
    if not _TRACKING.fullmatch(tracking):
        return "The row needs exactly one tracking number."
    return None
