"""Shipping classes and delivery times in the orders that staff enter and read."""

import json
from urllib.parse import urlencode

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    UNREPLICATED,
    ShopHelper,
    expect_to_fit,
    open_browsers,
)
from tests.browser.german_shop import card, confirm
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import click_action
from tests.browser.shops import BERLIN, GERMANY, set_up
from tests.system.clusters import temporary_cluster

PHONE = 390
METHODS = [
    {
        "id": "parcel",
        "name": "Parcel",
        "price": 500,
        "countries": ["DE"],
        "excluded_classes": ["Piano"],
        "surcharges": [{"class": "Bulky", "amount": 1200}],
        "min_days": 2,
        "max_days": 4,
    },
    {"id": "pickup", "name": "Shop", "price": 0, "pickup": True},
]


@pytest.fixture(scope="module")
def shop(shop_folders):
    folder = shop_folders.mktemp("order-classes") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**GERMANY, "shipping_methods": METHODS})
            shop.put_item("CHAIR", "Chair", 8000, shipping_class="Bulky", lead_days=5)
            shop.put_item("PIANO", "Piano", 90000, shipping_class="Piano")
            shop.put_item("RUG", "Rug", 8000)
            shop.put_item("HARP", "Harp", 8000, shipping_class="Piano")
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def place(shop, item, **more):
    arguments = {
        "lines": [{"item": item, "quantity": 1}],
        "contact": {"name": "Ada", "email": "ada@example.org"},
        "address": BERLIN,
        "payment_method": "bank_transfer",
    }
    return shop.operator.call("create_order", arguments | more)["id"]


def open_form(browsers, shop, item, **query):
    lines = json.dumps([{"item": item, "quantity": 1}])
    path = "new-order?" + urlencode({**query, "lines": lines})
    return open_page(browsers, shop, path, PHONE)


def create_button(page, total):
    return page.get_by_role("button", name=f"Create order · €{total}")


def test_an_orders_page_shows_the_promised_time(browsers, shop):
    page = open_page(browsers, shop, f"orders/{place(shop, 'CHAIR')}", PHONE)

    expect(page.get_by_text("Delivery in 7\N{EN DASH}9 working days")).to_be_visible()


def test_an_addition_warns_of_a_method_that_cannot_carry_it(browsers, shop):
    browsers.allow_error("409")
    page = open_form(browsers, shop, "PIANO", add=place(shop, "LAMP"))

    expect(page.get_by_text("“Parcel” cannot carry both orders")).to_be_visible()
    create_button(page, "900.00").click()
    accept = page.get_by_label("Add to this parcel anyway")
    expect(accept).to_be_focused()
    expect_to_fit(page)

    accept.check()
    create_button(page, "900.00").click()

    page.wait_for_url("**#orders/*")


def test_an_addition_warns_of_a_surcharge_until_it_is_charged(browsers, shop):
    page = open_form(browsers, shop, "CHAIR", add=place(shop, "LAMP"))
    warning = page.get_by_text("shipping surcharge of €12.00")
    expect(warning).to_be_visible()

    page.get_by_label("Shipping price").fill("12")

    expect(warning).to_be_hidden()


def test_a_surcharge_that_the_original_has_paid_is_not_due_again(browsers, shop):
    page = open_form(browsers, shop, "CHAIR", add=place(shop, "CHAIR"))

    expect(create_button(page, "80.00")).to_be_visible()
    expect(page.get_by_text("shipping surcharge")).to_be_hidden()


def test_a_surcharge_that_an_earlier_addition_has_paid_is_not_due_again(browsers, shop):
    original = place(shop, "LAMP")
    place(shop, "CHAIR", copied_from=original, ships_with=original)

    page = open_form(browsers, shop, "CHAIR", add=original)

    expect(create_button(page, "80.00")).to_be_visible()
    expect(page.get_by_text("shipping surcharge")).to_be_hidden()


