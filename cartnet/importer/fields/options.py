"""Parses the import options that select a file's sheets, rows and columns.

Both the command line and the HTTP API use this module.
"""

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions, RowRanges, SheetChoice
from cartnet.importer.rows.corrections import parse_corrections
from cartnet.importer.rows.encodings import parse_encoding
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import IMPORT_ROWS_MAX
from cartnet.importer.rows.text import quoted

IMPORT_HEADER_ROW_MAX: Final = 1_000
"""The highest row number that a user can choose for the header row."""

IMPORT_ROW_RANGES_MAX: Final = 100
"""The most rows, or ranges of rows, that a user can name to leave them out."""

_ROW_RANGE: Final = re.compile(r"([0-9]{1,9})(-([0-9]{0,9}))?")
_DASH: Final = re.compile(r" ?[-–] ?")


def with_layout(
    options: ImportOptions,
    sheets: Sequence[str],
    header_rows: Sequence[str],
    columns: Sequence[str],
    encoding: str | None,
    omit_rows: Sequence[str] = (),
    corrections: Sequence[str] = (),
) -> ImportOptions:
    """Return ``options`` with the user's choices of sheets, rows and columns added.

    ``header_rows``, ``columns`` and ``omit_rows`` each have one value for all sheets,
    or one for each sheet. An empty value leaves the choice to the import.

    :raises UnreadableFile: if an option is invalid. The message starts with the
        option's name.
    """
    rows = [_parse_row(each) for each in _per_sheet("header_row", header_rows, sheets)]
    maps = [
        parse_column_map(each) if each else {}
        for each in _per_sheet("columns", columns, sheets)
    ]
    omitted = list(map(_parse_ranges, _per_sheet("omit_rows", omit_rows, sheets)))
    options = replace(
        options,
        encoding=parse_encoding(encoding) if encoding else None,
        corrections=parse_corrections(corrections),
    )
    if not sheets:
        return replace(
            options, header_row=rows[0], columns=maps[0], omit_rows=omitted[0]
        )
    return replace(
        options,
        sheets=tuple(map(SheetChoice, sheets, rows, maps, omitted, strict=False)),
    )


def _per_sheet(name: str, values: Sequence[str], sheets: Sequence[str]) -> list[str]:
    count = max(1, len(sheets))
    if len(values) <= 1:
        return [*values, ""][:1] * count
    if len(values) != count:
        raise UnreadableFile(
            f"{name}: expected one value for all sheets, or one for each sheet that is"
            f" named, not {len(values)} values for {len(sheets)} sheets"
        )
    return list(values)


def _parse_row(text: str) -> int | None:
    if not text:
        return None
    if not (
        text.isascii() and text.isdigit() and int(text[:9]) <= IMPORT_HEADER_ROW_MAX
    ):
        raise UnreadableFile(
            f"header_row: expected a number from 1 to {IMPORT_HEADER_ROW_MAX}, or 0 for"
            f" none, not {quoted(text)}"
        )
    return int(text[:9])


def _parse_ranges(text: str) -> RowRanges:
    """Parse row ranges such as ``14,20-30,500-``. ``500-`` means from row 500 on."""
    parts = re.findall("[^ ,;]+", _DASH.sub("-", text))
    if len(parts) > IMPORT_ROW_RANGES_MAX:
        raise UnreadableFile(
            f"omit_rows: expected at most {IMPORT_ROW_RANGES_MAX} rows or ranges, not"
            f" {len(parts)}"
        )
    return tuple(map(_parse_range, parts))


def _parse_range(text: str) -> tuple[int, int]:
    if found := _ROW_RANGE.fullmatch(text):
        first = int(found[1])
        last = int(found[3] or IMPORT_ROWS_MAX) if found[2] else first
        if 1 <= first <= last:
            return first, last
    raise UnreadableFile(
        "omit_rows: expected row numbers and ranges such as 14,20-30,500-, not"
        f" {quoted(text)}"
    )
