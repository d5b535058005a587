"""A shop that asks who buys, sends for money, and is paid elsewhere."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.visits import (
    UNREPLICATED,
    Shop,
    Visits,
    log_in,
    violations,
    visiting,
)
from tests.system.clusters import ProcessCluster, temporary_cluster

TERMS = """[shop]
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
def selling(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ProcessCluster]:
    """A cluster whose shop sells on terms of its own."""
    folder = tmp_path_factory.mktemp("selling") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=TERMS) as cluster:
        cluster.start_all()
        yield cluster


@pytest.fixture(scope="module")
def seller(selling: ProcessCluster) -> Iterator[Shop]:
    with selling.operator() as operator:
        yield Shop(selling, operator)


@pytest.fixture
def shop(seller: Shop) -> Shop:
    seller.operator.call("reset_inventory")
    return seller


@pytest.fixture
def visits(chromium: Browser, selling: ProcessCluster) -> Iterator[Visits]:
    with visiting(chromium, selling) as visits:
        yield visits


def at_the_checkout(
    visits: Visits, shop: Shop, user: str, cart: dict[str, int], width: int = 1280
) -> Page:
    """A page where ``user`` is asked who gets this cart."""
    with shop.customer(user) as customer:
        for item, quantity in cart.items():
            customer.call("add_to_cart", {"item": item, "quantity": quantity})
    page = visits.page(width=width)
    log_in(page, user)
    page.goto("/#/checkout")
    expect(page.get_by_label("E-mail address")).to_be_visible()
    return page


def fill_in(page: Page, contact: dict[str, str] = ROBIN) -> None:
    page.get_by_label("Terms of sale").check()
    for name, text in contact.items():
        page.locator(f"#contact-{name}").fill(text)


def order(
    shop: Shop, user: str, contact: dict[str, str] = ROBIN, item: str = "A"
) -> dict[str, Any]:
    """Have ``user`` order one of an item elsewhere."""
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": 1})
        return dict(customer.call("checkout", {"contact": contact}))


def pay(visits: Visits, shop: Shop, order: str, amount: int) -> None:
    """Confirm a payment over HTTP, as who runs the shop does by hand."""
    page = visits.page()
    log_in(page, "operator", shop.cluster.operator_password())
    body = {"amount": amount, "reference": f"TX {order}"}
    path = f"/api/v1/orders/{order}/payment"
    answer = page.context.request.post(path, data=body)
    assert answer.ok, answer.text()


def test_shipping_is_part_of_what_is_agreed_to(visits: Visits, shop: Shop) -> None:
    """What an order costs to send is in the total of the cart, of the review and of the
    order; where it becomes free, that is shown as any other change."""
    user = shop.account()
    lamp = shop.put(shop.fresh("LAMP"), "Lamp", price=4000)
    page = at_the_checkout(visits, shop, user, {lamp: 2})
    expect(page.locator("#view .shipping")).to_contain_text("8.50")
    expect(page.get_by_text("Includes 8.1 % tax")).to_be_visible()
    page.get_by_role("link", name="Change the cart").click()
    expect(page.locator("#cart-total")).to_have_text("88.50")
    expect(page.locator("#cart")).to_contain_text("20.00 more, and shipping is free")

    page.get_by_role("link", name="Check out").click()
    fill_in(page)
    shop.put(lamp, "Lamp", price=5000)
    changed = page.locator("#changed")
    expect(changed).to_contain_text("The total was 88.50 and is now 100.00")
    expect(changed.get_by_role("row", name="Shipping")).to_contain_text("8.50")
    assert violations(page) == []
    changed.get_by_role("button", name="Accept the new total").click()
    page.get_by_role("button", name="Place the order for 100.00").click()

    expect(page.get_by_role("heading", name="100.00 to pay")).to_be_visible()
    expect(page.locator(".order-shipping")).to_contain_text("Free")
    expect(page.locator(".order-tax")).to_contain_text("7.49")


def test_own_changes_need_no_consent(visits: Visits, shop: Shop) -> None:
    """What shipping comes to after lines were removed at the review is agreed to."""
    user = shop.account()
    kept = shop.put(shop.fresh("KEPT"), "Kept", price=4000, stock=5)
    gone = shop.put(shop.fresh("GONE"), "Sold out", price=9000, stock=0)
    page = at_the_checkout(visits, shop, user, {kept: 1, gone: 1})
    expect(page.locator("#view .shipping")).to_contain_text("Free")

    page.get_by_role("button", name="Remove Sold out").click()

    expect(page.get_by_role("button", name="Place the order for 48.50")).to_be_enabled()
    expect(page.locator("#changed")).to_have_count(0)


