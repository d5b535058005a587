"""Billing details at checkout, and what staff do with an order's or a guest's data."""

import json

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers, violations
from tests.browser.german_shop import card, confirm
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import fetch_order, open_order
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    GERMANY,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.browser.storefront.steps import mail_with
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually


@pytest.fixture(scope="module")
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(scope="module", params=["replicas", "postgresql"])
def shop(request, shop_folders, smtp):
    smtp.received.clear()
    extra = (
        "[shop]\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        "from = shop@example.org\n"
    )
    folder = shop_folders.mktemp("corrections") / "cluster"
    groups, options = UNREPLICATED, {"console": True, "extra": extra}
    if request.param == "postgresql":
        engine = request.getfixturevalue("server").database(folder.parent.name)
        groups, options = {"lb": 1}, options | {"engine": engine}
    with temporary_cluster(folder, groups, **options) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**GERMANY, "withdrawal": True})
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def place_paid_order(page, shop, email):
    """Order as a guest in a page's session, and return the guest's view of it."""
    api = page.context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    assert api.post("/api/v1/cart/items", data={"item": "LAMP", "quantity": 1}).ok
    choices = {"address": BERLIN, "payment_method": "bank_transfer"}
    order = api.post(
        "/api/v1/checkout", data={**choices, "contact": {"email": email}}
    ).json()
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    return order


def test_billing_details_at_checkout(browsers, shop):
    browsers.allow_error("400")
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    page.set_viewport_size({"width": 375, "height": 800})
    fill_address(page, BERLIN)
    page.get_by_label("Use a different billing address").check()
    page.get_by_label("Add a VAT ID").check()
    page.locator("#billing-country").select_option("FR")
    office = {"name": "<b>Accounts", "line1": "1 rue Neuve", "city": "Paris"}
    for name, text in {**office, "postcode": "7"}.items():
        page.locator(f"#billing-{name}").fill(text)
    page.locator("#vat-id").fill("40303265045")
    page.reload()
    page.locator("input[value=bank_transfer]").check()

    for field, text in [("#vat-id", "fr 40303265045"), ("#billing-postcode", "75001")]:
        expect(page.locator("#confirm")).to_be_enabled()
        page.locator("#confirm").click()
        expect(page.locator(field)).to_be_focused()
        expect(page.locator(f"{field}-error")).to_be_visible()
        assert violations(page) == []
        page.locator(field).fill(text)
    expect(page.locator("#confirm")).to_be_enabled()
    page.locator("#confirm").click()

    order = shown_order(page, shop)
    assert order["address"] == BERLIN
    assert order["billing_address"] == {**office, "postcode": "75001", "country": "FR"}
    expect(page.locator(".receipt")).to_contain_text("<b>Accounts\n1 rue Neuve")
    expect(page.locator(".receipt")).to_contain_text("FR40303265045")


@pytest.mark.parametrize("shop", ["replicas"], indirect=True)
def test_the_order_waits_for_the_billing_countries(browsers, shop):
    page, held = browsers.page(), []
    page.route("**/api/v1/countries", lambda route: held.append(route))
    open_guest_checkout(page, {"LAMP": 1})
    fill_address(page, BERLIN)
    expect(page.locator("#confirm")).to_be_enabled()

    page.get_by_label("Use a different billing address").check()

    expect(page.locator("#confirm")).to_be_disabled()
    eventually(lambda: page.evaluate("true") and held, "the countries are requested")
    held[0].continue_()
    expect(page.locator("#confirm")).to_be_enabled()
    expect(page.locator("#billing-country")).to_have_value("DE")


