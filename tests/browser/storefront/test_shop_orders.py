"""Orders in a shop with contact details, shipping costs and external payment."""

import re
from collections.abc import Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    log_in,
    open_browsers,
    route_settings,
    violations,
)
from tests.browser.keyboard import press, type_into
from tests.browser.operator_page import UPGRADING
from tests.browser.shops import BERLIN, EMAIL, fill_address
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.surroundings import ShopFolders

SETTINGS = """[shop]
name = Lamps & Co
ask = name email address note
pages = Terms of sale https://shop.example/terms
accept = Terms of sale
shipping = 850
shipping_free_from = 10000
tax = 8.1
payment = outside
payment_minutes = 1
payment_url = https://pay.example/?order=
payment_text = IBAN CH93 0076 2011 6238 5295 7
"""
ROBIN = {
    "name": "Robin",
    "email": "robin@example.org",
    "address": "Lange Gasse 3\n8001 Zürich",
}


@pytest.fixture(scope="module")
def paying_cluster(
    shop_folders: ShopFolders,
) -> Iterator[ProcessCluster]:
    """Run a separate cluster with the shop settings above."""
    folder = shop_folders.mktemp("selling") / "cluster"
    with temporary_cluster(
        folder, UNREPLICATED, console=True, extra=SETTINGS
    ) as cluster:
        cluster.start_all()
        yield cluster


@pytest.fixture(scope="module")
def paying_shop(paying_cluster: ProcessCluster) -> Iterator[ShopHelper]:
    with paying_cluster.operator() as operator:
        yield ShopHelper(paying_cluster, operator)


@pytest.fixture
def shop(paying_shop: ShopHelper) -> ShopHelper:
    paying_shop.operator.call("reset_inventory")
    return paying_shop


@pytest.fixture
def browsers(chromium: Browser, paying_cluster: ProcessCluster) -> Iterator[Browsers]:
    with open_browsers(chromium, paying_cluster) as browsers:
        yield browsers


def open_checkout(
    browsers: Browsers,
    shop: ShopHelper,
    user: str,
    cart: dict[str, int],
    width: int = 1280,
) -> Page:
    """Fill the cart of ``user``, and open the checkout form as that user."""
    with shop.customer(user) as customer:
        for item, quantity in cart.items():
            customer.call("add_to_cart", {"item": item, "quantity": quantity})
    page = browsers.page(width=width)
    log_in(page, user)
    page.goto("/#/checkout")
    expect(page.get_by_label("Email address")).to_be_visible()
    return page


def fill_in(page: Page) -> None:
    page.get_by_label("Terms of sale").check()
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, BERLIN)


def order(
    shop: ShopHelper, user: str, contact: dict[str, str] = ROBIN, item: str = "A"
) -> dict[str, Any]:
    """Order one unit of an item as ``user``, without a browser."""
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": 1})
        return dict(customer.call("checkout", {"contact": contact}))


def pay(browsers: Browsers, shop: ShopHelper, order: str, amount: int) -> None:
    """Confirm a payment as the operator, through the HTTP API."""
    page = browsers.page()
    log_in(page, "operator", shop.cluster.operator_password())
    body = {"amount": amount, "reference": f"TX {order}"}
    path = f"/api/v1/orders/{order}/payment"
    response = page.context.request.post(path, data=body)
    assert response.ok, response.text()


