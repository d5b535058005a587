"""Builds and reads CSV files and workbooks for the import tests."""

import csv
import io
import sqlite3
import weakref
import zipfile
from collections.abc import Mapping, Sequence
from datetime import date
from decimal import Decimal
from html import escape

import msgspec

from cartnet.base.currencies import Currency
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.plan.import_plan import ImportPlan
from cartnet.importer.products.item_table import InvalidItem
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.importer.writer import CsvExport
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItem, DescribedItems

Cells = Sequence[Sequence[str | Decimal]]

TODAY = date(2030, 6, 15)

_MAIN = "application/vnd.openxmlformats-officedocument.spreadsheetml"
_OFFICE = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
_PACKAGE = "http://schemas.openxmlformats.org/package/2006"
_SHEET = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
_ODF = "urn:oasis:names:tc:opendocument:xmlns"


def items(data: bytes | str, options: ImportOptions | None = None) -> list[StagedItem]:
    """Read a file, assert that it has no errors, and return its items."""
    parsed = parse(data, options)
    assert not parsed.errors.count, parsed.errors.first
    return list(by_row(parsed).values())


def by_row(parsed: ParsedFile) -> dict[int, StagedItem]:
    found = sorted(parsed.table.items())
    return {row: item for row, item in found if not isinstance(item, InvalidItem)}


def read(
    data: bytes | str,
    options: ImportOptions | None = None,
    decimals: int = 2,
    currency: str | None = None,
) -> ImportPlan:
    """Return a plan that has read a file."""
    file = io.BytesIO(data.encode() if isinstance(data, str) else data)
    scratch = sqlite3.connect(":memory:", check_same_thread=False)
    plan = ImportPlan(
        file, options or ImportOptions(), Currency(currency, decimals), TODAY, scratch
    )
    try:
        while plan.read() is not None:
            pass
    except BaseException:
        scratch.close()
        raise
    weakref.finalize(plan.parsed, scratch.close)
    return plan


def parse(
    data: bytes | str,
    options: ImportOptions | None = None,
    decimals: int = 2,
    currency: str | None = None,
) -> ParsedFile:
    return read(data, options, decimals, currency).parsed


def compare(plan: ImportPlan, known: Sequence[DescribedItem] = ()) -> ImportPlan:
    """Compare a plan's file with a small catalogue, which it is to replace."""
    plan.begin_comparison(replace=True, dry_run=False)
    page = msgspec.json.encode(DescribedItems(tuple(known), None))
    query = plan.compare_page(page)
    while query is not None:
        query = plan.compare_rest() if query.is_past_end else plan.compare_page(page)
    return plan


def changes(
    data: bytes | str,
    known: Sequence[DescribedItem] = (),
    decimals: int = 2,
    currency: str | None = None,
    options: ImportOptions | None = None,
) -> list[StagedItem]:
    """Return the items that an import would upload, sorted by id."""
    plan = compare(read(data, options, decimals, currency), known)
    assert plan.report("").errors == ()
    plan.begin_parts(for_job=True)
    decode = msgspec.json.Decoder(list[StagedItem]).decode
    return [item for part in plan.next_parts(100) for item in decode(part.items)]


def export_csv(
    known: Sequence[DescribedItem], decimals: int, *separators: str
) -> bytes:
    return CsvExport(decimals, *separators).format(DescribedItems(tuple(known), None))


def csv_text(rows: Cells, separator: str = ",") -> str:
    text = io.StringIO()
    csv.writer(text, delimiter=separator).writerows(rows)
    return text.getvalue()


def excel(rows: Cells, *, above: int = 0, sheets: int = 1, more: str = "") -> bytes:
    """Build an Excel workbook whose last sheet contains ``rows``.

    :param above: the number of empty rows before them.
    :param more: raw XML to append to the sheet.
    """
    notes = {f"S{n}": _sheet_xml([["Notes"]]) for n in range(1, sheets)}
    return _excel({**notes, f"S{sheets}": _sheet_xml(rows, above, more)})


def workbook(
    sheets: Mapping[str, Sequence[Sequence[object]]],
    hidden: Sequence[str] = (),
    merged: Sequence[str] = (),
) -> bytes:
    """Build an Excel workbook with named sheets.

    :param hidden: the names of the hidden sheets.
    :param merged: the ranges of merged cells in every sheet, such as ``A2:A3``.
    """
    ranges = "".join(f'<mergeCell ref="{each}"/>' for each in merged)
    tail = f"<mergeCells>{ranges}</mergeCells>" if merged else ""
    contents = {name: _sheet_xml(rows) + tail for name, rows in sheets.items()}
    return _excel(contents, hidden)


