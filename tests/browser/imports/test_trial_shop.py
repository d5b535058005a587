"""``cartnet sample --shop``, as a visitor and the owner see it."""

import pytest
from playwright.sync_api import expect

from cartnet.shop.settings.sample import SAMPLE_SETTINGS
from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.operator_page import open_page
from tests.browser.shops import (
    change_settings,
    expect_totals,
    fill_address,
    open_guest_checkout,
    shown_order,
)
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

pytestmark = pytest.mark.full

ADDRESS = {"name": "Robin", "line1": "Weg 1", "postcode": "10115", "city": "Berlin"}


@pytest.fixture
def shop(tmp_path):
    with temporary_cluster(tmp_path / "cluster", UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        result = cluster.tool("sample", "--shop")
        assert (result.returncode, result.stderr) == (0, "")
        assert "The tax rate is made up" in result.stdout
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def test_a_visitor_sees_the_whole_shop(browsers, shop):
    page = browsers.page()
    page.goto("/")
    for price in ("€46.40", "€58.00"):
        expect(page.locator(".item", has_text="Teapot")).to_contain_text(price)

    page = open_guest_checkout(browsers.page(), {"sample-teapot": 1})
    expect(page.locator("#address-country")).to_have_value("DE")
    fill_address(page, ADDRESS)
    for method in ("Delivery", "Pay on delivery"):
        expect(page.get_by_role("main")).to_contain_text(f"{method} (sample)")
    expect_totals(
        page,
        {"Subtotal": "€46.40", "Shipping": "€4.90", "Total": "€51.30", "10": "€4.66"},
    )
    page.locator("#confirm").click()
    assert shown_order(page, shop)["total"] == 5130


def test_the_setup_guide_asks_for_the_owners_settings(browsers, shop):
    settings = shop.operator.call("get_settings")
    said = shop.cluster.tool("sample", "--remove").stdout
    assert "ended their sale" in said
    assert "the shop is closed now" in said
    # The guide recognises the sample's terms by their values.
    terms = {name: settings[name] for name in SAMPLE_SETTINGS}
    change_settings(shop, {**terms, "closed": False})
    shop.put_item("mug", "Mug")
    change_settings(shop, {"address": "Weg 1"})
    page = open_page(browsers, shop, "")
    steps = ["details", "currency", "shipping", "tax", "customers pay", "legal pages"]
    steps += ["own brand", "buyers come from"]
    links = page.locator(".setup a")
    expect(links).to_contain_text(steps)

    post = {"id": "delivery", "name": "Post", "price": 490, "countries": ["DE"]}
    for settings, done in (
        ({"name": "Mine", "accent": None}, ["details", "own brand"]),
        ({"shipping_methods": [{**post, "countries": ["*"]}]}, []),
        ({"shipping_methods": [post]}, ["shipping"]),
        ({"tax_rates": [{"country": "DE", "rate": "19"}]}, ["tax"]),
        ({"payment_methods": [{"id": "on_delivery"}]}, ["customers pay", "currency"]),
    ):
        change_settings(shop, settings)
        page.reload()
        steps = [each for each in steps if each not in done]
        expect(links).to_have_count(len(steps))
        expect(links).to_contain_text(steps)


def test_a_new_shop_at_the_same_address_gets_no_currency_warning(browsers, shop):
    stored = "() => JSON.parse(localStorage.getItem('cartnet.currency'))"
    page = open_page(browsers, shop, "items")
    assert (
        eventually(lambda: page.evaluate(stored), "it is stored")["currency"] == "EUR"
    )
    new = {**shop.operator.call("get_shop"), "currency": None, "settings_version": 0}
    page.route("**/api/v1/shop", lambda route: route.fulfill(json=new))

    page.reload()

    notice = page.locator("#shop-notices")
    eventually(
        lambda: notice.text_content() or not page.evaluate(stored)["currency"],
        "the page has compared the currencies",
    )
    expect(notice).to_be_empty()


@pytest.mark.parametrize("section", ["[mail]", "[stripe]"])
def test_refuses_a_shop_with_stripe_but_not_one_with_mail(tmp_path, section):
    with FakeStripe() as stripe:
        # Nothing sends mail, so any port of the test's own will do.
        port = stripe.url.rpartition(":")[2]
        extra = {
            "[mail]": f"[mail]\nserver = 127.0.0.1\nport = {port}\nfrom = a@b.test\n",
            "[stripe]": f"[shop]\nurl = http://localhost\n{stripe.ini}",
        }[section]
        with temporary_cluster(
            tmp_path / "cluster", UNREPLICATED, console=True, extra=extra
        ) as cluster:
            cluster.start_all()
            result = cluster.tool("sample", "--shop")

            if section == "[mail]":
                assert (result.returncode, result.stderr) == (0, "")
                return
            assert (result.returncode, result.stdout) == (1, "")
            assert f"has a {section} section" in result.stderr
            with cluster.operator() as operator:
                assert len(operator.call("get_inventory")["items"]) == 3
                assert operator.call("get_settings")["version"] == 0
                assert operator.call("list_sales")["sales"] == []
