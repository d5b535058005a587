"""A failed debit and a dispute, handled in a browser as the manual describes."""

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
from tests.browser.german_shop import card, confirm
from tests.browser.operator_page import open_page
from tests.browser.order_pages import click_action, open_order, order_action
from tests.browser.shop_notices import open_shop_notices
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders


@pytest.fixture(scope="module")
def stripe() -> Iterator[FakeStripe]:
    with FakeStripe() as stripe:
        yield stripe


@pytest.fixture(scope="module")
def shop(stripe: FakeStripe, shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("debits") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        port = cluster.console_port
        stripe.shop_url = f"http://127.0.0.1:{port}"
        cluster.configure(
            extra=f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
            f"[shop]\nurl = {stripe.shop_url}\n{stripe.ini}"
        )
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**GERMANY, "ask": [], "payment_methods": [{"id": "stripe"}]})
            yield shop
        stripe.shop_url = None


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        browsers.allow_error("favicon")
        yield browsers


def click(page: Page, name: str) -> None:
    page.get_by_role("button", name=name, exact=True).click()


def check_out(browsers: Browsers, button: str) -> Page:
    """Order a lamp on a phone, and click a button on Stripe's page."""
    page = open_guest_checkout(browsers.page(width=360), {"LAMP": 1})
    fill_address(page, BERLIN)
    page.locator("#confirm").click()
    click(page, button)
    return page


def play_bank(
    browsers: Browsers, stripe: FakeStripe, shop: ShopHelper, order: dict, button: str
) -> None:
    """Click a button of the latest payment, and wait until the order shows it."""

    def count_changes() -> int:
        return len(shop.operator.call("get_order", {"order": order["id"]})["changes"])

    before, page = count_changes(), browsers.page()
    page.goto(stripe.url)
    page.get_by_role("button", name=button, exact=True).first.click()
    eventually(lambda: count_changes() > before, "the order has changed")


def test_failed_debit(browsers: Browsers, stripe: FakeStripe, shop: ShopHelper) -> None:
    settings = open_page(browsers, shop, "settings?show=payment")
    settings.get_by_label("Methods on Stripe's page").select_option("dashboard")
    click(settings, "Save")
    expect(settings.get_by_text("No unsaved changes")).to_be_visible()
    change_settings(shop, {"payment_minutes": 45})  # This waits for the console.

    customer = check_out(browsers, "Use SEPA debit")

    expect(customer.locator("#clearing")).to_contain_text("can take several days")
    expect(customer.get_by_role("button", name="Cancel order")).to_have_count(0)
    assert violations(customer) == []
    order = shown_order(customer, shop)
    staff = open_order(browsers, shop, order)
    expect(staff.locator("#payment-notices")).to_contain_text("Do not ship")
    expect(order_action(staff, "Mark as paid")).to_have_count(0)

    play_bank(browsers, stripe, shop, order, "Fail")

    staff.reload()
    expect(staff.locator("#payment-notices")).to_contain_text("The payment has failed")
    customer.reload()
    expect(customer.locator("#to-pay")).to_contain_text("Your payment has failed")
    click(customer, "Pay now")
    click(customer, "Use PayPal")
    expect(customer.get_by_text("Thank you for your order")).to_be_visible()
    staff.reload()
    expect(staff.get_by_role("button", name="Mark as packed")).to_be_visible()
    expect(staff.locator("#payment-notices")).to_be_hidden()


def test_lost_dispute(browsers: Browsers, stripe: FakeStripe, shop: ShopHelper) -> None:
    customer = check_out(browsers, "Pay")
    expect(customer.get_by_text("Thank you for your order")).to_be_visible()
    order = shown_order(customer, shop)

    play_bank(browsers, stripe, shop, order, "Dispute")

    staff = open_page(browsers, shop)
    warning = staff.locator("#shop-notices")
    open_shop_notices(staff).get_by_role(
        "link", name=f"order {order['number']}"
    ).click()
    notice = staff.locator("#payment-notices")
    expect(notice).to_contain_text("Respond in Stripe's dashboard by")
    assert violations(staff) == []

    play_bank(browsers, stripe, shop, order, "Lose")

    staff.reload()
    expect(notice).to_contain_text("bank has taken back")
    click_action(staff, "Cancel order")
    expect(staff.get_by_role("dialog")).to_contain_text("so no money is sent")
    expect(staff.get_by_role("dialog")).not_to_contain_text("customer gets")
    confirm(staff.get_by_role("dialog"), "Cancel order")
    expect(card(staff, "Refunds").get_by_text("Settled", exact=True)).to_be_visible()
    expect(card(staff, "History")).to_contain_text("Settled by the dispute: €")
    expect(card(staff, "History")).not_to_contain_text("Refunded")
    assert stripe.account.refunded(order["payment"]["reference"]) == 0
    staff.reload()
    expect(notice).to_contain_text("Do not send that money again")
    expect(warning).to_be_hidden()


def test_voucher_and_pending_refund(
    browsers: Browsers, stripe: FakeStripe, shop: ShopHelper
) -> None:
    change_settings(shop, {"stripe_methods": "dashboard", "payment_minutes": 50})

    customer = check_out(browsers, "Get a voucher")

    panel = customer.locator("#payment-action")
    expect(panel).to_contain_text("Please pay your voucher by")
    order = shown_order(customer, shop)
    link = panel.get_by_role("link", name="Show the voucher")
    expect(link).to_have_attribute("href", order["payment_action"]["url"])
    assert violations(customer) == []
    staff = open_order(browsers, shop, order)
    expect(staff.locator("#payment-notices")).to_contain_text("has a voucher to pay")

    play_bank(browsers, stripe, shop, order, "Clear")
    play_bank(browsers, stripe, shop, order, "Start a refund")

    staff.reload()
    expect(staff.locator("#payment-notices")).to_contain_text("Stripe is refunding")
    expect(staff.get_by_role("button", name="Mark as shipped")).to_have_count(0)


def test_inquiry_and_late_win(
    browsers: Browsers, stripe: FakeStripe, shop: ShopHelper
) -> None:
    customer = check_out(browsers, "Pay")
    expect(customer.get_by_text("Thank you for your order")).to_be_visible()
    order = shown_order(customer, shop)
    play_bank(browsers, stripe, shop, order, "Inquire")
    staff = open_order(browsers, shop, order)
    notice = staff.locator("#payment-notices")
    expect(notice).to_contain_text("without a dispute fee")

    play_bank(browsers, stripe, shop, order, "Escalate")
    shop.operator.call("cancel_order", {"order": order["id"]})
    play_bank(browsers, stripe, shop, order, "Lose")
    play_bank(browsers, stripe, shop, order, "Win late")

    staff.reload()
    expect(notice).to_contain_text("has reversed the lost dispute")
    click(staff, "Mark as not owed …")
    confirm(staff.get_by_role("dialog"), "Mark as not owed")
    expect(card(staff, "Refunds").get_by_text("Not owed", exact=True)).to_be_visible()
    expect(notice).to_be_hidden()
