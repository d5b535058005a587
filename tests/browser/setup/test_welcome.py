"""The welcome step of a shop that has neither saved settings nor orders."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import ShopHelper, expect_to_fit, violations
from tests.browser.german_shop import confirm
from tests.browser.operator_page import dialog, open_page, open_view
from tests.browser.settings_page import (
    change,
    click,
    expect_error,
    field,
    saved,
    section,
)


@pytest.fixture
def closed_shop(new_cluster):
    with (new_cluster.folder / "cartnet.ini").open("a") as file:
        file.write("[shop]\nstart_closed = yes\n")
    new_cluster.start_all()
    with new_cluster.operator() as operator:
        yield ShopHelper(new_cluster, operator)


def welcome(page):
    return page.get_by_role("form", name="Welcome")


def expect_no_welcome(page):
    """Check this once the guide shows, and any countries for the form have loaded."""
    expect(page.get_by_text("Setup guide:")).to_be_visible()
    page.wait_for_load_state("networkidle")
    expect(welcome(page)).to_have_count(0)


def test_proposals_follow_the_country_but_keep_her_choices(closed_shop, browsers):
    shop = closed_shop
    page = open_page(browsers, shop, "", width=320)
    click(page, "Save and continue")
    expect_error(field(page, "Shop name"), "Enter the shop's name.")
    field(page, "Shop name").fill("Kiku")
    field(page, "Country").select_option(label="Germany")
    expect(field(page, "Formats")).to_have_value("de-DE")
    field(page, "Shop language").select_option("fr")
    field(page, "Country").select_option(label="Japan")
    expect(field(page, "Currency")).to_have_value("JPY")
    expect_to_fit(page)
    assert violations(page) == []
    assert saved(shop)["version"] == 0

    click(page, "Save and continue")

    expect(page.get_by_role("link", name="Closed", exact=True)).to_be_visible()
    expect(welcome(page)).to_have_count(0)
    expect(page.locator("#shop-notices summary")).to_be_hidden()
    expected = {"name": "Kiku", "decimals": 0, "language": "fr", "tax_rates": []}
    assert saved(shop).items() >= (expected | {"timezone": "Asia/Tokyo"}).items()
    click(page, "Load sample catalogue")
    expect(section(page, "Setup guide")).to_contain_text("Remove the sample catalogue")
    expect(section(page, "Setup guide")).to_contain_text("Add your first product")


def test_skipped_form_opens_nothing_without_a_choice(closed_shop, browsers):
    page = open_page(browsers, closed_shop, "")
    click(page, "Skip")
    click(page, "Open the shop")
    opening = dialog(page, "Open the shop?")
    click(opening, "Open the shop")
    unpaid = field(page, "Take orders without payment")
    expect_error(unpaid, "Choose how customers pay first")
    assert violations(page) == []
    assert saved(closed_shop)["closed"]

    unpaid.check()
    confirm(opening, "Open the shop")

    assert not saved(closed_shop)["closed"]


def test_file_and_prices_are_kept(new_cluster, browsers):
    keys = "name = Alpina\ncurrency = CHF\ntimezone = Europe/Zurich\nask = phone\n"
    with (new_cluster.folder / "cartnet.ini").open("a") as file:
        file.write(f"[shop]\n{keys}")
    new_cluster.warnings.append(r"warning  cartnet.ini: \[shop\] ask: ignored.*\n")
    new_cluster.start_all()
    with new_cluster.operator() as operator:
        shop = ShopHelper(new_cluster, operator)
        shop.put_item("mug", "Mug")
        page = open_page(browsers, shop, "")
        expect(field(page, "Currency")).to_be_disabled()
        field(page, "Country").select_option(label="Japan")
        click(page, "Save and continue")
        expect(welcome(page)).to_have_count(0)

        expected = {"name": "Alpina", "currency": "CHF", "decimals": 2, "closed": False}
        expected |= {"timezone": "Europe/Zurich", "ask": ["phone", "email"]}
        assert saved(shop).items() >= expected.items()


def test_prices_without_a_currency_keep_their_decimals(shop, browsers):
    shop.put_item("mug", "Mug", 1250)
    page = open_page(browsers, shop, "")
    field(page, "Shop name").fill("Kiku")
    field(page, "Country").select_option(label="Japan")
    expect(welcome(page)).to_contain_text("2 decimal places, which JPY does not use")
    click(page, "Save and continue")
    expect(welcome(page)).to_have_count(0)

    assert saved(shop).items() >= {"currency": "JPY", "decimals": 2}.items()


def test_skipping_is_remembered_and_saves_nothing(shop, browsers):
    page = open_page(browsers, shop, "")
    expect(welcome(page)).to_be_visible()
    open_view(page, "Products")
    page.get_by_role("link", name="Shop administration").click()
    click(page, "Skip")
    expect(welcome(page)).to_have_count(0)
    page.reload()
    expect_no_welcome(page)
    assert saved(shop)["version"] == 0


@pytest.mark.parametrize("reason", ["demo", "order"])
def test_no_welcome(new_cluster, browsers, reason):
    if reason == "demo":
        ini = new_cluster.folder / "cartnet.ini"
        ini.write_text(ini.read_text().replace("name = test", "name = demo"))
    new_cluster.start_all()
    with new_cluster.operator() as operator:
        shop = ShopHelper(new_cluster, operator)
        if reason == "order":
            with shop.customer(shop.create_account()) as customer:
                customer.call("add_to_cart", {"item": "A", "quantity": 1})
                customer.call("checkout")
        expect_no_welcome(open_page(browsers, shop, ""))


def test_someone_else_sets_up_the_shop_first(closed_shop, browsers):
    def save_first(route):
        change(closed_shop, name="Theirs")
        route.continue_()

    browsers.allow_error("409")
    page = open_page(browsers, closed_shop, "")
    field(page, "Shop name").fill("Mine")
    field(page, "Country").select_option(label="Germany")
    expect(field(page, "Formats")).to_have_value("de-DE")
    page.route("**/api/v1/settings", save_first, times=1)

    click(page, "Save and continue")

    expect(page.locator(".toast")).to_contain_text("has been set up meanwhile")
    expect(welcome(page)).to_have_count(0)
    assert saved(closed_shop)["name"] == "Theirs"
