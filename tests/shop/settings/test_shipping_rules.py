"""Saving shipping classes, their rules, delivery times and manufacturers."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.settings.entries import Manufacturer
from cartnet.shop.settings.model import Settings
from tests.shop.market import Market

PARCEL = {"id": "parcel", "name": "Parcel", "price": 590, "countries": ["DE"]}
RULES = {
    "only_classes": ["Flat", "Glass"],
    "required_classes": ["Glass"],
    "excluded_classes": ["Bulky"],
    "surcharges": [
        {"class": "Glass", "amount": 200},
        {"class": "Glass", "amount": 30, "per_unit": True},
    ],
    "min_days": 2,
    "max_days": 4,
}
NO_RULES = {name: None if name.endswith("days") else [] for name in RULES}


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def save(market, method):
    return market.change_settings(shipping_methods=[method])["shipping_methods"][0]


def staff(market, call, **args):
    return market.ask(call, market.operator, **args)


def test_client_that_does_not_know_the_rules_keeps_them(market):
    save(market, PARCEL | RULES)

    assert save(market, PARCEL | {"price": 1}) == PARCEL | RULES | {"price": 1}


@pytest.mark.parametrize("empty", [NO_RULES, dict.fromkeys(RULES)])
def test_empty_values_clear_the_rules(market, empty):
    save(market, PARCEL | RULES)

    assert save(market, PARCEL | empty) == PARCEL


def test_method_that_becomes_a_pickup_keeps_only_its_days(market):
    pickup = {"id": "parcel", "name": "Shop", "price": 0, "pickup": True}
    save(market, PARCEL | RULES)

    assert save(market, pickup) == pickup | {"min_days": 2, "max_days": 4}


@pytest.mark.parametrize(
    ("rules", "field"),
    [
        ({"min_days": 2}, "max_days"),
        ({"max_days": 2}, "min_days"),
        ({"min_days": 3, "max_days": 2}, "max_days"),
        ({"only_classes": ["A"], "excluded_classes": ["A "]}, "excluded_classes"),
        ({"required_classes": ["A"], "excluded_classes": ["A"]}, "excluded_classes"),
        ({"surcharges": [{"class": "A", "amount": 1}] * 2}, "surcharges.1.class"),
    ],
)
def test_contradictions_are_refused(market, rules, field):
    with pytest.raises(ApiError) as refused:
        save(market, PARCEL | rules)

    assert refused.value.details["field"] == f"shipping_methods.0.{field}"


def test_blank_class_is_refused(market):
    with pytest.raises(ApiError, match="a shipping class of 1 to"):
        save(market, PARCEL | {"only_classes": [" "]})


def test_classes_match_although_they_were_typed_with_spaces(market):
    saved = save(market, PARCEL | {"excluded_classes": [" Bulky", "Bulky "]})
    staff(market, "change_item", item="A", shipping_class=" Bulky ")

    listed = staff(market, "list_shipping_classes")["classes"]
    assert saved["excluded_classes"] == listed == ["Bulky"]


def test_classes_are_listed_once_and_without_removed_items(market):
    for item, name in {"A": "b", "B": "Gone", "C": "b", "D": "B", "E": ""}.items():
        fields = {"name": item, "price": 1, "stock": 1, "lead_days": 1}
        staff(market, "put_item", item=item, shipping_class=name, **fields)
    staff(market, "remove_item", item="B")

    assert staff(market, "list_shipping_classes") == {"classes": ["B", "b"]}


@pytest.mark.parametrize("right", ["catalogue", "settings"])
def test_classes_are_listed_for_staff_who_edit_products_or_settings(market, right):
    token = staff(market, "create_token", name="app", rights=[right])["token"]

    assert market.ask("list_shipping_classes", token) == {"classes": []}


def test_classes_are_not_listed_for_other_staff(market):
    token = staff(market, "create_token", name="app", rights=["orders"])["token"]

    with pytest.raises(ApiError, match="do not have permission"):
        market.ask("list_shipping_classes", token)


@pytest.mark.parametrize("field", [{"shipping_class": "Bulky"}, {"lead_days": 2}])
def test_first_page_of_items_tells_an_export_about_the_columns(market, field):
    assert "has_shipping_fields" not in staff(market, "list_items")

    staff(market, "change_item", item="C", **field)

    assert staff(market, "list_items")["has_shipping_fields"]


@pytest.mark.parametrize("brands", [("Acme", " ACME"), (None, "")])
def test_brand_has_one_manufacturer(market, brands):
    entries = [{"brand": brand, "text": "Acme Ltd\nLondon"} for brand in brands]

    with pytest.raises(ApiError) as refused:
        market.change_settings(manufacturers=entries)

    assert refused.value.details["field"] == "manufacturers.1.brand"


@pytest.mark.parametrize(
    ("brand", "text"), [(" ACME", "Acme Ltd"), (None, "We"), ("", "We"), ("Zed", None)]
)
def test_manufacturer_is_found_by_brand(brand, text):
    entries = Manufacturer("We"), Manufacturer("Acme Ltd", "Acme")

    assert Settings(manufacturers=entries).manufacturer_text(brand) == text