def test_shipping_is_part_of_the_agreed_total(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Every total includes shipping, and a change in shipping must be accepted."""
    user = shop.create_account()
    lamp = shop.put_item(shop.unique_name("LAMP"), "Lamp", price=4000)
    page = open_checkout(browsers, shop, user, {lamp: 2})
    expect(page.locator("#view .shipping")).to_contain_text("8.50")
    expect(page.get_by_text("Includes 8.1 % tax")).to_be_visible()
    page.get_by_role("link", name="Edit cart").click()
    expect(page.locator("#cart-total")).to_have_text("88.50")
    expect(page.locator("#cart")).to_contain_text("Spend 20.00 more for free shipping")

    page.get_by_role("link", name="Check out").click()
    fill_in(page)
    shop.put_item(lamp, "Lamp", price=5000)
    changed = page.locator("#changed")
    expect(changed).to_contain_text("The total was 88.50 and is now 100.00")
    expect(changed.get_by_role("row", name="Shipping")).to_contain_text("8.50")
    assert violations(page) == []
    changed.get_by_role("button", name="Accept new total").click()
    page.get_by_role("button", name="Place order for 100.00").click()

    expect(page.get_by_role("heading", name="100.00 to pay")).to_be_visible()
    expect(page.locator(".order-shipping")).to_contain_text("Free")
    expect(page.locator(".order-tax")).to_contain_text("7.49")


def test_own_changes_need_no_acceptance(browsers: Browsers, shop: ShopHelper) -> None:
    """A shipping change caused by the customer's own edit needs no acceptance."""
    user = shop.create_account()
    kept = shop.put_item(shop.unique_name("KEPT"), "Kept", price=4000, stock=5)
    gone = shop.put_item(shop.unique_name("GONE"), "Sold out", price=9000, stock=0)
    page = open_checkout(browsers, shop, user, {kept: 1, gone: 1})
    expect(page.locator("#view .shipping")).to_contain_text("Free")

    page.get_by_role("button", name="Remove Sold out").click()

    expect(page.get_by_role("button", name="Place order for 48.50")).to_be_enabled()
    expect(page.locator("#changed")).to_have_count(0)


def test_contact_details_are_validated_and_remembered(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Contact details are validated at their fields, and remembered until cleared.

    The terms must be accepted again for each order.
    """
    user = shop.create_account()
    page = open_checkout(browsers, shop, user, {"A": 1}, width=375)

    page.locator("#confirm").click()
    email, name = page.get_by_label("Email address"), page.get_by_label("Full name")
    expect(email).to_be_focused()
    expect(name).to_have_accessible_description("Enter a name.")
    expect(name).to_have_attribute("autocomplete", "name")
    expect(page.locator("#accept-error")).to_contain_text("please read and accept")
    assert violations(page) == []
    fill_in(page)
    email.fill("robin@exam,ple")
    page.get_by_label("Order note").fill("Ring twice")
    page.locator("#confirm").click()
    expect(email).to_be_focused()
    expect(email).to_have_accessible_description(re.compile("valid email"))
    page.reload()
    expect(email).to_have_value("robin@exam,ple")
    email.fill(ROBIN["email"])
    page.locator("#confirm").click()
    terms = page.get_by_label("Terms of sale")
    expect(terms).to_be_focused()
    expect(terms).to_have_accessible_description(re.compile("please read and accept"))
    terms.check()
    page.locator("#confirm").click()
    expect(page.locator("#to-pay")).to_be_visible()
    (placed,) = shop.operator.call("find_orders", {"user": user})["orders"]
    assert placed["contact"] == {
        "name": "Robin Weber",
        "email": EMAIL,
        "address": "Kastanienallee 7\n10435 Berlin\nGERMANY",
        "note": "Ring twice",
    }

    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": "B", "quantity": 1})
    page.goto("/#/checkout")
    expect(page.get_by_label("Street address")).to_have_value(BERLIN["line1"])
    expect(page.get_by_label("Order note")).to_have_value("")
    page.get_by_role("button", name="Clear details").click()
    page.reload()
    expect(name).to_have_value("")


def test_contact_details_are_stored_per_user(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Stored contact details are never shown to another user of the same browser."""
    ann, ben = shop.create_account("ann"), shop.create_account("ben")
    page = browsers.page()
    log_in(page, ann)
    page.goto("/")
    page.get_by_role("button", name="Add Item A").click()
    page.locator("#to-checkout").click()
    fill_in(page)
    page.locator("#confirm").click()
    expect(page.locator("#to-pay")).to_be_visible()

    page.get_by_role("link", name=f"Account of {ann}").click()
    page.get_by_role("button", name="Log out", exact=True).click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Shop")
    log_in(page, ben)
    page.reload()
    page.get_by_role("button", name="Add Item A").click()
    page.locator("#cart-link").click()  # The purchase has closed the panel.
    page.locator("#to-checkout").click()
    for label in ("Email address", "Full name", "Street address"):
        expect(page.get_by_label(label)).to_have_value("")
    kept = "Object.keys(localStorage).filter((name) => name.includes('contact'))"
    assert page.evaluate(kept) == []


def test_typing_is_not_disturbed(browsers: Browsers, shop: ShopHelper) -> None:
    """Live updates do not disturb typing, and Enter does not place the order."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("LIVE"), "Live item", stock=9)
    page = open_checkout(browsers, shop, user, {item: 2})
    fill_in(page)
    email = page.get_by_label("Email address")
    email.clear()
    type_into(email, "robin@")

    shop.put_item(item, "Live item", stock=1)
    expect(page.locator(".review-line")).to_contain_text("Only 1 left")
    expect(email).to_be_focused()
    type_into(email, "example.org")
    press(email, "Enter")

    expect(email).to_have_value("robin@example.org")
    assert shop.operator.call("find_orders", {"user": user})["orders"] == []


def test_checkout_waits_for_an_upgrade(browsers: Browsers, shop: ShopHelper) -> None:
    """The page retries by itself, as it does after any other brief outage."""
    browsers.allow_error("status of 503")
    page = open_checkout(browsers, shop, shop.create_account(), {"A": 1})
    fill_in(page)
    refusal = {"error": UPGRADING}
    page.route("**/checkout", lambda it: it.fulfill(status=503, json=refusal), times=1)

    page.locator("#confirm").click()

    expect(page.locator(".receipt-facts")).to_contain_text("Robin Weber")


def test_external_payment(browsers: Browsers, shop: ShopHelper) -> None:
    """An unpaid order shows its deadline and payment link, and updates when paid."""
    user = shop.create_account()
    page = open_checkout(browsers, shop, user, {"A": 1})
    fill_in(page)
    page.locator("#confirm").click()
    to_pay = page.locator("#to-pay")
    expect(to_pay).to_contain_text("less than a minute left")
    (placed,) = shop.operator.call("find_orders", {"user": user})["orders"]
    expect(to_pay.get_by_role("link", name="Pay now")).to_have_attribute(
        "href", f"https://pay.example/?order={placed['id']}"
    )
    expect(to_pay).to_contain_text("IBAN CH93 0076 2011 6238 5295 7")
    assert violations(page) == []

    pay(browsers, shop, placed["id"], placed["total"])

    expect(page.get_by_role("heading", name="Thank you for your order")).to_be_visible()
    expect(page.locator(".history")).to_contain_text("Paid")
    page.locator("#footer").get_by_role("link", name="Your orders").click()
    row = page.locator(".order-row")
    expect(row).to_contain_text(f"Order {placed['number']}")
    expect(row).to_contain_text("Placed")


def test_cancel_an_unpaid_order(browsers: Browsers, shop: ShopHelper) -> None:
    """A customer can cancel an unpaid order after confirming."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("VASE"), "Vase", price=100, stock=20)
    placed = order(shop, user, item=item)
    page = browsers.page("dark", width=375)
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")

    cancel = page.get_by_role("button", name="Cancel order")
    cancel.click()
    page.get_by_role("button", name="Keep order").click()
    expect(cancel).to_be_focused()
    cancel.click()
    page.get_by_role("dialog").get_by_role("button", name="Cancel order").click()

    expect(page.locator("#cancelled")).to_contain_text("This order was cancelled")
    expect(page.locator(".history")).to_contain_text("Cancelled by you")
    assert violations(page) == []
    assert shop.stock(item) == 20


def test_order_not_paid_in_time(browsers: Browsers, shop: ShopHelper) -> None:
    """An expired order says so, and one click adds its items to the cart again."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("VASE"), "Vase", price=100, stock=20)
    placed = order(shop, user, item=item)
    page = browsers.page()
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")
    expect(page.locator("#to-pay")).to_be_visible()

    def expired(route: Route) -> None:
        cancellation = {
            "at": placed["pay_by"],
            "by": None,
            "what": "cancelled",
            "note": None,
        }
        override = {**placed, "status": "cancelled", "changes": [cancellation]}
        state = {"stage": "cancelled", "payment": "none"}
        route.fulfill(json=override | {"state": state})

    page.route("**/api/v1/orders/*", expired)
    expect(page.get_by_text("The payment deadline has passed")).to_be_visible()
    assert violations(page) == []
    page.get_by_role("button", name="Order again").click()

    expect(page.locator(f'.cart-line[data-item="{item}"]')).to_be_visible()
    expect(page.locator("#cart-total")).to_have_text("9.50")


def test_returned_order_shows_its_refund(browsers: Browsers, shop: ShopHelper) -> None:
    """A returned order shows whether its refund is pending or done."""
    user = shop.create_account()
    placed = order(shop, user)
    pay(browsers, shop, placed["id"], placed["total"])
    shop.operator.call("mark_order", {"order": placed["id"], "delivery": "shipped"})
    shop.operator.call("cancel_order", {"order": placed["id"], "returned": True})
    page = browsers.page()
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")

    returned = page.locator("#cancelled")
    expect(returned.get_by_role("heading")).to_have_text("This order was returned")
    expect(returned).to_contain_text("Your refund of 9.50 is pending.")
    expect(returned).not_to_contain_text("Nothing will be shipped")
    expect(page.locator(".receipt")).to_contain_text("Returned")
    expect(page.locator(".history li").last).to_contain_text("Returned")
    assert violations(page) == []
    shop.operator.call("confirm_refund", {"order": placed["id"]})
    page.reload()
    expect(returned).to_contain_text("You have been refunded 9.50.")


def test_payment_instructions(browsers: Browsers, shop: ShopHelper) -> None:
    """Without a payment URL, the shop's instructions are shown line by line."""
    user = shop.create_account()
    placed = order(shop, user)
    page = browsers.page("dark", width=390)
    log_in(page, user)
    text = "<b>Brass</b> & Linen\nCH93 0076 2011 6238 5295 7\n\u05d1\u05e0\u05e7 12"

    def override(route: Route) -> None:
        terms = route.fetch().json()
        route.fulfill(json={**terms, "payment_url": None, "payment_text": text})

    route_settings(page, override)
    page.goto(f"/#/orders/{placed['id']}")

    instructions = page.locator("#payment-text")
    expect(instructions).to_be_visible()
    assert instructions.inner_text() == text
    expect(instructions).to_have_attribute("dir", "auto")
    to_pay = page.locator("#to-pay")
    expect(to_pay).to_contain_text(f"Use “order {placed['number']}” as the payment")
    expect(to_pay).not_to_contain_text("The shop will tell you")
    assert violations(page) == []


def test_what_was_typed_is_text(browsers: Browsers, shop: ShopHelper) -> None:
    """Markup, formulas, newlines and direction marks in a contact are plain text."""
    user = shop.create_account()
    typed = {
        "name": "=1+1 <img src=x onerror=alert(1)>",
        "email": "a@b.example",
        "address": "\u202eabc\n<b>Lane</b> 3\n\u05d0\u05d1\u05d2 12",
        "note": "First line\nSecond line",
    }
    placed = order(shop, user, typed)
    page = browsers.page()
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")

    facts = page.locator(".receipt-facts .typed")
    address = facts.first
    assert address.text_content() == f"{typed['name']}\n{typed['address']}"
    assert page.locator(".receipt img, .receipt b").count() == 0
    line_height = "element => parseFloat(getComputedStyle(element).lineHeight)"
    box = address.bounding_box()
    assert box is not None
    assert box["height"] >= 4 * address.evaluate(line_height) - 1
    expect(facts.last).to_have_css("unicode-bidi", "plaintext")


def test_shipment_appears_by_itself(browsers: Browsers, shop: ShopHelper) -> None:
    user = shop.create_account()
    placed = order(shop, user)
    pay(browsers, shop, placed["id"], placed["total"])
    page = browsers.page()
    page.clock.install()
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")
    expect(page.get_by_role("button", name="Copy link")).to_be_visible()
    expect(page.locator("#view")).not_to_contain_text("key=")
    sent = {"delivery": "shipped", "tracking": "https://post.example/99"}
    shop.operator.call("mark_order", {"order": placed["id"], **sent})

    page.clock.fast_forward(30_000)

    expect(page.get_by_role("link", name="post.example")).to_be_visible()


def test_receipt_prints_on_one_page(browsers: Browsers, shop: ShopHelper) -> None:
    """A shipped order links to its tracking, and prints as one plain page."""
    user = shop.create_account()
    placed = order(shop, user)
    pay(browsers, shop, placed["id"], placed["total"])
    sent = {"delivery": "shipped", "tracking": "https://post.example/99"}
    shop.operator.call("mark_order", {"order": placed["id"], "note": "Fragile", **sent})
    page = browsers.page("dark")
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")
    expect(page.get_by_role("link", name="post.example")).to_be_visible()
    expect(page.locator(".history li").last).to_contain_text("Fragile")
    assert violations(page) == []

    printed = page.pdf()
    page.emulate_media(media="print")

    assert len(re.findall(rb"/Type\s*/Page\b", printed)) == 1
    expect(page.locator(".receipt-shop")).to_have_text("Lamps & Co")
    expect(page.locator(".receipt-shop")).to_be_visible()
    expect(page.get_by_role("heading", level=1)).to_have_text(
        f"Order {placed['number']}"
    )
    expect(page.get_by_role("navigation")).to_be_hidden()
    expect(page.get_by_role("button")).to_have_count(0)
    expect(page.locator(".history")).to_be_hidden()
    expect(page.locator("html")).to_have_css("background-color", "rgb(255, 255, 255)")
