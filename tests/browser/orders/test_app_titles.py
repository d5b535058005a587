"""An order's page calls an app by its title, for staff too."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, log_in, open_browsers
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


def test_the_history_shows_an_apps_title(browsers, shop):
    app = {"name": "app", "title": "Бухгалтерия", "scope": "read_write"}
    key = shop.operator.call("create_app_key", app)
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
        data={"status": "completed"},
    )
    assert response.ok, response.text()
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})

    log_in(page, user)
    page.goto(f"/operator#orders/{order['id']}")

    expect(page.locator(".changes bdi").first).to_have_text("Бухгалтерия")
