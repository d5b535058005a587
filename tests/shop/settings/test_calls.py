"""Tests of reading and changing the settings through a balancer."""

import json
import re
from pathlib import Path

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.base.limits import HTTP_BODY_BYTES_MAX, WEBSOCKET_FRAME_BYTES_MAX
from cartnet.config.shop import ShopConfig, Terms
from cartnet.shop.addresses.countries import address_form, country_codes
from cartnet.shop.settings import calls, field_types
from cartnet.shop.settings.model import Settings
from cartnet.shop.settings.validation import apply_changes
from tests.shop.market import Market

FILE = ShopConfig(
    name="Muster AG",
    currency="CHF",
    pages=(("Terms", "https://shop.example/terms"),),
    accept="Terms",
    ask=("email",),
    payment_url="https://pay.example/",
    payment_text="IBAN CH93",
    terms=Terms(600, 590, 10_000, 810),
)
PARCEL = {"id": "de", "name": "Parcel", "countries": ["DE"], "price": 590}
PICKUP = {"id": "store", "name": "Store", "pickup": True, "price": 0}
VAT = {"country": "DE", "class": "standard", "rate": "19"}
SALES_TAX = {"country": "US", "region": "NY", "class": "standard", "rate": "8.875"}
TERMS = {"name": "Terms", "url": "https://shop.example/terms"}
STRIPE = [{"id": "stripe"}]


def error_of(call, *args, **arguments):
    with pytest.raises(ApiError) as raised:
        call(*args, **arguments)
    return raised.value


def test_every_setting_is_an_argument():
    others = {"expected_version", "by", "from_file"}
    arguments = set(calls.ChangeSettings.__struct_fields__) - others
    assert arguments == set(Settings.__struct_fields__) - {"version"}


def test_saving_what_was_read_changes_no_terms(open_market):
    market = open_market(FILE)
    session = market.log_in("s1", "ada")
    contact = {"email": "ada@example.org"}
    shop, before = market.ask("get_shop"), market.order(session, contact=contact)
    settings = market.ask("get_settings", market.operator)
    assert settings.pop("version") == 0

    assert market.change_settings(**settings) == {**settings, "version": 1}

    assert market.ask("get_shop") == {**shop, "settings_version": 1}
    assert (shop["tax"], shop["shipping"], shop["payment_minutes"]) == ("8.10", 590, 10)
    after = market.order(session, contact=contact)
    for field in ("status", "total", "shipping", "tax", "currency"):
        assert after[field] == before[field]


def test_absent_settings_stay_and_null_restores_the_default(open_market):
    market = open_market(FILE)

    saved = market.change_settings(shipping=None, name=None, ask=None, payment_text=" ")

    assert (saved["shipping"], saved["name"], saved["ask"]) == (None, "cartnet", [])
    assert (saved["payment_text"], saved["shipping_free_from"]) == (None, 10_000)


def test_values_are_stored_in_their_standard_form(market):
    saved = market.change_settings(
        name=" Hudson ",
        country="us",
        region="new york",
        accent="#1A7F5A",
        language="de-CH",
        tax="7,5",
        tax_rates=[{"country": "us", "region": "New York", "rate": "08,8750"}],
        shipping_methods=[{**PARCEL, "countries": ["de", "*", "DE"]}],
        payment_methods=[{"id": "bank_transfer", "instructions": ""}],
    )

    assert (saved["name"], saved["country"], saved["region"]) == ("Hudson", "US", "NY")
    assert (saved["accent"], saved["language"]) == ("#1a7f5a", "de-CH")
    assert (saved["tax"], saved["tax_rates"]) == ("7.50", [SALES_TAX])
    assert saved["shipping_methods"][0]["countries"] == ["DE", "*"]
    assert saved["payment_methods"] == [{"id": "bank_transfer", "days": 14}]


def test_decimals_follow_the_currency_unless_they_are_given(market):
    steps = [
        ({"currency": "JPY"}, 0),
        ({"decimals": 2}, 2),
        ({"currency": "JPY", "name": "Same currency"}, 2),
        ({"decimals": None}, 0),
        ({"currency": "KWD", "decimals": 1}, 1),
    ]
    for changes, decimals in steps:
        assert market.change_settings(**changes)["decimals"] == decimals, changes


