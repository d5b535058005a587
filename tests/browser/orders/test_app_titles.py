"""An order's page calls an app by its title, for staff too."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, log_in, open_browsers
from tests.browser.german_shop import confirm
from tests.browser.operator_page import dialog
from tests.browser.order_pages import click_action
from tests.browser.shops import BERLIN, GERMANY, set_up
from tests.system.clusters import temporary_cluster
from tests.web.woocommerce.app_fixture import basic


@pytest.fixture(scope="module")
def shop(shop_folders):
    """Run a shop that takes the test for its proxy, because apps need HTTPS."""
    folder = shop_folders.mktemp("app-titles") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        with (cluster.folder / "cartnet.ini").open("a") as file:
            file.write("proxies = 127.0.0.1\n")
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def open_changed_order(browsers, shop, app, status):
    """Connect an app that sets a new order's status, and open that order as staff."""
    key = shop.operator.call("create_app_key", {**app, "scope": "read_write"})
    entered = {
        "lines": [{"item": "LAMP", "quantity": 1}],
        "contact": {"name": "Robin Weber"},
        "address": BERLIN,
        "payment_method": "on_delivery",
    }
    order = shop.operator.call("create_order", entered)
    page = browsers.page(width=390)
    proxy = {"X-Forwarded-Proto": "https", "X-Forwarded-For": "127.0.0.1"}
    response = page.request.put(
        f"/wp-json/wc/v3/orders/{order['number']}",
        headers={"Authorization": basic(key), **proxy},
        data={"status": status},
    )
    assert response.ok, response.text()
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})

    log_in(page, user)
    page.goto(f"/operator#orders/{order['id']}")
    return page


def test_the_history_shows_an_apps_title(browsers, shop):
    app = {"name": "app", "title": "Бухгалтерия"}
    page = open_changed_order(browsers, shop, app, "completed")

    expect(page.locator(".changes bdi").first).to_have_text("Бухгалтерия")


def test_a_hold_shows_its_apps_title(browsers, shop):
    app = {"name": "app-2", "title": "Склад", "holds": True}
    page = open_changed_order(browsers, shop, app, "on-hold")
    notices = page.locator("#payment-notices")

    expect(notices).to_contain_text("Put on hold by Склад")
    click_action(page, "Release the hold of Склад")
    confirm(dialog(page, "Склад"), "Release")
    expect(notices).to_be_hidden()