def test_who_buys_says_so_once(visits: Visits, shop: Shop) -> None:
    """What is missing or wrong is said at its field, before anything is sent; what was
    typed outlives errors, reloads and the order, until it is cleared. The shop's
    terms are accepted anew for each order."""
    user = shop.account()
    page = at_the_checkout(visits, shop, user, {"A": 1}, width=375)

    page.locator("#confirm").click()
    name = page.get_by_label("Name", exact=True)
    expect(name).to_be_focused()
    expect(name).to_have_accessible_description("Enter a name.")
    expect(name).to_have_attribute("autocomplete", "name")
    assert violations(page) == []
    fill_in(page, {**ROBIN, "email": "robin@exam,ple", "note": "Ring twice"})
    page.locator("#confirm").click()
    email = page.get_by_label("E-mail address")
    expect(email).to_be_focused()
    expect(email).to_have_accessible_description(re.compile("looks like"))
    page.reload()
    expect(email).to_have_value("robin@exam,ple")
    email.fill(ROBIN["email"])
    page.locator("#confirm").click()
    terms = page.get_by_label("Terms of sale")
    expect(terms).to_be_focused()
    expect(terms).to_have_accessible_description(re.compile("accept this to order"))
    terms.check()
    page.locator("#confirm").click()
    expect(page.locator("#to-pay")).to_be_visible()
    (placed,) = shop.operator.call("find_orders", {"user": user})["orders"]
    assert placed["contact"] == {**ROBIN, "note": "Ring twice"}

    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": "B", "quantity": 1})
    page.goto("/#/checkout")
    expect(page.get_by_label("Address", exact=True)).to_have_value(ROBIN["address"])
    expect(page.get_by_label("Note to the shop")).to_have_value("")
    page.get_by_role("button", name="Clear it").click()
    page.reload()
    expect(name).to_have_value("")


def test_details_are_their_owners_alone(visits: Visits, shop: Shop) -> None:
    """Who gets an order is not shown to the next customer at the same browser, who has
    an empty form; nor does the browser keep it without knowing whose it is."""
    ann, ben = shop.account("ann"), shop.account("ben")
    page = visits.page()
    log_in(page, ann)
    page.goto("/")
    page.get_by_role("button", name="Add Item A").click()
    page.locator("#to-checkout").click()
    fill_in(page)
    page.locator("#confirm").click()
    expect(page.locator("#to-pay")).to_be_visible()

    page.get_by_role("link", name=f"Account of {ann}").click()
    page.get_by_role("button", name="Log out", exact=True).click()
    expect(page.get_by_role("link", name="Log in")).to_be_visible()
    log_in(page, ben)
    left = "text => localStorage.setItem('cartnet.contact.null', text)"
    page.evaluate(left, json.dumps(ROBIN))  # As earlier pages did.
    page.reload()
    page.get_by_role("button", name="Add Item A").click()
    page.locator("#to-checkout").click()
    for name in ROBIN:
        expect(page.locator(f"#contact-{name}")).to_have_value("")
    kept = "Object.keys(localStorage).filter((name) => name.includes('contact'))"
    assert page.evaluate(kept) == [f"cartnet.contact.{ann}"]


def test_typing_is_not_disturbed(visits: Visits, shop: Shop) -> None:
    """While somebody types, stock changes beside that; Enter places no order."""
    user = shop.account()
    item = shop.put(shop.fresh("LIVE"), "Live item", stock=9)
    page = at_the_checkout(visits, shop, user, {item: 2})
    fill_in(page, {"name": "Robin", "address": "Here"})
    email = page.get_by_label("E-mail address")
    email.press_sequentially("robin@")

    shop.put(item, "Live item", stock=1)
    expect(page.locator(".review-line")).to_contain_text("Only 1 left")
    expect(email).to_be_focused()
    email.press_sequentially("example.org")
    email.press("Enter")

    expect(email).to_have_value("robin@example.org")
    assert shop.operator.call("find_orders", {"user": user})["orders"] == []


def test_an_order_is_paid_elsewhere(visits: Visits, shop: Shop) -> None:
    """An unpaid order says until when it is kept and leads to where it is paid; once it
    is, an open page says so."""
    user = shop.account()
    page = at_the_checkout(visits, shop, user, {"A": 1})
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

    pay(visits, shop, placed["id"], placed["total"])

    expect(page.get_by_text("Thank you, the order is placed")).to_be_visible()
    expect(page.locator(".history")).to_contain_text("Paid")
    page.get_by_role("navigation").get_by_role("link", name="Orders").click()
    row = page.locator(".order-row")
    expect(row).to_contain_text(f"Order {placed['number']}")
    expect(row).to_contain_text("Placed")


