"""Quotes and checkouts in a shop that has a tax table."""

from functools import partial

import msgspec
import pytest
from msgspec.structs import replace

from cartnet.config.shop import Terms
from cartnet.shop.checkout import allocation, messages
from cartnet.shop.checkout.batches import AllocationBatcher
from cartnet.shop.checkout.commands import AllocateStock, RequestedLine
from cartnet.shop.checkout.tables import AllocationRow
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Choice
from cartnet.shop.tax_table.commands import (
    RemoveTaxTable,
    StagedRate,
    StageTaxRates,
    SwitchTaxTable,
)
from cartnet.shop.tax_table.results import PlaceRate, PlaceRates
from tests.shop.market import Market
from tests.shop.pricing.samples import BOOK, SHOP
from tests.shop.sales import Sales

OHIO = {"country": "US", "region": "OH"}
STREET = {"name": "Ada", "line1": "1 Main St", "city": "Town"}
RATES = [
    {**OHIO, "postcodes": ["43215"], "rate": "8", "name": "Franklin"},
    {**OHIO, "postcodes": ["45202"], "rate": "7.8", "name": "Hamilton"},
    {"country": "US", "region": "NY", "rate": "9", "name": "New York"},
    {"country": "CA", "region": "ON", "rate": "13", "name": "Ontario"},
    {"country": "LU", "postcodes": ["1234"], "rate": "17", "name": "Town"},
    {"country": "IE", "rate": "23", "name": "Ireland"},
]


@pytest.fixture
def market():
    """A shop in Hamilton County, with 10.00 in a customer's cart."""
    market = Market()
    places = [OHIO, *[{"country": code} for code in ("CA", "LU", "IE", "DE")]]
    market.ask(
        "change_settings",
        market.operator,
        expected_version=0,
        address="2 Elm St\nCincinnati 45202",
        street="2 Elm St",
        city="Cincinnati",
        postcode="45202",
        prices_include_tax=False,
        tax_rates=[place | {"rate": "5"} for place in places],
        shipping_methods=[
            {"id": "post", "name": "Post", "price": 0, "countries": ["*"]},
            {"id": "shop", "name": "Pickup", "price": 0, "pickup": True},
        ],
    )
    market.ask("stage_tax_rates", market.operator, batch="a" * 32, rates=RATES)
    market.ask("switch_tax_table", market.operator, batch="a" * 32, rows=len(RATES))
    market.ask("put_item", market.operator, item="B", name="B", price=1000, stock=9)
    market.session = market.log_in("s1", "ada")
    market.ask("add_to_cart", market.session, item="B", quantity=1)
    yield market
    market.stop()


@pytest.mark.parametrize(
    ("address", "method", "total", "place"),
    [
        ({**OHIO, "postcode": "43215-1234"}, "post", 1080, "Franklin"),
        ({**OHIO, "postcode": "43215"}, "shop", 1078, "Hamilton"),
        ({**OHIO, "postcode": "44101"}, "post", 1050, None),
        ({"country": "US", "region": "NY", "postcode": "10001"}, "post", 1000, None),
        (
            {"country": "CA", "region": "ON", "postcode": "k1a 0b1"},
            "post",
            1130,
            "Ontario",
        ),
        ({"country": "LU", "postcode": "L-1234"}, "post", 1170, "Town"),
        ({"country": "IE"}, "post", 1230, "Ireland"),
    ],
)
def test_quote_and_checkout_agree(market, address, method, total, place):
    args = {"address": STREET | address, "shipping_method": method}

    quoted = market.ask("quote", market.session, **args)
    market.ask("checkout", market.session, expected_total=total, **args)

    assert (quoted["total"], quoted.get("tax_place"), quoted["needs"]) == (
        total,
        place,
        None,
    )
    stored = market.groups["it"].query(lambda tables: tables.select(AllocationRow, "1"))
    breakdown = decode_breakdown(stored[0].breakdown)
    assert (breakdown.tax_place, breakdown.region) == (place, address.get("region"))


@pytest.mark.parametrize(
    ("address", "total", "needs"),
    [
        (OHIO, 1050, "address.postcode"),
        ({**OHIO, "postcode": "432"}, 1050, "address.postcode"),
        ({"country": "CA"}, 1050, "address.region"),
        ({"country": "US", "region": "NY"}, 1000, None),
        ({"country": "DE"}, 1050, None),
    ],
)
def test_quote_asks_only_for_fields_that_matter(market, address, total, needs):
    quoted = market.ask("quote", market.session, address=address)

    assert (quoted["total"], quoted["needs"]) == (total, needs)


