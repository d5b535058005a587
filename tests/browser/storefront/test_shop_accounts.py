"""Guest checkout, and managing an account."""

import json
from pathlib import Path

from playwright.sync_api import expect

from tests.browser.browsers import (
    PASSWORD,
    Browsers,
    ShopHelper,
    log_in,
    route_settings,
    violations,
)
from tests.browser.keyboard import keyboard_problems, type_text
from tests.browser.storefront.steps import account_page, item, line, quantity

NEW_PASSWORD = "another horse battery"


def test_guest_checkout(browsers: Browsers, shop: ShopHelper) -> None:
    """A guest orders, sees the order after a reload, and is offered an account."""
    lamp = shop.put_item(shop.unique_name("LAMP"), "Desk lamp", price=1250, stock=9)
    page = browsers.page(width=360)
    settings = page.request.get("/api/v1/shop").json()
    settings |= {"pages": [{"name": "Terms", "url": "/terms"}], "accept": "Terms"}
    route_settings(page, lambda route: route.fulfill(json=settings))
    page.goto("/")
    item(page, lamp).get_by_role("button", name="Add").click()
    expect(item(page, lamp)).to_contain_text("1 in cart")
    expect(page.get_by_role("link", name="Log in")).to_be_visible()
    page.reload()
    page.get_by_role("navigation").get_by_role("link", name="Cart").click()
    expect(quantity(line(page, lamp))).to_have_value("1")

    page.get_by_role("link", name="Check out").click()
    expect(page.get_by_text("Have an account?")).to_be_visible()
    confirm = page.get_by_role("button", name="Place order for 12.50")
    confirm.click()
    expect(page.get_by_label("Email address")).to_be_focused()
    type_text(page, "robin@example")
    confirm.click()
    expect(page.locator("#contact .field-error")).to_contain_text("valid email")
    expect(page.get_by_text("You will be charged")).to_have_count(0)
    type_text(page, ".org")
    confirm.click()
    expect(page.get_by_label("I accept: Terms")).to_be_focused()
    page.keyboard.press("Space")
    assert keyboard_problems(page) == []
    confirm.click()
    thanks = page.locator("#thanks")
    expect(thanks).to_contain_text("Thank you for your order")
    expect(thanks.get_by_role("link", name="Create an account")).to_be_visible()
    assert violations(page) == []
    page.reload()

    expect(page.locator("#order-total")).to_have_text("12.50")
    assert shop.stock(lamp) == 8


