"""Hidden rows, struck-out text and formats are found however the XML is written."""

import io
import re
import zipfile
from pathlib import Path

import pytest

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import read_sheets
from cartnet.importer.rows.workbooks import NO_RESULT
from cartnet.importer.uploads import discount_plan, review_plan, shipment_rows
from cartnet.shop.settings.model import Settings
from tests.importer.files import excel, libreoffice
from tests.importer.uploads.layouts import (
    Cell,
    Page,
    as_ods,
    as_xlsx,
    rewritten,
    with_parts,
)

CODES = Page(
    [
        ["Code", "Discount"],
        ["TEN", Cell(10, "%", comment="Ask &amp;lt;Ann")],
        ["HIDDEN", Cell(50, "€")],
        [Cell("STRUCK", is_struck=True), Cell(20, "€")],
        ["FIVE", Cell(5, "€")],
    ],
    hidden_rows={3},
)


def with_prefixes(xml):
    """ClosedXML and Microsoft's SDK write their tags so."""
    return re.sub(r"<(/?)(?=\w+[ />])", r"<\1x:", xml).replace("xmlns=", "xmlns:x=")


def with_reversed_attributes(xml):
    def reverse(tag):
        attributes = re.findall(r' [\w:]+="[^"]*"', tag[2])
        return tag[1] + "".join(reversed(attributes))

    return re.sub(r'(<[\w:]+)((?: [\w:]+="[^"]*")+)', reverse, xml)


REWRITES = {
    "unchanged": str,
    "prefixes": with_prefixes,
    "reversed attributes": with_reversed_attributes,
    "single quotes": lambda xml: xml.replace('"', "'"),
    "line breaks": lambda xml: re.sub(r' (?=[\w:]+=")', "\n", xml),
    "no references": lambda xml: re.sub(r' r="\w+"', "", xml),
    "no row numbers": lambda xml: re.sub(r' r="\d+"', "", xml),
    "words for flags": lambda xml: xml.replace('hidden="1"', 'hidden="true"'),
    "XML comments": lambda xml: xml.replace(
        "<row ", '<!--<row r="2" hidden="1">--><row '
    ),
    "control characters": lambda xml: xml.replace("STRUCK", "STRUCK\x0b&#11;&#x1F;"),
    "other prefixes": lambda xml: re.sub(r"\b(text|style):", r"my\1:", xml),
    "padding": lambda xml: f"\n{xml}\0\0",
}


def only_sheet(data):
    (sheet,) = read_sheets(io.BytesIO(data))
    return sheet


def replaced(data, old, new):
    return rewritten(data, lambda xml: xml.replace(old, new))


def plan_codes(data):
    return discount_plan.plan_upload(
        data, Settings(currency="EUR"), set(), 0, True, None
    )


@pytest.mark.parametrize("save", [as_xlsx, as_ods])
@pytest.mark.parametrize("rewrite", REWRITES)
def test_hidden_and_struck_codes_are_not_stored(save, rewrite):
    data = rewritten(save(CODES), REWRITES[rewrite])

    found = [(d.code, d.percent, d.amount) for d in plan_codes(data).discounts]

    assert found == [("TEN", "10", None), ("FIVE", None, 500)]
    assert only_sheet(data).comments() == ["Ask &lt;Ann"]


@pytest.mark.parametrize("save", [as_xlsx, as_ods])
def test_malformed_xml_is_not_taken_for_a_sheet_without_hidden_rows(save):
    data = rewritten(save(CODES), lambda xml: xml + "<" * ("HIDDEN" in xml))

    with pytest.raises(UnreadableFile, match="damaged"):
        only_sheet(data).hidden_rows()


def test_parts_are_found_by_their_links():
    moved = io.BytesIO()
    with (
        zipfile.ZipFile(io.BytesIO(as_xlsx(CODES))) as old,
        zipfile.ZipFile(moved, "w") as new,
    ):
        for name in old.namelist():
            part = old.read(name).replace(b"xl/", b"/Book/")
            new.writestr(name.replace("xl/", "Book/"), part)

    sheet = only_sheet(moved.getvalue())

    assert (sheet.hidden_rows(), sheet.struck_rows([0])) == ({3}, {4})


def test_entities_are_rejected():
    data = replaced(
        as_xlsx(CODES), "<worksheet", '<!DOCTYPE a [<!ENTITY b "c">]><worksheet'
    )

    with pytest.raises(UnreadableFile, match="must not declare entities"):
        only_sheet(data)


def test_stray_cell_is_found_behind_a_prefix():
    far = '<row r="1000000"><c r="XFD1000000"><v>1</v></c></row>'

    with pytest.raises(UnreadableFile, match="spans 1000000 rows and 16384 columns"):
        only_sheet(rewritten(excel([["a"]], more=far), with_prefixes))


