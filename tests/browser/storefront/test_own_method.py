"""A payment method of the owner's own, from the settings to the takings."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.operator_page import open_page
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

LINK = "https://paypal.example/" + "LichtUndBuch" * 4
TEXT = f"Send <b>it</b> to {LINK}. Do not use http://old.example."
METHOD = {"id": "bank_transfer", "name": "PayPal", "instructions": TEXT}
BANK = re.compile("bank|transfer", re.IGNORECASE)


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("own-method") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**GERMANY, "payment_methods": [METHOD]})
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def test_pages_name_the_method_and_no_bank(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_guest_checkout(browsers.page(width=375), {"LAMP": 1})
    fill_address(page, BERLIN)
    expect(page.get_by_text("The next page tells you how.")).to_be_visible()
    page.get_by_role("button", name="Place order for").last.click()

    details = page.locator(".payment-details")
    expect(details).to_contain_text(f"Pay €74.40 via PayPal{TEXT}")
    expect(details.get_by_role("link")).to_have_attribute("href", LINK)
    assert not BANK.search(page.locator("body").inner_text())
    expect_to_fit(page)
    assert violations(page) == []

    order = shown_order(page, shop)
    payment = {"order": order["id"], "reference": "r1", "amount": order["total"]}
    shop.operator.call("confirm_payment", payment)
    overview = open_page(browsers, shop, "sales")
    expect(overview.get_by_role("region", name="Takings")).to_contain_text("PayPal")


def test_new_order_offers_no_bank(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "new-order")

    choices = page.get_by_label("Paid by").locator("option")
    expect(choices).to_have_text(
        ["Cash", "Card terminal", "PayPal or transfer", "Other"]
    )


@pytest.mark.parametrize("form", ["add", "copy"])
def test_further_order_proposes_the_first_orders_method(
    browsers: Browsers, shop: ShopHelper, form: str
) -> None:
    arguments = {
        "lines": [{"item": "LAMP", "quantity": 1}],
        "contact": {"name": "Ada", "email": "ada@example.org"},
        "address": BERLIN,
        "payment_method": "bank_transfer",
    }
    order = shop.operator.call("create_order", arguments)

    page = open_page(browsers, shop, f"new-order?{form}={order['id']}")

    expect(page.get_by_label("Paid by")).to_have_value("transfer")


def test_order_entered_as_paid_by_transfer_names_no_bank(
    browsers: Browsers, shop: ShopHelper
) -> None:
    sale = {
        "lines": [{"item": "LAMP", "quantity": 1, "price": 1000}],
        "handed_over": True,
        "paid": {"by": "transfer"},
        "expected_total": 1000,
    }
    order = shop.operator.call("create_order", sale)

    page = open_page(browsers, shop, f"orders/{order['id']}")

    expect(page.get_by_text("Paid: PayPal or transfer")).to_be_visible()
    expect(page.get_by_text("Bank transfer")).to_have_count(0)