def test_busy_shop_delays_a_guests_first_item(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The creation of a guest is retried, like the addition that follows it."""
    lamp = shop.put_item(shop.unique_name("RUSH"), "Signed lamp", stock=9)
    page = browsers.page()
    browsers.allow_error("status of 503")
    error = {"code": "overloaded", "message": "too busy", "details": {}}
    page.route(
        "**/api/v1/session/guest",
        lambda route: route.fulfill(status=503, json={"error": error}),
        times=1,
    )
    page.goto("/")

    item(page, lamp).get_by_role("button", name="Add").click()

    expect(item(page, lamp)).to_contain_text("1 in cart")


def test_guest_cart_is_merged(browsers: Browsers, shop: ShopHelper) -> None:
    """A guest's cart is merged into the account at login and at registration."""
    user = shop.create_account()
    old_item = shop.put_item(shop.unique_name("OLD"), "Chosen before")
    new_item = shop.put_item(shop.unique_name("NEW"), "Chosen now")
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": old_item, "quantity": 1})
        elsewhere.call("add_to_cart", {"item": new_item, "quantity": 1})
    page, other = browsers.page(), browsers.page()
    for each in (page, other):
        each.goto("/")
        item(each, new_item).get_by_role("button", name="Add").dblclick()
        expect(item(each, new_item)).to_contain_text("2 in cart")

    page.goto("/#/checkout")
    page.get_by_role("paragraph").get_by_role("link", name="Log in").click()
    page.get_by_label("Username").fill(user)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    merges = []
    page.route("**/cart/merge", lambda route: merges.append(route), times=1)
    page.get_by_role("button", name="Log in").click()
    # The account's own cart arrives first, but the customer has not agreed to that.
    expect(page.locator("#confirm")).to_have_text("Place order for 5.00")
    merges[0].continue_()
    expect(page.locator("#confirm")).to_have_text("Place order for 10.00")
    other.goto("/#/register")
    other.get_by_label("Username").fill(shop.unique_name("ben"))
    other.get_by_label("Password", exact=True).fill(PASSWORD)
    other.get_by_role("button", name="Create account").click()

    expect(quantity(line(other, new_item))).to_have_value("2")


def test_password_reset(browsers: Browsers, shop: ShopHelper) -> None:
    """A reset link sets a new password and logs in, but works only once."""
    browsers.allow_error("status of 40")
    user = shop.create_account()
    page = browsers.page(width=360)
    page.goto("/#/login")
    page.get_by_role("link", name="Forgot your password?").click()
    expect(page.locator("#view")).to_contain_text("This shop does not send email")
    expect(page.get_by_role("button", name="Send reset link")).to_be_hidden()
    route_settings(page, lambda route: route.fulfill(json={"mail": True}))
    page.reload()
    reset_url = "**/api/v1/password-reset"
    page.route(reset_url, lambda route: route.fulfill(status=204), times=1)
    page.get_by_label("Email address or username").fill(user)
    with page.expect_request(reset_url) as sent:
        page.get_by_role("button", name="Send reset link").click()
    assert sent.value.post_data_json == {"username": user}
    expect(page.get_by_role("heading", name="Check your email")).to_be_focused()
    assert violations(page) == []

    token = shop.operator.call("create_reset", {"user": user})["token"]
    page.goto(f"/#/reset/{user}/{token}")
    page.get_by_label("New password", exact=True).fill(NEW_PASSWORD)
    page.keyboard.press("Enter")
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()
    page.goto(f"/#/reset/{user}/{token}")
    page.get_by_label("New password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")

    expect(page.get_by_role("alert")).to_contain_text("expired or was already used")
    log_in(browsers.page(), user, NEW_PASSWORD)


def test_password_change(browsers: Browsers, shop: ShopHelper) -> None:
    """Changing the password needs the current one, and logs out other devices."""
    browsers.allow_error("status of 40")
    user = shop.create_account()
    phone = browsers.page(width=360)
    log_in(phone, user)
    page = account_page(browsers, user, "Password")

    page.get_by_label("Current password", exact=True).fill("not this one")
    page.get_by_label("New password", exact=True).fill(NEW_PASSWORD)
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("Incorrect password")
    assert violations(page) == []
    page.get_by_label("Current password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator(".toast")).to_contain_text("Password changed")

    assert phone.context.request.get("/api/v1/session").json()["user"] is None
    assert page.context.request.get("/api/v1/session").json()["user"] == user


def test_data_download_and_account_deletion(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Customers can download their data, and delete the account once orders have
    shipped.
    """
    browsers.allow_error("status of 40")
    user = shop.create_account()
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": "A", "quantity": 1})
        order = elsewhere.call("checkout")["id"]
    page = account_page(browsers, user, "Your data", width=360)
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    data = json.loads(Path(download.value.path()).read_text())
    assert data["account"]["user"] == user
    assert [each["id"] for each in data["orders"]] == [order]

    page.get_by_role("heading", name="Delete account").click()
    page.get_by_role("button", name="Delete account…").click()
    dialog = page.get_by_role("dialog", name="Delete your account?")
    expect(dialog).to_contain_text("no longer be able to view your orders")
    assert violations(page) == []
    dialog.get_by_label("Password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(dialog.get_by_role("alert")).to_contain_text("This account has open orders")
    shop.operator.call("mark_order", {"order": order, "delivery": "shipped"})
    dialog.get_by_role("button", name="Permanently delete account").click()
    expect(page.locator(".toast")).to_contain_text("Your account has been deleted")
    expect(page.locator("#account-link")).to_have_accessible_name("Log in")

    credentials = {"username": user, "password": PASSWORD}
    response = page.context.request.post("/api/v1/session", data=credentials)
    assert response.status == 401
