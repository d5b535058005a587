"""The checkout of shops with shipping methods, tax rates and discount codes."""

import contextlib
import re
import time
from collections.abc import Iterator
from unittest.mock import ANY

import pytest
from playwright.sync_api import Browser, Error, Page, Route, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.keyboard import focus, keyboard_problems, press, type_into, type_text
from tests.browser.operator_page import UPGRADING
from tests.browser.shops import (
    BANK_ACCOUNT,
    BERLIN,
    BROOKLYN,
    EMAIL,
    GERMANY,
    NEW_YORK,
    OPENING_HOURS,
    apply_code,
    change_settings,
    expect_totals,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

CHECKOUT = "**/api/v1/checkout"
QUOTE = "**/api/v1/cart/quote"


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("pricing") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def germany(own_shop: ShopHelper) -> ShopHelper:
    set_up(own_shop, GERMANY)
    return own_shop


@pytest.fixture
def new_york(own_shop: ShopHelper) -> ShopHelper:
    set_up(own_shop, NEW_YORK)
    return own_shop


@pytest.fixture
def browsers(chromium: Browser, own_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, own_shop.cluster) as browsers:
        yield browsers


def assert_accessible(page: Page) -> None:
    expect_to_fit(page)
    assert violations(page) == []
    assert keyboard_problems(page) == []


@pytest.mark.parametrize(
    ("thresholds", "hint"),
    [
        ((9000, 9000, 9000), "Spend €21.50 more for free shipping."),
        ((9000, None, 7000), "Spend €21.50 more for free shipping (Parcel, Germany)."),
        ((6850, 9000, 9000), None),
        ((None, None, 9000), None),
    ],
)
def test_cart_says_what_is_missing_for_free_shipping(
    browsers: Browsers,
    germany: ShopHelper,
    thresholds: tuple[int, ...],
    hint: str | None,
) -> None:
    """The thresholds are those of two German methods and of one for abroad."""
    pairs = zip(GERMANY["shipping_methods"], (*thresholds, None), strict=True)
    methods = [method | {"free_from": threshold} for method, threshold in pairs]
    change_settings(germany, {"shipping_methods": methods})
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})

    page.get_by_role("link", name="Edit cart").click()

    expect(page.locator("#cart-total")).to_have_text("€68.50")
    expect(page.get_by_text("more for free")).to_have_text([hint] if hint else [])


def test_phone_shows_the_total_first(browsers: Browsers, germany: ShopHelper) -> None:
    page = open_guest_checkout(browsers.page(width=360, height=640), {"LAMP": 1})
    total = page.locator(".top-total")
    expect(total).to_be_in_viewport()
    expect(total).to_have_text("Total €74.40")

    page.get_by_role("radio", name="Express").check()

    expect(total).to_have_text("Total €83.40")
    page.set_viewport_size({"width": 1280, "height": 860})
    expect(total).to_be_hidden()


@pytest.mark.parametrize("is_gross", [True, False])
def test_heligoland_pays_no_vat(browsers, germany, is_gross) -> None:
    change_settings(germany, {"prices_include_tax": is_gross})
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})

    fill_address(page, {**BERLIN, "postcode": "27498"})

    expect_totals(page, {"Subtotal": "€68.50", "Shipping": "€5.90", "Total": "€74.40"})
    page.get_by_role("button", name="Place order for €74.40").click()
    order = shown_order(page, germany)
    assert (order["total"], order["tax_place"]) == (7440, "Heligoland")


def test_german_order(browsers: Browsers, germany: ShopHelper) -> None:
    """Two tax rates are included in the prices, and shipping is taxed like the goods.

    The lamp carries 4.57 of the shipping: 19 % of 61.65 + 4.57 is 10.57, and 7 % of
    18.00 + 1.33 is 1.26.
    """
    page = open_guest_checkout(browsers.page(width=320), {"LAMP": 1, "BOOK": 1})
    countries = page.get_by_label("Country").get_by_role("option")
    expect(countries).to_have_text(["Choose…", "Austria", "Germany", "Italy"])
    fill_address(page, BERLIN)
    apply_code(page, "welcome")
    totals = {
        "Subtotal": "€88.50",
        "WELCOME": "\u2212€8.85",
        "Shipping": "€5.90",
        "Total": "€85.55",
        "Includes 19 % tax": "€10.57",
        "Includes 7 % tax": "€1.26",
    }
    expect_totals(page, totals)
    assert_accessible(page)

    page.get_by_role("button", name="Place order for €85.55").click()

    order = shown_order(page, germany)
    assert (order["total"], order["address"]) == (8555, BERLIN)
    expect(page.locator("#payment-text")).to_have_text(BANK_ACCOUNT)
    expect(page.locator("#time-left")).to_have_text("14 days left")
    expect(page.locator(".order-table tfoot td.num")).to_have_text([*totals.values()])
    facts = page.locator(".receipt-facts dd")
    expect(facts).to_contain_text(["10435 Berlin", EMAIL, "Parcel", "Bank transfer"])
    assert_accessible(page)


