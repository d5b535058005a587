"""Reads cells as a spreadsheet shows them: merged over rows, and with their units."""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from decimal import Decimal
from typing import Final, NamedTuple

from cartnet.importer.rows.corrections import CorrectedText
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Cell, Row, Sheet
from cartnet.importer.rows.workbooks import NO_RESULT, MergedCells

_ERROR_NAMES: Final = (
    "NULL|REF|VALUE|NAME|NUM|SPILL|CALC|FIELD|BLOCKED|CONNECT|BUSY|UNKNOWN|ERROR"
    "|WERT|BEZUG|ZAHL|KALK|VALEUR|NOM|NOMBRE|NUL|VALORE?|NOME|RIF|WAARDE|NAAM|VERW"
    "|GETAL|LEEG|ARG|ADR|NAZWA|LICZBA|DIV/0|DEEL/0|DZIEL/0"
    r"|(?=\S*[^\0-\x7f])\S+"  # Other languages, as in #¡VALOR!
)
_ERROR: Final = re.compile(
    rf"#(N/?[ABDV]|({_ERROR_NAMES})[!?]|##+)|(Err|Fehler):5\d\d|{NO_RESULT}"
)
_FORMAT_PART: Final = re.compile(
    r'"([^"]*)"|\\(.)|\[\$([^]-]*)[^]]*\]|\[[^]]*\]|[_*].|(?i:general|e[-+])|;.*|(.)'
)
"""Matches a part of a number format. Its groups hold the text that is displayed."""

_LEADING_PLUS: Final = re.compile(r'(?:\[[^]]*\]|["\\ ])*\+')
_THOUSANDS: Final = re.compile(r"(?<=\d)(?=(?:\d{3})+$)")


class FormattedNumber(Decimal):
    """A number with a format such as ``0.00%`` or ``0 "items"``."""

    number_format: str


class ShownRow(NamedTuple):
    """A row of a sheet.

    :ivar own: its cells without the values of merged cells that begin elsewhere.
    :ivar cells: its cells with those values.
    """

    number: int
    own: Row
    cells: Row

    def is_continuation(self, columns: Iterable[int]) -> bool:
        """Return whether the row shares merged cells, and adds nothing in ``columns``.

        Such a row only has more room for the names or notes of the record above it.
        """
        own = (self.own[at] for at in columns if at < len(self.own))
        return self.own != self.cells and all(cell == "" for cell in own)


def explain_error(texts: Iterable[str]) -> str | None:
    """Return a message for the owner if a text is a formula's error, such as #N/A."""
    error = next(filter(_ERROR.fullmatch, texts), None)
    if error == NO_RESULT:
        return "A formula has no result. Open the workbook, and save it again."
    return error and f"A cell shows the error {error}. Correct its formula."


def shown_rows(
    sheet: Sheet, covered: Callable[[range], Sequence[int]] = lambda each: each[:1]
) -> Iterator[ShownRow]:
    """Yield a sheet's rows with their errors, number formats and merged cells.

    :param covered: selects the columns of a merged cell that get its value.
    :raises UnreadableFile: if the sheet's layout is unknown.
    """
    if not sheet.layout().is_known:
        raise UnreadableFile(
            "the workbook does not reveal which rows are hidden or struck out: save it"
            " as .xlsx"
        )
    formats = sheet.number_formats("")

    def add_format(cell: Cell, number_format: str | None) -> Cell:
        if isinstance(cell, Decimal) and number_format:
            cell = FormattedNumber(cell)
            cell.number_format = number_format
        return cell

    rows = sheet.rows(with_errors=True)
    if formats:
        rows = (
            (n, [add_format(cell, formats.get((n, at))) for at, cell in enumerate(row)])
            for n, row in rows
        )
    return fill_merged_cells(
        rows, sheet.merged_cells(), covered, lambda row: any(c != "" for c in row)
    )


