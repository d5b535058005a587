"""The files for label tools: addresses out, and tracking numbers in."""

import msgspec
import pytest

from cartnet.base.contact import Contact
from cartnet.base.currencies import Currency
from cartnet.shop.addresses.countries import country_codes
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.orders.results import Order, Paid, ShippingHold, ShownLine
from cartnet.web.files.house_numbers import split_street
from cartnet.web.files.shipment_export import format_row
from cartnet.web.files.shipment_orders import reason_not_to_ship
from tests.web.files.shipping_desk import ADDRESS, TITLES, ShippingDesk, outcomes
from tests.web.http_harness import asset_folder

pytestmark = pytest.mark.standard

ELSEWHERE = ADDRESS | {"name": "Ute Rau", "line1": "Weg 1", "postcode": "10969"}
WITH_RECIPIENT = "Order,Tracking,Recipient,Postcode\n"


@pytest.mark.parametrize(
    ("country", "line", "expected"),
    [
        ("DE", "Hauptstr.5 a", ("Hauptstr.", "5 a")),
        ("DE", "Am Ring Nr. 3-5", ("Am Ring", "3-5")),
        ("IT", "Via Roma, 10", ("Via Roma", "10")),
        ("FR", "12 bis, rue Haute", ("rue Haute", "12 bis")),
        ("US", "350 W 5th Avenue", ("W 5th Avenue", "350")),
        ("DE", "Straße des 17. Juni 135", ("Straße des 17. Juni", "135")),
        ("DE", "8.-Mai-Straße 12a - 14", ("8.-Mai-Straße", "12a - 14")),
        ("AT", "Kirchgasse 5/2/14", ("Kirchgasse", "5/2/14")),
        ("NL", "1e Jan Steenstraat 8-hs", ("1e Jan Steenstraat", "8-hs")),
        ("NL", "Laan 1940-1945 7-B", ("Laan 1940-1945", "7-B")),
        ("PL", "ul. 3 Maja 5/7", ("ul. 3 Maja", "5/7")),
        ("PT", "Rua 25 de Abril, nº 12", ("Rua 25 de Abril", "12")),
        ("FR", "3 rue du 8 Mai 1945", ("rue du 8 Mai 1945", "3")),
        ("AU", "2/14 High Street", ("High Street", "2/14")),
        ("GB", "12 May Street", ("May Street", "12")),
        ("US", "4100 County Road 45", ("County Road 45", "4100")),
        ("US", "5th Avenue", None),
        ("DE", "Hauptstraße 5 Haus 3", None),
        ("DE", "Hauptstraße 5. Stock 3", None),
        ("NL", "Kerkstraat 12 2", None),
        ("US", "PO Box 12", None),
        ("GB", "Flat 2, 14 High Street", None),
        ("DE", "Hauptstraße 5, Wohnung 3", None),
        ("DE", "Straße des 17. Juni", None),
    ],
)
def test_house_number(country, line, expected):
    assert split_street(line, country) == (expected or (line, ""))


def test_every_country_has_its_present_code():
    def code(country):
        address = PostalAddress(name="Ann", line1="Weg 1", country=country)
        order = Order(
            "x-1", "placed", (ShownLine("A", "", 1, 5),), 5, 0, address=address
        )
        return format_row([order], {}, Currency("EUR", 2), ".")[-2]

    assert all(len(code(country)) == 3 for country in country_codes())
    renamed = ("CD", "CW", "DE", "FR", "MM", "RS", "RU", "SA", "TL", "YE")
    assert " ".join(map(code, renamed)) == "COD CUW DEU FRA MMR SRB RUS SAU TLS YEM"


def test_order_of_an_early_release():
    contact = Contact(name="Ann", address="Ann\nRue 1\nGenève\nCH", phone="+1+cmd|x")
    order = Order(
        "x-1", "placed", (ShownLine("A", "Tea", 2, 50),), 100, 0, contact=contact
    )
    assert ";".join(format_row([order], {}, Currency("CHF", 2), ",")) == (
        "x-1;Ann;;Rue 1;Genève, CH;Rue 1;;;;;;;'+1+cmd|x;;;;1,00;CHF;2 x Tea;;"
    )
    assert reason_not_to_ship(order) is None
    for hold in ({"refunding": True}, {"payment": Paid("r", 100, test=True)}):
        assert reason_not_to_ship(msgspec.structs.replace(order, **hold))


