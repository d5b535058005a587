"""Saves sheets with formats, merged cells and hidden rows as .xlsx, .ods or CSV."""

import io
import zipfile
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from html import escape

from tests.importer.files import csv_text, libreoffice, workbook

_FORMATS = {
    "": "General",
    "%": "0.0%",
    "€": r"#,##0.00\ [$€-407];[Red]\-#,##0.00\ [$€-407]",
    "$": '_("$"* #,##0.00_)',
    "items": '0 "items"',
    "x": '0"x"',
    "€ or more": '"ab "0" €"',
    "order": '"Order "0',
    "date": "d/m/yy",
    "voucher": '"GV-"0000',
    "signed": '[Blue]"+"0;-0;0',
    "+": '0" +"',
}


@dataclass(frozen=True)
class Cell:
    """A cell. The value ``#N/A`` is an error, and 10 with the unit % is stored as 0.1.

    The cells that a merged cell covers must be empty.
    """

    value: str | int | Decimal | date = ""
    unit: str = ""
    height: int = 1
    width: int = 1
    is_struck: bool = False
    comment: str = ""

    @property
    def shown(self):
        if self.unit == "voucher":
            return f"GV-{self.value:04}"
        if self.unit == "signed":
            return f"{self.value:+}"
        return f"{self.value} {self.unit}".strip()

    @property
    def stored(self):
        return Decimal(self.value) / (100 if self.unit == "%" else 1)


@dataclass
class Page:
    """A sheet, whose rows have cells or just their values."""

    rows: list[list]
    name: str = "Sheet1"
    hidden_rows: set[int] = field(default_factory=set)

    def numbered(self):
        for number, row in enumerate(self.rows, 1):
            yield number, [c if isinstance(c, Cell) else Cell(c) for c in row]


def as_csv(page):
    rows = [[cell.shown for cell in row] for _, row in page.numbered()]
    return csv_text(rows, ";").encode()


def as_xlsx(*pages):
    formats = list(enumerate(_FORMATS.values(), 164))
    parts = {
        "xl/styles.xml": "<styleSheet><numFmts>"
        + "".join(
            f'<numFmt numFmtId="{n}" formatCode="{escape(f)}"/>' for n, f in formats
        )
        + "</numFmts><fonts><font/><font><strike/></font></fonts><cellXfs>"
        + "".join(
            f'<xf numFmtId="{n}" fontId="{f}"/>' for n, _ in formats for f in "01"
        )
        + "</cellXfs></styleSheet>"
    }
    for n, page in enumerate(pages, 1):
        rows = merged = comments = ""
        for number, row in page.numbered():
            rows += f'<row r="{number}" hidden="{int(number in page.hidden_rows)}">'
            for at, cell in enumerate(row):
                name = f"{chr(65 + at)}{number}"
                rows += _xlsx_cell(name, cell) if cell.value != "" else ""
                if cell.height * cell.width > 1:
                    last = f"{chr(64 + at + cell.width)}{number + cell.height - 1}"
                    merged += f'<mergeCell ref="{name}:{last}"/>'
                if cell.comment:
                    comments += f'<comment ref="{name}"><t>{cell.comment}</t></comment>'
            rows += "</row>"
        parts[f"xl/comments{n}.xml"] = f"<comments>{comments}</comments>"
        parts[f"xl/worksheets/sheet{n}.xml"] = (
            f"<worksheet><sheetData>{rows}</sheetData>"
            f"<mergeCells>{merged}</mergeCells></worksheet>"
        )
    return with_parts(workbook({page.name: [] for page in pages}), parts)


def _xlsx_cell(name, cell):
    unit = "date" if isinstance(cell.value, date) else cell.unit
    start = f'<c r="{name}" s="{2 * list(_FORMATS).index(unit) + cell.is_struck}"'
    if cell.value == "#N/A":
        return f'{start} t="e"><v>#N/A</v></c>'
    if cell.value == '=""':
        return f'{start} t="str"><f>""</f><v></v></c>'
    if str(cell.value).startswith("="):  # Libraries save a formula without its result.
        return f"{start}><f>{cell.value[1:]}</f><v></v></c>"
    if isinstance(cell.value, str):
        return f'{start} t="inlineStr"><is><t>{escape(cell.value)}</t></is></c>'
    number = (cell.value - date(1899, 12, 30)).days if unit == "date" else cell.stored
    return f"{start}><v>{number}</v></c>"


def as_ods(*pages):
    tables = ""
    for page in pages:
        tables += f'<table:table table:name="{page.name}">'
        for number, row in page.numbered():
            state = "collapse" if number in page.hidden_rows else "visible"
            tables += f'<table:table-row table:visibility="{state}">'
            tables += "".join(map(_ods_cell, row or [Cell()])) + "</table:table-row>"
        tables += "</table:table>"
    content = (
        '<office:document-content><office:automatic-styles><style:style style:name="s">'
        '<style:text-properties style:text-line-through-style="solid"/></style:style>'
        "</office:automatic-styles><office:body><office:spreadsheet>"
        f"{tables}</office:spreadsheet></office:body></office:document-content>"
    )
    return with_parts(libreoffice([]), {"content.xml": content})


def _ods_cell(cell):
    if cell.value == "":
        return "<table:table-cell/>"
    if cell.value == "#N/A":
        value = '"string" office:string-value="" calcext:value-type="error"'
    elif isinstance(cell.value, str):
        value = '"string"'
    elif isinstance(cell.value, date):
        value = f'"date" office:date-value="{cell.value}"'
    else:
        kind = {"%": "percentage", "€": "currency"}.get(cell.unit, "float")
        value = f'"{kind}" office:value="{cell.stored}"'
    comment = f"<office:annotation><text:p>{cell.comment}</text:p></office:annotation>"
    return (
        f'<table:table-cell table:style-name="{"s" if cell.is_struck else "Default"}"'
        f' office:value-type={value} table:number-rows-spanned="{cell.height}"'
        f' table:number-columns-spanned="{cell.width}">{cell.comment and comment}'
        f"<text:p>{escape(cell.shown)}</text:p></table:table-cell>"
    )


def with_parts(data, parts):
    result = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(data)) as old, zipfile.ZipFile(result, "w") as new:
        for name, part in ({n: old.read(n) for n in old.namelist()} | parts).items():
            new.writestr(name, part)
    return result.getvalue()


def rewritten(data, rewrite):
    """Return a workbook with a function applied to the text of each XML part."""
    with zipfile.ZipFile(io.BytesIO(data)) as parts:
        names = (name for name in parts.namelist() if name.endswith(".xml"))
        return with_parts(data, {n: rewrite(parts.read(n).decode()) for n in names})
