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
        ("Status", "Return shipment", "Return to sender"),
        ("Statut/Status", "Geannuleerd", "Returned"),
        ("Void Flag", "True", "False"),
        ("Void Indicator", "Y", "N"),
        ("Void Date", "1/5/2027", "1/1/0001 12:00"),
        ("Cancelled at", "2027-01-05 10:15:00 +0000", "0000-00-00 00:00:00"),
        ("refund_status", "submitted", "rejected"),
        ("direction", "incoming", "outgoing"),
        ("Return Label", "Yes", "No"),
        ("Produkt", "DHL Retoure Online", "DHL Paket mit Retoure"),
        ("Service", "Tracked Returns 48", "Standard with free returns"),
    ],
)
def test_voided_or_return_label_is_skipped_in_every_row(title, void, valid):
    rows = f"1,A1,,{valid}\n1,A1,,{void}\n1,A2,Void Ltd,{valid}\n2,B1"
    report = read(f"Order,Tracking,Name,{title}\n{rows}")
    assert [bool(row.reason) for row in report.rows] == [True, True, False, False]


@pytest.mark.parametrize(
    ("title", "cell"),
    [
        ("Return Receipt", "Yes"),
        ("Include return label", "true"),
        ("Refundable", "Yes"),
        ("Product", "Return of the King"),
        ("Produkt", "Noise Cancelling Kopfhörer"),
        ("Produkt", "Return of the King"),
        ("Void Date", "1900-01-01 00:00:00"),
        ("Refund Date", "12/30/1899"),
        ("Cancelled at", "1970-01-01T00:00:00Z"),
    ],
)
def test_other_columns_do_not_void_a_label(title, cell):
    assert not read(f"Order,Tracking,{title}\n1,A1,{cell}").rows[0].reason


def test_mark_in_the_number_or_for_another_spelling_of_it():
    rows = "1,VOID A1\n2,B1 cancelled\n3,1z 99\n3,1Z99,Voided\n4,ANUL123"
    report = read(f"Order,Tracking,Status\n{rows}")
    assert [bool(row.reason) for row in report.rows] == [*4 * [True], False]


@pytest.mark.parametrize("titles", ["", TITLES], ids=["one table", "two tables"])
def test_heading_about_voided_labels_is_quoted_until_the_next_one(titles):
    rows = f"1,A1\n\nVoided labels\n{titles}2,B2\n3,C3\nTuesday\n4,D4"
    quoted = "The row is below the heading “Voided labels”."

    parcels = read(TITLES + rows).rows

    assert [each.warning for each in parcels] == [None, quoted, quoted, None]
    assert not any(each.reason for each in parcels)


def test_number_without_its_leading_zeros_and_last_digits():
    rounded, whole = read(f"{TITLES}1,340434161094042000\n2,{DHL}").rows
    assert ("rounded" in rounded.reason, whole.reason) == (True, None)


@pytest.mark.parametrize(
    ("titles", "expected"),
    [
        ("Recipient,Zipcode,From Zip,Name", ("a", "b")),
        ("Customer,Postcode,Ship To Name,Ship Postal Code", ("c", "d")),
        ("Absender Name 1,Absender PLZ,Empfänger Name 1,Empfänger PLZ", ("c", "d")),
        ("from_address_postal_code,to_address_postal_code", (None, "b")),
        ("Shipping,Name,Postcode", ("b", "c")),
        ("Name,Carrier name", (None, None)),
        ("Destination,Customer,Buyer", (None, None)),
        ("Destination,Customer,Destination Zip", ("b", "c")),
        ("Destination,Destination Name", ("b", None)),
    ],
)
def test_recipient_is_read(titles, expected):
    [row] = read(f"Order,Tracking,{titles}\n1,A1,a,b,c,d").rows
    assert (row.recipient, row.postcode) == expected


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
