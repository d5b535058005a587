"""The figures in the orders' spreadsheet, for orders that a shop has really handled."""

import csv
import io
from zoneinfo import ZoneInfo

import msgspec
import pytest

from cartnet.base import versions
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.results import Orders
from cartnet.web.files.order_rows import OrderCsvFormat
from tests.shop.market import Market

RATE_COLUMNS = ("Rate 1", "Net 1", "Tax 1", "Refunded net 1", "Refunded tax 1")
INVOICED = ["19", "1.00", "0.19", "0.00", "0.00"]
REFUNDED = ["19", "1.00", "0.19", "1.00", "0.19"]
VOID = ["19", "0.00", "0.00", "0.00", "0.00"]


@pytest.fixture
def market():
    market = Market()
    market.session = market.log_in("s1", "ada")
    market.ask("change_item", market.operator, item="A", price=119)
    yield market
    market.stop()


def exported(market, columns=RATE_COLUMNS):
    found = msgspec.convert(market.ask("find_orders", market.operator), Orders)
    data = OrderCsvFormat(",", ".", ZoneInfo("UTC")).rows(
        found.orders, with_header=True
    )
    (row,) = csv.DictReader(io.StringIO(data.decode("utf-8-sig")))
    return [row[title] for title in columns]


def sell(market, method):
    methods = [{"id": method}] if method else []
    market.change_settings(tax="19", payment_methods=methods, payment_minutes=1)
    return market.order(market.session)["id"]


def pay(market, order):
    market.ask(
        "confirm_payment", market.operator, order=order, amount=119, reference="r"
    )


@pytest.mark.parametrize("method", ["outside", "on_delivery", None])
def test_order_cancelled_without_a_payment_has_no_tax(market, method):
    order = sell(market, method)
    assert exported(market) == INVOICED

    market.ask("cancel_order", market.operator, order=order)

    assert exported(market) == VOID


def test_expired_order_has_no_tax_and_a_late_payment_is_refunded(market):
    order = sell(market, "outside")
    market.run(65)
    assert exported(market, ["Status"]) == ["cancelled"]
    assert exported(market) == VOID

    pay(market, order)

    assert exported(market) == REFUNDED


def test_order_cancelled_after_its_payment_keeps_its_tax_beside_the_refund(market):
    order = sell(market, "outside")
    pay(market, order)

    market.ask("cancel_order", market.operator, order=order)

    assert exported(market) == REFUNDED


def test_order_cancelled_after_a_partial_refund_is_refunded_in_full(market):
    order = sell(market, None)
    market.ask("refund_order", market.operator, order=order, amount=50, key="k")

    market.ask("cancel_order", market.operator, order=order)

    assert exported(market) == REFUNDED


def delete_after_order(market, **place):
    address = {"name": "Ada", "line1": "Way 1", "city": "Town", **place}
    order = market.order(market.session, address=address)["id"]
    market.ask("mark_order", market.operator, order=order, delivery="shipped")
    market.ask("delete_account", market.session, password="correct horse")


@pytest.mark.parametrize(
    ("place", "kept"),
    [
        ({"country": "DE", "postcode": "10115"}, ["DE", ""]),
        ({"country": "US", "region": "New York", "postcode": "10001"}, ["US", "NY"]),
        ({"country": "PA", "region": "Ada's farm"}, ["PA", ""]),
    ],
)
def test_deleted_account_leaves_only_the_place_of_taxation(market, place, kept):
    delete_after_order(market, **place)

    assert exported(market, ["Name", "Address", "Country", "Region"]) == ["", "", *kept]


def test_deletion_under_the_old_rule_keeps_no_place(market, monkeypatch):
    never = versions.Capability(versions.NEWEST + 1)
    monkeypatch.setattr(old_rules, "ANONYMISED_COUNTRY", never)

    delete_after_order(market, country="DE", postcode="10115")

    cursor = market.groups["s1"].members["s1r0"].cursor
    rows = cursor.execute("SELECT contact, choice FROM orders").fetchall()
    country = exported(market, ["Country"])
    assert (rows, country) == ([(None, None)], [""])


def test_an_order_that_staff_entered_as_paid_shows_how_it_was_paid(market):
    sale = {"paid": {"by": "cash"}, "handed_over": True, "expected_total": 119}
    lines = [{"item": "A", "quantity": 1}]
    market.ask("create_order", market.operator, key="k", lines=lines, **sale)
    assert exported(market, ("Payment method", "Paid")) == ["cash", "1.19"]