def test_new_york_order_by_keyboard(browsers: Browsers, new_york: ShopHelper) -> None:
    """Tax is added once the state is known: 8.875 % of 61.65 + 7.00 is 6.09."""
    page = open_guest_checkout(browsers.page("dark"), {"LAMP": 1})
    estimate = {"Subtotal": "$68.50", "Shipping": "$7.00"}
    expect_totals(
        page,
        {**estimate, "Tax": "Depends on your address", "Estimated total": "$75.50"},
    )
    expect(page.locator("#confirm")).to_have_text("Place order")

    entries = ["212 555 0100", "", "Sam Rivera", "", "210 Court Street", ""]
    for text in [*entries, "Brooklyn", "New Y", "11201"]:
        page.keyboard.press("Tab")
        page.keyboard.type(text)
    expect_totals(page, {**estimate, "Tax 8.875 %": "$6.70", "Total": "$82.20"})
    focus(page.get_by_label("Discount code"))
    type_text(page, "WELCOME\n")
    expect(page.get_by_role("button", name="Remove code")).to_be_focused()
    page.keyboard.press("Tab")
    expect(page.get_by_role("button", name="Place order for $74.74")).to_be_focused()
    assert_accessible(page)
    press(page.locator("#confirm"), "Enter")

    order = shown_order(page, new_york)
    assert (order["total"], order["tax"], order["address"]) == (7474, 609, BROOKLYN)
    expect(page.locator("#thanks")).to_contain_text("Pay $74.74 when you receive it")
    expect(page.locator(".order-tax")).to_have_text(re.compile(r"8\.875\s%\$6\.09"))


@pytest.fixture
def tax_table(new_york: ShopHelper) -> Iterator[None]:
    """Tax the ZIP code 11201 at 10 %."""
    rate = {"country": "US", "region": "NY", "postcodes": ["11201"], "rate": "10"}
    new_york.operator.call("stage_tax_rates", {"batch": "b", "rates": [rate]})
    new_york.operator.call("switch_tax_table", {"batch": "b", "rows": 1})
    yield
    new_york.operator.call("remove_tax_table")


@pytest.mark.usefixtures("tax_table")
def test_tax_follows_a_complete_postcode(
    browsers: Browsers, new_york: ShopHelper
) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    page.get_by_label("Phone").fill("212 555 0100")
    fill_address(page, {**BROOKLYN, "postcode": ""})
    net = {"Subtotal": "$68.50", "Shipping": "$7.00"}
    expect_totals(page, {**net, "Tax 8.875 %": "$6.70", "Estimated total": "$82.20"})

    with page.expect_request(QUOTE) as first:
        type_into(page.locator("#address-postcode"), "11201")

    assert first.value.post_data_json["address"]["postcode"] == "11201"
    expect_totals(page, {**net, "Tax 10 %": "$7.55", "Total": "$83.05"})
    page.locator("#address-postcode").fill("10013-1234")
    page.keyboard.press("Tab")
    expect_totals(page, {**net, "Tax 8.875 %": "$6.70", "Total": "$82.20"})
    page.locator("#address-postcode").fill("11201")
    page.reload()  # The tax for a saved address is not a change to be accepted.
    page.get_by_role("button", name="Place order for $83.05").click()
    assert shown_order(page, new_york)["tax"] == 755


def test_region_that_is_not_served(browsers: Browsers, new_york: ShopHelper) -> None:
    browsers.allow_error("status of 400")
    mainland = {"id": "mainland", "excluded_regions": ["US-HI"]}
    change_settings(
        new_york, {"shipping_methods": [NEW_YORK["shipping_methods"][0] | mainland]}
    )
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    form = page.locator(".checkout-form")
    expect(form).to_contain_text("Choose a state or region to see the shipping methods")

    fill_address(page, {"region": "HI"})
    expect(page.locator("#address-region-list")).to_have_accessible_description(
        "We do not ship to this state or region."
    )

    fill_address(page, {"region": "NY"})
    expect(page.locator("#confirm")).to_have_text("Place order for $82.20")
    expect(form).not_to_contain_text("We do not ship")


