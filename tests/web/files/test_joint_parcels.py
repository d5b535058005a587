"""An order and its additions share one row of the files for label tools."""

import pytest

from cartnet.importer.uploads.joint_orders import split_names
from tests.shop.market import Market
from tests.web.files.shipping_desk import ADDRESS, ShippingDesk, outcomes
from tests.web.http_harness import MarketConsole, asset_folder

pytestmark = pytest.mark.standard

AS_THE_PAGE = "skip_warnings=true"


class MarketDesk(ShippingDesk, MarketConsole):
    """The desk of a shop with a directory, which the orders of staff need."""

    def request(self, method, path, body=None, **headers):
        wire = self.connect()
        wire.send(method, path, body, **headers)
        for _ in range(100):
            if not wire.has_response:
                self.market.run(0.05)
        return wire.read_response()


@pytest.fixture
def shop(tmp_path):
    harness = MarketDesk(Market(), asset_folder(tmp_path))
    harness.open()
    yield harness
    harness.stop()


def add_to(shop, path, pays=True, **changes):
    """Add two mugs to an order, and return the addition's path."""
    original = path.removeprefix("/orders/")
    body = {
        "lines": [{"item": "A", "quantity": 2}],
        "address": ADDRESS,
        "shipping_method": "parcel",
        "shipping_price": 0,
        "copied_from": original,
        "ships_with": original,
    }
    key = f"addition-{len(shop.ask('GET', path).get('copies', ()))}"
    order = shop.ask("POST", "/orders", body | changes, Idempotency_Key=key)
    if pays:
        pay(shop, f"/orders/{order['id']}")
    return f"/orders/{order['id']}"


def pay(shop, path):
    payment = {"amount": shop.ask("GET", path)["total"], "reference": "r"}
    shop.ask("POST", f"{path}/payment", payment)


def listed(shop, query=AS_THE_PAGE):
    return [row["Order"] for row in shop.download(query)]


def shipment_of(shop, path):
    order = shop.ask("GET", path)
    return order["delivery"], order.get("tracking")


def change_settings(shop, **changes):
    version = shop.ask("GET", "/settings")["version"]
    shop.ask("PATCH", "/settings", {"expected_version": version, **changes})


def test_pair_has_one_row_with_the_sums(shop):
    add_to(shop, shop.buy())

    [row] = shop.download(AS_THE_PAGE)

    assert (row["Order"], row["Contents"]) == ("1+2", "1 x Mug; 2 x Mug")
    assert (row["Weight (kg)"], row["Value"]) == ("1.050", "27.00")
    assert row["Email"] == "j@example.org"


def test_carrier_collects_for_both(shop):
    change_settings(shop, payment_methods=[{"id": "on_delivery"}])
    add_to(shop, shop.buy(pays=False), pays=False)

    [row] = shop.download("collect=true")

    assert row["Collect on delivery"] == "31.90"


def test_swapped_order_lists_its_new_item_and_keeps_its_addition(shop):
    large = {"name": "Large mug", "price": 900, "weight_grams": 500, "stock": 1}
    shop.ask("PUT", "/inventory/L", large)
    add_to(shop, original := shop.buy())
    swaps = {"swaps": [{"item": "A", "quantity": 1, "to": "L"}]}
    shop.ask("POST", f"{original}/swaps", swaps, Idempotency_Key="swap")

    [row] = shop.download(AS_THE_PAGE)

    assert (row["Contents"], row["Weight (kg)"]) == ("1 x Large mug; 2 x Mug", "1.200")
    assert outcomes(shop.upload(f"{row['Order']},A1")) == ["ship", "ship"]
    assert [line["item"] for line in shop.ask("GET", original)["lines"]] == ["L"]


@pytest.mark.parametrize("ticked", ["1", "3", "3,2,1"])
def test_ticking_any_of_the_orders_lists_the_parcel_once(shop, ticked):
    add_to(shop, original := shop.buy())
    add_to(shop, original)

    assert listed(shop, f"{AS_THE_PAGE}&orders={ticked}") == ["1+2+3"]


def test_parcel_waits_for_an_unpaid_addition_unless_warnings_are_included(shop):
    add_to(shop, original := shop.buy())
    unpaid = add_to(shop, original, pays=False)
    assert (listed(shop, ""), listed(shop, "skip_warnings=false")) == ([], ["1+2"])

    shop.ask("POST", f"{unpaid}/cancel", {})

    assert listed(shop) == ["1+2"]


