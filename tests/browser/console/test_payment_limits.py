"""The owner limits cash to pickups, and the checkout follows."""

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.operator_page import open_page
from tests.browser.settings_page import (
    add_method,
    click,
    field,
    open_settings,
    save,
    saved,
    section,
)
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster

LIMIT = "Only with these shipping methods"


@pytest.fixture(scope="module")
def shop(shop_folders):
    folder = shop_folders.mktemp("limits") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium, shop):
    change_settings(shop, {"payment_methods": None, "payment": "none"})
    set_up(shop, GERMANY)
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def test_settings(browsers, shop):
    browsers.allow_error("status of 400")
    page = open_page(browsers, shop, "settings?show=shipping")
    cash = page.get_by_role("group", name="Payment on delivery")
    add_method(page, "Bike", "3", "Germany")
    save(page)
    open_settings(page, "payment")
    for name in ("Our store", "Bike"):
        field(cash, LIMIT).fill(name)
        page.keyboard.press("Enter")
    save(page)
    transfer, limited = saved(shop)["payment_methods"]
    assert "shipping_methods" not in transfer
    assert limited["shipping_methods"] == ["store", "bike"]

    open_settings(page, "shipping")
    click(page.get_by_role("group", name="Bike"), "Remove shipping method")
    click(page, "Save")
    expect(page.get_by_text('limited to the shipping method "Bike"')).to_be_visible()
    check_accessibility(page)

    page.get_by_role("link", name="Open Payment").click()
    page.get_by_role("switch", name="Bank transfer").uncheck()
    expect(section(page, "Payment")).to_contain_text(
        "cannot order with Parcel, Express"
    )
    click(cash, "Remove Bike")
    click(cash, "Remove Our store")
    save(page)
    assert saved(shop)["payment_methods"] == [{"id": "on_delivery"}]


def test_checkout(browsers, shop):
    cash = {"id": "on_delivery", "shipping_methods": ["store"]}
    change_settings(shop, {"payment_methods": [cash]})
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    page.locator("#confirm").click()
    expect(page.get_by_text("No payment method is available")).to_be_focused()

    page.get_by_role("radio", name="Pick up").check()
    expect(page.get_by_role("radio", name="Payment on delivery")).to_be_checked()
    page.locator("#confirm").click()
    assert shown_order(page, shop)["payment_method"] == {"id": "on_delivery"}
