"""An order that is shipped first and paid on invoice, as staff and the buyer see it."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import ShopHelper, log_in, open_browsers
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import (
    click_action,
    fetch_order,
    open_order,
    order_action,
    order_row,
)
from tests.browser.shops import BERLIN, GERMANY, run_own_shop
from tests.browser.storefront.steps import mail_with
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.conditions import eventually

DAY = 86_400
ACCOUNT = {
    "iban": "DE02120300000000202051",
    "account_holder": "Licht & Buch GmbH",
    "mail_invoices": True,
}


@pytest.fixture(scope="module")
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def shop(shop_folders, smtp):
    """A shop that shipped an order on invoice 200 days ago."""
    extra = (
        "[shop]\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        "from = shop@example.org\n"
    )
    settings = {**GERMANY, **ACCOUNT, "withdrawal": True}
    with run_own_shop(
        shop_folders, "on-invoice", settings, extra=extra, seconds_ago=200 * DAY
    ) as past:
        contact = {"name": "Café Eck", "email": "late@example.org"}
        ship(past, enter(past, contact=contact))
        cluster = past.cluster
        cluster.stop()
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture(scope="module")
def late_order(shop):
    (order,) = shop.operator.call("find_orders", {"overdue": True})["orders"]
    return order


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def enter(shop, **arguments):
    contact = {"name": "Café Eck", "email": f"{shop.unique_name('cafe')}@example.org"}
    lines = [{"item": "LAMP", "quantity": 1}]
    usual = {"lines": lines, "contact": contact, "address": BERLIN, "invoice_days": 30}
    return shop.operator.call("create_order", {**usual, **arguments})


def ship(shop, order):
    arguments = {"order": order["id"], "delivery": "shipped"}
    return shop.operator.call("mark_order", arguments)


def create(page, shop):
    with page.expect_response("**/api/v1/orders") as created:
        page.get_by_role("button", name=re.compile("Create order .* Invoice")).click()
    return fetch_order(shop, created.value.json())


def payment_field(page):
    return page.get_by_label("Payment method", exact=True)


def test_a_handover_on_invoice_needs_its_days_and_records_no_payment(browsers, shop):
    page = open_page(browsers, shop, "new-order", 390)
    expect(page.get_by_label("Add a product").first).to_be_focused()
    page.keyboard.type("LAMP\n")
    expect(payment_field(page)).to_have_value("bank_transfer")
    expect(payment_field(page)).to_contain_text("Invoice, due in 14 days")

    page.get_by_label("Handed over now").check()
    expect(payment_field(page)).to_be_hidden()
    page.get_by_label("Paid now").uncheck()
    expect(page.get_by_text("so that you know who owes the money")).to_be_visible()
    page.get_by_label("Name", exact=True).first.fill("Café Eck")
    page.get_by_label("Days to pay").fill("366")
    page.get_by_role("button", name="Create order").click()
    expect(page.get_by_text("Enter a whole number from 1 to 365.")).to_be_visible()
    page.get_by_label("Days to pay").fill("7")
    expect(payment_field(page)).to_have_text("Invoice, due in 7 days")
    check_accessibility(page)
    order = create(page, shop)

    assert (order["delivery"], order["invoice_days"]) == ("shipped", 7)
    assert not order.get("payment")
    expect(page.get_by_label("Paid now")).to_be_checked()  # For the next sale.


@pytest.mark.parametrize("link", ["copy", "add"])
def test_a_copy_or_an_addition_stays_on_invoice(browsers, shop, link):
    query = f"{link}={enter(shop)['id']}"
    if link == "add":
        query += '&lines=[{"item":"BOOK","quantity":1}]'
    page = open_page(browsers, shop, f"new-order?{query}")
    expect(page.get_by_role("button", name="Create order · €")).to_be_visible()

    order = create(page, shop)

    assert (order["status"], order["invoice_days"]) == ("placed", 30)


def test_kept_goods_replace_a_returned_order_without_being_packed(browsers, shop):
    lines = [{"item": "LAMP", "quantity": 2}]
    stock = shop.stock("LAMP")
    original = ship(shop, enter(shop, lines=lines))
    page = open_order(browsers, shop, original)
    click_action(page, "Mark as returned")
    dialog(page, "as returned").get_by_role("button", name="Mark as returned").click()
    expect(page.get_by_role("dialog")).to_have_count(0)
    click_action(page, "Copy to new order")
    page.get_by_role("button", name="Decrease quantity").click()
    page.get_by_label("Handed over now").check()
    expect(page.get_by_role("button", name="Create order · €68.50")).to_be_visible()

    order = create(page, shop)

    assert (order["delivery"], order["invoice_days"]) == ("shipped", 30)
    assert not order.get("payment")
    eventually(lambda: shop.stock("LAMP") == stock - 1, "only the kept lamp is sold")


def test_staff_without_payments_are_told_that_a_copy_is_not_on_invoice(browsers, shop):
    staff = shop.create_account()
    shop.operator.call("put_staff", {"user": staff, "rights": ["orders"]})
    page = browsers.page()
    log_in(page, staff)
    page.goto(f"/operator#new-order?copy={enter(shop)['id']}")

    expect(page.get_by_text("this order cannot be on invoice")).to_be_visible()
    expect(payment_field(page)).to_have_value("bank_transfer")
    expect(payment_field(page)).not_to_contain_text("Invoice")


def test_the_slip_collects_nothing(browsers, shop):
    order = enter(shop)
    page = open_page(browsers, shop, "orders?show=on-invoice")
    expect(order_row(page, order)).to_contain_text("On invoice")
    expect(order_row(page, order)).not_to_contain_text("Pays on delivery")

    page = open_order(browsers, shop, order)
    expect(page.get_by_text("due 30 days after you ship")).to_be_visible()
    expect(order_action(page, "Send reminder")).to_have_count(0)
    page.evaluate("window.print = () => {}")
    click_action(page, "Print")

    expect(page.locator(".slip")).to_contain_text("Desk lamp")
    expect(page.locator(".slip")).not_to_contain_text("€")


def test_the_buyer_is_asked_to_pay_until_staff_record_the_payment(browsers, shop, smtp):
    email = "bistro@example.org"
    order = enter(shop, contact={"name": "Bistro", "email": email})
    link = re.search(r"/#/orders/\S+", mail_with(smtp, email, "within 30 days"))[0]
    page = browsers.page(width=390)
    page.goto(link)
    panel = page.locator("#to-pay")
    expect(panel).to_contain_text("Payment is due within 30 days of the invoice date.")
    expect(panel).to_contain_text("The invoice follows with the goods")
    expect(panel).not_to_contain_text("reserved")

    ship(shop, order)
    invoice_mail = mail_with(smtp, email, "Here is the invoice")
    assert "The invoice total is €74.40." in invoice_mail
    assert "Payment is due by" in invoice_mail
    shipping_mail = mail_with(smtp, email, "We have shipped your order")
    visitor = browsers.page()
    visitor.goto(re.search(r"/#/orders/\S+/documents/\S+", shipping_mail)[0])
    expect(visitor.get_by_text("Invoice number")).to_be_visible()
    page.reload()
    expect(panel).to_contain_text("Payment is due by")
    expect(panel.get_by_role("img", name="QR code for the transfer")).to_be_visible()
    expect(page.get_by_text("IBAN DE02")).to_have_count(1)
    expect(page.locator("#order-details")).to_have_text("Order summary")

    payment = {"order": order["id"], "amount": order["total"], "reference": order["id"]}
    shop.operator.call("confirm_payment", payment)
    page.reload()
    expect(page.locator("#order-details")).to_have_text("Receipt")
    expect(panel).to_have_count(0)
    expect(page.get_by_role("heading", name="Your invoice is paid")).to_be_visible()
    expect(page.locator(".order-progress")).not_to_contain_text("Paid")


def test_erasing_an_old_debt_is_preceded_by_a_warning(browsers, shop, late_order):
    page = open_order(browsers, shop, late_order)
    page.get_by_role("link", name="View customer").click()
    expect(page.get_by_role("heading", level=1)).not_to_contain_text("Order")

    page.get_by_role("button", name="Erase data").click()

    debt = f"Not paid yet: €74.40 for order {late_order['number']}."
    expect(dialog(page, "Erase the data")).to_contain_text(debt)


def test_a_reminder_warns_of_a_withdrawal_and_of_a_restore(browsers, shop, smtp):
    order = ship(shop, enter(shop))
    email = order["contact"]["email"]
    link = re.search(r"/#/orders/\S+", mail_with(smtp, email, "within 30 days"))[0]
    statement = {"name": "Café Eck", "email": email, "contract": str(order["number"])}
    shop.operator.call("withdraw", statement)
    buyer = browsers.page()
    buyer.goto(link)
    expect(buyer.get_by_text("Please do not pay until")).to_be_visible()
    expect(buyer.get_by_text("IBAN DE02")).to_have_count(0)
    page = open_order(browsers, shop, order)
    page.route("**/restore-review?*", lambda route: route.fulfill(json={"review": {}}))

    click_action(page, "Send reminder")

    modal = dialog(page, "Send a reminder")
    expect(modal.get_by_text("This order has an open withdrawal")).to_be_visible()
    expect(modal.get_by_text("A payment may have been lost")).to_be_visible()


def test_a_late_invoice_is_to_do_and_gets_a_reminder(browsers, shop, smtp, late_order):
    order = late_order
    ship(shop, enter(shop))
    invoice = eventually(
        lambda: fetch_order(shop, order)["documents"][0].get("number"),
        "it has a number",
    )
    page = open_page(browsers, shop, "sales", 390)
    page.get_by_role("link", name="1 invoice overdue").click()
    expect(page.get_by_role("link", name="Overdue 1")).to_have_attribute(
        "aria-current", "true"
    )
    expect(order_row(page, order)).to_contain_text("Overdue")

    page.goto(f"/operator#orders/{order['id']}")
    lines = page.get_by_role("region", name="Payment").get_by_role("paragraph")
    expect(lines).to_contain_text(["On invoice", "Payment was due on"])
    expect(page.get_by_text("Overdue", exact=True)).to_be_visible()
    page.get_by_role("button", name="Send reminder").click()
    modal = dialog(page, "Send a reminder")
    expect(modal).to_contain_text("€74.40 was due on")
    expect(modal.get_by_text("open withdrawal")).to_be_hidden()
    modal.get_by_role("button", name="Send email").click()

    expect(page.get_by_text("Reminder sent")).to_be_visible()
    mail_with(smtp, order["contact"]["email"], f"payment for invoice {invoice}")

    page.get_by_role("button", name="Send reminder").click()
    expect(modal).to_contain_text("The last reminder was sent on")
    payment = {"order": order["id"], "amount": order["total"], "reference": order["id"]}
    shop.operator.call("confirm_payment", payment)
    modal.get_by_role("button", name="Send email").click()
    expect(page.get_by_text("was changed elsewhere and is now paid")).to_be_visible()

    page = open_page(browsers, shop, "orders")
    expect(page.get_by_role("link", name="On invoice")).to_be_visible()
    expect(page.get_by_role("link", name="Overdue")).to_have_count(0)