def fill_merged_cells(
    rows: Iterable[tuple[int, Row]],
    merged: MergedCells,
    covered: Callable[[range], Sequence[int]],
    is_record: Callable[[Row], bool],
) -> Iterator[ShownRow]:
    """Yield the rows, with each merged cell's value copied to the cells it covers.

    :param covered: selects the columns of a merged cell that get its value.
    :param is_record: tells by its own cells whether a row takes values from above.
    """
    # By column, the value of the latest merged cell and the number of its last row.
    spanning: dict[int, tuple[Cell, int]] = {}
    for number, own_cells in rows:
        cells = own_cells
        if spanning and is_record(cells):
            cells = list(cells)
            for at, (value, last) in spanning.items():
                if number <= last and not isinstance(cells[at], CorrectedText):
                    cells[at] = value
        for columns, last in merged.get(number, ()):
            if columns.start >= len(cells):
                continue
            value = cells[columns.start]
            positions = [at for at in covered(columns) if at < len(cells)]
            if len(positions) > 1:
                cells = [value if at in positions else c for at, c in enumerate(cells)]
            if last > number:
                spanning |= dict.fromkeys(positions, (value, last))
        yield ShownRow(number, own_cells, cells)


def with_unit(cell: Cell, find_unit: Callable[[str], str | None]) -> Cell:
    """Return a number as text, such as ``10%`` or ``5 €``, if its format has a unit.

    :param find_unit: picks the unit from the words of a format that has no % sign.
    """
    if not isinstance(cell, FormattedNumber):
        return cell
    parts = _FORMAT_PART.findall(cell.number_format)
    if any(part[-1] == "%" for part in parts):  # In quotes, it does not scale.
        return f"{(cell * 100).normalize():f}%"
    shown = "".join(map("".join, parts))
    words = re.sub(r"[\d\s#?@.,'\u2019()/+-]+", " ", shown).strip()
    unit = "%" if "%" in words else find_unit(words)
    return f"{cell:f} {unit}" if unit else cell


def with_plus_signs(
    sheet: Sheet, rows: Iterable[tuple[int, Row]], columns: Sequence[int]
) -> Iterator[tuple[int, Row]]:
    """Yield rows in which a number in ``columns`` keeps its displayed plus sign."""
    formats = sheet.number_formats("+") if columns else {}

    def add_sign(cell: Cell, number: int, at: int) -> Cell:
        is_signed = at in columns and _LEADING_PLUS.match(formats.get((number, at), ""))
        if is_signed and isinstance(cell, Decimal) and cell > 0 and cell == int(cell):
            return f"+{int(cell)}"
        return cell

    for number, row in rows:
        signed = (add_sign(cell, number, at) for at, cell in enumerate(row))
        yield number, list(signed) if formats else row


def as_shown_code(cell: Cell) -> Cell:
    """Return a whole number with its format's letters and zeros, as in ``GV-0042``.

    A format that only adds decimals or a fraction, or separates thousands, is ignored.
    """
    if not isinstance(cell, FormattedNumber) or "?/" in cell.number_format:
        return cell
    if not (whole := re.fullmatch(r"(\d+)(\.0*)?", f"{cell:f}")):
        return cell
    number_format = re.sub(r"General$", "#", cell.number_format)
    shown = _fill_in_digits(number_format, whole[1])
    is_plain_number = re.fullmatch(r"[\d\s.,'\u2019]*", shown) and not shown.isdigit()
    has_all_digits = whole[1] in re.sub(r"\D", "", shown)
    return shown if has_all_digits and not is_plain_number else cell


def _fill_in_digits(number_format: str, digits: str) -> str:
    """Put a whole number into a format's placeholders. The first takes any surplus."""
    parts = _FORMAT_PART.findall(number_format)
    symbols = [part[-1] for part in parts]  # These are empty for quoted text.
    # Without a digit, only the placeholder 0 shows anything.
    texts = [
        "" if part[-1] in (",", "#", "?", "@") else "".join(part) for part in parts
    ]
    whole = symbols[: symbols.index(".")] if "." in symbols else symbols
    places = [at for at, symbol in enumerate(whole) if symbol in ("0", "#", "?", "@")]
    if "," in symbols:
        digits = _THOUSANDS.sub(",", digits.zfill(whole.count("0")))
    left = re.findall(r"\d,?", digits)  # A comma stays with the digit before it.
    for at in reversed(places):
        count = len(left) if at == places[0] else 1
        texts[at], left = "".join(left[-count:]) or texts[at], left[:-count]
    return "".join(texts).strip()
