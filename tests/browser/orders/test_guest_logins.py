"""A guest's orders and cart meet each way of logging in, and a second person."""

import json

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    PASSWORD,
    UNREPLICATED,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.operator_page import dialog, open_page
from tests.system.clusters import temporary_cluster

SHOP = "[shop]\nask = name email\npayment = outside\n"
QUESTION = "Add this order to your account?"


@pytest.fixture(scope="module")
def shop(shop_folders):
    folder = shop_folders.mktemp("guest-logins") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=SHOP) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture
def email(shop):
    return f"{shop.unique_name('robin')}@example.org"


def sign_up(shop, email):
    user = shop.create_account()
    shop.operator.call("change_account", {"user": user, "email": email})
    return user


def add_to_cart(page):
    assert page.request.post("/api/v1/cart/items", data={"item": "B", "quantity": 1}).ok


def order_as_guest(page, email):
    assert page.request.post("/api/v1/session/guest", data={}).ok
    add_to_cart(page)
    contact = {"name": "Robin", "email": email}
    return page.request.post("/api/v1/checkout", data={"contact": contact}).json()


def open_link(page, order):
    page.goto(f"/#/orders/{order['id']}?key={order['access_key']}")


def button(page, name):
    return page.get_by_role("button", name=name)


def fill_login(page, name, action="Log in", password=PASSWORD):
    page.get_by_label("Username").fill(name)
    page.get_by_label("Password", exact=True).fill(password)
    button(page.get_by_role("main"), action).click()


def row(page, order):
    return page.locator(f'[data-order="{order["id"]}"]')


def stored(page):
    return json.dumps(page.evaluate("[{...localStorage}, {...sessionStorage}]"))


def test_the_buyer_logs_in_by_address_and_can_cancel(browsers, shop, email):
    page = browsers.page()
    order = order_as_guest(page, email)
    sign_up(shop, email)
    page.goto("/#/login?next=orders")

    fill_login(page, email.upper())
    row(page, order).click()
    button(page, "Cancel order").click()
    button(dialog(page, "Cancel this order?"), "Cancel order").click()

    expect(button(page, "Order again")).to_be_visible()


@pytest.mark.parametrize("answer", ["Add to my account", "Do not add"])
def test_the_next_person_is_asked_and_gets_only_the_link(browsers, shop, email, answer):
    page = browsers.page(width=360)
    order = order_as_guest(page, email)
    page.goto("/#/login?next=orders")

    fill_login(page, sign_up(shop, "bob@example.org"))
    question = dialog(page, QUESTION)
    expect(question).to_contain_text(f"Order {order['number']} · {email}")
    expect_to_fit(page)
    assert violations(page) == []
    assert order["access_key"] not in stored(page)
    button(question, answer).click()

    if answer == "Add to my account":
        row(page, order).click()
        expect(page.locator("#to-pay")).to_be_visible()
        expect(button(page, "Cancel order")).to_have_count(0)
        button(page, "Remove from my account").click()
    expect(page.get_by_text("No orders yet")).to_be_visible()


def test_the_next_persons_checkout_lacks_the_guests_details(browsers, shop, email):
    page = browsers.page()
    assert page.request.post("/api/v1/session/guest", data={}).ok
    add_to_cart(page)
    page.goto("/#/checkout")
    page.get_by_label("Name", exact=True).fill("Robin")
    page.get_by_label("Email address").fill(email)
    button(page, "Place order").click()
    expect(page.locator("#to-pay")).to_be_visible()

    page.goto("/#/login")
    fill_login(page, shop.create_account())
    button(dialog(page, QUESTION), "Do not add").click()

    assert email not in stored(page)


@pytest.mark.parametrize("agrees", [True, False])
def test_a_new_account_is_offered_the_orders_address(browsers, shop, email, agrees):
    page = browsers.page()
    order = order_as_guest(page, email)
    draft = [f"cartnet.contact.{order['user']}", json.dumps({"email": email})]
    page.goto("/")
    page.evaluate("entry => localStorage.setItem(...entry)", draft)
    page.goto("/#/register?next=orders")

    fill_login(page, shop.unique_name("robin"), "Create account")
    offer = dialog(page, "Is this your email address?")
    button(offer, "Use this address" if agrees else "Continue without it").click()
    if not agrees:
        button(dialog(page, QUESTION), "Add to my account").click()

    row(page, order).click()
    expect(page.locator("#to-pay")).to_be_visible()
    expect(button(page, "Cancel order")).to_have_count(int(agrees))
    account = page.request.get("/api/v1/account").json()
    assert account.get("email") == (email if agrees else None)