def test_code_for_other_items(browsers: Browsers, germany: ShopHelper) -> None:
    browsers.allow_error("status of 409")
    germany.operator.call(
        "put_discount", {"code": "READ", "percent": "5", "items": ["BOOK"]}
    )
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})

    apply_code(page, "read")

    expect(page.get_by_label("Discount code")).to_have_accessible_description(
        "This code does not apply to the items in your cart."
    )


def test_code_says_that_it_skips_reduced_items(
    browsers: Browsers, germany: ShopHelper
) -> None:
    browsers.allow_error("status of 409")
    germany.put_item("JUG", "<b>Jug</b>", 900, 5, compare_at_price=1200)
    for code, items in (("JUGS", ["JUG"]), ("FULL", [])):
        terms = {"percent": "5", "items": items, "exclude_reduced": True}
        germany.operator.call("put_discount", {"code": code, **terms})
    page = open_guest_checkout(browsers.page(), {"LAMP": 1, "JUG": 1})

    apply_code(page, "jugs")
    expect(page.get_by_label("Discount code")).to_have_accessible_description(
        "This code does not apply to reduced items."
    )
    apply_code(page, "full")
    text = "This code does not apply to reduced items: <b>Jug</b>"
    note = page.get_by_text(text, exact=True)
    expect(note).to_be_visible()
    page.get_by_role("button", name="Remove code").click()
    expect(note).to_be_hidden()


def test_variants_of_different_prices_look_reduced(
    browsers: Browsers, germany: ShopHelper
) -> None:
    for size, amount in (("S", 2000), ("L", 3000)):
        germany.put_item(f"RUG-{size}", "Rug", amount, 5, group="Rug", option=size)
    page = browsers.page(width=375)
    page.goto("/")
    price = page.locator("[data-group=Rug] .item-price")
    expect(price).to_have_text("from €20.00")

    sale = {"sale": "rugs", "percent": "25", "groups": ["Rug"]}
    germany.operator.call("put_sale", sale)

    expect(price).to_have_text(re.compile(r"^Sale price from €15.00 .*€20.00$"))
    expect(price).to_have_class(re.compile("on-sale"))


def test_open_pages_follow_a_sale(browsers: Browsers, germany: ShopHelper) -> None:
    change_settings(germany, {"prior_prices": True})
    germany.put_item("VASE", "Vase", 4000, 5)
    page = browsers.page(width=320)
    page.goto("/")
    price = page.locator("[data-item=VASE] .item-price")
    soon = int(time.time()) + 2

    germany.operator.call(
        "put_sale",
        {"sale": "vases", "percent": "25", "items": ["VASE"], "starts_at": soon},
    )

    expect(price).to_have_text("Sale price €30.00 30-day low: €40.00")
    assert_accessible(page)
    germany.operator.call("remove_sale", {"sale": "vases"})
    expect(price).to_have_text("€40.00")


def test_price_notes_follow_the_settings(
    browsers: Browsers, germany: ShopHelper
) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    shipping = "Shipping is calculated at checkout."
    page.get_by_role("link", name="Edit cart").click()
    expect(page.locator("#price-note")).to_have_text(f"Tax included. {shipping}")
    expect(page.locator(".cart-total-label")).to_have_text("Subtotal")

    change_settings(germany, {"prices_include_tax": False})

    page.get_by_role("link", name="Desk lamp").click()
    facts = page.locator(".item-facts")
    expect(facts).to_contain_text("Tax and shipping are calculated at checkout.")
    page.goto("/items/COURSE")
    expect(facts).to_contain_text("Tax is added at checkout.")
    expect(facts).not_to_contain_text("Shipping")


def test_cart_panel_names_the_only_rate_and_closes_after_a_purchase(
    browsers: Browsers, germany: ShopHelper
) -> None:
    parcel, *_, store = GERMANY["shipping_methods"]
    methods = [store, {**parcel, "free_from": 15_000}]
    change_settings(germany, {"shipping_methods": methods})
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    page.goto("/")
    expect(page.locator("#cart-link .count")).to_have_text("1")
    page.locator("#cart-link").click()
    expect(page.locator("#price-note")).to_have_text(
        "Tax included. Shipping €5.90, free from €150.00."
    )
    expect(page.locator("#cart")).to_be_visible()

    page.goto("/#/checkout")
    fill_address(page, BERLIN)
    page.get_by_role("button", name="Place order for €74.40").click()
    shown_order(page, germany)
    page.locator(".header .brand").click()

    expect(page.locator("#cart-link")).to_have_accessible_name("Cart, empty")
    expect(page.locator("#cart")).to_be_hidden()


