"""The checkout offers the addresses of a customer's earlier orders."""

import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.browsers import (
    PASSWORD,
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.layout_shifts import PAINT, QUOTE, SUM_SHIFTS
from tests.browser.shops import (
    BERLIN,
    BROOKLYN,
    EMAIL,
    GERMANY,
    apply_code,
    change_settings,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

pytestmark = pytest.mark.full

ORDERS = "**/api/v1/orders?*"
OVERSEAS = {"id": "us", "name": "Overseas", "countries": ["US"], "price": 2500}
SETTINGS = {
    **GERMANY,
    "ask": ["email", "phone", "note"],
    "shipping_methods": [*GERMANY["shipping_methods"], OVERSEAS],
}
VIENNA = {**BERLIN, "country": "AT", "postcode": "1010", "city": "Wien"}
OFFICE = {**BERLIN, "company": "<b>Lumen AG", "line2": "Floor 3"}
VAT_ID = "DE136695976"


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("earlier_addresses") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    set_up(shop, SETTINGS)
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture
def page(browsers: Browsers, shop: ShopHelper) -> Page:
    page = browsers.page(width=390)
    log_in(page, shop.create_account())
    return page


def add(page: Page, item: str = "LAMP") -> None:
    line = {"item": item, "quantity": 1}
    assert page.request.post("/api/v1/cart/items", data=line).ok


def place_order(page: Page, phone: str = "030 1234567", **choices: object) -> None:
    add(page)
    contact = {"email": EMAIL, "phone": phone, "note": "A gift"}
    order = {"contact": contact, "payment_method": "on_delivery", **choices}
    response = page.request.post("/api/v1/checkout", data=order)
    assert response.ok, response.text()


def test_choice_replaces_the_address_and_its_tax(page: Page, shop: ShopHelper) -> None:
    place_order(page, address={**VIENNA, "city": "WIEN"})
    place_order(page, address=VIENNA, phone="01 7654321")
    place_order(page, address=BROOKLYN, billing_address=OFFICE, vat_id=VAT_ID)
    place_order(page, address=OFFICE, vat_id=VAT_ID)
    add(page)
    page.goto("/#/checkout")
    earlier = page.get_by_label("Use an earlier address")
    options = ["<b>Lumen AG", "Brooklyn", "Wien"]
    expect(earlier.locator("label")).to_contain_text(options)
    expect(earlier.locator("label")).to_have_count(3)
    expect(page.locator("#address-line1")).to_have_value("")
    page.get_by_label("Email address").fill(EMAIL)
    page.get_by_label("Order note").fill("Ring twice")
    page.get_by_role("radio", name="Bank transfer").check()
    apply_code(page, "WELCOME")

    page.get_by_label("Use a different billing address").check()
    page.get_by_label("Use an earlier billing address").get_by_text("Lumen").click()
    earlier.get_by_text("Brooklyn").click()
    expect(page.locator("#address-region-list")).to_have_value("NY")
    expect(page.locator("#address-postcode")).to_have_value("11201")
    expect(page.locator("#billing-line2")).to_have_value("Floor 3")
    expect(page.locator("#vat-id")).to_have_value(VAT_ID)
    expect(page.locator("#confirm")).to_be_enabled()
    expect_to_fit(page)
    assert violations(page) == []
    page.get_by_label("Use a different billing address").uncheck()

    earlier.get_by_text("Lumen").click()
    page.get_by_role("radio", name="Express").check()
    expect(earlier.get_by_role("radio").first).to_be_checked()
    page.locator("#address-line2").fill("Floor 4")
    expect(earlier.locator(":checked")).to_have_count(0)
    earlier.get_by_text("Wien").click()
    expect(page.locator("#totals:not([aria-busy])")).to_contain_text(
        re.compile(r"20\s?%")
    )
    page.get_by_role("button", name="Place order for €74.55").click()

    order = shown_order(page, shop)
    assert order["address"] == VIENNA
    assert [tax["rate"] for tax in order["taxes"]] == ["20"]
    assert order.get("vat_id") is None
    assert order["contact"]["phone"] == "01 7654321"
    assert order["contact"]["note"] == "Ring twice"
    assert order["payment_method"]["id"] == "bank_transfer"

    add(page, "COURSE")
    page.goto("/#/checkout")
    billing = page.get_by_label("Use an earlier billing address").locator("label")
    expect(billing).to_contain_text(["Wien", VAT_ID])


def test_choice_keeps_a_typed_vat_id(page: Page) -> None:
    place_order(page, address=VIENNA)
    add(page)
    page.goto("/#/checkout")
    page.get_by_label("Add a VAT ID to the invoice").check()
    page.locator("#vat-id").fill(VAT_ID)
    page.get_by_label("Use an earlier address").get_by_text("Wien").click()
    expect(page.locator("#address-postcode")).to_have_value("1010")
    expect(page.locator("#vat-id")).to_have_value(VAT_ID)


def test_five_served_addresses_appear_without_a_shift(
    page: Page, shop: ShopHelper
) -> None:
    for number in range(1, 7):
        place_order(page, address={**BERLIN, "line1": f"Weg {number}"})
    place_order(page, address=BROOKLYN)
    change_settings(shop, {"shipping_methods": GERMANY["shipping_methods"]})
    add(page)
    held: list[Route] = []
    page.route(ORDERS, lambda route: held.append(route))
    page.add_init_script(SUM_SHIFTS)
    # A busy machine must not use up the time for which the form waits.
    page.add_init_script(
        "{ const set = setTimeout; setTimeout = (call, ms) => set(call, 100 * ms); }"
    )

    with page.expect_response(QUOTE):
        page.goto("/#/checkout")
    page.evaluate(PAINT)
    held[0].continue_()

    options = page.locator("#earlier-address label")
    expect(options).to_contain_text([f"Weg {number}" for number in (6, 5, 4, 3, 2)])
    expect(options).to_have_count(5)
    page.evaluate(PAINT)
    assert page.evaluate("window.shift") < 0.01
    assert len(held) == 1


def test_late_or_failed_response_offers_nothing_to_the_next_user(
    browsers: Browsers, page: Page, shop: ShopHelper
) -> None:
    browsers.allow_error("ERR_FAILED")
    place_order(page, address=BERLIN)
    orders = page.request.get("/api/v1/orders").json()
    add(page)
    held: list[Route] = []
    page.route(ORDERS, lambda route: held.append(route))
    page.goto("/#/checkout")
    expect(page.locator("#address-line1")).to_be_visible()

    page.goto("/#/account")
    page.get_by_role("button", name="Log out", exact=True).click()
    page.get_by_role("navigation").get_by_role("link", name="Log in").click()
    page.get_by_label("Username").fill(shop.create_account())
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.get_by_role("button", name="Log in").click()
    expect(page.locator("#account-link")).to_have_text("Account")
    add(page)
    page.goto("/#/checkout")
    expect(page.locator("#address-line1")).to_be_visible()
    first, second = held
    second.abort()
    first.fulfill(json=orders)
    page.evaluate(PAINT)
    page.locator("#address-line1").fill("Weg 1")

    expect(page.locator("#confirm")).to_be_enabled()
    expect(page.locator("#earlier-address")).to_be_hidden()


def test_expired_session_offers_nothing(browsers: Browsers, page: Page) -> None:
    browsers.allow_error("status of 401")
    place_order(page, address=VIENNA)
    add(page)
    page.goto("/#/checkout")
    expect(page.locator("#earlier-address")).to_contain_text("Wien")

    page.context.clear_cookies()
    page.locator("#address-country").select_option("AT")

    expect(page.get_by_role("dialog")).to_be_visible()
    expect(page.locator("#main")).not_to_contain_text("Wien")


def test_long_address_is_shown_in_full(page: Page) -> None:
    place_order(page, address={**OFFICE, "company": "Lumen" * 12})
    add(page)
    page.goto("/#/checkout")
    entry = page.locator("#earlier-address").get_by_text("Floor 3")
    expect(entry).to_be_visible()
    assert entry.evaluate("entry => entry.scrollWidth <= entry.clientWidth")
    expect_to_fit(page)
