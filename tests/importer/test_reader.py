"""Price lists and workbooks give the same items, whichever program wrote them."""

from collections.abc import Callable
from decimal import Decimal
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.importer.fields.columns.headers import parse_column_map
from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.products import reader, table_reader
from cartnet.importer.products.parsed_file import IMPORT_ERRORS_SHOWN_MAX
from cartnet.importer.rows.encodings import parse_encoding
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.workbooks import (
    IMPORT_WORKBOOK_BYTES_MAX,
)
from cartnet.shop.catalogue.commands import StagedItem
from tests.importer.files import (
    by_row,
    csv_text,
    excel,
    items,
    libreoffice,
    parse,
)

pytestmark = pytest.mark.standard

CLEAN = [
    StagedItem("k-1", "Becher Größe M", 859, 120),
    StagedItem("CH 1042/b", "Théière, émail", 127_900, 4),
    StagedItem("007", "Oak chair", 18_000),
]
ENCODINGS = {
    "utf-8": "UTF-8",
    "utf-8-sig": "UTF-8",
    "utf-16": "UTF-16",
    "utf-16-le": "UTF-16",
    "utf-16-be": "UTF-16",
    "cp1252": "Windows-1252",
    "mac_roman": "Macintosh",
    "cp850": "MS-DOS",
}
TITLES = ("id,name,price,stock", "Artikelnummer,Bezeichnung,Preis,Bestand")


def summarise(found: list[StagedItem]) -> list[tuple[object, ...]]:
    return [(item.item, item.name, item.price, item.stock) for item in found]