def test_staff_can_ship_what_no_delivery_accepts(browsers, shop):
    browsers.allow_error("400")
    original = place(shop, "LAMP")
    page = open_form(browsers, shop, "PIANO", copy=original)
    expect(page.get_by_text("can carry this order with “Piano”")).to_be_visible()

    page.get_by_label("Shipping method").select_option(label="Parcel · €5.00")
    page.get_by_label("Shipping price").fill("100")

    expect(create_button(page, "1,000.00")).to_be_visible()


def open_copy(browsers, shop, *lines):
    """Open the copy of a cancelled order."""
    order = place(shop, None, lines=lines)
    shop.operator.call("cancel_order", {"order": order})
    return open_page(browsers, shop, f"new-order?copy={order}", PHONE)


def test_a_copys_shipping_follows_its_quantity_and_its_discount_stays(browsers, shop):
    shop.put_item("CUP", "Cup", 1050)
    lines = [{"item": "CUP", "quantity": 10, "discount": 1050}]
    order = place(shop, None, lines=lines, shipping_price=0)
    page = open_page(browsers, shop, f"new-order?copy={order}", PHONE)
    quantity = page.get_by_label("Quantity", exact=True)
    expect(create_button(page, "94.50")).to_be_visible()

    quantity.fill("2")
    expect(create_button(page, "15.50")).to_be_visible()
    quantity.fill("10")
    expect(create_button(page, "94.50")).to_be_visible()
    quantity.fill("2")
    expect_to_fit(page)
    create_button(page, "15.50").click()

    page.wait_for_url("**#orders/*")
    created = shop.operator.call("get_order", {"order": page.url.split("/")[-1]})
    assert (created["total"], created["shipping"]) == (1550, 500)


def test_a_copy_keeps_the_amounts_that_staff_type(browsers, shop):
    page = open_copy(browsers, shop, {"item": "RUG", "quantity": 2, "discount": 1600})
    expect(create_button(page, "149.00")).to_be_visible()

    page.get_by_label("Line discount").fill("10")
    page.get_by_label("Shipping price").fill("1")
    page.get_by_label("Quantity", exact=True).fill("1")

    expect(create_button(page, "71.00")).to_be_visible()


def test_a_copy_with_other_goods_gets_their_shipping_price(browsers, shop):
    lines = [{"item": item, "quantity": 1} for item in ("RUG", "CHAIR")]
    page = open_copy(browsers, shop, *lines)
    expect(create_button(page, "177.00")).to_be_visible()

    page.get_by_role("button", name="Remove Chair").click()

    expect(create_button(page, "85.00")).to_be_visible()


def exchange_rug(browsers, shop, name):
    """Return the dialog that confirms the exchange of a shipped rug for a product."""
    order = place(shop, "RUG")
    payment = {"order": order, "amount": 8500, "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    shop.operator.call("ship_order", {"order": order})
    page = open_page(browsers, shop, f"orders/{order}", PHONE)
    click_action(page, "Exchange")
    modal = dialog(page, "Exchange items")
    card(modal, "The customer returns").get_by_label("Rug").fill("1")
    modal.get_by_role("combobox").fill(name)
    modal.get_by_role("option", name=name).click()
    confirm(modal, "Continue")
    return dialog(page, "This is an even exchange")


def test_an_exchange_warns_of_a_surcharge_and_extra_days_if_shipped(browsers, shop):
    modal = exchange_rug(browsers, shop, "Chair")
    expect(modal).to_contain_text("shipping surcharge of €12.00")
    expect(modal).to_contain_text("5 working days to make")

    modal.get_by_label("Delivery", exact=True).select_option(label="Handed over now")

    expect(modal.locator(".notice.warn")).to_have_count(0)


def test_an_exchange_warns_of_a_method_that_cannot_carry_it(browsers, shop):
    browsers.allow_error("409")
    modal = exchange_rug(browsers, shop, "Harp")

    expect(modal).to_contain_text("cannot carry the new items")
    create = modal.get_by_role("button", name="Create free order")
    create.click()
    expect(modal).to_contain_text("This delivery does not suit the new items.")

    modal.get_by_label("Use this delivery anyway").check()
    create.click()

    expect(modal).to_be_hidden()
