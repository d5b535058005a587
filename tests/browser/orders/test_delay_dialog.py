"""The owner of a US shop is told about lost answers, and about orders to cancel."""

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import UNREPLICATED, ShopHelper, open_browsers
from tests.browser.german_shop import card, confirm
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import click_action, open_order
from tests.browser.shops import BROOKLYN, EMAIL, NEW_YORK, set_up
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster


@pytest.fixture
def shop(shop_folders):
    smtp = SmtpServer()
    folder = shop_folders.mktemp("delays") / "cluster"
    try:
        with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
            with (cluster.folder / "cartnet.ini").open("a") as file:
                file.write(f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\n")
                file.write("tls = none\nfrom = noreply@example.org\n")
            cluster.start_all()
            cluster.wait_until_upgraded()
            with cluster.operator() as operator:
                shop = ShopHelper(cluster, operator)
                set_up(shop, NEW_YORK)
                yield shop
    finally:
        smtp.stop()


def order_jug(shop):
    order = {
        "lines": [{"item": "JUG", "quantity": 1}],
        "contact": {"email": EMAIL},
        "address": BROOKLYN,
        "payment_method": "on_delivery",
    }
    return shop.operator.call("create_order", order)


def test_long_delay_from_a_noreply_address(chromium, shop):
    shop.put_item("JUG", "Jug", preorder_date="2099-03-01")
    placed = order_jug(shop)
    shop.operator.call("change_item", {"item": "JUG", "preorder_date": "2099-06-01"})
    with open_browsers(chromium, shop.cluster) as browsers:
        page = open_page(browsers, shop, "items/JUG")
        page.get_by_role("button", name="Customers").click()
        customers = dialog(page, "Waiting customers")
        customers.get_by_role("button", name="Email these customers").click()
        announcement = dialog(page, "Email the new date?")
        expect(announcement).to_contain_text("answers will be lost")
        check_accessibility(page)

        confirm(announcement, "Send emails")

        expect(customers).to_contain_text("cancel unless they agree by March 31, 2099")
        expect(customers).to_contain_text("cancel and refund the order")

        page = open_page(browsers, shop, "sales")
        page.get_by_text("1 delayed pre-order needs the customer's consent").click()
        todos = page.get_by_role("region", name="To do")
        expect(todos).to_contain_text("Order 1: by March 31, 2099")
        check_accessibility(page)

        shop.operator.call("cancel_order", {"order": placed["id"]})
        page.get_by_role("link", name="7 days").click()
        expect(todos).not_to_contain_text("consent")


def test_confirmation_can_be_turned_off_in_a_shop_without_a_url(chromium, shop):
    assert not shop.operator.call("get_shop")["mail"]
    with open_browsers(chromium, shop.cluster) as browsers:
        page = open_page(browsers, shop, "new-order")
        page.get_by_label("Email address").fill(EMAIL)
        expect(page.get_by_label("Email the order to the customer")).to_be_visible()


def test_exchange_can_be_kept_quiet_in_a_shop_without_a_url(chromium, shop):
    for item in "Jug", "Vase":
        shop.put_item(item.upper(), item)
    placed = order_jug(shop)
    payment = {"order": placed["id"], "amount": placed["total"], "reference": "cash"}
    shop.operator.call("confirm_payment", payment)
    shop.operator.call("mark_order", {"order": placed["id"], "delivery": "shipped"})
    with open_browsers(chromium, shop.cluster) as browsers:
        page = open_order(browsers, shop, placed)
        click_action(page, "Exchange")
        card(page, "The customer returns").get_by_label("Jug").fill("1")
        page.get_by_role("combobox", name="Add a product").fill("VASE")
        page.get_by_role("option", name="VASE").click()
        confirm(dialog(page, "Exchange items"), "Continue")
        expect(page.get_by_label("Email the order to the customer")).to_be_visible()


def test_invoices_can_be_emailed_in_a_shop_without_a_url(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        page = open_page(browsers, shop, "settings?show=invoices")
        expect(page.get_by_label("Email invoices")).to_be_enabled()
        expect(page.get_by_text("cannot send email yet")).to_be_hidden()
