"""Finds hidden rows, struck-out cells and number formats, which Calamine ignores."""

from __future__ import annotations

import html
import io
import re
import zipfile
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Final

from cartnet.importer.rows.letters import column_letters

_ATTRIBUTE: Final = re.compile(r'(?<![\w:-])(?:\w+:)?([\w-]+)="([^"]*)"')
_HIDDEN_ROW: Final = re.compile(rb'<row (?=[^<>]*\bhidden="[1t])[^<>]*?\br="(\d{1,7})"')
_THREE_DECIMALS: Final = re.compile(r"0\.000(?![0#%])")
_STRIKE: Final = re.compile(rb'<strike(?! val="[0f])')
_ODS_TAG: Final = re.compile(rb"<table:table(-row)?(?=[\s/>])[^<]*")


def hidden_ods_rows(data: bytes) -> dict[str, list[range]]:
    """Return the hidden rows of each sheet of an .ods file. Other files have none."""
    try:
        with zipfile.ZipFile(io.BytesIO(data)) as parts:
            xml = parts.read("content.xml")
    except (KeyError, zipfile.BadZipFile):
        return {}
    sheets: dict[str, list[range]] = {}
    hidden: list[range] = []
    number = 1
    for tag in _ODS_TAG.finditer(xml):
        attributes = _attributes(tag[0].decode(errors="replace"))
        if not tag[1]:
            hidden, number = sheets.setdefault(attributes.get("name", ""), []), 1
            continue
        repeats = attributes.get("number-rows-repeated", "")[:9]
        end = number + (int(repeats) if repeats.isdecimal() else 1)
        if attributes.get("visibility") in ("collapse", "filter"):
            hidden.append(range(number, end))
        number = end
    return sheets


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
    except (KeyError, zipfile.BadZipFile):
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
    return [_attributes(tag) for tag in tags]


def _attributes(tag: str) -> dict[str, str]:
    return {key: html.unescape(value) for key, value in _ATTRIBUTE.findall(tag)}
