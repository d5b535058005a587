"""Card payments in a browser, against the fake Stripe, whose webhooks are all lost."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    open_browsers,
    violations,
)
from tests.browser.shops import (
    NEW_YORK,
    apply_code,
    set_up,
    shown_order,
)
from tests.browser.storefront.steps import open_filled_checkout
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

METHODS = [{"id": "stripe"}, {"id": "on_delivery", "minimum": 10_000}]


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("cards") / "cluster"
    with (
        FakeStripe() as stripe,
        temporary_cluster(folder, UNREPLICATED, console=True) as cluster,
    ):
        port = cluster.console_port
        cluster.configure(
            extra=f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
            f"[shop]\nurl = http://127.0.0.1:{port}\n{stripe.ini}"
        )
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**NEW_YORK, "ask": [], "payment_methods": METHODS})
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        # The fake's page has no icon.
        browsers.allow_error("favicon")
        yield browsers


def pay(page: Page) -> None:
    page.get_by_role("button", name="Pay", exact=True).click()
    expect(page.get_by_text("Thank you for your order")).to_be_visible()


def test_checkout_leads_to_stripe_and_back(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_filled_checkout(browsers)
    apply_code(page, "WELCOME")
    methods = page.get_by_role("radiogroup", name="Payment").get_by_role("radio")
    expect(methods).to_have_count(1)

    page.get_by_role("button", name="Place order for $74.74").click()
    pay(page)

    order = shown_order(page, shop)
    assert (order["status"], order["payment"]["amount"]) == ("placed", 7474)
    shop.operator.call("refund_order", {"order": order["id"], "shipping": True})
    page.reload()
    expect(page.get_by_role("region", name="Refunds")).to_contain_text("$7.62")


def test_payment_is_resumed_through_the_private_link(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Going back from Stripe shows the unpaid order, which another device can pay."""
    page = open_filled_checkout(browsers)
    page.get_by_role("button", name="Place order for $82.20").click()
    expect(page).to_have_title("Fake Stripe")

    page.go_back()

    expect(page.get_by_role("button", name="Pay by card")).to_be_visible()
    assert violations(page) == []
    phone = browsers.page(width=360)
    phone.goto(page.locator("[data-link]").get_attribute("data-link"))
    phone.get_by_role("button", name="Pay by card").click()
    pay(phone)
    assert shown_order(phone, shop)["status"] == "placed"


def test_return_without_a_payment_proves_nothing(browsers: Browsers) -> None:
    page = open_filled_checkout(browsers)
    page.get_by_role("button", name="Place order for $82.20").click()
    order_url = page.get_by_role("link", name="Back").get_attribute("href")

    page.goto(f"{order_url}?paid=1")

    expect(page.locator("#to-pay")).to_contain_text("not confirmed yet")
    expect(page.get_by_text("Thank you")).to_have_count(0)


def test_payment_can_be_retried_after_an_outage(browsers: Browsers) -> None:
    browsers.allow_error("status of 503")
    page = open_filled_checkout(browsers)
    error = {"code": "unavailable", "details": {"reason": "stripe_unavailable"}}
    page.route(
        "**/orders/*/pay",
        lambda route: route.fulfill(status=503, json={"error": error}),
        times=1,
    )

    page.get_by_role("button", name="Place order for $82.20").click()

    expect(page.locator("#payment-problem")).to_contain_text("Nothing was charged")
    assert violations(page) == []
    page.get_by_role("button", name="Pay by card").click()
    pay(page)
