"""Finds what Calamine ignores in Excel files, such as hidden rows and formats."""

from __future__ import annotations

import html
import io
import re
import zipfile
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Final

from cartnet.importer.rows.letters import column_letters, column_position

_ATTRIBUTE: Final = re.compile(r'(?<![\w:-])(?:\w+:)?([\w-]+)="([^"]*)"')
_HIDDEN_ROW: Final = re.compile(rb'<row (?=[^<>]*\bhidden="[1t])[^<>]*?\br="(\d{1,7})"')
_THREE_DECIMALS: Final = re.compile(r"0\.000(?![0#%])")
_STRIKE: Final = re.compile(rb'<strike(?! val="[0f])')
_STYLED_CELL: Final = re.compile(
    rb'<c (?=[^<>]*\br="([A-Z]{1,3})(\d{1,7})")(?=[^<>]*\bs="(\d+)")[^<>]*(?<!/)>'
)
_UNCALCULATED_CELL: Final = re.compile(
    rb'<c (?![^<>]*\bt="str")[^<>]*?\br="([A-Z]{1,3})(\d{1,7})"[^<>]*>'
    rb"<f\b[^<>]*(?:/>|>[^<]*</f>)(?:<v ?/>|<v></v>)?</c>"
)
"""Matches a formula without a result. One whose result is empty has the type str."""
_COMMENT_PART: Final = re.compile(r"content\.xml|xl/(comments|drawings/).*\.xml")
_COMMENT: Final = re.compile(
    r"<(comment|xdr:txBody|office:annotation|draw:text-box)[\s>].*?</\1>", re.DOTALL
)

NumberFormats = dict[tuple[int, int], str]
"""Maps a row's number and a column's position to a format such as ``0.00%``."""


def hidden_xls_rows(data: bytes) -> dict[str, frozenset[int]]:
    """Return the hidden rows of each sheet, as far as xlrd can read the file."""
    sheets = {}
    # xlrd raises all kinds of errors for odd files that Calamine can still read.
    with suppress(Exception), _open_xls(data) as book:
        for name in book.sheet_names():
            rows = book.sheet_by_name(name).rowinfo_map
            sheets[name] = frozenset(at + 1 for at in rows if rows[at].hidden)
            book.unload_sheet(name)
    return sheets


def hidden_xlsx_rows(data: bytes, sheet: str) -> frozenset[int]:
    """Return the numbers of an .xlsx sheet's hidden rows. Other files have none."""
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as parts:
            xml = _sheet_xml(parts, sheet)
    except KeyError, zipfile.BadZipFile:
        return frozenset()
    return frozenset(map(int, _HIDDEN_ROW.findall(xml)))


def xls_shows_three_decimals(data: bytes, sheet: str, column: int) -> bool:
    """Return whether a column has a number in a format such as 0.000."""
    with suppress(Exception), _open_xls(data) as book:
        styles = {
            row[column].xf_index
            for row in book.sheet_by_name(sheet).get_rows()
            if column < len(row) and isinstance(row[column].value, float)
        }
        formats = (book.format_map[book.xf_list[at].format_key] for at in styles)
        return any(_THREE_DECIMALS.search(each.format_str) for each in formats)
    return False


def xlsx_shows_three_decimals(data: bytes, sheet: str, column: int) -> bool:
    """Return whether a column has a number in a format such as 0.000."""
    with (
        suppress(KeyError, zipfile.BadZipFile),
        zipfile.ZipFile(io.BytesIO(data)) as parts,
    ):
        xml = parts.read("xl/styles.xml")
        formats = {
            each["numFmtId"]
            for each in _elements(xml, "numFmt")
            if _THREE_DECIMALS.search(each["formatCode"])
        }
        styles = _styles_with(xml, "numFmtId", formats)
        cell = rf'<c r="{column_letters(column)}\d+" s="(\d+)"(?: t="n")?>'.encode()
        cells = re.finditer(cell, _sheet_xml(parts, sheet) if styles else b"")
        return any(each[1].decode() in styles for each in cells)
    return False


def xls_number_formats(data: bytes, sheet: str, having: str = "") -> NumberFormats:
    with suppress(Exception), _open_xls(data) as book:
        codes = [book.format_map[each.format_key].format_str for each in book.xf_list]
        return {
            (number, at): codes[cell.xf_index]
            for number, row in enumerate(book.sheet_by_name(sheet).get_rows(), 1)
            for at, cell in enumerate(row)
            if isinstance(cell.value, float) and having in codes[cell.xf_index]
        }
    return {}


def xlsx_number_formats(data: bytes, sheet: str, having: str = "") -> NumberFormats:
    with (
        suppress(KeyError, zipfile.BadZipFile),
        zipfile.ZipFile(io.BytesIO(data)) as parts,
    ):
        head, _, styles = parts.read("xl/styles.xml").partition(b"cellXfs")
        by_id = {"9": "0%", "10": "0.00%"}  # These are built in.
        by_id |= {f["numFmtId"]: f["formatCode"] for f in _elements(head, "numFmt")}
        by_id = {each: code for each, code in by_id.items() if having in code}
        ids = (each.get("numFmtId", "") for each in _elements(styles, "xf"))
        codes = {b"%d" % at: by_id.get(each) for at, each in enumerate(ids)}
        xml = _sheet_xml(parts, sheet) if by_id else b""
        return {
            (int(cell[2]), column_position(cell[1].decode()) or 0): code
            for cell in _STYLED_CELL.finditer(xml)
            if (code := codes.get(cell[3]))
        }
    return {}