def test_new_currency_reloads_the_checkout(
    browsers: Browsers, germany: ShopHelper
) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)

    change_settings(germany, {"currency": "GBP"})
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")

    expect(page.locator("#confirm")).to_have_text("Place order for £74.40")
    expect(page.get_by_label("Street address")).to_have_value(BERLIN["line1"])


@pytest.mark.parametrize(
    ("first", "events_follow"),
    [("country", False), ("address-level1", False), ("name", True)],
)
def test_autofill_of_another_country(
    browsers: Browsers, germany: ShopHelper, first: str, events_follow: bool
) -> None:
    """A region that is filled before the country's form has loaded is not lost.

    :param events_follow: Whether all values are set before the first event is sent.
    """
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    values = {
        "country": "IT",
        "name": "Andrea Rossi",
        "address-line1": "Via Roma 1",
        "postal-code": "20121",
        "address-level2": "Milano",
        "address-level1": "Milano",
    }

    page.evaluate(
        """([entries, eventsFollow]) => {
          const notify = (control) => ["input", "change"].forEach((type) =>
            control.dispatchEvent(new Event(type, { bubbles: true })));
          const controls = entries.map(([token, value]) => {
            const control = document.querySelector(`[autocomplete="${token}"]`);
            if (control.checkVisibility()) control.value = value;
            if (!eventsFollow) notify(control);
            return control;
          });
          if (eventsFollow) controls.forEach(notify);
        }""",
        [sorted(values.items(), key=lambda entry: entry[0] != first), events_follow],
    )

    expect(page.get_by_role("combobox", name="Province")).to_have_value("MI")
    page.get_by_role("button", name="Place order for €81.40").click()
    assert shown_order(page, germany)["address"] == {
        "name": "Andrea Rossi",
        "line1": "Via Roma 1",
        "city": "Milano",
        "region": "MI",
        "postcode": "20121",
        "country": "IT",
    }


def test_region_is_not_carried_to_another_country(
    browsers: Browsers, new_york: ShopHelper
) -> None:
    """WA is Washington in the United States, and also Western Australia."""
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, {**BROOKLYN, "region": "WA"})

    fill_address(page, {"country": "AU"})

    expect(page.get_by_role("combobox", name="State")).to_have_value("")
    expect(page.get_by_label("Street address")).to_have_value(BROOKLYN["line1"])
    expect(page.get_by_role("radio", name="International")).to_be_checked()
    expect(page.locator("#changed")).to_have_count(0)


def test_errors_appear_at_their_fields(browsers: Browsers, germany: ShopHelper) -> None:
    """Each error names its cause, and all entries survive a reload."""
    browsers.allow_error("status of 40[049]")
    large = {"code": "LARGE", "amount": 500, "minimum": 10_000}
    germany.operator.call("put_discount", large)
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    confirm, code = page.locator("#confirm"), page.get_by_label("Discount code")

    confirm.click()
    expect(page.get_by_label("Full name")).to_be_focused()
    expect(page.get_by_label("City")).to_have_accessible_description("Enter a city.")
    fill_address(page, {**BERLIN, "postcode": "104"})
    page.get_by_role("radio", name="Express").check()
    page.get_by_role("radio", name="Payment on delivery").check()
    confirm.click()
    postcode = page.get_by_label("Postcode")
    expect(postcode).to_be_focused()
    expect(postcode).to_have_accessible_description(re.compile(r"format as \d{5}"))
    apply_code(page, "NOTHING")
    expect(code).to_have_accessible_description(re.compile("do not know this code"))
    apply_code(page, "LARGE")
    expect(code).to_have_accessible_description(re.compile(r"at least €100\.00"))
    expect(confirm).to_be_enabled()
    assert violations(page) == []

    page.reload()

    expect(postcode).to_have_value("104")
    expect(code).to_have_value("LARGE")
    expect(page.get_by_role("radio", name="Payment on delivery")).to_be_checked()
    postcode.fill(BERLIN["postcode"])
    page.get_by_role("button", name="Place order for €83.40").click()
    expect(code).to_have_accessible_description(re.compile("not been applied"))
    confirm.click()
    assert shown_order(page, germany)["shipping_method"]["id"] == "express"


