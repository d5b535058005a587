"""Reading the tracking numbers in a label tool's export."""

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.uploads.shipment_rows import SHIPMENT_ROWS_MAX, read_parcels
from cartnet.shop.orders.calls import SHIP_ORDER
from tests.importer.files import excel

DHL = "00340434161094042557"
TITLES = "Order ID,Tracking Number\n"


def read(file, order="", tracking=""):
    return read_parcels(
        file if isinstance(file, bytes) else file.encode(), order, tracking
    )


@pytest.mark.parametrize(
    "arguments",
    [
        [f"Labels,May 2027\n\n{TITLES} 12 ,'{DHL}\n,\n{TITLES}"],
        [f'order_id,tracking_number,order_number\n7,="{DHL}",12.0'],
        [f"Empfänger;Sendungsnummer;Sendungsreferenz\nJörg;{DHL};12".encode("cp1252")],
        [
            excel(
                [["Order number", "Channel reference", "Tracking number"], [7, 12, DHL]]
            )
        ],
        [f"Order,Ref 1,Barcode\n7,12,{DHL}", "Ref 1", "C"],
        [f"12,{DHL}", "A", "B"],
    ],
    ids=range(6),
)
def test_columns_are_recognised_or_chosen(arguments):
    [row] = read(*arguments).rows
    assert (row.order, row.tracking, row.reason) == ("12", DHL, None)


@pytest.mark.parametrize(
    "cell",
    [
        "9.4001E+21",
        "9,4E21",
        "9E+21",
        9.4001e21,
        1234567890123456,
        "9400111899223190000000",
        "",
        "n/a",
        "A1, B2",
        201 * "1",
    ],
    ids=range(10),
)
def test_damaged_number_is_skipped(cell):
    rows = read(excel([["Order", "Tracking"], [1, cell], [2, 123456789012]])).rows
    assert rows[0].reason
    assert (rows[1].tracking, rows[1].reason) == ("123456789012", None)


@pytest.mark.parametrize(
    ("title", "void", "valid"),
    [
        ("Status", "Label voided", "Delivered"),
        ("Refund Status", "Refund Pending", "Not refunded"),
        ("parcel_status", "Cancellation requested", ""),
        ("Sendungsstatus", "Storniert", "Nicht storniert"),
        ("Voided", "TRUE", "FALSE"),
        ("is_return", "true", "false"),
        ("Label Type", "Return label", "Outbound"),
        ("Type", "Return", "Certified Mail with Return Receipt"),
    ],
)
def test_voided_or_return_label_is_skipped_in_every_row(title, void, valid):
    rows = f"1,A1,,{valid}\n1,A1,,{void}\n1,A2,Void Ltd,{valid}\n2,B1"
    report = read(f"Order,Tracking,Name,{title}\n{rows}")
    assert [bool(row.reason) for row in report.rows] == [True, True, False, False]


def test_too_many_rows():
    assert "split it" in str(read(TITLES + (SHIPMENT_ROWS_MAX + 1) * "1,A1\n"))


@given(
    st.sampled_from(["", TITLES]),
    st.text() | st.text("10E+.,;\n\"='² "),
    st.binary(max_size=3),
    st.sampled_from(["", "A", "B", "?"]),
)
def test_any_file_is_refused_or_has_valid_numbers(head, text, junk, column):
    report = read((head + text).encode() + junk, "A", column)
    for row in () if isinstance(report, UnreadableFile) else report.rows:
        args = msgspec.json.encode({"order": "a", "tracking": row.tracking})
        assert row.reason or SHIP_ORDER.decode(args, trusted=False)