class ReadFileTests(SynchronousTestCase):
    def refusal(self, data: bytes | str, options: ImportOptions | None = None) -> str:
        with self.assertRaises(UnreadableFile) as raised:
            parse(data, options)
        return str(raised.exception)

    @given(
        st.sampled_from(sorted(ENCODINGS)),
        st.sampled_from(",;\t|"),
        st.sampled_from([",", "."]),
        st.sampled_from([[], [["Preisliste Frühling"], []], [["", ""], ["sep"]]]),
        st.sampled_from(TITLES),
        st.sampled_from([str, str.upper, str.title]),
        st.sampled_from(["\r\n", "\n", "\r"]),
        st.booleans(),
    )
    def test_csv_dialects_give_the_same_items(
        self,
        encoding: str,
        separator: str,
        decimal: str,
        above: list[list[str]],
        titles: str,
        case: Callable[[str], str],
        end: str,
        trailing: bool,
    ) -> None:
        """Encoding, separators, column titles and letter case make no difference."""
        thousands = "." if decimal == "," else ","
        rows = [
            *above,
            [case(title) for title in titles.split(",")],
            ["k-1", "Becher Größe M", f"8{decimal}59", "120"],
            [],
            ["CH 1042/b", "Théière, émail", f"1{thousands}279{decimal}00", "4"],
            ["'007", " Oak chair ", f"180{decimal}00", ""],
        ]
        rows = [[*row, ""] if trailing and row else row for row in rows]
        text = csv_text(rows, separator).replace("\r\n", end)
        # Two names are too few for a reliable guess among the legacy encodings.
        chosen = None if encoding.startswith("utf") else parse_encoding(encoding)

        found = parse(text.encode(encoding), ImportOptions(encoding=chosen))

        self.assertEqual(found.errors.first, [])
        self.assertEqual(summarise(list(by_row(found).values())), summarise(CLEAN))
        self.assertEqual(found.sheet.encoding, ENCODINGS[encoding])

    def test_code_pages(self) -> None:
        """Non-Western code pages are read in their own regions."""
        for encoding, name in (
            ("cp1250", "Příšerně žluťoučký kůň"),
            ("cp1251", "Большая кружка с крышкой"),
            ("cp1254", "Işıklı çay bardağı, kaşık"),
            ("cp932", "マグカップ、青い"),
        ):
            text = "id;name;price\n" + "".join(f"{n};{name} {n};5\n" for n in range(9))
            found = items(text.encode(encoding), ImportOptions(code_page=encoding))
            self.assertEqual(found[3].name, f"{name} 3", encoding)

    def test_workbooks(self) -> None:
        """Numeric cells are used as they are, without guessing at separators."""
        rows = [
            ["Artikelnummer", "Name", "Preis", "Bestand"],
            [Decimal(1042), "Mug", Decimal("1.279"), Decimal(3)],
            ["007", "Lamp", Decimal("8.5899999999999999"), Decimal(0)],
        ]
        for data in (excel(rows), excel(rows, above=3, sheets=2), libreoffice(rows)):
            self.assertEqual(
                summarise(items(data)),
                [("1042", "Mug", 128, 3), ("007", "Lamp", 859, 0)],
            )
        wrong = parse(excel([rows[0], ["x", "Mug", "cheap", "1"]], above=3))
        self.assertEqual(wrong.errors.first[0].row, 5)

    def test_column_map(self) -> None:
        """A column map overrides the titles, and an empty title skips a field."""
        text = "Nr,Ware,VK neu,stock,id\n1,Mug,8.59,5,x\n"
        options = ImportOptions(
            parse_column_map("name=Ware, price=VK neu,id=nr,stock=")
        )

        found = parse(text, options)

        self.assertEqual(
            summarise(list(by_row(found).values())), [("1", "Mug", 859, None)]
        )
        self.assertEqual(found.header.left_out, ("stock", "id"))
        for wrong, message in (
            ("name=Wares", '"Wares"; the file.s columns are'),
            ("x=y", "name="),
        ):
            with self.assertRaisesRegex(UnreadableFile, message):
                parse(text, ImportOptions(parse_column_map(wrong)))

    def test_price_unit_is_inferred(self) -> None:
        """Integers under ``price`` need a unit, unless another cell has decimals."""

        def prices(
            *column: str, title: str = "price", **options: object
        ) -> list[object]:
            rows = [[f"i{number}", "N", price] for number, price in enumerate(column)]
            text = csv_text([["id", "name", title], *rows])
            self.found = parse(text, ImportOptions(**options))
            self.assertEqual(self.found.errors.first, [])
            return [item.price for item in by_row(self.found).values()]

        prices("180", "50", "900")
        self.assertEqual(self.found.unit_questions, {0: ("i0", "180.00", "1.80")})
        self.assertEqual(prices("580", "900", title="Price"), [58_000, 90_000])
        (notice,) = self.found.notices
        self.assertEqual(
            notice.text,
            "i0 will cost 580.00, and i1, the most expensive item, 900.00."
            " Did you mean 5.80 and 9.00?",
        )
        self.assertEqual(prices("180", prices="whole"), [18_000])
        self.assertEqual(self.found.notices, [])
        self.assertEqual(prices("180", "49.90"), [18_000, 4_990])
        self.assertEqual(self.found.notices, [])
        self.assertEqual(prices("1,279", "5"), [127_900, 500])
        self.assertEqual(prices("580", title="Preis"), [58_000])
        self.assertEqual(self.found.notices[0].options, {"prices": "cents"})
        self.assertEqual(prices("180", title="Variant Price"), [18_000])
        self.assertEqual(prices("9.333", "41.322314"), [933, 4_132])
        self.assertIn('"9.333"', self.found.notices[0].text)

    def test_every_wrong_cell_is_named(self) -> None:
        """All errors are reported together, each with its row, column and value."""
        found = parse(
            "id,Name,price,stock\n"
            "A,Apples,cheap,5\n"
            "B,Berries,1,1\n"
            "C,Cherries,1,few\n"
            "D,Dates,1,1,1\n"
            "E,Figs,1,1\n"
            "E,Eggs,1,1\n"
            "F,\x1b[31mred,1,1\n"
            "8,9E+12,Grapes,1,1\n"
            "G,Grapes,-1,1\n"
            "H,Ham,10000000000000.01,1\n"
        )

        errors = [(each.row, each.column, each.reason) for each in found.errors.first]
        for row in (5, 9):
            (wrong,) = (each for each in errors if each[0] == row)
            self.assertIn("put quotation marks around any cell", wrong[2])
            errors.remove(wrong)
        self.assertEqual(
            errors,
            [
                (
                    2,
                    "price",
                    '"cheap" is not a number; write only the amount in this cell, or'
                    " skip the row",
                ),
                (4, "stock", '"few" is not a number'),
                (7, "id", "E is already used in row 6"),
                (
                    8,
                    "Name",
                    "it must be 1 to 255 characters without control characters, not"
                    ' "\\u001b[31mred"',
                ),
                (10, "price", '"-1" is negative'),
                (11, "price", '"10000000000000.01" is more than 10000000000000.00'),
            ],
        )

    def test_rows_left_out(self) -> None:
        """Rows that are not items are skipped and listed."""
        found = parse(
            "id,name,price,stock\nLamps,,,\nA,Desk Lamp,5,1\nid,name,price,stock\n"
            "Total,,5,1\n"
        )

        self.assertEqual([each.row for each in found.left_out.first], [2, 4, 5])
        self.assertEqual(list(by_row(found)), [3])
        many = parse("id,name,price\nA,B,1\n" + "x\n" * 50)
        self.assertEqual(many.left_out.count, 50)
        self.assertEqual(len(many.left_out.first), IMPORT_ERRORS_SHOWN_MAX)

    def test_unreadable_files_are_rejected(self) -> None:
        """A file that is not a catalogue is rejected with the reason."""
        for data, message in (
            ("", "empty"),
            ("\0" * 512, "empty"),
            (
                "mug,Mug\n",
                'no name or price column was found; .* row 1: A "mug", B "Mug"',
            ),
            ("id,name,price\n", "no items below"),
            ('id,name,price\nA,"B,1\nC,D,2\n', "row 2: a quotation mark"),
            ('id,name,price\nA,"B,1\nC,"D",2\n', "row 2: a quotation mark"),
            ("<html><table>", "web page"),
            (b"PK\x03\x04 no zip", "workbook is damaged"),
            (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + b"\0" * 600, "not a readable Excel"),
            (b"id,name\n" + b"x," * 600_000, "row 2: .* characters in a row"),
            (b"PK\x03\x04".ljust(IMPORT_WORKBOOK_BYTES_MAX + 1), "larger than 16 MiB"),
        ):
            self.assertRegex(self.refusal(data), message)

    def test_stray_cell(self) -> None:
        """A distant cell is an error if it has a value, but not if only formatted."""
        rows = [["id", "name", "price"], ["A", "B", Decimal(1)]]
        far = '<row r="1000000"><c r="XFD1000000" s="1"{}</row>'

        self.assertEqual(len(items(excel(rows, more=far.format("/>")))), 1)
        refused = self.refusal(excel(rows, more=far.format("><v>1</v></c>")))
        self.assertIn("spans 1000000 rows and 16384 columns", refused)

    def test_item_limit(self) -> None:
        """A catalogue of the maximum size is read, and a larger one is rejected."""
        names = ("สบู่ก้อนกลิ่นมะลิสูตรอ่อนโยน", "Большая кружка с крышкой", "陶瓷馬克杯 藍色")
        rows = [f"i{n},{names[n % 3]} {n},{n}.50,5" for n in range(50)]
        self.patch(reader, "CATALOGUE_ITEMS_MAX", 50)
        self.patch(table_reader, "CATALOGUE_ITEMS_MAX", 50)
        text = "\n".join(["id,name,price,stock", *rows, "Total,,9,9", "Lamps,,,"])
        self.assertEqual(len(items(text)), 50)
        # The rough count of a long file sees the first, but not the second.
        for row in ("x,y,1.00,1", "x,y,1 EUR,1"):
            self.assertIn("can hold at most", self.refusal(f"{text}\n{row}\n"))


