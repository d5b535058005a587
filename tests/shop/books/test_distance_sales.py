"""The sales to other EU countries, compared with the threshold for the home rates."""

from dataclasses import replace

import pytest

from cartnet.shop.addresses.model import EU_COUNTRIES
from cartnet.shop.books import routes
from tests.shop import market
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.memory import EPOCH
from tests.shop.pricing.places import BELFAST, HOME, LONDON, PARIS, TENERIFE

pytestmark = pytest.mark.standard

FRANCE = {"country": "FR", "rate": "20"}
AUSTRIA = {"country": "AT", "rate": "20"}


@pytest.fixture
def shop(monkeypatch):
    """A shop with only German rates, whose balancer has the same date as its books."""

    def seams(clock, token_bytes):
        return replace(plain(clock, token_bytes), wall=lambda: EPOCH + clock.seconds())

    plain = market.memory_seams
    monkeypatch.setattr(market, "memory_seams", seams)
    shop = Bookshop()
    parcel = {"id": "parcel", "name": "Parcel", "price": 0, "countries": ["*"]}
    shop.change_settings(
        tax_rates=HOME, prices_include_tax=False, shipping_methods=[parcel]
    )
    yield shop
    shop.stop()


def sell(shop, address, net):
    shop.staff("change_item", item="mug", price=net)
    order = shop.pay(shop.buy(units={"mug": 1}, address=address))
    shop.run(1.1)
    return order


def sums(shop):
    found = shop.staff("get_distance_sales")
    return {each["year"]: each["net"] for each in found["years"]}, found["exceeded"]


def test_only_net_sales_to_other_countries_of_the_vat_area_count(shop):
    for address in (ADDRESS, TENERIFE, LONDON):
        sell(shop, address, 2_000_000)
    sell(shop, PARIS, 999_000)
    sell(shop, BELFAST, 1_000)
    assert sums(shop) == ({2022: 0, 2023: 1_000_000}, False)
    assert shop.staff("get_distance_sales")["missing_rates"] == []

    order = sell(shop, PARIS, 1)
    assert sums(shop) == ({2022: 0, 2023: 1_000_001}, True)

    shop.refund(order, lines=[{"item": "mug", "quantity": 1}])
    shop.run(1.1)
    assert sums(shop) == ({2022: 0, 2023: 1_000_000}, False)


@pytest.mark.parametrize("region", [None, "TF"])
def test_a_territory_never_counts_although_it_or_its_country_has_a_rate(shop, region):
    spain = {"country": "ES", "region": region, "rate": "21"}
    shop.change_settings(tax_rates=[*HOME, spain])
    sell(shop, TENERIFE, 2_000_000)
    assert sums(shop) == ({2022: 0, 2023: 0}, False)


def test_last_year_counts_too(shop):
    sell(shop, PARIS, 1_000_001)
    shop.skip(60 * 24 * 3600)
    assert sums(shop) == ({2023: 1_000_001, 2024: 0}, True)


@pytest.mark.parametrize(
    ("changes", "missing"),
    [
        ({}, ["AT", "FR"]),
        ({"tax_rates": [*HOME, FRANCE]}, ["AT"]),
        ({"tax_rates": [*HOME, FRANCE, AUSTRIA]}, []),
        (
            {"tax_rates": [{"country": c, "rate": "19"} for c in EU_COUNTRIES]},
            ["AT", "FR"],
        ),
        ({"tax_rates": [], "tax": "19"}, ["AT", "FR"]),
        ({"tax_rates": []}, []),
    ],
)
def test_countries_that_still_get_the_home_rates(shop, changes, missing):
    sell(shop, PARIS, 1_000_001)
    parcel = {"id": "parcel", "name": "Parcel", "price": 0, "countries": ["DE", "AT"]}
    shop.change_settings(shipping_methods=[parcel], **changes)
    assert shop.staff("get_distance_sales")["missing_rates"] == missing


@pytest.mark.parametrize("changes", [{"currency": "PLN"}, {"country": "CH"}])
def test_other_shops_have_no_figures(shop, changes):
    sell(shop, PARIS, 1_000_001)
    shop.change_settings(**changes)
    assert sums(shop) == ({}, False)


def test_sums_of_a_long_ledger_are_reused_for_an_hour(shop, monkeypatch):
    monkeypatch.setattr(routes, "_REUSED_PAGES_MIN", 1)
    before = sums(shop)
    sell(shop, PARIS, 500)
    assert sums(shop) == before
    shop.skip(3600)
    assert sums(shop) == ({2022: 0, 2023: 500}, False)
