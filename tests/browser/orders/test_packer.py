"""The pages of somebody who has only the permission Packing, on a phone."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.more_menu import find_excess_buttons
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import fetch_order, order_row
from tests.browser.shops import BERLIN, run_own_shop

PHONE = 390
MUG = {"item": "MUG", "name": "Mug", "price": 1000, "stock": 100, "weight_grams": 100}


@pytest.fixture(scope="module")
def shop(shop_folders):
    with run_own_shop(shop_folders, "packer") as shop:
        shop.operator.call("put_item", MUG)
        yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture
def page(browsers, shop):
    """Provide a packer's phone, none of whose requests may be refused."""
    user = shop.create_account("packer")
    shop.operator.call("put_staff", {"user": user, "rights": ["packing"]})
    page, refused = browsers.page(width=PHONE), []
    page.on("response", lambda each: each.status == 403 and refused.append(each.url))
    log_in(page, user)
    yield page
    assert refused == []


def enter(shop, name, **terms):
    order = {
        "lines": [{"item": "MUG", "quantity": 2}],
        "contact": {"name": name, "email": "buyer@example.org"},
        "address": {**BERLIN, "name": name},
        "shipping_method": "parcel",
    }
    return shop.operator.call("create_order", order | terms)


def sell(shop, name):
    order = enter(shop, name, payment_method="bank_transfer")
    payment = {"order": order["id"], "amount": order["total"], "reference": "Bank"}
    return shop.operator.call("confirm_payment", payment)


def refund(shop, order, quantity):
    lines = [{"item": "MUG", "quantity": quantity}]
    shop.operator.call(
        "refund_order", {"order": order["id"], "lines": lines}, key=order["id"]
    )


def button(parent, name):
    return parent.get_by_role("button", name=name)


def check_page(page):
    expect_to_fit(page)
    assert violations(page) == []


def test_the_owner_hires_a_packer(browsers, shop):
    user = shop.create_account("helper")
    page = open_page(browsers, shop, "staff", PHONE)
    button(page, "Add staff member").click()
    form = dialog(page, "Add staff member")
    form.get_by_label("Username").fill(user)
    form.get_by_label("Payments:").check()
    form.get_by_label("Packing:").check()
    check_page(page)
    button(form, "Add").click()
    expect(form).to_be_hidden()
    staff = shop.operator.call("list_staff")["staff"]
    assert [each["rights"] for each in staff if each["user"] == user] == [["packing"]]


def test_she_starts_on_to_pack_and_ships_from_the_list(shop, page):
    paid, invoiced = sell(shop, "Anna Weber"), enter(shop, "Café Mond", invoice_days=14)
    due = enter(shop, "Ben Roth", payment_method="on_delivery")
    refund(shop, paid, 1)
    for view in ("", "#sales", "#new-order", "#withdrawals", "#orders?show=unpaid"):
        page.goto(f"/operator{view}")
        expect(page.locator(".filter-tabs [aria-current]")).to_contain_text("To pack")
    expect(page.locator("#nav a")).to_have_text(["Orders", "Settings"])
    expect(page.locator(".filter-tabs a")).to_have_count(5)
    expect(page.locator("#actions .button")).to_have_count(2)
    expect(order_row(page, due)).to_contain_text("€")
    for order in (paid, invoiced):
        expect(order_row(page, order)).not_to_contain_text("€")
    for order in (paid, invoiced, due):
        order_row(page, order).get_by_role("checkbox").check()
    expect(button(page, "Mark as paid")).to_be_hidden()
    expect(page.locator(".slip", has_text="To pay on delivery")).to_have_count(1)
    check_page(page)

    page.evaluate("window.print = () => {}")
    button(page, "pick list").click()
    expect(page.locator(".printout tbody tr")).to_contain_text(
        "5 \N{MULTIPLICATION SIGN}"
    )
    button(page, "Download addresses").click()
    with page.expect_download() as download:
        button(dialog(page, "Download addresses"), "Download").click()
    assert "Café Mond" in download.value.path().read_text("utf-8")
    button(page, "Mark as shipped").click()
    button(dialog(page, "Ship 3 orders"), "Mark as shipped").click()
    expect(page.get_by_text("No orders to pack.")).to_be_visible()
    assert fetch_order(shop, invoiced)["due_at"]

    page.get_by_role("searchbox").fill("weber anna")
    expect(order_row(page, paid)).to_contain_text("Shipped")
    page.get_by_role("searchbox").fill("nobody")
    expect(page.get_by_text("You can see only the orders to pack")).to_be_visible()

    page.goto(f"/operator#orders/{paid['id']}")
    button(page, "Add parcel").click()
    expect(dialog(page, "Add a parcel")).not_to_contain_text("earlier numbers")