def test_an_order_is_cancelled_before_it_is_paid(visits: Visits, shop: Shop) -> None:
    """Whoever has not paid yet can cancel, once asked whether that is meant."""
    user = shop.account()
    item = shop.put(shop.fresh("VASE"), "Vase", price=100, stock=20)
    placed = order(shop, user, item=item)
    page = visits.page("dark", width=375)
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")

    cancel = page.get_by_role("button", name="Cancel the order")
    cancel.click()
    page.get_by_role("button", name="Keep it").click()
    expect(cancel).to_be_focused()
    cancel.click()
    page.get_by_role("dialog").get_by_role("button", name="Cancel the order").click()

    expect(page.locator("#cancelled")).to_contain_text("This order is cancelled")
    expect(page.locator(".history")).to_contain_text("Cancelled by you")
    assert violations(page) == []
    assert shop.stock(item) == 20


def test_an_order_that_is_not_paid_in_time(visits: Visits, shop: Shop) -> None:
    """Once the time to pay is over, which here is said too early, an open page says so,
    and one click puts everything back into the cart."""
    user = shop.account()
    item = shop.put(shop.fresh("VASE"), "Vase", price=100, stock=20)
    placed = order(shop, user, item=item)
    page = visits.page()
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")
    expect(page.locator("#to-pay")).to_be_visible()

    def expired(route: Route) -> None:
        over = {"at": placed["pay_by"], "by": None, "what": "cancelled", "note": None}
        told = {**placed, "status": "cancelled", "changes": [over]}
        route.fulfill(json=told)

    page.route("**/api/v1/orders/*", expired)
    expect(page.get_by_text("The time to pay is over")).to_be_visible()
    assert violations(page) == []
    page.get_by_role("button", name="Put it all back into the cart").click()

    expect(page.locator(f'.cart-line[data-item="{item}"]')).to_be_visible()
    expect(page.locator("#cart-total")).to_have_text("9.50")


def test_an_order_that_came_back(visits: Visits, shop: Shop) -> None:
    """An order that was sent and has come back says so, and whether the money for it is
    still to come or has been paid back."""
    user = shop.account()
    placed = order(shop, user)
    pay(visits, shop, placed["id"], placed["total"])
    shop.operator.call("mark_order", {"order": placed["id"], "delivery": "shipped"})
    shop.operator.call("cancel_order", {"order": placed["id"]})
    page = visits.page()
    log_in(page, user)
    page.goto(f"/#/orders/{placed['id']}")

    returned = page.locator("#cancelled")
    expect(returned.get_by_role("heading")).to_have_text("This order has come back")
    expect(returned).to_contain_text("The shop still has to pay your 9.50 back.")
    expect(returned).not_to_contain_text("Nothing of it will be sent")
    expect(page.locator(".receipt")).to_contain_text("Returned")
    expect(page.locator(".history li").last).to_contain_text("Returned")
    assert violations(page) == []
    shop.operator.call("confirm_refund", {"order": placed["id"]})
    page.reload()
    expect(returned).to_contain_text("The shop has paid your 9.50 back.")


def test_the_shop_says_how_to_pay(visits: Visits, shop: Shop) -> None:
    """Where there is no page to pay at, an unpaid order has what the shop says of how
    to pay, line by line as it was written, and asks to name the order."""
    user = shop.account()
    placed = order(shop, user)
    page = visits.page("dark", width=390)
    log_in(page, user)
    text = "<b>Brass</b> & Linen\nCH93 0076 2011 6238 5295 7\n\u05d1\u05e0\u05e7 12"

    def told(route: Route) -> None:
        terms = route.fetch().json()
        route.fulfill(json={**terms, "payment_url": None, "payment_text": text})

    page.route("**/api/v1/shop", told)
    page.goto(f"/#/orders/{placed['id']}")

    how = page.locator("#payment-text")
    expect(how).to_be_visible()
    assert how.inner_text() == text
    expect(how).to_have_attribute("dir", "auto")
    to_pay = page.locator("#to-pay")
    expect(to_pay).to_contain_text(f"Use “order {placed['number']}” as the payment")
    expect(to_pay).not_to_contain_text("The shop tells you")
    assert violations(page) == []


def test_what_was_typed_is_text(visits: Visits, shop: Shop) -> None:
    """Markup, formulas, line ends and marks of direction in a contact are shown as text
    that changes nothing around it."""
    user = shop.account()
    typed = {
        "name": "=1+1 <img src=x onerror=alert(1)>",
        "email": "a@b.example",
        "address": "\u202eabc\n<b>Lane</b> 3\n\u05d0\u05d1\u05d2 12",
        "note": "First line\nSecond line",
    }
    placed = order(shop, user, typed)
    page = visits.page()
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


def test_a_receipt_is_one_page(visits: Visits, shop: Shop) -> None:
    """An order that was sent shows how, and prints with the shop's name as one page
    without what there is to press."""
    user = shop.account()
    placed = order(shop, user)
    pay(visits, shop, placed["id"], placed["total"])
    sent = {"delivery": "shipped", "tracking": "https://post.example/99"}
    shop.operator.call("mark_order", {"order": placed["id"], "note": "Fragile", **sent})
    page = visits.page("dark")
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