@pytest.mark.parametrize(
    ("hold", "by_default", "with_skip_warnings"),
    [
        (ShippingHold("withdrawal", "warning"), False, False),
        (ShippingHold("withdrawal", "warning", verified=True), False, True),
        (ShippingHold("withdrawal", "manual", verified=True), True, True),
        (ShippingHold("restored", "warning"), False, True),
        (ShippingHold("original_disputed", "warning"), False, True),
        (ShippingHold("ships_with", "warning"), False, False),
        (ShippingHold("later_kind", "warning"), False, True),
        (ShippingHold("later_kind", "manual"), True, True),
    ],
)
def test_holds_that_are_skipped(hold, by_default, with_skip_warnings):
    lines = (ShownLine("A", "Tea", 2, 50),)
    order = Order("x-1", "placed", lines, 100, 0, shipping_holds=(hold,))
    assert bool(reason_not_to_ship(order)) == by_default
    assert bool(reason_not_to_ship(order, skip_warnings=True)) == with_skip_warnings


@pytest.fixture
def shop(tmp_path):
    harness = ShippingDesk(asset_folder(tmp_path))
    harness.open()
    yield harness
    harness.stop()


def test_download_has_only_what_goes_into_parcels(shop):
    refund = {"lines": [{"item": "A", "quantity": 1}]}
    shop.ask("POST", f"{shop.buy('AAAC')}/refunds", refund, Idempotency_Key="refund-1")
    shop.buy("AB")
    packed = shop.ask("POST", f"{shop.buy()}/mark", {"delivery": "packed"})
    shop.buy("C", method=None)
    shop.buy(method="pickup")
    shop.buy(pays=False)

    unweighed, row = shop.download()

    assert ";".join(row.values()) == (
        "1;'=Jörg;Ton, Steine;Am Markt 12e;;Am Markt;12e;Dresden;;01067;DE;"
        "j@example.org;+49 351 1234;0.700;24.69;Parcel;18.00;EUR;2 x Mug;DEU;"
    )
    assert unweighed["Weight (kg)"] == unweighed["Weight (oz)"] == ""
    selected = shop.download(f"orders=1,1,{packed['id']},4,5,6")
    assert [row["Order"] for row in selected] == ["1", "3"]
    assert shop.download("shipping_method=pickup") == []
    assert shop.download("orders=1,7") == shop.download("orders=") == 404


def test_a_test_order_gets_no_label_but_can_be_shipped_by_hand(shop):
    shop.ask("PATCH", "/settings", {"closed": True, "expected_version": 1})
    path = shop.buy(trial=shop.ask("POST", "/trial-link")["trial"])

    assert shop.download() == shop.download("orders=1&skip_warnings=false") == []
    assert outcomes(shop.upload("1,AB123\n")) == ["It is a test order."]
    shipped = shop.ask("POST", f"{path}/mark", {"delivery": "shipped"})
    assert shipped["delivery"] == "shipped"


def test_download_states_what_the_carrier_must_collect(shop):
    methods = [{"id": "on_delivery"}]
    shop.ask("PATCH", "/settings", {"expected_version": 1, "payment_methods": methods})
    shop.buy()
    total = shop.ask("GET", shop.buy(pays=False))["total"]

    owed, paid = (row["Collect on delivery"] for row in shop.download("collect=true"))

    assert (owed, paid) == (f"{total / 100:.2f}", "")
    titles = [*shop.download("collect=true")[0]]
    assert titles[18:] == ["Contents", "Collect on delivery", "Country (3 letters)"]
    by_default = shop.download()[0]
    assert [*by_default][19:] == ["Country (3 letters)", "Collect on delivery"]
    assert by_default["Collect on delivery"] == owed
    assert [*shop.download("collect=false")[0]] == [*by_default][:-1]


def test_upload_ships_once_and_skips_the_rest(shop):
    path = shop.buy()
    shop.buy(pays=False)
    shop.ask("POST", f"{shop.buy()}/cancel", {})
    rows = f"1,A1\n2,B1\n3,C1\n#1,A2\n1,A1\n4,D1\nEtsy-1,E1\n{17 * '9'},F1\n,G1"
    expected = ["ship", "The order is unpaid.", "The order is cancelled.", "ship"]
    expected += ["unchanged", *4 * ["The shop has no such order."]]

    assert outcomes(shop.upload(rows, "check=true")) == expected
    assert shop.ask("GET", path)["delivery"] == "open"
    assert outcomes(shop.upload(rows)) == expected
    order = shop.ask("GET", path)
    assert order["tracking_numbers"] == ["A1", "A2"]
    assert [each["what"] for each in order["changes"]] == ["paid", "tracked", "shipped"]
    assert shop.upload(rows).json["orders"] == 0
    assert shop.ask("GET", path) == order
    assert outcomes(shop.upload("1,A2\n1,A3")) == ["unchanged", "add"]


def test_label_of_another_channel_is_skipped(shop):
    paths = [shop.buy(address=ELSEWHERE) for _ in range(2)]
    rows = "1,A1,Zed Marsh,85701\n2,B1,Ute Rau,10999"

    other, moved = shop.upload(rows, titles=WITH_RECIPIENT).json["rows"]

    assert "another recipient" in other["reason"]
    assert "differs" in moved["warning"]
    assert [shop.ask("GET", path)["delivery"] for path in paths] == ["open", "shipped"]
    shown = ("recipient", "postcode", "order_recipient", "order_postcode")
    assert [other[name] for name in shown] == ["Zed Marsh", "85701", "Ute Rau", "10969"]