def test_she_ships_one_order_and_corrects_its_parcels(shop, page):
    order = sell(shop, "Cem Kaya")
    page.goto(f"/operator#orders/{order['id']}")
    actions = page.get_by_role("group", name="Actions")
    expect(actions.get_by_role("button")).to_have_text(
        ["Mark as packed", "Mark as shipped …", "Print packing slip"]
    )
    expect(page.locator("#view h2:visible")).to_have_text(
        ["2 items", "Customer", "Shipping"]
    )
    expect(page.locator("#view")).not_to_contain_text("€")
    check_page(page)

    button(page, "Mark as shipped").click()
    dialog(page, "Ship order").get_by_role("textbox").fill("T-1")
    button(dialog(page, "Ship order"), "Mark as shipped").click()
    button(page, "Add parcel").click()
    dialog(page, "Add a parcel").get_by_role("textbox").fill("T-2")
    button(dialog(page, "Add a parcel"), "Add parcel").click()
    expect(page.locator("#view")).to_contain_text("T-2")
    assert fetch_order(shop, order)["tracking_numbers"] == ["T-1", "T-2"]
    check_page(page)


def test_the_owner_learns_which_note_reaches_her(browsers, shop, page):
    view = f"orders/{sell(shop, 'Finn Adler')['id']}"
    owner = open_page(browsers, shop, view, PHONE)
    button(owner, "Add note").click()
    expect(dialog(owner, "Add a note")).to_contain_text("packers do not")
    button(dialog(owner, "Add a note"), "Cancel").click()
    button(owner, "Correct details").click()
    dialog(owner, "Correct order").get_by_label("Order note").fill("Add a sample")
    button(dialog(owner, "Correct order"), "Save").click()
    expect(dialog(owner, "Correct order")).to_be_hidden()

    page.goto(f"/operator#{view}")
    for part in ("#view", ".slip"):
        expect(page.locator(part)).to_contain_text("Add a sample")


def test_her_open_page_notices_a_cancellation(browsers, shop, page):
    browsers.allow_error("status of 404")
    order = sell(shop, "Eva Brandt")
    page.goto(f"/operator#orders/{order['id']}")
    expect(button(page, "Mark as packed")).to_be_visible()
    shop.operator.call("cancel_order", {"order": order["id"]}, key=order["id"])

    expect(page.get_by_text("may have been cancelled")).to_be_visible(timeout=15_000)
    expect(button(page, "Mark as")).to_have_count(0)
    expect(page.locator(".slip")).to_have_count(0)
    check_page(page)


def test_she_is_offered_no_way_past_a_hold(shop, page):
    order = sell(shop, "Dora Lang")
    refund(shop, order, 2)
    page.goto("/operator#orders?show=on-hold")
    order_row(page, order).get_by_role("checkbox").check()
    expect(button(page, "Mark as")).to_have_count(0)
    order_row(page, order).get_by_role("link").click()
    expect(page.get_by_text("Do not pack this order yet")).to_be_visible()
    expect(button(page, "Mark as")).to_have_count(0)
    check_page(page)


def test_the_list_has_few_buttons(page, shop):
    order = sell(shop, "Kim")
    page.goto("/operator#orders")
    expect(order_row(page, order)).to_be_visible()
    expect(page.get_by_role("link", name="Upload tracking")).to_be_visible()
    assert find_excess_buttons(page) == []