def _sheet_xml(rows: Sequence[Sequence[object]], above: int = 0, more: str = "") -> str:
    lines = []
    for number, row in enumerate(rows, above + 1):
        cells = "".join(
            f'<c r="{chr(65 + at)}{number}" t="inlineStr">'
            f"<is><t>{escape(cell)}</t></is></c>"
            if isinstance(cell, str)
            else f'<c r="{chr(65 + at)}{number}"><v>{cell}</v></c>'
            for at, cell in enumerate(row)
            if cell is not None
        )
        lines.append(f'<row r="{number}">{cells}</row>')
    return f"<sheetData>{''.join(lines)}{more}</sheetData>"


def _excel(sheets: Mapping[str, str], hidden: Sequence[str] = ()) -> bytes:
    numbers = range(1, len(sheets) + 1)
    parts = {
        "[Content_Types].xml": f'<Types xmlns="{_PACKAGE}/content-types">'
        '<Default Extension="rels"'
        ' ContentType="application/vnd.openxmlformats-package.relationships+xml"/>'
        f'<Override PartName="/xl/workbook.xml" ContentType="{_MAIN}.sheet.main+xml"/>'
        + "".join(
            f'<Override PartName="/xl/worksheets/sheet{n}.xml"'
            f' ContentType="{_MAIN}.worksheet+xml"/>'
            for n in numbers
        )
        + "</Types>",
        "_rels/.rels": f'<Relationships xmlns="{_PACKAGE}/relationships">'
        f'<Relationship Id="r1" Type="{_OFFICE}/officeDocument"'
        ' Target="xl/workbook.xml"/></Relationships>',
        "xl/workbook.xml": f'<workbook xmlns="{_SHEET}" xmlns:r="{_OFFICE}"><sheets>'
        + "".join(
            f'<sheet name="{escape(name)}" sheetId="{n}" r:id="r{n}"'
            f' state="{"hidden" if name in hidden else "visible"}"/>'
            for n, name in enumerate(sheets, 1)
        )
        + "</sheets></workbook>",
        "xl/_rels/workbook.xml.rels": "<Relationships"
        f' xmlns="{_PACKAGE}/relationships">'
        + "".join(
            f'<Relationship Id="r{n}" Type="{_OFFICE}/worksheet"'
            f' Target="worksheets/sheet{n}.xml"/>'
            for n in numbers
        )
        + "</Relationships>",
    }
    for n, content in enumerate(sheets.values(), 1):
        parts[f"xl/worksheets/sheet{n}.xml"] = (
            f'<worksheet xmlns="{_SHEET}">{content}</worksheet>'
        )
    return _zipped(parts)


def libreoffice(rows: Cells, *, more: str = "") -> bytes:
    """Build a LibreOffice workbook that contains ``rows`` and the raw XML ``more``."""
    lines = "".join(
        "<table:table-row>"
        + "".join(
            f'<table:table-cell office:value-type="float" office:value="{cell}"/>'
            if isinstance(cell, Decimal)
            else '<table:table-cell office:value-type="string">'
            f"<text:p>{escape(cell)}</text:p></table:table-cell>"
            for cell in row
        )
        + "</table:table-row>"
        for row in rows
    )
    names = "".join(
        f' xmlns:{name}="{_ODF}:{name}:1.0"'
        for name in ("office", "table", "text", "manifest")
    )
    kind = "application/vnd.oasis.opendocument.spreadsheet"
    return _zipped(
        {
            "mimetype": kind,
            "META-INF/manifest.xml": f"<manifest:manifest{names}>"
            '<manifest:file-entry manifest:full-path="/"'
            f' manifest:media-type="{kind}"/>'
            "</manifest:manifest>",
            "content.xml": f"<office:document-content{names}><office:body>"
            f'<office:spreadsheet><table:table table:name="S1">{lines}{more}'
            "</table:table></office:spreadsheet></office:body></office:document-content>",
        }
    )


def _zipped(parts: dict[str, str]) -> bytes:
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, part in parts.items():
            archive.writestr(
                name, f'<?xml version="1.0"?>{part}' if "<" in part else part
            )
    return data.getvalue()