@pytest.fixture(scope="module")
def unchanged_market():
    market = Market()
    yield market
    market.stop()


@pytest.mark.parametrize(
    ("changes", "field", "cause"),
    [
        ({"name": "  "}, "name", "blank"),
        ({"name": "a\nb"}, "name", "one line"),
        ({"timezone": "Europe/Atlantis"}, "timezone", "time zone"),
        ({"timezone": "Europe"}, "timezone", "time zone"),
        ({"timezone": "/etc/passwd"}, "timezone", "time zone"),
        ({"language": "de_CH"}, "language", "language tag"),
        ({"language": "xx"}, "language", "known language"),
        ({"accent": "red"}, "accent", "a colour"),
        ({"logo": "https://shop.example/logo.png"}, "logo", "name of a picture"),
        ({"currency": "euro"}, "currency", "currency code"),
        ({"country": "XX"}, "country", "country code"),
        ({"region": "NY"}, "country", "needs its country"),
        ({"country": "US", "region": "Bavaria"}, "region", "state of US"),
        (
            {"country": "US", "tax_rates": [SALES_TAX], "shipping_methods": [PICKUP]},
            "region",
            "picked up",
        ),
        ({"payment_url": "javascript:alert(1)"}, "payment_url", "https://"),
        ({"pages": [{**TERMS, "url": "/terms"}]}, "pages.0.url", "https://"),
        ({"pages": [TERMS, TERMS]}, "pages.1.name", "another page"),
        ({"pages": [TERMS], "accept": "Imprint"}, "accept", "one of the pages"),
        ({"ask": ["email", "age"]}, "ask.1", "one of name"),
        ({"ask": ["email", "email"]}, "ask.1", "twice"),
        ({"tax": "100"}, "tax", "below 100"),
        ({"tax_rates": [VAT, {**VAT, "rate": 7}]}, "tax_rates.1.rate", "as a string"),
        ({"tax_rates": [{**VAT, "rate": "8.87501"}]}, "tax_rates.0.rate", "4 decimals"),
        ({"tax_rates": [{"country": "DE"}]}, "tax_rates.0.rate", "missing"),
        ({"tax_rates": [{**VAT, "vat": 1}]}, "tax_rates.0", 'no field "vat"'),
        ({"tax_rates": ["DE"]}, "tax_rates.0", "an object"),
        ({"tax_rates": [{**VAT, "country": "UK"}]}, "tax_rates.0.country", "UK"),
        ({"tax_rates": [{**VAT, "region": "BY"}]}, "tax_rates.0.region", "empty"),
        ({"tax_rates": [{**VAT, "class": "none"}]}, "tax_rates.0.class", "shipping"),
        (
            {"tax_rates": [VAT, {**VAT, "country": "de"}]},
            "tax_rates.1.class",
            "already",
        ),
        (
            {"tax_rates": [VAT] * (field_types.TAX_RATES_MAX + 1)},
            "tax_rates",
            "at most",
        ),
        ({"tax_rates": [VAT], "shipping_tax": "reduced"}, "shipping_tax", "a class"),
        ({"shipping_methods": [PARCEL, PARCEL]}, "shipping_methods.1.id", "another"),
        (
            {"shipping_methods": [{**PARCEL, "countries": []}]},
            "shipping_methods.0.countries",
            "at least one",
        ),
        (
            {"shipping_methods": [{**PARCEL, "countries": ["DE", "EU"]}]},
            "shipping_methods.0.countries",
            "EU",
        ),
        (
            {"shipping_methods": [{**PARCEL, "price": -1}]},
            "shipping_methods.0.price",
            "from 0",
        ),
        ({"payment_methods": [{"id": "cash"}]}, "payment_methods.0.id", "on_delivery"),
        ({"payment_methods": [{"id": "outside"}] * 2}, "payment_methods.1.id", "twice"),
        (
            {"payment_methods": [{"id": "outside", "days": 3}]},
            "payment_methods.0.days",
            "bank_transfer",
        ),
    ],
)
def test_invalid_settings_name_their_field_and_cause(
    unchanged_market, changes, field, cause
):
    error = error_of(unchanged_market.change_settings, **changes)

    assert (error.code, error.details["field"]) == ("bad_request", field)
    assert error.message.startswith(f"{field} ")
    assert cause in error.message
    assert unchanged_market.ask("get_shop")["settings_version"] == 0