def is_read_or_refused(data: bytes) -> bool:
    """Read a file, and let any exception but ``UnreadableFile`` fail the test."""
    try:
        return bool(parse(data).header.positions)
    except UnreadableFile as refused:
        return bool(str(refused))


@given(
    st.binary(max_size=400), st.sampled_from([b"", b"id,name,price\n", b"PK\x03\x04"])
)
def test_random_bytes_are_read_or_rejected(data: bytes, head: bytes) -> None:
    assert is_read_or_refused(head + data)


@given(st.data())
def test_damaged_files_are_read_or_rejected(data: st.DataObject) -> None:
    rows = [["id", "name", "price"], ["A", "Größe", Decimal(1)]]
    text = csv_text([[str(cell) for cell in row] for row in rows])
    whole = data.draw(st.sampled_from([excel(rows), libreoffice(rows), text.encode()]))
    at = data.draw(st.integers(0, len(whole) - 1))
    altered = data.draw(st.binary(max_size=3))
    assert is_read_or_refused(whole[:at])
    assert is_read_or_refused(whole[:at] + altered + whole[at + 1 :])


def test_example_catalogue_is_read() -> None:
    path = Path(__file__).parents[2] / "examples" / "catalogue.csv"
    found = items(path.read_bytes())
    assert summarise(found)[:1] == [("mug-stoneware", "Stoneware Mug", 859, 120)]