def test_a_private_link_offers_to_add_the_order(browsers, shop, email):
    first, second = (order_as_guest(browsers.page(), email) for _ in range(2))
    page = browsers.page(width=360)

    open_link(page, first)
    button(page, "Add to my account").click()
    fill_login(page, shop.create_account())
    button(dialog(page, QUESTION), "Add to my account").click()
    expect(row(page, first)).to_be_visible()

    open_link(page, second)
    button(page, "Add to my account").click()
    expect(button(page, "Remove from my account")).to_be_visible()
    expect_to_fit(page)
    assert violations(page) == []


def test_an_abandoned_request_does_not_reach_the_next_login(browsers, shop, email):
    order = order_as_guest(browsers.page(), email)
    page = browsers.page()
    open_link(page, order)
    button(page, "Add to my account").click()
    expect(page.get_by_label("Username")).to_be_visible()
    page.goto("/#/cart")

    page.goto("/#/login?next=orders")
    fill_login(page, shop.create_account())

    expect(page.get_by_text("No orders yet")).to_be_visible()
    expect(page.get_by_role("dialog")).to_have_count(0)
    assert order["id"] not in stored(page)


def test_a_password_reset_keeps_the_cart_and_the_orders(browsers, shop, email):
    browsers.allow_error("status of 400")
    page, user = browsers.page(), sign_up(shop, email)
    order = order_as_guest(page, email)
    add_to_cart(page)
    token = shop.operator.call("create_reset", {"user": user})["token"]
    page.goto(f"/#/reset/{user}/{token}")
    field = page.get_by_label("New password", exact=True)

    field.fill("password1")
    button(page, "Save and log in").click()
    expect(page.get_by_role("alert")).to_contain_text("too common")
    field.fill("a quiet harbour at dawn")
    with page.expect_response("**/cart/merge"):
        button(page, "Save and log in").click()

    [line] = page.request.get("/api/v1/cart").json()["items"]
    assert (line["item"], line["quantity"]) == ("B", 1)
    page.goto("/#/orders")
    expect(row(page, order)).to_be_visible()


def test_an_outdated_link_opens_only_for_the_orders_account(browsers, shop, email):
    browsers.allow_error("status of 404")
    page, user = browsers.page(), sign_up(shop, email)
    order = order_as_guest(page, email)
    log_in(page, user)
    shop.operator.call("change_account", {"user": user, "email": f"new-{email}"})

    open_link(page, order)
    open_link(stranger := browsers.page(), order)

    expect(button(page, "Cancel order")).to_be_visible()
    assert order["access_key"] not in page.url
    expect(stranger.get_by_text("Order not found")).to_be_visible()


def test_a_deletion_names_kept_orders_and_leaves_no_address(browsers, shop, email):
    other = order_as_guest(browsers.page(), "ada@example.org")
    shop.operator.call("create_account", {"username": email, "password": PASSWORD})
    page = browsers.page(width=360)
    assert page.request.post("/api/v1/session/guest", data={}).ok
    add_to_cart(page)
    page.goto("/#/checkout")
    page.get_by_label("Email address").fill(email)
    page.goto("/#/login")
    page.reload()
    fill_login(page, email)
    expect(page.get_by_label("Username")).to_have_count(0)
    link = {"access_key": other["access_key"]}
    assert page.request.post(f"/api/v1/orders/{other['id']}/keep", data=link).ok

    staff = open_page(browsers, shop, f"people/{email}")
    button(staff, "More").click()
    staff.get_by_text("Delete account").click()
    named = f"somebody else's: order {other['number']}."
    expect(dialog(staff, "Delete the account")).to_contain_text(named)

    page.goto("/#/account")
    page.get_by_role("heading", name="Delete account").click()
    button(page, "Delete account…").click()
    modal = dialog(page, "Delete your account?")
    expect(modal).to_contain_text(f"not erased: Order {other['number']}.")
    modal.get_by_label("Password", exact=True).fill(PASSWORD)
    button(modal, "Permanently delete account").click()

    expect(page.get_by_text("Your account has been deleted.").first).to_be_visible()
    assert email not in stored(page)
