"""An order's page shows the order's state, and leads to its next step."""

# ruff: noqa: F811

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.german_shop import (  # noqa: F401
    ADDRESS,
    browsers,
    confirm,
    place_order,
    shop,
)
from tests.browser.operator_page import dialog
from tests.browser.order_pages import click_action, open_order, order_row


def enter_order(shop, *lines):
    order = {"lines": lines, "address": ADDRESS, "payment_method": "bank_transfer"}
    return shop.operator.call("create_order", order)


def pay(shop, order):
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank 1"}
    return shop.operator.call("confirm_payment", payment)


def test_buttons_follow_the_order(browsers, shop):
    order = place_order(shop)
    page = open_order(browsers, shop, order)
    buttons = page.get_by_role("group", name="Actions").get_by_role("button")
    rest = ["Mark as shipped …", "Print packing slip", "More"]
    expect(buttons).to_have_text(["Mark as packed", *rest])
    expect(page.locator("#beside .badge:visible")).to_have_text(["Paid", "To pack"])

    buttons.first.click()
    expect(buttons).to_have_text(rest)
    expect(page.locator(".primary:visible")).to_have_text("Mark as shipped …")
    click_action(page, "Mark as unpacked")
    expect(buttons).to_have_text(["Mark as packed", *rest])
    expect(buttons.last).to_be_focused()

    click_action(page, "Mark as shipped")
    confirm(dialog(page, "Ship order"), "Mark as shipped")
    expect(buttons).to_have_text(["Refund …", "Exchange …", "More"])
    buttons.last.click()
    check_accessibility(page)
    page.keyboard.press("Escape")

    line = {"item": order["lines"][0]["item"], "quantity": 1}
    shop.operator.call("refund_order", {"order": order["id"], "lines": [line]})
    expect(buttons).to_have_text(["Mark as refunded …", "Exchange …", "More"])


def test_preorder_leads_to_its_arrival(browsers, shop):
    shop.put_item("BOWL", "Bowl", preorder_date="2099-03-05")
    order = pay(shop, enter_order(shop, {"item": "BOWL", "quantity": 1}))
    page = open_order(browsers, shop, order)
    buttons = page.get_by_role("group", name="Actions").get_by_role("button")
    expect(buttons).to_have_text(["Record arrival …", "More"])

    page.locator(".primary:visible").click()
    arrival = dialog(page, "has arrived")
    arrival.get_by_label("Unpacked units on the shelf now").fill("4")
    expect(arrival).to_contain_text("the stock will be 3")
    confirm(arrival, "Record arrival")
    expect(buttons.first).to_have_text("Mark as packed")


def test_waiting_is_no_warning(browsers, shop):
    shop.put_item("JUG", "Jug", preorder_date="2099-03-05")
    shop.put_item("VASE", "Vase", preorder_date="2098-03-05")
    lines = [{"item": item, "quantity": 1} for item in ("JUG", "VASE")]
    order = enter_order(shop, *lines)
    page = open_order(browsers, shop, order)
    page.set_viewport_size({"width": 390, "height": 844})

    expect(page.get_by_text("Payment is due by")).to_contain_text("2099")
    vase = page.get_by_role("row", name="Vase")
    expect(vase).to_contain_text("2098")
    expect(vase).to_be_in_viewport(ratio=1)
    expect(page.locator(":is(#beside, #view) .warn:visible")).to_have_count(0)
    check_accessibility(page)

    pay(shop, order)
    page.goto("/operator#orders?show=all")
    expect(order_row(page, order)).to_contain_text("Awaiting goods")
    expect(order_row(page, order).locator(".warn")).to_have_count(0)


@pytest.mark.parametrize("label", ["Engraving", ""])
def test_personal_text_has_its_label(browsers, shop, label):
    ring = shop.put_item(shop.unique_name("RING"), "Ring")
    texts = [{"text": "Zoe", "quantity": 1}]
    order = enter_order(shop, {"item": ring, "quantity": 1, "texts": texts})
    change = {"item": ring, "hidden": True, "text_field": {"label": label}}
    shop.operator.call("change_item", change)

    page = open_order(browsers, shop, order)

    expect(page.locator(".slip-label")).to_have_text(label or "Personal text")
    expect(page.locator(".text-label")).to_have_text(label or "Personal text")

    pay(shop, order)
    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    click_action(page, "Exchange")
    expect(dialog(page, "Exchange items")).to_contain_text(label or "Personal text")


def test_exchange_names_each_variant(browsers, shop):
    for colour in "Sage", "Ink":
        shop.put_item(f"MUG-{colour}", "Mug", group="Mug", options={"Colour": colour})
    order = pay(shop, enter_order(shop, {"item": "MUG-Sage", "quantity": 1}))
    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    page = open_order(browsers, shop, order)
    expect(page.locator(".slip")).to_contain_text("Mug (Sage)")

    click_action(page, "Exchange")
    page.get_by_role("combobox", name="Add a product").fill("MUG-Ink")
    page.get_by_role("option", name="MUG-Ink").click()

    expect(page.locator(".refund-line label")).to_have_text(["Mug (Sage)", "Mug (Ink)"])
