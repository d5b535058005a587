"""Receipts and erasure of shipped orders that are still to be paid on delivery."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import UNREPLICATED, ShopHelper, log_in, open_browsers
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import open_order, private_link
from tests.browser.shops import BERLIN, GERMANY, set_up
from tests.system.clusters import temporary_cluster

LAMP = {"item": "LAMP", "quantity": 1}
ON_DELIVERY = {"address": BERLIN, "payment_method": "on_delivery"}


@pytest.fixture(scope="module")
def shop(shop_folders):
    folder = shop_folders.mktemp("debts") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        browsers.allow_error("409")
        yield browsers


def ship(shop, order):
    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    return order


def ship_to_guest(shop, email):
    contact = {"name": "Ann", "email": email}
    arguments = {**ON_DELIVERY, "lines": [LAMP], "contact": contact}
    return ship(shop, shop.operator.call("create_order", arguments))


def ship_to_account(shop, user, email):
    with shop.customer(user) as customer:
        customer.call("add_to_cart", LAMP)
        order = customer.call("checkout", {**ON_DELIVERY, "contact": {"email": email}})
    return ship(shop, order)


def pay(shop, order):
    payment = {"order": order["id"], "amount": order["total"], "reference": order["id"]}
    shop.operator.call("confirm_payment", payment)


def total(order):
    return f"€{order['total'] / 100:.2f}"


def debt(order):
    return f"This customer still owes you {total(order)} for order {order['number']}."


def erase(page, email=None):
    page.get_by_role("button", name="Erase data").click()
    modal = dialog(page, "Erase the data")
    expect(modal).to_contain_text("Not paid yet")
    if email:
        modal.get_by_label("Type the email address").fill(email)
    modal.get_by_role("button", name="Erase data").click()
    return modal


def test_a_refused_erasure_tells_debts_from_other_open_orders(browsers, shop):
    email = "guest@example.org"
    pay(shop, ship_to_guest(shop, email))
    contact = {"name": "Ann", "email": email}
    arguments = {**ON_DELIVERY, "lines": [LAMP], "contact": contact}
    unshipped = shop.operator.call("create_order", arguments)
    order = ship_to_guest(shop, email)
    page = open_order(browsers, shop, order)
    page.get_by_role("link", name="View customer").click()
    expect(page.get_by_role("heading", level=1)).not_to_contain_text("Order")

    modal = erase(page, email)

    expect(modal).to_contain_text(f"Still open: order {unshipped['number']}.")
    expect(modal).to_contain_text(debt(order))


def test_erasing_an_order_without_an_email_address_names_its_debt(browsers, shop):
    order = ship_to_guest(shop, None)

    expect(erase(open_order(browsers, shop, order))).to_contain_text(debt(order))


def test_deleting_an_account_names_its_debt(browsers, shop):
    user = shop.create_account()
    order = ship_to_account(shop, user, "account@example.org")
    page = open_page(browsers, shop, f"people/{user}")

    in_more_menu(page, "Delete account …").click()
    modal = dialog(page, "Delete the account")
    expect(modal).to_contain_text(f"Not paid yet: {total(order)}")
    modal.get_by_label(f"Type {user}").fill(user)
    modal.get_by_role("button", name="Delete account").click()

    expect(modal).to_contain_text(debt(order))


def test_staff_who_cannot_see_orders_are_told_to_check_for_debts(browsers, shop):
    staff = shop.create_account()
    shop.operator.call("put_staff", {"user": staff, "rights": ["customers"]})
    page = browsers.page()
    log_in(page, staff)
    page.goto(f"/operator#people/{shop.create_account()}")

    in_more_menu(page, "Delete account …").click()

    expect(dialog(page, "Delete the account")).to_contain_text("may still owe you")


def test_an_order_has_a_receipt_only_once_it_is_paid(browsers, shop):
    order = ship_to_account(shop, shop.create_account(), "receipt@example.org")
    page = browsers.page()
    page.goto(private_link(order))
    heading, card = page.locator("#order-details"), page.locator(".receipt")
    expect(heading).to_have_text("Order summary")
    expect(card).to_contain_text(f"{total(order)} to pay")

    pay(shop, order)
    page.reload()

    expect(heading).to_have_text("Receipt")
    expect(card).not_to_contain_text("to pay")
