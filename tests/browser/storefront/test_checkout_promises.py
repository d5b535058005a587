"""The checkout orders only on the terms that it showed, and says what a code costs."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import expect_to_fit, open_browsers, violations
from tests.browser.shops import (
    BANK_ACCOUNT,
    BERLIN,
    apply_code,
    change_settings,
    fill_address,
    open_guest_checkout,
    run_own_shop,
    shown_order,
)

PARCEL = {"id": "parcel", "name": "Parcel", "countries": ["DE"], "price": 590}
EXPRESS = {"id": "express", "name": "Express", "countries": ["DE"], "price": 1490}
TOO_LITTLE = "This code takes the order below the minimum for free shipping."


@pytest.fixture(scope="module")
def own_shop(shop_folders):
    with run_own_shop(shop_folders, "promises") as shop:
        yield shop


@pytest.fixture
def shop(own_shop):
    offer(own_shop)
    return own_shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def offer(shop, **changes):
    parcel = {**PARCEL, "min_days": 2, "max_days": 4, **changes}
    express = {**EXPRESS, "min_days": 1, "max_days": 1}
    change_settings(shop, {"shipping_methods": [parcel, express]})


def open_checkout(browsers, item="LAMP"):
    page = open_guest_checkout(browsers.page(width=390), {item: 1})
    fill_address(page, BERLIN)
    expect(page.locator(".checkout-form")).to_contain_text("2\N{EN DASH}4 working days")
    expect(page.locator("#confirm")).to_be_enabled()
    return page


def order_during(page, change):
    """Place the order, and make a change while the request is on its way."""

    def delay(route):
        change()
        route.continue_()

    page.route("**/api/v1/checkout", delay, times=1)
    page.locator("#confirm").click()


def accept_and_order(page, shop):
    expect(page.locator("#confirm")).to_be_disabled()
    page.get_by_role("button", name="Accept new details").click()
    page.locator("#confirm").click()
    return shown_order(page, shop)


def test_a_new_delivery_time_is_asked_about(browsers, shop):
    browsers.allow_error("409")
    page = open_checkout(browsers)

    order_during(page, lambda: offer(shop, min_days=10, max_days=14))

    expect(page.locator("#changed s")).to_contain_text("2\N{EN DASH}4 working days")
    expect(page.locator("#changed strong")).to_contain_text(
        "10\N{EN DASH}14 working days"
    )
    expect(page.locator("#refused")).to_be_hidden()
    expect_to_fit(page)
    assert violations(page) == []
    assert accept_and_order(page, shop)["shipping_method"]["max_days"] == 14


def test_a_new_preorder_date_is_asked_about(browsers, shop):
    browsers.allow_error("409")
    shop.put_item("VASE", "Vase", 900, 5)
    page = open_checkout(browsers, "VASE")

    date = "2099-03-05"
    order_during(
        page, lambda: shop.put_item("VASE", "Vase", 900, 5, preorder_date=date)
    )

    expect(page.locator("#changed")).to_contain_text("Vase")
    expect(page.locator("#changed strong")).to_contain_text("2099")
    assert accept_and_order(page, shop)["lines"][0]["preorder_date"] == date


def test_a_new_payment_period_is_asked_about(browsers, shop):
    browsers.allow_error("409")
    page = open_checkout(browsers)

    transfer = {"id": "bank_transfer", "days": 3, "instructions": BANK_ACCOUNT}
    order_during(page, lambda: change_settings(shop, {"payment_methods": [transfer]}))

    expect(page.locator("#changed s")).to_contain_text("Pay within 14 days.")
    expect(page.locator("#changed strong")).to_contain_text("Pay within 3 days.")
    assert accept_and_order(page, shop)["payment_method"]["days"] == 3


def test_applying_a_code_does_not_accept_a_new_time(browsers, shop):
    page = open_checkout(browsers)
    page.get_by_label("Express").check()
    expect(page.locator("#confirm")).to_contain_text("83.40")
    page.get_by_label("Parcel").check()
    expect(page.locator("#confirm")).to_contain_text("74.40")
    expect(page.locator("#changed")).to_be_hidden()

    offer(shop, max_days=9)
    apply_code(page, "WELCOME")

    expect(page.locator("#changed strong")).to_contain_text(
        "2\N{EN DASH}9 working days"
    )


def test_another_default_method_is_asked_about(browsers, shop):
    page = open_checkout(browsers)

    offer(shop, id="barge", name="Barge", max_days=30)
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")

    expect(page.locator("#changed")).to_contain_text("2\N{EN DASH}30 working days")
    assert accept_and_order(page, shop)["shipping_method"]["id"] == "barge"


def test_a_code_that_ends_free_shipping_says_so(browsers, shop):
    offer(shop, free_from=2000)
    page = open_checkout(browsers, "BOOK")

    apply_code(page, "WELCOME")

    expect(page.locator("form.discount")).to_contain_text(
        f"{TOO_LITTLE} Without the code, the total is only €20.00."
    )
    expect_to_fit(page)
    page.get_by_role("button", name="Remove code").click()
    expect(page.locator("#confirm")).to_contain_text("20.00")
    expect(page.get_by_text(TOO_LITTLE)).to_be_hidden()