def test_change_is_validated_together_with_the_saved_settings(open_market):
    error = error_of(open_market(FILE).change_settings, pages=[])
    assert error.details["field"] == "accept"


def test_stripe_cannot_be_turned_on_without_keys(unchanged_market):
    error = error_of(unchanged_market.change_settings, payment_methods=STRIPE)

    assert error.code == "bad_request"
    assert error.details["field"] == "payment_methods.0.id"
    assert error.message.startswith("Card payments need a [stripe] section")


def test_removing_the_stripe_keys_blocks_no_other_change():
    cards = {"currency": "EUR", "payment_methods": STRIPE}
    saved = apply_changes(Settings(), cards, has_stripe=True)

    renamed = apply_changes(saved, {"name": "Muster AG"}, has_stripe=False)

    assert renamed == msgspec.structs.replace(saved, name="Muster AG")


def test_stripe_needs_a_currency_that_it_can_charge(open_market):
    market = open_market(has_stripe=True)
    for changes, field, advice in [
        ({}, "currency", "Choose a currency. Card payments need one."),
        ({"currency": "KWD"}, "payment_methods.0.id", "Choose another currency"),
    ]:
        error = error_of(market.change_settings, payment_methods=STRIPE, **changes)
        assert error.details["field"] == field
        assert advice in error.message


def test_stripe_minimum_follows_the_currency_unless_the_owner_set_one(open_market):
    market = open_market(has_stripe=True)

    def minimum_after(**changes):
        return market.change_settings(**changes)["payment_methods"][0]["minimum"]

    assert minimum_after(currency="EUR", payment_methods=STRIPE) == 50
    assert minimum_after(currency="HUF") == 17_500
    assert minimum_after(currency="GBP") == 30
    assert minimum_after(payment_methods=[{"id": "stripe", "minimum": 500}]) == 500
    assert minimum_after(currency="EUR") == 500
    error = error_of(minimum_after, currency="HUF")
    assert "at least HUF 175.00" in error.message


def test_longest_lists_fit_in_one_request(market):
    states = [place.code for place in address_form("US").regions]
    places = [("US", state) for state in states] * 5
    rates = [
        {"country": country, "region": region, "class": f"class-{at}", "rate": "18.875"}
        for at, (country, region) in enumerate(places[: field_types.TAX_RATES_MAX])
    ]
    for rate in rates[: len(states)]:
        rate["class"] = "standard"
    details = {"free_from": 5000, "max_weight_grams": 31_500, "instructions": "x" * 200}
    methods = [
        {**PARCEL, **details, "id": f"zone-{at}", "countries": ["DE", "AT", "NL"]}
        for at in range(field_types.SHIPPING_METHODS_MAX)
    ]
    methods[0]["countries"] = sorted(country_codes())
    pages = [
        {**TERMS, "name": f"Page {at}"} for at in range(field_types.SHOP_PAGES_MAX)
    ]
    changes = {"tax_rates": rates, "shipping_methods": methods, "pages": pages}

    saved = market.change_settings(**changes)

    assert len(saved["tax_rates"]) == field_types.TAX_RATES_MAX
    size = len(msgspec.json.encode(changes))
    assert size < min(HTTP_BODY_BYTES_MAX, WEBSOCKET_FRAME_BYTES_MAX)


@pytest.mark.parametrize("expected", [0, 2])
def test_change_of_another_version_saves_nothing(market, expected):
    market.change_settings(name="First")

    error = error_of(market.change_settings, expected_version=expected, name="Second")

    assert (error.code, error.details) == ("conflict", {"version": 1})
    assert market.ask("get_settings", market.operator)["name"] == "First"