def test_order_too_heavy_to_ship_is_picked_up(
    browsers: Browsers, germany: ShopHelper
) -> None:
    browsers.allow_error("status of 400")
    page = open_guest_checkout(browsers.page(), {"LAMP": 6})
    fill_address(page, BERLIN)
    methods = page.get_by_role("radiogroup", name="Shipping method")
    expect(methods).to_contain_text("too heavy to ship to your address. Choose “Pick")
    page.locator("#confirm").click()
    expect(methods).to_be_focused()

    page.get_by_role("radio", name="Pick up").check()

    expect(page.get_by_label("Street address")).to_be_hidden()
    expect(page.get_by_label("Name", exact=True)).to_have_value(BERLIN["name"])
    expect(page.get_by_role("radio", name="Our store")).to_be_checked()
    assert_accessible(page)
    page.get_by_role("button", name="Place order for €411.00").click()
    order = shown_order(page, germany)
    assert order["contact"] == {"name": BERLIN["name"], "email": EMAIL}
    expect(page.locator(".receipt-facts")).to_contain_text(OPENING_HOURS)


def test_cart_without_shipping(browsers: Browsers, germany: ShopHelper) -> None:
    """The address only decides the tax, so it may be in any country."""
    page = open_guest_checkout(browsers.page(), {"COURSE": 1})
    expect(page.get_by_role("heading", name="Billing address")).to_be_visible()
    expect(page.get_by_role("radio", name="Pick up")).to_have_count(0)
    expect_totals(page, {"Total": "€119.00", "Includes 19 % tax": "€19.00"})
    fill_address(page, BROOKLYN)
    expect_totals(page, {"Total": "€119.00"})

    change_settings(germany, {"tax_rates": []})
    page.get_by_role("link", name="Edit cart").click()
    page.get_by_role("link", name="Check out").click()

    expect(page.get_by_label("Name", exact=True)).to_have_value(BROOKLYN["name"])
    expect(page.locator("#delivery")).to_be_hidden()
    page.locator("#confirm").click()
    assert "address" not in shown_order(page, germany)


def test_late_quote_does_not_replace_a_newer_one(
    browsers: Browsers, germany: ShopHelper
) -> None:
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    held: list[Route] = []
    page.route(QUOTE, lambda route: held.append(route), times=1)
    orders: list[Route] = []
    page.route(CHECKOUT, lambda route: orders.append(route))
    confirm = page.locator("#confirm")

    with page.expect_request(QUOTE):
        page.get_by_role("radio", name="Express").check()
    expect(confirm).to_be_disabled()
    confirm.dispatch_event("click")
    page.get_by_label("Country").select_option("AT")
    expect(confirm).to_have_text("Place order for €81.40")
    held[0].fulfill(response=held[0].fetch())
    page.get_by_label("Postcode").fill("1010")

    assert orders == []
    with page.expect_request(CHECKOUT) as sent:
        confirm.click()
    assert sent.value.post_data_json == {
        "expected_total": 8140,
        "expected_delivery": ANY,
        "version": 1,
        "contact": {"email": EMAIL},
        "address": {**BERLIN, "country": "AT", "postcode": "1010"},
        "shipping_method": "eu",
        "payment_method": "bank_transfer",
    }


def test_new_shipping_price_needs_consent(
    browsers: Browsers, new_york: ShopHelper
) -> None:
    browsers.allow_error("status of 409")
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    page.get_by_label("Phone number").fill("212 555 0100")
    fill_address(page, BROOKLYN)

    def raise_price(route: Route) -> None:
        ground = {**NEW_YORK["shipping_methods"][0], "price": 900}
        change_settings(new_york, {"shipping_methods": [ground]})
        route.continue_()

    page.route(CHECKOUT, raise_price, times=1)
    page.get_by_role("button", name="Place order for $82.20").click()

    changed = page.locator("#changed")
    expect(changed).to_contain_text("The total was $82.20 and is now $84.38.")
    expect(changed.get_by_role("rowheader")).to_have_text(["Shipping", "Tax"])
    page.get_by_label("Company").fill("Typing is not consent")
    expect(page.locator("#confirm")).to_be_disabled()
    changed.get_by_role("button", name="Accept new total").click()
    page.get_by_role("button", name="Place order for $84.38").click()
    assert shown_order(page, new_york)["total"] == 8438