def test_pickup_needs_no_postcode_from_the_customer(market):
    quoted = market.ask("quote", market.session, shipping_method="shop")

    assert (quoted["total"], quoted["needs"]) == (1078, None)


def test_cart_total_of_a_pickup_only_shop_follows_the_table(market):
    def cart_total():
        market.run(0.2)
        return market.ask("get_cart", market.session)["total"]

    pickup = {"id": "shop", "name": "Pickup", "price": 0, "pickup": True}
    save = partial(market.ask, "change_settings", market.operator)
    save(expected_version=1, shipping_methods=[pickup])
    assert cart_total() == 1078
    save(expected_version=2, address="2 Elm St\nCincinnati 43215", postcode="43215")
    order = market.ask("checkout", market.session, expected_total=cart_total())
    assert order["total"] == 1080

    market.ask("add_to_cart", market.session, item="B", quantity=1)
    market.ask("remove_tax_table", market.operator)
    assert cart_total() == 1050


def test_batches_carry_postcodes_but_the_log_does_not(market):
    entries, sent, totals = market.groups["it"].entries, [], []
    before = len(entries)

    def call(name, args):
        sent.append(name)
        deadline = market.clock.seconds() + 3
        return market.clients["it"].call(name, args, resend=True, deadline=deadline)

    batcher = AllocationBatcher(call, market.clock)
    lines = (RequestedLine("B", 1),)
    for first in (1, 4):
        sent.clear()
        for index, postcode in enumerate(["43215", None, "45202"], first):
            take = AllocateStock("s", index, lines, None, 0, choice=Choice("US", "OH"))
            batcher.allocate(take, postcode).addCallback(
                lambda decision: totals.append(msgspec.json.decode(decision)["total"])
            )
        market.run(0.2)

    assert totals == [1080, 1050, 1078] * 2
    assert sent == ["take_batch"]
    # Only the first batch is rejected. Its three orders are then sent one by one.
    assert len(entries) - before == 5
    assert b"43215" not in b"".join(entries[before:])


def test_rates_from_another_table_decide_nothing():
    shop = Sales()
    begun, log = shop.begin({"mug": 1}), shop.inventory
    take = messages.allocate_command("feed", begun, 0, Terms())

    def switch(batch):
        rate = StagedRate("DE", None, ("*",), "standard", "5", True, batch)
        log.do(StageTaxRates(batch, (rate,)))
        log.do(SwitchTaxTable(None, None, batch, 1))
        return log.read(
            lambda tables: allocation.with_lookups(tables, take, "10115", None)
        )

    first, second = switch("first"), switch("second")
    assert log.do(take) == log.do(first) == allocation.TAX_TABLE_CHANGED
    decision = log.do(second)
    assert decision.breakdown.tax_place == "second"

    log.do(RemoveTaxTable(None, None))
    assert log.do(second) == decision
    assert log.do(replace(second, index=99)) == allocation.TAX_TABLE_CHANGED


def table_prices(items, shipping_tax="goods"):
    rates = PlaceRate("food", "2", True), PlaceRate("standard", "10", False)
    settings = replace(SHOP, shipping_tax=shipping_tax)
    lines = [(replace(BOOK, **fields), 1) for fields in items]
    return quote(lines, settings, Choice("DE"), place=PlaceRates("b", "Town", rates))


def test_own_rate_precedes_the_class_which_precedes_the_standard_rate():
    classes = [{"tax_class": name} for name in ("food", "reduced", "other")]

    prices = table_prices([{"tax": "1", "tax_class": "food"}, *classes])

    assert [line.rate for line in prices.lines] == ["1", "2", "7", "10"]


@pytest.mark.parametrize(
    ("shipping_tax", "charges"),
    [
        ("goods", [(95, "2"), (95, None)]),
        ("standard", [(190, None)]),
        ("food", [(190, "2")]),
        ("none", [(190, None)]),
    ],
)
def test_table_can_exempt_shipping(shipping_tax, charges):
    prices = table_prices([{"tax_class": "food"}, {}], shipping_tax)

    assert [(each.amount, each.rate) for each in prices.shipping_charges] == charges
