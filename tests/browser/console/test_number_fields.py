"""Typing replaces the number in a field, and an ambiguous number is never guessed."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.operator_page import open_page
from tests.browser.settings_page import click, expect_error, field, fill, save, saved
from tests.browser.shops import change_settings
from tests.system.clusters import temporary_cluster

PARCEL = {"id": "parcel", "name": "Paket", "price": 590, "countries": ["DE"]}


@pytest.fixture
def shop(tmp_path):
    """Run a cluster of its own, because saved settings would affect other tests."""
    with temporary_cluster(tmp_path / "cluster", UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def type_at_start(box, text):
    box.click(position={"x": 3, "y": 10})
    box.page.keyboard.type(text)


def test_stock_cell(shop, browsers):
    shop.put_item("mug", "Mug", stock=6)
    page = open_page(browsers, shop, "items")
    stock = page.get_by_label("Stock of mug", exact=True)

    # The second click is into a cell that has the focus, and so places the caret.
    for shown in ("18", "30"):
        type_at_start(stock, "+12\n")
        expect(stock).to_have_value(shown)
        expect(page.locator("tr[aria-busy=true]")).to_have_count(0)
    page.keyboard.type("5\n")
    expect(page.locator(".toast")).to_contain_text("\N{MINUS SIGN}25")
    expect(stock).to_have_value("5")


def test_quantity_in_the_storefront(shop, browsers):
    shop.put_item("mug", "Mug")
    page = browsers.page()
    page.goto("/items/mug")
    page.wait_for_load_state("networkidle")
    quantity = page.get_by_role("spinbutton")
    type_at_start(quantity, "2")
    expect(quantity).to_have_value("2")


def test_weight_limit(shop, browsers):
    method = PARCEL | {"max_weight_grams": 1125}
    change_settings(shop, {"language": "de-DE", "shipping_methods": [method]})
    page = open_page(browsers, shop, "settings?show=shipping")
    weight = field(page, "Weight limit")
    type_at_start(field(page, "Price"), "7")
    save(page)
    assert saved(shop)["shipping_methods"] == [method | {"price": 700}]

    for text in ("1.000", "1,000"):
        fill(page, {"Weight limit": text})
        click(page, "Save")
        expect_error(weight, "two ways")
    for text, grams in [("1000", 1_000_000), ("1,25", 1250), ("0.750", 750)]:
        fill(page, {"Weight limit": text})
        save(page)
        assert saved(shop)["shipping_methods"][0]["max_weight_grams"] == grams


def test_prices_with_three_or_four_decimals(shop, browsers):
    page = open_page(browsers, shop, "items")
    cases = [("1.250", 3), ("1,250", 3), ("1,25", 3), ("1.250", 4), ("1.2500", 4)]
    parsed = page.evaluate(
        """async (cases) => {
            const main = document.querySelector("script[type=module][src]").src;
            const { parseAmount } = await import(new URL("../lib/input.js", main));
            return cases.map((each) => parseAmount(...each));
        }""",
        cases,
    )
    assert parsed == [1250, None, 1250, None, 12_500]