def test_code_that_runs_out_needs_consent(
    browsers: Browsers, germany: ShopHelper
) -> None:
    browsers.allow_error("status of 409")
    germany.operator.call("put_discount", {"code": "ONCE", "amount": 500, "uses": 1})
    pages = [open_guest_checkout(browsers.page(), {"LAMP": 1}) for _ in range(2)]
    for page in pages:
        fill_address(page, BERLIN)
        apply_code(page, "ONCE")
        expect(page.locator("#confirm")).to_have_text("Place order for €69.40")
    first, second = pages
    first.locator("#confirm").click()
    assert shown_order(first, germany)["discount"] == 500

    second.locator("#confirm").click()

    code = second.get_by_label("Discount code")
    expect(code).to_have_accessible_description("This code has been used up.")
    expect(second.locator("#changed")).to_contain_text("was €69.40 and is now €74.40")
    expect(second.locator("#confirm")).to_be_disabled()
    assert germany.stock("LAMP") == 49


def test_retry_sends_identical_arguments(
    browsers: Browsers, germany: ShopHelper
) -> None:
    """Neither a reload, new settings nor an upgrade changes a pending request."""
    browsers.allow_error("net::ERR_FAILED|status of 503")
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    apply_code(page, "WELCOME")
    sent = []

    def fail_twice(route: Route) -> None:
        sent.append((route.request.headers["idempotency-key"], route.request.post_data))
        if len(sent) == 1:
            route.fetch()
            change_settings(germany, {"shipping_methods": []})
            route.abort()
        elif len(sent) == 2:
            route.fulfill(status=503, json={"error": UPGRADING})
        else:
            with contextlib.suppress(Error):  # The reload may have cancelled it.
                route.continue_()

    page.route(CHECKOUT, fail_twice)
    page.get_by_role("button", name="Place order for €67.55").click()
    expect(page.locator("#unknown")).to_contain_text("Checked 2 times")
    page.reload()

    assert shown_order(page, germany)["total"] == 6755
    assert set(sent) == {sent[0]}
    assert germany.stock("LAMP") == 49


def test_total_is_recalculated_after_an_outage(
    browsers: Browsers, germany: ShopHelper
) -> None:
    browsers.allow_error("status of 503")
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    error = {"code": "unavailable", "message": "no majority"}
    page.route(QUOTE, lambda route: route.fulfill(status=503, json={"error": error}))

    page.get_by_role("radio", name="Express").check()

    expect(page.get_by_text("The total could not be calculated")).to_be_visible()
    expect(page.locator("#confirm")).to_be_disabled()
    page.unroute(QUOTE)
    expect(page.get_by_role("button", name="Place order for €83.40")).to_be_enabled()


def test_refund_invoice_and_credit_note(
    browsers: Browsers, germany: ShopHelper
) -> None:
    """The private link shows a refund's status, and leads to printable documents."""
    page = open_guest_checkout(browsers.page(), {"LAMP": 1, "BOOK": 1})
    fill_address(page, BERLIN)
    page.locator("#confirm").click()
    order = shown_order(page, germany)
    target = {"order": order["id"]}
    payment = {"amount": 9440, "reference": "bank"}
    germany.operator.call("confirm_payment", target | payment)
    book = {"lines": [{"item": "BOOK", "quantity": 1}]}
    (refund,) = germany.operator.call("refund_order", target | book)["refunds"]

    phone = browsers.page("dark", width=320)
    phone.goto(page.locator("[data-link]").get_attribute("data-link"))
    refunds = phone.get_by_role("region", name="Refunds")
    expect(refunds).to_contain_text(
        re.compile("€20.00To be refunded.*history of light")
    )
    assert_accessible(phone)
    germany.operator.call("confirm_refund", target | {"refund": refund["id"]})
    phone.get_by_role("link", name="Credit note").click()
    document = phone.get_by_role("article")
    expect(document).to_contain_text("Credit note INV-")
    phone.get_by_role("link", name="Back to the order").click()
    expect(refunds.locator(".badge")).to_have_text("Refunded")
    phone.get_by_role("link", name="Invoice").click()
    phone.reload()

    expect(document).to_contain_text("DE123456789")
    expect(phone).to_have_title(re.compile(r"Invoice INV-\d+ · Licht & Buch"))
    tops = "cells => new Set(cells.map((c) => c.getBoundingClientRect().y)).size"
    expect(phone.locator(".invoice-lines")).to_be_visible()
    assert phone.locator(".invoice-lines thead th").evaluate_all(tops) == 1
    assert_accessible(phone)
    assert len(re.findall(rb"/Type\s*/Page\b", phone.pdf())) == 1
    phone.emulate_media(media="print")
    expect(phone.get_by_role("heading", level=1)).to_be_hidden()
