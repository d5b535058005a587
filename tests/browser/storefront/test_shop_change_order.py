"""The way back from Stripe's page, on both engines. All webhooks are lost."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    GERMANY,
    apply_code,
    fill_address,
    set_up,
    shown_order,
)
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster

SETTINGS = {
    **GERMANY,
    "ask": ["email", "note"],
    "payment_methods": [{"id": "stripe"}, *GERMANY["payment_methods"]],
}
BILLING = {
    "#billing-name": "Accounts payable",
    "#billing-line1": "Marktplatz 2",
    "#billing-postcode": "04109",
    "#billing-city": "Leipzig",
    "#vat-id": "DE136695976",
}
NOTE = "Ring twice"
TOTAL = "€76.55"  # A lamp for 68.50, less 10 %, and express shipping for 14.90.


@pytest.fixture(scope="module")
def stripe() -> Iterator[FakeStripe]:
    with FakeStripe() as stripe:
        yield stripe


@pytest.fixture(scope="module", params=["replicas", "postgresql"])
def card_shop(request, shop_folders, stripe) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("change") / "cluster"
    if request.param == "postgresql":
        engine = request.getfixturevalue("server").database(folder.parent.name)
        started = temporary_cluster(folder, {"lb": 1}, console=True, engine=engine)
    else:
        started = temporary_cluster(folder, UNREPLICATED, console=True)
    with started as cluster:
        port = cluster.console_port
        cluster.configure(
            extra=f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
            f"[shop]\nurl = http://127.0.0.1:{port}\n{stripe.ini}"
        )
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, SETTINGS)
            yield shop


@pytest.fixture
def shop(card_shop: ShopHelper) -> ShopHelper:
    """Provide the shop with its last lamp, and a single-use code in ``code``."""
    card_shop.put_item("LAMP", "Desk lamp, brass", 6850, 1)
    card_shop.code = card_shop.unique_name("ONCE")
    discount = {"code": card_shop.code, "percent": "10", "uses": 1}
    card_shop.operator.call("put_discount", discount)
    return card_shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        browsers.allow_error("favicon")  # The fake's page has no icon.
        yield browsers


def add(page: Page, item: str) -> None:
    line = {"item": item, "quantity": 1}
    assert page.context.request.post("/api/v1/cart/items", data=line).ok


def fill_checkout(page: Page, shop: ShopHelper, user: str | None = None) -> Page:
    if user is None:
        assert page.context.request.post("/api/v1/session/guest", data={}).ok
    else:
        log_in(page, user)
    add(page, "LAMP")
    page.goto("/#/checkout")
    page.get_by_label("Email address").fill(EMAIL)
    page.get_by_label("Order note").fill(NOTE)
    fill_address(page, BERLIN)
    page.get_by_role("radio", name="Express").check()
    apply_code(page, shop.code)
    return page


def place_order(page: Page, total: str = TOTAL) -> None:
    page.get_by_role("button", name=f"Place order for {total}").click()


def go_to_stripe(page: Page, shop: ShopHelper) -> str:
    """Order the lamp by card, and return the address of Stripe's page."""
    place_order(fill_checkout(page, shop))
    expect(page).to_have_title("Fake Stripe")
    return page.url


def change_button(page: Page):
    return page.get_by_role("button", name="Change order")


def expect_same_checkout(page: Page, shop: ShopHelper, total: str = TOTAL) -> None:
    expect(page.locator("#confirm")).to_have_text(f"Place order for {total}")
    expect(page.locator("#confirm")).to_be_enabled()
    expect(page.get_by_label("Email address")).to_have_value(EMAIL)
    expect(page.get_by_label("Order note")).to_have_value(NOTE)
    expect(page.locator("#address-line1")).to_have_value(BERLIN["line1"])
    expect(page.get_by_role("radio", name="Express")).to_be_checked()
    expect(page.get_by_text(f"{shop.code} applied")).to_be_visible()
    expect(page.locator(".unpaid-order")).to_have_count(0)