def uncalculated_xlsx_cells(data: bytes, sheet: str) -> dict[int, list[int]]:
    """Return, by row, the columns whose formulas were saved without a result."""
    found: dict[int, list[int]] = {}
    with (
        suppress(KeyError, zipfile.BadZipFile),
        zipfile.ZipFile(io.BytesIO(data)) as parts,
    ):
        for letters, row in _UNCALCULATED_CELL.findall(_sheet_xml(parts, sheet)):
            column = column_position(letters.decode()) or 0
            found.setdefault(int(row), []).append(column)
    return found


def read_comments(data: bytes) -> list[str]:
    """Return the texts of a whole workbook's comments and text boxes."""
    with suppress(zipfile.BadZipFile), zipfile.ZipFile(io.BytesIO(data)) as parts:
        names = filter(_COMMENT_PART.fullmatch, parts.namelist())
        xml = b"".join(map(parts.read, names)).decode(errors="replace")
        return [text_of(each[0]) for each in _COMMENT.finditer(xml)]
    with suppress(Exception), _open_xls(data) as book:
        return [n.text for sheet in book.sheets() for n in sheet.cell_note_map.values()]
    return []


def struck_xls_rows(data: bytes, sheet: str, columns: Sequence[int]) -> frozenset[int]:
    """Return the numbers of the rows with struck-out text in any of ``columns``."""
    with suppress(Exception), _open_xls(data) as book:
        fonts = [book.font_list[each.font_index] for each in book.xf_list]
        if any(font.struck_out for font in fonts):
            return frozenset(
                number
                for number, row in enumerate(book.sheet_by_name(sheet).get_rows(), 1)
                for at in columns
                if at < len(row) and fonts[row[at].xf_index].struck_out
            )
    return frozenset()


def struck_xlsx_rows(data: bytes, sheet: str, columns: Sequence[int]) -> frozenset[int]:
    """Return the numbers of the rows with struck-out text in any of ``columns``."""
    with (
        suppress(KeyError, zipfile.BadZipFile),
        zipfile.ZipFile(io.BytesIO(data)) as parts,
    ):
        xml = parts.read("xl/styles.xml")
        fonts = re.split(rb"<font\b", xml.partition(b"</fonts>")[0])[1:]
        struck = {str(at) for at, font in enumerate(fonts) if _STRIKE.search(font)}
        styles = _styles_with(xml, "fontId", struck)
        letters = "|".join(map(column_letters, columns))
        cell = rf'<c r="(?:{letters})(\d{{1,7}})" s="(\d+)"'.encode()
        cells = re.finditer(cell, _sheet_xml(parts, sheet) if styles else b"")
        return frozenset(int(each[1]) for each in cells if each[2].decode() in styles)
    return frozenset()


def _styles_with(xml: bytes, attribute: str, values: set[str]) -> set[str]:
    """Return the indexes of the cell styles whose ``attribute`` is in ``values``."""
    styles = _elements(xml.partition(b"cellXfs")[2], "xf")
    return {str(at) for at, each in enumerate(styles) if each.get(attribute) in values}


def _open_xls(data: bytes) -> Any:
    import xlrd

    return xlrd.open_workbook(
        file_contents=data,
        logfile=io.StringIO(),
        formatting_info=True,
        on_demand=True,
        ragged_rows=True,
        ignore_workbook_corruption=True,
    )


def _sheet_xml(parts: zipfile.ZipFile, sheet: str) -> bytes:
    sheets = _elements(parts.read("xl/workbook.xml"), "sheet")
    links = _elements(parts.read("xl/_rels/workbook.xml.rels"), "Relationship")
    link = {each.get("name"): each.get("id") for each in sheets}[sheet]
    target = {each.get("Id"): each["Target"] for each in links}[link]
    return parts.read(target[1:] if target.startswith("/") else f"xl/{target}")


def _elements(xml: bytes, name: str) -> list[dict[str, str]]:
    """Return the attributes of each element with the given name."""
    tags = re.findall(rf"<(?:\w+:)?{name} [^<]*", xml.decode(errors="replace"))
    return [attributes_of(tag) for tag in tags]


def text_of(xml: str) -> str:
    """Return the text of an XML fragment, without a comment's date and author."""
    return html.unescape(re.sub(r"<dc:[^<]*|<[^<>]*>", " ", xml)).strip()


def attributes_of(tag: str) -> dict[str, str]:
    """Return the attributes of an XML tag, without their namespaces."""
    return {key: html.unescape(value) for key, value in _ATTRIBUTE.findall(tag)}
