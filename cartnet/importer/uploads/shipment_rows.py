"""Reads the orders and tracking numbers in a label tool's export.

For the manual:

Upload a CSV file or a workbook, whose first matching sheet is read. If cartnet does not
recognise the titles, you can choose the columns yourself. This file ships order 1042 in
two parcels, and the customer gets one email with both numbers::

    Order ID,Tracking Number
    1042,00340434161094015902
    1042,00340434161094015919

:column Order ID: The order's number. This is Pirate Ship's title. Sendcloud's
    ``order_number``, DHL's ``Sendungsreferenz`` and Click & Drop's
    ``Channel reference`` work too. A cell such as ``12+13`` ships an order and its
    addition with one tracking number, whereas ``12`` ships only that order.
:column Tracking Number: One parcel's tracking number. ``tracking_number``,
    ``Tracking number`` and ``Sendungsnummer`` work too.
:column Recipient, Postcode: If the file has these columns, they are compared with the
    order. If one matches and the other differs, the order is shipped with a warning.

A merged cell applies to all its rows, and a further row of titles begins another table.
It is safe to upload a file again. A row is skipped in these cases:

- Its order must not be shipped.
- Its order has a verified withdrawal, awaits the review of a restore, or is an exchange
  for a disputed order, unless you tick **Include orders with warnings**.
- Its status, or a column such as ``Void Flag`` or ``is_return``, marks it as a voided,
  refunded or return label.
- Neither its recipient nor its postcode matches the order. The label may be for a
  marketplace's order with the same number.
- Another recipient has the same tracking number, in the file or on a recently shipped
  order.
- Its cell is not one whole tracking number, as when a spreadsheet has rounded it to
  ``9.4001E+21``.
- It is struck out, or its status is an error such as ``#N/A``. A hidden row only gets a
  warning, and so does a row below a heading such as ``Voided labels``.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from functools import cache
from io import BytesIO
from itertools import islice, product
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from cartnet.importer.rows.encodings import EncodingSample
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.letters import column_letters
from cartnet.importer.rows.sheets import Cell, Sheet, read_sheets
from cartnet.importer.rows.shown_cells import ShownRow, explain_error, shown_rows
from cartnet.importer.rows.text import clean_cell, shorten
from cartnet.importer.uploads.joint_orders import split_names
from cartnet.importer.uploads.tracking_numbers import (
    ROUNDED,
    SPREADSHEET_DIGITS,
    find_fault,
    find_rounded,
)
from cartnet.importer.uploads.voided_labels import (
    IN_NUMBER,
    find_void_patterns,
    is_voided,
)
from cartnet.shop.api.field_types import CONTACT_CHARACTERS_MAX
from cartnet.shop.orders.references import normalise_tracking
from cartnet.shop.orders.results import ShippingHold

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

    A row that names several orders, as in ``12+13``, is reported once for each of them.

    :ivar outcome: ``ship`` ships the order, and ``add`` adds the tracking number to an
        order that has been shipped. ``skip`` comes with a ``reason``.
    :ivar order_id: The id of the order that the row matches.
    :ivar customer: The name on that order.
    :ivar recipient: The name on the label, if the file has it. Likewise ``postcode``.
    :ivar order_recipient: The name in the order's address, which ``order_postcode``
        belongs to.
    :ivar warning: A doubt about a row that is not skipped.
    :ivar original_id: The id of the order that the matched one replaces, or is an
        exchange for.
    :ivar shipping_holds: The holds of the matched order. It is null if there is no such
        order.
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
    original_id: str | None = None
    shipping_holds: tuple[ShippingHold, ...] | None = None


class ShipmentReport(msgspec.Struct):
    """The report on an uploaded file of tracking numbers.

    :ivar columns: The title of each column, by its letter.
    :ivar order_column: A column's letter. If it or ``tracking_column`` is null, the
        report is returned as the details of a ``bad_request``.
    :ivar orders: The number of orders that the file ships or adds a parcel to.
    :ivar imported: False for a preview.
    :ivar skipped_warnings: The number of orders that only ``skip_warnings`` keeps back.
    :ivar encoding: The encoding to check, or null for Unicode or a modern workbook.
    """

    columns: dict[str, str]
    order_column: str | None
    tracking_column: str | None
    rows: list[Parcel] = []
    orders: int = 0
    imported: bool = False
    skipped_warnings: int = 0
    encoding: EncodingSample | None = None


def read_parcels(
    data: bytes, *chosen: str, encoding: str | None = None
) -> ShipmentReport | UnreadableFile:
    """Read the first visible sheet that has both columns.

    :param chosen: The title or letter of the orders' and the tracking numbers' column.
        An empty one is recognised by its title.
    """
    report = None
    try:
        for sheet in read_sheets(BytesIO(data), encoding, is_title=_is_title):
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

    head = [list(map(_text, r.cells)) for r in islice(shown_rows(sheet), _HEAD_ROWS)]
    if not any(map(any, head)):
        return None
    titles = max(filter(any, head), key=rank)
    if not any(chosen):
        titles = next((row for row in head if _find_new_table(row, chosen)), titles)
    columns = {column_letters(at): title for at, title in enumerate(titles)}
    order_at, tracking_at = _find_positions(titles, chosen)
    order, tracking = (
        None if at is None else column_letters(at) for at in (order_at, tracking_at)
    )
    report = ShipmentReport(columns, order, tracking)
    if order_at is None or tracking_at is None or order_at == tracking_at:
        report.tracking_column = None if order else tracking
        return report
    # Without titles, the first row is a parcel too.
    start = 0 if _has_digit(titles[tracking_at]) else head.index(titles) + 1
    rows = islice(shown_rows(sheet), start, None)
    found = _read_tables(sheet, rows, titles, (order_at, tracking_at), chosen)
    report.rows = [
        replace(parcel, order=name)
        for parcel in _check_together(islice(found, SHIPMENT_ROWS_MAX + 1))
        for name in split_names(parcel.order)
    ]
    hidden = sheet.hidden_rows()
    for parcel in report.rows:
        if parcel.row in hidden and not parcel.reason:
            parcel.warning = "The row is hidden in the workbook."
    return report


def _read_tables(
    sheet: Sheet,
    rows: Iterable[ShownRow],
    titles: list[str],
    positions: tuple[int, int],
    chosen: tuple[str, ...],
) -> Iterator[Parcel]:
    """Yield the parcels, each read by the nearest row of titles above it."""
    read = _make_reader(titles, positions)
    struck_rows = cache(sheet.struck_rows)
    warning = None
    for row in rows:
        texts = list(map(_text, row.cells))
        if any(map(_is_title, texts)) and (found := _find_new_table(texts, chosen)):
            positions = found
            read = _make_reader(texts, positions)
        elif parcel := read(row.number, texts):
            if row.number in struck_rows(positions):
                parcel.reason = parcel.reason or "The row is struck out."
            parcel.warning = None if parcel.reason else warning
            if parcel.reason == _VOIDED or not row.is_continuation(positions):
                yield parcel
        elif len(distinct := set(filter(None, texts))) == 1:
            warning = _warn_of_heading(distinct.pop())


def _warn_of_heading(heading: str) -> str | None:
    """Return a warning for the rows below a heading about voided labels or returns."""
    if is_voided(heading, IN_NUMBER):
        return f"The row is below the heading “{heading}”."
    return None


def _find_positions(titles: list[str], chosen: tuple[str, ...]) -> list[int | None]:
    """Return the positions of the order and the tracking number in a row of titles."""
    return [_find_column(titles, *each) for each in zip(chosen, _TITLES, strict=True)]


def _find_new_table(row: list[str], chosen: tuple[str, ...]) -> tuple[int, int] | None:
    """Return the positions of both columns if a row has their titles."""
    order_at, tracking_at = _find_positions(row, chosen)
    if order_at is None or tracking_at is None or order_at == tracking_at:
        return None
    return None if _has_digit(row[tracking_at]) else (order_at, tracking_at)


def _make_reader(
    titles: list[str], positions: tuple[int, int]
) -> Callable[[int, list[str]], Parcel | None]:
    """Return a row parser, given the positions of the order and tracking number."""
    titles = list(map(_simplify, titles))
    patterns = {
        at: found
        for at, title in enumerate(titles)
        if (found := find_void_patterns(title))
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
        flags = _texts(row, patterns)
        if is_voided(tracking, IN_NUMBER) or any(
            map(is_voided, flags, patterns.values(), strict=False)
        ):
            parcel.reason = parcel.reason or _VOIDED
        parcel.reason = parcel.reason or explain_error(flags)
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


def _find_column(titles: list[str], choice: str, known: tuple[str, ...]) -> int | None:
    if choice in (letters := list(map(column_letters, range(len(titles))))):
        return letters.index(choice)
    simple = list(map(_simplify, titles))
    wanted = [_simplify(choice)] if choice else known
    return next((simple.index(title) for title in wanted if title in simple), None)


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