def test_back_link_leads_to_another_payment_method_and_back_again(
    browsers, shop, stripe
):
    page = browsers.page()
    session = go_to_stripe(page, shop)
    page.get_by_role("link", name="Back").click()
    first = shown_order(page, shop)
    assert violations(page) == []

    change_button(page).dblclick()

    expect_same_checkout(page, shop)
    assert stripe.account.session(session)["status"] == "expired"
    page.get_by_role("radio", name="Bank transfer").check()
    place_order(page)
    second = shown_order(page, shop)
    assert second["payment_method"]["id"] == "bank_transfer"
    for field in "lines", "total", "contact", "address", "discount_code":
        assert second[field] == first[field]

    # The shop cannot know whether a transfer is on its way, so it asks.
    change_button(page).click()
    change_button(page.get_by_role("dialog")).click()
    expect_same_checkout(page, shop)
    page.get_by_role("radio", name="Card").check()
    place_order(page)
    page.get_by_role("button", name="Pay", exact=True).click()
    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    assert shop.stock("LAMP") == 0
    page.get_by_role("link", name="Cart, empty").click()
    expect(page.get_by_text("Your cart is empty")).to_be_visible()
    expect(page.locator(".unpaid-order")).to_have_count(0)


def test_cart_and_checkout_point_to_the_order(browsers, shop):
    page = browsers.page(width=360)
    go_to_stripe(page, shop)
    page.goto("/#/cart")
    notice = page.get_by_role("group", name=f"Your order for {TOTAL} is not paid yet")
    expect(notice).to_be_visible()
    assert violations(page) == []
    add(page, "LAMP")
    add(page, "BOOK")
    page.get_by_role("link", name="Check out").click()
    expect(page.locator(".review")).to_contain_text("Sold out")

    notice.get_by_role("link").click()
    change_button(page).click()

    expect_same_checkout(page, shop, "€94.55")
    expect(page.locator(".review")).not_to_contain_text("Sold out")


def test_back_button_leads_to_the_order_on_any_device(browsers, shop):
    page, user = browsers.page(), shop.create_account()
    fill_checkout(page, shop, user)
    page.get_by_label("Use a different billing address").check()
    page.get_by_label("Add a VAT ID").check()
    expect(page.locator("#billing-country")).to_have_value("DE")
    for field, text in BILLING.items():
        page.locator(field).fill(text)
    place_order(page)
    expect(page).to_have_title("Fake Stripe")
    page.go_back()
    expect(change_button(page)).to_be_visible()

    phone = browsers.page(width=360)
    phone.goto(page.locator("[data-link]").get_attribute("data-link"))
    expect(phone.locator("#to-pay")).to_contain_text("use the browser or the account")
    expect(change_button(phone)).to_have_count(0)
    log_in(phone, user)
    phone.reload()
    change_button(phone).click()

    expect_same_checkout(phone, shop)
    for field, text in BILLING.items():
        expect(phone.locator(field)).to_have_value(text)


@pytest.mark.parametrize("card_shop", ["replicas"], indirect=True)
def test_page_from_the_back_forward_cache_can_change_the_order(browsers, shop, stripe):
    """Playwright turns that cache off. A 204 also leaves the page as it was."""
    page = fill_checkout(browsers.page(), shop)
    page.route(f"{stripe.url}/**", lambda route: route.fulfill(status=204))
    with page.expect_request(f"{stripe.url}/**"):
        place_order(page)

    page.evaluate(
        "dispatchEvent(new PageTransitionEvent('pageshow', {persisted: true}))"
    )

    expect(page.locator("#pay")).not_to_have_attribute("aria-busy", "true")
    change_button(page).click()
    expect_same_checkout(page, shop)


def test_reload_after_a_lost_response_loses_nothing(browsers, shop):
    browsers.allow_error("ERR_FAILED")
    page = browsers.page()
    go_to_stripe(page, shop)
    page.go_back()
    page.route("**/cancel", lambda route: (route.fetch(), route.abort()))
    with page.expect_event("requestfailed"):
        change_button(page).click()

    page.reload()

    expect(page.locator("#cancelled")).to_contain_text("went back into your cart")
    page.get_by_role("link", name="View cart").click()
    page.reload()
    page.get_by_role("link", name="Check out").click()
    expect_same_checkout(page, shop)
    # The order's details are filled in only once.
    page.get_by_role("button", name="Remove code").click()
    page.reload()
    expect(page.locator("#confirm")).to_have_text("Place order for €83.40")


def test_payment_in_another_tab_keeps_the_order(browsers, shop, stripe):
    browsers.allow_error("status of 409")
    page = browsers.page()
    session = go_to_stripe(page, shop)
    page.go_back()
    expect(change_button(page)).to_be_visible()
    stripe.account.pay(session)
    stripe.is_down = True
    try:
        change_button(page).click()
        expect(page.locator(".toast")).to_contain_text("could not check whether")
    finally:
        stripe.is_down = False

    change_button(page).click()

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    expect(page).to_have_url(re.compile("/#/orders/"))
    assert page.context.request.get("/api/v1/cart").json()["items"] == []
