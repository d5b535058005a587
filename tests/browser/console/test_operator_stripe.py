"""The operator's page warns about Stripe, and says which refunds must not be paid."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    log_in,
    open_browsers,
)
from tests.browser.german_shop import SETTINGS, card, confirm, place_order
from tests.browser.order_pages import open_order
from tests.browser.shop_notices import open_shop_notices
from tests.fake_stripe.server import LIVE_KEY, TEST_KEY, FakeStripe
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.owner import start_impatient
from tests.system.stripe_shop import open_card_shop, pay_by_http


@pytest.fixture
def stripe(request: pytest.FixtureRequest) -> Iterator[FakeStripe]:
    with FakeStripe() as stripe:
        stripe.secret_key = getattr(request, "param", LIVE_KEY)
        yield stripe


@pytest.fixture
def shop(stripe: FakeStripe, tmp_path: Path) -> Iterator[ShopHelper]:
    extra = f"[shop]\nurl = http://localhost\n{stripe.ini}"
    folder = tmp_path / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            settings = {**SETTINGS, "payment_methods": [{"id": "stripe"}]}
            operator.call("change_settings", {"expected_version": 0, **settings})
            operator.call("put_discount", {"code": "TEN", "percent": "10"})
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture
def order(shop: ShopHelper, stripe: FakeStripe) -> Any:
    """Return an order that is paid by card."""
    placed = place_order(shop, "stripe", paid=False)
    link = {"order": placed["id"], "access_key": placed["access_key"]}
    with shop.customer(placed["user"]) as customer:
        stripe.account.pay(customer.call("start_payment", link)["url"])
        return customer.call("check_payment", link)


def refund_until_it_fails(shop: ShopHelper, order: Any) -> None:
    named = {"order": order["id"]}
    shop.operator.call("cancel_order", named)
    eventually(
        lambda: "failure" in shop.operator.call("get_order", named)["refunds"][0],
        "the refund has failed",
    )


@pytest.mark.parametrize("stripe", [TEST_KEY], indirect=True)
def test_test_mode_and_wrong_secrets(
    browsers: Browsers, shop: ShopHelper, stripe: FakeStripe, order: Any
) -> None:
    shop.cluster.warnings.append(r"warning  Stripe is in test mode.*\n")
    page = open_order(browsers, shop, order)
    notices = page.locator("#shop-notices")
    expect(notices.locator("summary")).to_have_text(
        "Stripe is in test mode: no card is charged"
    )
    expect(page.get_by_text("Test payment", exact=True)).to_be_visible()

    stripe.expired_keys.add(TEST_KEY)
    url = f"http://127.0.0.1:{shop.cluster.console_port}"
    assert stripe.post_event(url, stripe.account.events[0], secret="whsec_other") == 400
    page.reload()

    expect(notices).to_contain_text("secret key has expired")
    expect(notices).to_contain_text("webhook_secret")
    check_accessibility(page)


def test_overview_says_that_card_payments_are_failing(
    chromium: Browser, stripe: FakeStripe, tmp_path: Path
) -> None:
    """A page that is already open shows the beginning and the end of the problem."""
    extra = f"[shop]\nurl = http://localhost\n{stripe.ini}"
    folder = tmp_path / "cluster"
    with (
        temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster,
        open_browsers(chromium, cluster) as browsers,
    ):
        start_impatient(cluster, "all", SECONDS_TO_BEGIN=0)
        orders = open_card_shop(cluster)
        page = browsers.page()
        log_in(page, "operator", cluster.operator_password())
        with page.expect_response("**/payments/stripe"):
            page.goto("/operator")
        notices = page.locator("#shop-notices")

        def is_shown() -> bool:
            # This has the same effect as the page's timer, which is slow.
            page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
            return "Card payments are failing" in (notices.text_content() or "")

        stripe.is_paused = True
        assert not any(pay_by_http(cluster, *each) for each in orders)
        eventually(is_shown, "the notice appears", pause=0.5)
        expect(open_shop_notices(page)).to_contain_text("Look in Stripe's dashboard")

        stripe.is_paused = False
        assert pay_by_http(cluster, *orders[0])
        eventually(lambda: not is_shown(), "the notice disappears", pause=0.5)


def open_as_customer(browsers: Browsers, order: Any) -> Page:
    page = browsers.page()
    page.goto(f"/#/orders/{order['id']}?key={order['access_key']}")
    return page


@pytest.mark.parametrize("stripe", [TEST_KEY], indirect=True)
def test_a_test_payment_is_marked_everywhere(
    browsers: Browsers, shop: ShopHelper, stripe: FakeStripe, order: Any
) -> None:
    shop.cluster.warnings.append(r"warning  Stripe is in test mode.*\n")
    note = "Test payment: no money was charged."
    page = open_order(browsers, shop, order)
    expect(page.locator(".slip-stamp")).to_have_text("Test payment: do not ship")
    page.get_by_role("button", name="Mark as shipped …").click()
    expect(page.get_by_role("dialog")).to_contain_text("Test payment: do not ship")

    customer = open_as_customer(browsers, order)
    expect(customer.get_by_text(note)).to_be_visible()
    customer.get_by_role("link", name="Invoice").click()
    expect(customer.locator(".invoice")).to_contain_text(note)


def test_full_refund_in_the_dashboard(
    browsers: Browsers, shop: ShopHelper, stripe: FakeStripe, order: Any
) -> None:
    stripe.account.refund(order["payment"]["reference"], None)
    url = f"http://127.0.0.1:{shop.cluster.console_port}"
    assert stripe.post_event(url, stripe.account.events[-1]) in (200, 204)

    page = open_order(browsers, shop, order)

    expect(card(page, "Refunds")).to_contain_text("The whole payment")


def test_chargeback_that_the_key_may_not_read(
    browsers: Browsers, shop: ShopHelper, stripe: FakeStripe, order: Any
) -> None:
    stripe.forbidden.add("GET /v1/disputes")
    stripe.account.dispute(order["payment"]["reference"])
    refund_until_it_fails(shop, order)

    page = open_order(browsers, shop, order)

    refunds = card(page, "Refunds")
    expect(page.locator("#shop-notices")).to_contain_text("Refunds are stuck")
    expect(refunds).to_contain_text("charge_disputed")
    expect(refunds).to_contain_text("do not pay")
    expect(page.get_by_role("button", name="Mark as refunded")).to_have_count(0)
    customer = open_as_customer(browsers, order)
    expect(customer.locator("#refunds .badge")).to_have_text("Refund pending")
    refunds.get_by_role("button", name="Mark as settled …").click()
    confirm(page.get_by_role("dialog"), "Mark as settled")
    expect(refunds.get_by_text("Settled", exact=True)).to_be_visible()


def test_refund_that_waits_for_funds(browsers, shop, stripe, order):
    stripe.account.refund_status = "pending"
    stripe.account.pending_reason = "insufficient_funds"
    shop.operator.call("cancel_order", {"order": order["id"]})
    eventually(
        lambda: shop.operator.call("get_stripe_status")["stuck_refunds"], "stuck"
    )

    page = open_order(browsers, shop, order)

    expect(page.locator("#shop-notices")).to_contain_text("Refunds are stuck")
    expect(card(page, "Refunds")).to_contain_text("Refund stuck")
    expect(card(page, "Refunds")).to_contain_text("balance at Stripe is too low")


def test_server_error(
    browsers: Browsers, shop: ShopHelper, stripe: FakeStripe, order: Any
) -> None:
    stripe.server_errors = 1
    refund_until_it_fails(shop, order)

    page = open_order(browsers, shop, order)

    link = open_shop_notices(page).get_by_role("link")
    expect(link).to_have_attribute("href", f"#orders/{order['id']}")
    refunds = card(page, "Refunds")
    expect(refunds).to_contain_text("api_error: [req_")
    expect(refunds).to_contain_text("Stripe may still send it, so do not pay")
    expect(refunds.get_by_role("button")).to_have_count(0)

    page.clock.set_fixed_time(order["placed_at"] + 25 * 3600)
    page.reload()
    refunds.get_by_role("button", name="Mark as settled …").click()
    expect(page.get_by_role("dialog")).to_contain_text("Stripe's support")
