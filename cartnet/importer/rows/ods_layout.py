"""Finds what Calamine ignores in an .ods file, such as hidden rows and merged cells."""

from __future__ import annotations

import io
import re
import zipfile
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, pairwise
from typing import Final

from cartnet.importer.rows.appearance import NumberFormats, attributes_of, text_of

_TABLE: Final = re.compile(rb"<table:table(?=[\s/>])[^<]*")
_ROW: Final = re.compile(rb"<table:table-row(?=[\s/>])")
_COLUMN: Final = re.compile(rb"<table:table-column\s")
_CELL: Final = re.compile(r"<table:(?:covered-)?table-cell(?=[\s/>])")
_COMMENT: Final = re.compile(r"<office:annotation[\s>].*?</office:annotation>", re.S)
_EXPONENT_OR_QUOTE: Final = re.compile(r'(?<=\d)E[-+]\d|"')
_STRIKE: Final = re.compile(r'text-line-through-style="(?!none)')


class OdsLayout:
    """The layout of the sheets in an .ods file. For other files, it finds nothing."""

    def __init__(self, data: bytes, rows_max: int) -> None:
        self._xml = _read_content(data)
        self._spans = _find_sheets(self._xml)
        self._struck_styles = _find_struck_styles(self._xml)
        self._rows_max = rows_max

    def hidden_rows(self, sheet: str) -> Iterator[int]:
        for rows, xml in self._rows(sheet):
            if _tag_attributes(xml).get("visibility") in ("collapse", "filter"):
                yield from rows

    def merged_ranges(self, sheet: str) -> Iterator[tuple[tuple[int, int], ...]]:
        """Yield the first and last cell of each range, as Calamine does for .xlsx."""
        for rows, columns, xml in self._cells(sheet, "-spanned="):
            height, width = _count(xml, "rows-spanned"), _count(xml, "columns-spanned")
            top, left = rows.start - 1, columns.start
            if height * width > 1:
                yield (top, left), (top + height - 1, left + width - 1)

    def number_formats(self, sheet: str, having: str = "") -> NumberFormats:
        """Return each number's Excel format: ``0%``, or its quoted visible text."""
        formats: NumberFormats = {}
        for rows, columns, xml in self._cells(sheet, having or ":value="):
            if "value" in (attributes := _tag_attributes(xml)):
                shown = _EXPONENT_OR_QUOTE.sub("", text_of(xml.partition(">")[2]))
                code = f'"{shown or attributes.get("currency", "")}"'
                code = "0%" if attributes.get("value-type") == "percentage" else code
                formats |= {(row, at): code for row in rows for at in columns}
        return formats

    def struck_rows(self, sheet: str, positions: Sequence[int]) -> Iterator[int]:
        if not self._struck_styles:
            return
        columns = _runs(self._split(sheet, _COLUMN), "columns", 0)
        defaults = {
            at: _tag_attributes(xml).get("default-cell-style-name", "")
            for run, xml in columns
            for at in positions
            if at in run
        }
        for rows, run, xml in self._cells(sheet, "<text:p"):
            for at in (at for at in positions if at in run and "<text:p" in xml):
                style = _tag_attributes(xml).get("style-name", defaults.get(at, ""))
                spans = re.findall(r'text:style-name="([^"]*)"', xml)
                if self._struck_styles.intersection([style, *spans]):
                    yield from rows

    def _split(self, sheet: str, tag: re.Pattern[bytes]) -> Iterator[str]:
        """Yield the XML from each occurrence of a tag in a sheet up to the next."""
        first, last = self._spans.get(sheet, (0, 0))
        starts = (each.start() for each in tag.finditer(self._xml, first, last))
        for start, end in pairwise(chain(starts, [last])):
            yield self._xml[start:end].decode(errors="replace")

    def _rows(self, sheet: str) -> Iterator[tuple[range, str]]:
        for rows, xml in _runs(self._split(sheet, _ROW), "rows", 1):
            yield range(rows.start, min(rows.stop, self._rows_max + 1)), xml

    def _cells(self, sheet: str, marker: str) -> Iterator[tuple[range, range, str]]:
        """Yield the rows, columns and XML of the cells in rows that have a marker."""
        for rows, row in self._rows(sheet):
            if marker in row:
                cells = _CELL.split(_COMMENT.sub("", row))[1:]
                for columns, xml in _runs(cells, "columns", 0):
                    yield rows, columns, xml


def _read_content(data: bytes) -> bytes:
    """Return the XML of a file's sheets, or nothing if it is not an .ods file."""
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as parts:
            return parts.read("content.xml")
    except KeyError, zipfile.BadZipFile:
        return b""


def _find_sheets(xml: bytes) -> dict[str | None, tuple[int, int]]:
    """Return the offsets at which each sheet starts and ends, by the sheet's name."""
    tags = list(_TABLE.finditer(xml))
    names = [
        _tag_attributes(tag[0].decode(errors="replace")).get("name") for tag in tags
    ]
    offsets = [*(tag.start() for tag in tags), len(xml)]
    return dict(zip(names, pairwise(offsets), strict=True))


def _find_struck_styles(xml: bytes) -> set[str | None]:
    """Return the names of the styles that strike text through."""
    first_sheet = _TABLE.search(xml)
    head = xml[: first_sheet.start()] if first_sheet else xml
    styles = head.decode(errors="replace").split("<style:style ")[1:]
    return {
        _tag_attributes(each).get("name") for each in styles if _STRIKE.search(each)
    }


def _runs(
    elements: Iterable[str], kind: str, start: int
) -> Iterator[tuple[range, str]]:
    """Yield each element with the rows or columns over which it is repeated."""
    for xml in elements:
        end = start + _count(xml, f"{kind}-repeated")
        yield range(start, end), xml
        start = end


def _count(xml: str, name: str) -> int:
    found = re.match(rf'[^>]*number-{name}="([0-9]{{1,9}})', xml)
    return int(found[1]) if found else 1


def _tag_attributes(xml: str) -> dict[str, str]:
    """Return the attributes of a fragment's first tag, whose name may be cut off."""
    return attributes_of(xml.removeprefix("<").partition("<")[0])