def test_correct_note_and_ship_in_two_parcels(browsers, shop, smtp):
    browsers.allow_error("400")
    customer = browsers.page()
    order = place_paid_order(customer, shop, "typo@example.org")
    page = open_order(browsers, shop, order)

    page.get_by_role("button", name="Correct details").click()
    modal = dialog(page, f"Correct order {order['number']}")
    address = modal.get_by_role("group", name="Address", exact=True)
    address.get_by_label("Street address").fill("Nebenweg 22")
    modal.get_by_label("Email address").fill("right@example.org")
    modal.get_by_label("Separate billing address").check()
    modal.get_by_role("group", name="Invoice").get_by_label("Company").fill("Lumen AG")
    address.get_by_label("Postcode").fill("1")
    modal.get_by_role("button", name="Save").click()
    expect(address).to_contain_text("This must be a postcode such as")
    assert violations(page) == []
    address.get_by_label("Postcode").fill("10117")
    confirm(modal, "Save")
    confirm(dialog(page, "Replace the invoice too?"), "Replace invoice")

    expect(card(page, "Customer")).to_contain_text("Nebenweg 22\n10117 Berlin")
    expect(card(page, "History")).to_contain_text("Details corrected")
    *_, latest = documents = fetch_order(shop, order)["documents"]
    assert [each["kind"] for each in documents] == ["invoice", "credit_note", "invoice"]
    key = {"order": order["id"], "document": latest["id"]}
    buyer = shop.operator.call("get_document", key)["buyer"]
    moved = {**BERLIN, "line1": "Nebenweg 22"}
    assert buyer["postal_address"] == {**moved, "company": "Lumen AG"}
    assert buyer["delivery_address"] == {**moved, "postcode": "10117"}
    assert buyer["email"] == "right@example.org"
    mail = mail_with(smtp, "right@example.org", "Nebenweg 22")
    assert "?key=" in mail
    assert order["access_key"] not in mail

    page.get_by_role("button", name="Add note").click()
    modal = dialog(page, f"Add a note to order {order['number']}")
    modal.get_by_label("Note").fill("<i>Rang twice")
    confirm(modal, "Add note")
    expect(card(page, "Staff notes")).to_contain_text("<i>Rang twice")

    page.get_by_role("button", name="Mark as shipped").click()
    page.get_by_label("Tracking number").fill("FIRST1")
    confirm(dialog(page, f"Ship order {order['number']}"), "Mark as shipped")
    page.get_by_role("button", name="Add parcel").click()
    page.get_by_label("Tracking number").fill("SECOND2")
    confirm(dialog(page, f"Add a parcel to order {order['number']}"), "Add parcel")
    expect(card(page, "Shipping").locator(".mono")).to_have_text(["FIRST1", "SECOND2"])
    assert violations(page) == []

    customer.goto(f"/#/orders/{order['id']}")
    expect(customer.locator(".receipt")).to_contain_text("FIRST1SECOND2")
    assert "Rang" not in customer.content()


def test_download_and_erase_a_guests_data(browsers, shop):
    browsers.allow_error("409|40[04].*account")
    email = f"gone.{EMAIL}"
    order = place_paid_order(browsers.page(), shop, email.upper())
    shop.operator.call("note_order", {"order": order["id"], "internal_note": "Rang"})
    for address in (email.upper(), f"x{email}"):
        statement = {"name": "Robin", "email": address, "contract": "The lamp"}
        withdrawal = {"withdrawal": shop.operator.call("withdraw", statement)["id"]}
        shop.operator.call(
            "resolve_withdrawal", {**withdrawal, "internal_note": "Rang"}
        )
    page = open_page(browsers, shop, "people")
    page.get_by_label("Search").fill(email)
    page.get_by_role("button", name="Search").click()
    buyers = page.get_by_role("table", name="Buyers")
    expect(buyers.get_by_role("link")).to_have_count(1)
    buyers.get_by_role("row").filter(has_text=email).get_by_role("link").click()
    guests = card(page, "Personal data")
    expect(card(page, "Contact")).to_contain_text(BERLIN["name"])
    assert violations(page) == []

    guests.get_by_role("button", name="Download data").click()
    with page.expect_download() as download:
        page.get_by_role("button", name="Download", exact=True).click()
    text = download.value.path().read_text()
    data = json.loads(text)
    assert [each["id"] for each in data["orders"]] == [order["id"]]
    assert [each["buyer"]["name"] for each in data["documents"]] == [BERLIN["name"]]
    assert [each["email"] for each in data["withdrawals"]] == [email.upper()]
    assert "Rang" not in text

    guests.get_by_role("button", name="Erase data").click()
    modal = page.get_by_role("dialog")
    modal.get_by_label("Type the email address").fill(email)
    modal.get_by_role("button", name="Erase data").click()
    expect(modal).to_contain_text(f"Still open: order {order['number']}.")
    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    confirm(modal, "Erase data")

    expect(page.locator("#view")).to_contain_text("Erased: the personal data in")
    erased = fetch_order(shop, order)
    assert "contact" not in erased
    assert [each["what"] for each in erased["changes"]] == ["paid", "noted", "shipped"]
    assert "Rang" not in json.dumps(erased)