@pytest.mark.parametrize(("refunded", "row"), [(1, "1+2"), (2, "1")])
def test_refunded_addition_keeps_nothing_back(shop, refunded, row):
    addition = add_to(shop, shop.buy())
    refund = {"lines": [{"item": "A", "quantity": refunded}]}

    shop.ask("POST", f"{addition}/refunds", refund, Idempotency_Key="refund")

    assert listed(shop) == [row]


def test_addition_to_another_address_gets_its_own_parcel(shop):
    add_to(shop, shop.buy(), address=ADDRESS | {"line1": "Weg 1"})

    assert listed(shop) == ["2", "1"]


def test_addition_that_is_collected_keeps_nothing_back(shop):
    add_to(shop, shop.buy(), pays=False, shipping_method="pickup")

    assert listed(shop) == ["1"]


def test_order_with_a_label_from_an_app_is_not_joined(shop):
    add_to(shop, original := shop.buy())
    shop.ask("POST", f"{original}/ship", {"tracking": "A1", "complete": False})

    assert listed(shop) == ["2"]


def test_parcel_is_in_the_file_of_the_originals_method_only(shop):
    names = "parcel", "express"
    methods = [{"id": n, "name": n, "price": 490, "countries": ["*"]} for n in names]
    change_settings(shop, shipping_methods=methods)
    add_to(shop, shop.buy(), shipping_method="express")

    assert [listed(shop, f"shipping_method={name}") for name in names] == [["1+2"], []]


def test_one_tracking_number_ships_both_once(shop):
    pair = (original := shop.buy()), add_to(shop, original)
    label = f"{listed(shop)[0]},A1"

    response = shop.upload(label, AS_THE_PAGE)

    assert [(row["row"], row["order"]) for row in response.json["rows"]] == [
        (2, "1"),
        (2, "2"),
    ]
    assert [shipment_of(shop, each) for each in pair] == [("shipped", "A1")] * 2
    assert outcomes(shop.upload(label, AS_THE_PAGE)) == ["unchanged"] * 2


@pytest.mark.parametrize("is_paid", [False, True])
def test_label_from_before_the_addition_ships_only_the_original(shop, is_paid):
    original = shop.buy()
    label = f"{listed(shop)[0]},A1"
    addition = add_to(shop, original, pays=is_paid)

    assert outcomes(shop.upload(label, AS_THE_PAGE)) == ["ship"]
    assert shipment_of(shop, addition) == ("open", None)
    assert listed(shop) == (["2"] if is_paid else [])


def test_addition_that_was_cancelled_after_the_download_is_reported(shop):
    shop.ask("POST", f"{add_to(shop, shop.buy())}/cancel", {})

    assert outcomes(shop.upload("1+2,A1")) == ["ship", "The order is cancelled."]


def test_one_cell_cannot_give_a_number_to_two_customers(shop):
    shop.buy()
    shop.buy(address=ADDRESS | {"name": "Ute Rau", "postcode": "10969"})

    assert shop.upload("1+2,A1").json["orders"] == 0


@pytest.mark.parametrize("cell", ["3.02457E+1", "eBay 7+1"])
def test_foreign_reference_with_a_plus_ships_nothing(shop, cell):
    order = shop.buy()

    assert outcomes(shop.upload(f"{cell},A1")) == ["The shop has no such order."]
    assert shipment_of(shop, order) == ("open", None)


@pytest.mark.parametrize("cell", ["12+13", "#12 + #13", "3f9c0a1b2d4e-57+13"])
def test_cell_may_name_orders_by_number_or_id(cell):
    assert split_names(cell) == [name.strip() for name in cell.split("+")]


@pytest.mark.parametrize("cell", ["+4912", "12+", "1+2+3+4+5+6+7"])
def test_cell_that_is_no_list_of_orders_stays_whole(cell):
    assert split_names(cell) == [cell]


@pytest.mark.full
def test_orders_on_different_pages_share_a_row(shop):
    original = shop.buy()
    for _ in range(110):
        shop.buy()
    add_to(shop, original)

    assert listed(shop) == ["1+112", *map(str, range(111, 1, -1))]