def test_one_of_two_concurrent_changes_is_saved(market):
    inventory = market.groups["it"]
    inventory.holds = True
    calls_in_flight = [
        market.clients["it"].call(
            "change_settings", {"expected_version": 0, "name": name}, resend=True
        )
        for name in ("First", "Second")
    ]
    inventory.holds = False
    inventory.commit()

    assert json.loads(bytes(market.wait(calls_in_flight[0])))["name"] == "First"
    assert error_of(market.wait, calls_in_flight[1]).code == "conflict"


def test_retry_succeeds_even_if_its_change_is_no_longer_valid(open_market):
    market = open_market(FILE)
    first = {"expected_version": 0, "accept": "Terms", "key": "k"}
    market.change_settings(**first)
    market.change_settings(pages=[], accept=None)

    assert market.change_settings(**first)["version"] == 2
    assert error_of(market.change_settings, **first, name="Other").code == "conflict"


def test_only_the_right_settings_gives_access(market):
    def token(right):
        args = {"name": right, "rights": [right], "days": 1}
        return market.ask("create_token", market.operator, **args)["token"]

    for session in (token("catalogue"), market.log_in("s1", "ada")):
        assert error_of(market.ask, "get_settings", session).code == "forbidden"
        error = error_of(market.ask, "change_settings", session, expected_version=0)
        assert error.code == "forbidden"
    assert market.ask("change_settings", token("settings"), expected_version=0)


def test_saved_settings_govern_guests_carts_and_checkouts(market):
    session = market.log_in("s1", "ada")

    market.change_settings(guests=False, ask=["phone"], shipping=300)

    assert error_of(market.ask, "create_guest").code == "forbidden"
    assert market.ask("add_to_cart", session, item="B", quantity=1)["total"] == 550
    assert "contact.phone" in error_of(market.ask, "checkout", session).message


def test_released_fields_of_get_shop_describe_a_checkout_without_choices(open_market):
    market = open_market(FILE)
    transfer = {"id": "bank_transfer", "days": 2, "instructions": "IBAN DE89"}
    fields = ("payment_minutes", "payment_text", "payment_url")

    def shop_after(**changes):
        market.change_settings(**changes)
        return market.ask("get_shop")

    for methods, expected in [
        ([transfer], [2880, "IBAN DE89", None]),
        ([{"id": "on_delivery"}, transfer], [None, None, None]),
        ([transfer, {"id": "outside"}], [10, "IBAN CH93", "https://pay.example/"]),
    ]:
        shop = shop_after(payment_methods=methods)
        assert [shop[field] for field in fields] == expected
    assert shop_after(prices_include_tax=False)["tax"] is None
    shop = shop_after(shipping_methods=[PARCEL, PICKUP], tax_rates=[VAT])
    assert (shop["shipping"], shop["ships_to"], shop["country"]) == (None, ["DE"], "DE")


@pytest.mark.parametrize(
    ("example", "tax_class", "choices", "total", "tax"),
    [
        (0, "reduced", {"address": {"country": "DE"}}, 2590, 169),
        (1, "standard", {"address": {"country": "US", "region": "NY"}}, 3049, 249),
        (1, "standard", {"address": {"country": "US", "region": "CA"}}, 2800, 0),
        (1, "standard", {"shipping_method": "store"}, 2178, 178),
    ],
)
def test_examples_in_the_manual(market, example, tax_class, choices, total, tax):
    page = (Path(__file__).parents[3] / "docs/reference/settings.md").read_text("utf-8")
    examples = re.findall(r"```json\n(.*?)```", page, re.DOTALL)
    market.change_settings(**json.loads(examples[example]))
    item = {"name": "Book", "price": 2000, "stock": 1, "tax_class": tax_class}
    market.ask("put_item", market.operator, item="book", **item)
    session = market.log_in("s1", "ada")
    market.ask("add_to_cart", session, item="book", quantity=1)

    quote = market.ask("quote", session, **choices)

    assert quote["total"] == total
    assert sum(each["tax"] for each in quote["taxes"]) == tax
    assert f"{total / 100:.2f}" in page


def test_place_without_a_standard_rate_is_refused(market):
    """Its other goods would silently go untaxed."""
    rates = [{"country": "DE", "class": "reduced", "rate": "7"}]

    error = error_of(market.change_settings, tax_rates=rates)

    assert error.details == {"field": "tax_rates.0.class"}