def test_one_number_goes_to_one_customer(shop):
    for address in (ADDRESS, ADDRESS, ELSEWHERE):
        shop.buy(address=address)
    shared = "Another customer's order has the same tracking number."

    assert outcomes(shop.upload("1,A1\n3,a 1")) == [shared, shared]
    rows = "1,A1,Jörg,1067\n3,A1,Jörg,1067"
    assert outcomes(shop.upload(rows, "check=true", WITH_RECIPIENT))[0] == "ship"
    assert outcomes(shop.upload("1,A1\n2,A1\n9,A1"))[:2] == ["ship", "ship"]
    assert outcomes(shop.upload("3,A1")) == [shared]
    assert outcomes(shop.upload("1,A1\n3,A1")) == ["unchanged", shared]


def test_second_upload_completes_an_interrupted_one(shop):
    path = shop.buy()
    shop.ask("POST", f"{path}/ship", {"tracking": "A1", "complete": False})
    assert shop.download() == []  # It has its label already.
    assert outcomes(shop.upload("1,A1")) == ["ship"]
    assert shop.ask("GET", path)["delivery"] == "shipped"


def test_old_label_does_not_ship_a_reopened_order(shop):
    path = shop.buy()
    shop.upload("1,A1\n1,A2")
    shop.ask("POST", f"{path}/mark", {"delivery": "open"})
    assert len(shop.download()) == 1
    assert outcomes(shop.upload("1,A1\n1,A2")) == ["unchanged", "unchanged"]
    assert outcomes(shop.upload("1,A3\n1,A1")) == ["ship", "unchanged"]


def test_number_that_was_typed_differently_is_not_another_parcel(shop):
    shop.ask("POST", f"{shop.buy()}/mark", {"delivery": "shipped", "tracking": "1z 99"})
    assert outcomes(shop.upload("1,1Z99")) == ["unchanged"]


def test_hidden_products_count_as_they_did_on_sale(shop):
    shop.buy("AC")
    expected = shop.download()
    for item in "AC":
        shop.ask("PATCH", f"/inventory/{item}", {"hidden": True})
    assert shop.download() == expected


def test_order_that_is_cancelled_during_the_upload(shop):
    path, wire = shop.buy(), shop.connect()
    shop.calls.holds = "ship_order"
    wire.send(
        "POST",
        "/api/v1/shipments.csv",
        f"{TITLES}1,A1".encode(),
        Authorization=shop.packer,
    )
    shop.ask("POST", f"{path}/cancel", {})
    shop.calls.release()
    response = wire.read_response()
    assert response.json["orders"] == 0
    assert "cancelled" in outcomes(response)[0]


@pytest.mark.parametrize("query", ["order_column=Ref", "order_column=B"])
def test_unclear_columns_are_listed(shop, query):
    details = shop.upload("1,A1", query).json["error"]["details"]
    assert details["columns"] == {"A": "Order ID", "B": "Tracking Number"}


@pytest.mark.parametrize("right", ["payments", "catalogue"])
def test_needs_the_right_orders(shop, right):
    shop.hire(right)
    assert shop.download() == shop.upload("1,A1", "check=true").status == 403


@pytest.mark.full
def test_several_pages_of_orders(shop):
    numbers = [str(number) for number in range(1, 111)]
    for _ in numbers:
        shop.buy()
    assert [row["Order"] for row in shop.download()] == numbers[::-1]
    assert [r["Order"] for r in shop.download(f"orders={','.join(numbers)}")] == numbers
    assert shop.upload("\n".join(f"{n},A{n}" for n in numbers)).json["orders"] == 110
    assert shop.download() == []


def test_order_on_hold_gets_no_label_and_no_parcel(shop):
    shop.ask("POST", f"{shop.buy()}/hold", {})
    assert shop.download() == shop.download("orders=1") == []
    assert outcomes(shop.upload("1,RR123456785DE\n")) == [
        "The order was put on hold by operator."
    ]
    (row,) = shop.upload("1,A1", "skip_warnings=true").json["rows"]
    assert row["shipping_holds"] == [
        {"kind": "holder", "level": "blocked", "by": "operator"}
    ]


def test_shipped_order_whose_items_are_refunded_gets_no_further_parcel(shop):
    path, refund = shop.buy(), {"lines": [{"item": "A", "quantity": 1}]}
    shop.upload("1,A1")
    shop.ask("POST", f"{path}/refunds", refund, Idempotency_Key="refund-1")
    assert outcomes(shop.upload("1,A2")) == ["The order has been refunded."]
