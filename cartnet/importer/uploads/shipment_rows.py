"""Reads the orders and tracking numbers in a label tool's export."""

from __future__ import annotations

import re
from io import BytesIO
from itertools import islice, product
from typing import TYPE_CHECKING, Final, Literal

import msgspec

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_letters
from cartnet.importer.rows.sheets import Cell, Row, Sheet, read_sheets
from cartnet.importer.rows.shown_cells import is_error, shown_rows
from cartnet.importer.rows.text import clean_cell, shorten
from cartnet.importer.uploads.label_marks import IN_NUMBER, find_marks, is_marked
from cartnet.importer.uploads.tracking_numbers import (
    ROUNDED,
    SPREADSHEET_DIGITS,
    find_fault,
    find_rounded,
)
from cartnet.shop.api.field_types import CONTACT_CHARACTERS_MAX
from cartnet.shop.orders.references import normalise_tracking

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

SHIPMENT_ROWS_MAX: Final = 5_000
"""The most parcels in one file of tracking numbers."""

_HEAD_ROWS: Final = 20

# The first match counts: Click & Drop's "Order number" is its own, and not the shop's.
_TITLES: Final = (
    ("channelreference", "sendungsreferenz", "ordernumber", "orderid", "order"),
    ("trackingnumber", "sendungsnummer", "tracking"),
)

_TO: Final = (
    "recipient|receiver|consignee|shipto|empf(ä|ae)nger(in)?"
    "|(ship|shipping|to|delivery|destination)(address)?(?=.)"
)
_POSTCODE: Final = "(zip(code)?|post(al)?code|plz|postleitzahl)"
_NAME_TITLES: Final = (
    f"({_TO})((full|last)?name1?)?|name1?empf(ä|ae)nger",
    "(customer|buyer)name",
)
_POSTCODE_TITLES: Final = (f"({_TO}){_POSTCODE}|plzempf(ä|ae)nger", _POSTCODE)

_VOIDED: Final = "The file marks this label as voided, refunded or a return."


class Parcel(msgspec.Struct):
    """A row of a file of tracking numbers, and its effect.

    :ivar outcome: ``ship`` ships the order, and ``add`` adds the tracking number to an
        order that has been shipped. ``skip`` comes with a ``reason``.
    :ivar order_id: The id of the order that the row matches.
    :ivar customer: The name on that order.
    :ivar recipient: The name on the label, if the file has it. Likewise ``postcode``.
    :ivar order_recipient: The name in the order's address, which ``order_postcode``
        belongs to.
    :ivar warning: A doubt about a row that is not skipped.
    """

    row: int
    order: str
    tracking: str
    outcome: Literal["ship", "add", "unchanged", "skip"] = "skip"
    reason: str | None = None
    order_id: str | None = None
    customer: str | None = None
    recipient: str | None = None
    postcode: str | None = None
    order_recipient: str | None = None
    order_postcode: str | None = None
    warning: str | None = None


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

    head = [list(map(_text, row)) for _, row in islice(shown_rows(sheet), _HEAD_ROWS)]
    if not any(map(any, head)):
        return None
    titles = max(filter(any, head), key=rank)
    if not any(chosen):
        titles = next((row for row in head if _find_positions(row, chosen)), titles)
    columns = {column_letters(at): title for at, title in enumerate(titles)}
    letters = [_find_column(columns, *c) for c in zip(chosen, _TITLES, strict=True)]
    report = ShipmentReport(columns, letters[0], letters[1])
    positions = [list(columns).index(letter) for letter in letters if letter]
    if len(set(positions)) < len(letters):
        report.tracking_column = None if report.order_column else letters[1]
        return report
    # Without titles, the first row is a parcel too.
    start = 0 if _has_digit(titles[positions[1]]) else head.index(titles) + 1
    rows = islice(shown_rows(sheet), start, None)
    found = _read_tables(rows, titles, positions, chosen)
    report.rows = _check_together(islice(found, SHIPMENT_ROWS_MAX + 1))
    struck, hidden = sheet.struck_rows(positions), sheet.hidden_rows() or ()
    for parcel in report.rows:
        if parcel.row in struck:
            parcel.reason = parcel.reason or "The row is struck out."
        elif parcel.row in hidden and not parcel.reason:
            parcel.warning = "The row is hidden in the workbook."
    return report