@pytest.mark.parametrize(
    ("old", "new", "struck"),
    [
        ("<strike/>", '<strike val="0"/>', set()),
        ("<strike/>", '<strike val="true"/>', {4}),
        ("<cellXfs>", '<cellStyleXfs><xf fontId="1"/></cellStyleXfs><cellXfs>', {4}),
        ("<fonts>", "<dxfs><dxf><font><strike/></font></dxf></dxfs><fonts>", {4}),
    ],
)
def test_only_the_fonts_of_cells_strike_them_out(old, new, struck):
    assert only_sheet(replaced(as_xlsx(CODES), old, new)).struck_rows([0]) == struck


@pytest.mark.parametrize(
    ("properties", "struck"),
    [("", {4}), ('style:text-line-through-style="none"', set())],
)
def test_ods_cell_inherits_the_line_of_a_named_style(properties, struck):
    named = (
        '<office:styles><style:style style:name="Spent"><style:text-properties'
        ' style:text-line-through-type="single"/></style:style></office:styles>'
    )
    data = replaced(as_ods(CODES), 'style:text-line-through-style="solid"', properties)
    data = replaced(data, 'name="s">', 'name="s" style:parent-style-name="Spent">')

    sheet = only_sheet(with_parts(data, {"styles.xml": named}))

    assert sheet.struck_rows([0]) == struck


@pytest.mark.parametrize(("value", "struck"), [("1", {2, 3}), ("0", set())])
def test_line_through_a_part_of_the_text(value, struck):
    runs = f'<r><t>A</t></r><r><rPr><strike val="{value}"/></rPr><t>B</t></r>'
    rows = (
        '<row><c t="s"><v>0</v></c></row><row><c t="s"><v>1</v></c></row>'
        f'<row><c t="inlineStr"><is>{runs}</is></c></row><row><c><v>1</v></c></row>'
    )
    rule = "<extLst><ext><dxf><font><strike/></font></dxf></ext></extLst></worksheet>"
    strings = f"<sst><si><t>Code</t></si><si>{runs}</si></sst>"
    data = with_parts(excel([], more=rows), {"xl/sharedStrings.xml": strings})

    assert only_sheet(replaced(data, "</worksheet>", rule)).struck_rows([0]) == struck


def test_hidden_and_struck_codes_of_an_xls_file_are_not_stored():
    """LibreOffice saved it. One code is hidden, one struck out, and two partly so."""
    data = Path(__file__).with_name("struck_codes.xls").read_bytes()

    assert [each.code for each in plan_codes(data).discounts] == ["TEN"]


def test_workbook_with_an_unknown_layout_is_refused(monkeypatch):
    """Calamine reads some files that xlrd does not, such as those in .xlsb."""
    data = Path(__file__).with_name("struck_codes.xls").read_bytes()
    monkeypatch.setattr("xlrd.open_workbook", lambda **_: [][0])

    for result in (
        plan_codes(data),
        review_plan.plan_upload(data, "UTC", 0),
        shipment_rows.read_parcels(data),
    ):
        assert "save it as .xlsx" in str(result)


def test_only_a_formula_without_a_result_is_an_error():
    cells = (
        "<c><f>1</f><v>1</v></c><c><f>2</f>\n<v/>\n</c><c><f>3</f></c><c><v>4</v></c>"
    )
    validation = "<extLst><ext><xm:f>A1</xm:f></ext></extLst></worksheet>"
    data = replaced(excel([], more=f"<row>{cells}</row>"), "</worksheet>", validation)

    rows = list(only_sheet(rewritten(data, with_prefixes)).rows(with_errors=True))

    assert rows == [(1, [1, NO_RESULT, NO_RESULT, 4])]


def test_repeated_and_grouped_rows_of_an_ods_file():
    more = (
        '<table:table-row-group><table:table-row table:number-rows-repeated="2"'
        ' table:visibility="filter"><table:covered-table-cell/>'
        '<table:table-cell table:number-columns-repeated="2" office:value="5"'
        ' office:value-type="float"><office:annotation><dc:creator>Ann</dc:creator>'
        "<text:p>Was</text:p><text:p>6 $</text:p></office:annotation>"
        "<text:p>5<text:s/>€</text:p></table:table-cell>"
        "</table:table-row></table:table-row-group>"
    )

    sheet = only_sheet(libreoffice([["a"]], more=more))

    assert sheet.hidden_rows() == {2, 3}
    assert sheet.number_formats("") == {(r, c): '"5 €"' for r in (2, 3) for c in (1, 2)}
    assert sheet.comments() == ["Was 6 $"]
