"""Tests of quotes and checkouts with addresses, through a balancer."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig, Terms
from tests.shop.api.groups_fixture import ShopFixture
from tests.shop.market import Market
from tests.shop.pricing.samples import ADDRESS


@pytest.fixture
def market():
    market = Market(ShopConfig(ask=("name", "address")))
    market.session = market.log_in("s1", "ada")
    market.ask("add_to_cart", market.session, item="B", quantity=4)
    yield market
    market.stop()


def ship_by_country(market):
    market.ask(
        "change_settings",
        market.operator,
        expected_version=0,
        tax_rates=[{"country": "DE", "class": "standard", "rate": "19"}],
        shipping_methods=[
            {"id": "de", "name": "Parcel", "countries": ["DE"], "price": 190},
            {"id": "shop", "name": "Pickup", "price": 0, "pickup": True},
        ],
    )


def test_quote_uses_the_same_file_as_the_checkout():
    """Only the shard's file has a shipping fee here."""
    shop = ShopFixture(terms=ShopConfig(terms=Terms(shipping=500))).open()
    results = []
    credentials = {"username": "ada", "password": "correct horse"}

    def send(call, args, **fields):
        shop.send("s1r0", call, args, **fields).addBoth(results.append)
        return results.pop()

    send("create_account", credentials)
    session = send("login", credentials)["session"]
    send("add_to_cart", {"item": "A", "quantity": 1}, session=session)

    assert msgspec.json.decode(send("quote", {}, session=session))["total"] == 600
    assert send("checkout", {}, session=session)["total"] == 600
    shop.stop()


def test_checkout_charges_the_quote_and_keeps_the_address_as_text_too(market):
    ship_by_country(market)

    quoted = market.ask("quote", market.session, address={"country": "DE"})
    order = market.ask(
        "checkout", market.session, address=ADDRESS, expected_total=quoted["total"]
    )

    assert (
        quoted["taxes"] == order["taxes"] == [{"rate": "19", "net": 1000, "tax": 190}]
    )
    assert order["address"] == {**ADDRESS, "country": "DE"}
    assert order["contact"] == {
        "name": "Ada",
        "address": "Weg 1\n10115 Berlin\nGERMANY",
    }


def test_address_as_text_is_refused_once_prices_depend_on_the_country(market):
    ship_by_country(market)
    contact = {"name": "Ada", "address": "Auckland"}

    with pytest.raises(ApiError) as raised:
        market.ask("checkout", market.session, contact=contact)
    order = market.ask(
        "checkout", market.session, contact={"name": "Ada"}, shipping_method="shop"
    )

    assert raised.value.details == {"field": "address", "reason": "address_missing"}
    assert (order["total"], order["shipping_method"]["pickup"]) == (1000, True)


def test_only_country_and_region_reach_the_inventory_and_deletion_erases_the_rest(
    market,
):
    order = market.ask("checkout", market.session, address=ADDRESS)
    market.ask("mark_order", market.operator, order=order["id"], delivery="shipped")

    def tables_with_street(group):
        (member,) = market.groups[group].members.values()
        dump = member.cursor.connection.iterdump()
        return {line.split()[2].strip('"') for line in dump if "Weg 1" in line}

    assert "orders" in tables_with_street("s1")
    assert not tables_with_street("it")
    market.ask("delete_account", market.session, password="correct horse")
    assert tables_with_street("s1") == {"documents"}, "the law requires the invoice"