def _read_tables(
    rows: Iterable[tuple[int, Row]],
    titles: list[str],
    positions: list[int],
    chosen: tuple[str, ...],
) -> Iterator[Parcel]:
    """Yield the parcels, each read by the nearest row of titles above it."""
    read = _make_reader(titles, positions)
    for number, row in rows:
        texts = list(map(_text, row))
        if any(map(_is_title, texts)) and (found := _find_positions(texts, chosen)):
            read = _make_reader(texts, found)
        elif parcel := read(number, texts):
            yield parcel


def _find_positions(row: list[str], chosen: tuple[str, ...]) -> list[int] | None:
    """Return the positions of the order and the tracking number in a row of titles."""
    columns = {column_letters(at): title for at, title in enumerate(row)}
    letters = [_find_column(columns, *c) for c in zip(chosen, _TITLES, strict=True)]
    found = [list(columns).index(letter) for letter in letters if letter]
    is_complete = len(set(found)) == len(letters)
    return found if is_complete and not _has_digit(row[found[1]]) else None


def _make_reader(
    titles: list[str], positions: list[int]
) -> Callable[[int, list[str]], Parcel | None]:
    """Return a function that reads a row, given the positions of its main cells."""
    titles = list(map(_simplify, titles))
    marks = {
        at: found for at, title in enumerate(titles) if (found := find_marks(title))
    }
    postcode_at = _find_title(titles, _POSTCODE_TITLES)
    # Outside an address, these could name a product, a carrier or a user's account.
    bare = () if postcode_at is None else ("(full|last)?name1?", "customer|buyer")
    name_at = _find_title(titles, (*_NAME_TITLES, *bare))

    def read(number: int, row: list[str]) -> Parcel | None:
        order, tracking, name, postcode = _texts(
            row, [*positions, name_at, postcode_at]
        )
        if not _has_digit(order + tracking):
            return None
        parcel = Parcel(number, order, tracking, reason=find_fault(tracking))
        parcel.recipient, parcel.postcode = name or None, postcode or None
        flags = _texts(row, marks)
        if is_marked(tracking, IN_NUMBER) or any(map(is_marked, flags, marks.values())):
            parcel.reason = parcel.reason or _VOIDED
        elif error := next(filter(is_error, flags), None):
            reason = f"A cell shows the error {error}. Correct its formula."
            parcel.reason = parcel.reason or reason
        return parcel

    return read


def _check_together(found: Iterable[Parcel]) -> list[Parcel]:
    """Skip the parcels whose faults only show when all rows are compared."""
    if len(parcels := list(found)) > SHIPMENT_ROWS_MAX:
        raise UnreadableFile(f"it has more than {SHIPMENT_ROWS_MAX} rows: split it")
    voided = {normalise_tracking(p.tracking) for p in parcels if p.reason == _VOIDED}
    rounded = find_rounded(parcel.tracking for parcel in parcels)
    for parcel in parcels:
        if parcel.tracking in rounded:
            parcel.reason = ROUNDED
        # A label's purchase and its refund can be separate rows.
        elif normalise_tracking(parcel.tracking) in voided:
            parcel.reason = parcel.reason or _VOIDED
    return parcels


def _find_title(titles: list[str], patterns: Iterable[str]) -> int | None:
    """Return the position of a title that matches the earliest possible pattern."""
    pairs = product(patterns, enumerate(titles))
    return next(
        (at for wanted, (at, title) in pairs if re.fullmatch(wanted, title)), None
    )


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


def _texts(row: list[str], positions: Iterable[int | None]) -> list[str]:
    return ["" if at is None or at >= len(row) else row[at] for at in positions]


def _text(cell: Cell) -> str:
    """Return a cell as text. A number that has lost digits gets an exponent."""
    if not isinstance(cell, str) and cell.adjusted() >= SPREADSHEET_DIGITS:
        return f"{cell:.4E}"
    # Exports write ="0034" to keep a spreadsheet from reading it as a number.
    text = re.sub(r"""^(?:="(.*)"|'(.*)|(\d+)[.,]00?)$""", r"\1\2\3", clean_cell(cell))
    return shorten(text, CONTACT_CHARACTERS_MAX)
