"""Steps on the page on which staff enter an order."""

import re

from playwright.sync_api import expect

from tests.browser.operator_page import open_page
from tests.browser.order_pages import click_action, fetch_order, open_order
from tests.browser.shops import BERLIN


def enter_order(shop, lines, **arguments):
    """Create an order for a new address, to be paid by bank transfer."""
    contact = {"email": f"{shop.unique_name('buyer')}@example.org", "phone": "030 123"}
    lines = [{"quantity": 1, **line} for line in lines]
    usual = {"contact": contact, "address": BERLIN, "payment_method": "bank_transfer"}
    return shop.operator.call("create_order", {"lines": lines, **usual, **arguments})


def scan(page, *codes):
    """Type codes as a scanner does, without waiting for the page."""
    page.keyboard.type("".join(f"{code}\n" for code in codes))


def open_form(browsers, shop, *codes, width=1280):
    page = open_page(browsers, shop, "new-order", width)
    expect(page.get_by_label("Add a product").first).to_be_focused()
    scan(page, *codes)
    return page


def open_copy(browsers, shop, order):
    page = open_order(browsers, shop, order)
    click_action(page, "Copy to new order")
    expect(page.get_by_text("A copy of order")).to_be_visible()
    return page


def field(parent, label):
    return parent.get_by_label(label, exact=True).locator("visible=true")


def line(page, name):
    return page.get_by_role("group", name=name, exact=True)


def create_button(page, total):
    return page.get_by_role("button", name=f"Create order · €{total}")


def created_order(page, shop):
    """Wait for an order's page or for the notice of a sale, and return that order."""
    name = re.compile(r"Order \d")
    link = page.locator(".notice.ok").get_by_role("link", name=name)
    expect(page.get_by_role("heading", level=1, name=name).or_(link)).to_be_visible()
    url = link.get_attribute("href") if link.count() else page.url
    return fetch_order(shop, {"id": url.rpartition("/")[2]})


def create(page, shop, total):
    create_button(page, total).click()
    return created_order(page, shop)


def fill_address(page, address):
    field(page, "Name").fill(address["name"])
    field(page, "Country").select_option(address["country"])
    labels = {"line1": "Street address", "postcode": "Postcode", "city": "City"}
    for name, label in labels.items():
        field(page, label).fill(address[name])
