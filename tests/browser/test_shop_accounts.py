"""Buying without an account, and what becomes of accounts."""

from __future__ import annotations

import json
from pathlib import Path

from playwright.sync_api import Page, expect

from tests.browser.keyboard import obstacles
from tests.browser.test_shop import item, line, quantity
from tests.browser.visits import PASSWORD, Shop, Visits, log_in, violations

OTHER = "another horse battery"


def account_page(visits: Visits, user: str, section: str, width: int = 1280) -> Page:
    """A part of somebody's account page."""
    page = visits.page(width=width)
    log_in(page, user)
    page.goto("/#/account")
    page.get_by_role("heading", name=section).click()
    return page


def test_a_guest_buys(visits: Visits, shop: Shop) -> None:
    """A stranger puts something into the cart, orders it without an account, sees the
    order again after a reload, and is offered an account."""
    lamp = shop.put(shop.fresh("LAMP"), "Desk lamp", price=1250, stock=9)
    page = visits.page(width=360)
    terms = page.request.get("/api/v1/shop").json()
    terms |= {"pages": [{"name": "Terms", "url": "/terms"}], "accept": "Terms"}
    page.route("**/api/v1/shop", lambda route: route.fulfill(json=terms))
    page.goto("/")
    item(page, lamp).get_by_role("button", name="Add").click()
    expect(item(page, lamp)).to_contain_text("1 in cart")
    expect(page.get_by_role("link", name="Log in")).to_be_visible()
    page.reload()
    page.get_by_role("navigation").get_by_role("link", name="Cart").click()
    expect(quantity(line(page, lamp))).to_have_value("1")

    page.get_by_role("link", name="Check out").click()
    expect(page.get_by_text("Have an account?")).to_be_visible()
    confirm = page.get_by_role("button", name="Place the order for 12.50")
    confirm.click()
    expect(page.get_by_label("E-mail address")).to_be_focused()
    page.keyboard.type("robin@example")
    confirm.click()
    expect(page.locator("#contact .field-error")).to_contain_text("looks like")
    expect(page.get_by_text("You are charged")).to_have_count(0)
    page.keyboard.type(".org")
    confirm.click()
    expect(page.get_by_label("I accept: Terms")).to_be_focused()
    page.keyboard.press("Space")
    assert obstacles(page) == []
    confirm.click()
    thanks = page.locator("#thanks")
    expect(thanks).to_contain_text("Thank you, the order is placed")
    expect(thanks.get_by_role("link", name="Create an account")).to_be_visible()
    assert violations(page) == []
    page.reload()

    expect(page.locator("#order-total")).to_have_text("12.50")
    assert shop.stock(lamp) == 8


def test_a_guest_logs_in(visits: Visits, shop: Shop) -> None:
    """Who logs in on the way to the order has both carts, and who registers the own."""
    user = shop.account()
    before = shop.put(shop.fresh("OLD"), "Chosen before")
    now = shop.put(shop.fresh("NEW"), "Chosen now")
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": before, "quantity": 1})
        elsewhere.call("add_to_cart", {"item": now, "quantity": 1})
    page, other = visits.page(), visits.page()
    for each in (page, other):
        each.goto("/")
        item(each, now).get_by_role("button", name="Add").dblclick()
        expect(item(each, now)).to_contain_text("2 in cart")

    page.goto("/#/checkout")
    page.get_by_role("paragraph").get_by_role("link", name="Log in").click()
    page.get_by_label("Username").fill(user)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.get_by_role("button", name="Log in").click()
    expect(page.locator("#confirm")).to_have_text("Place the order for 10.00")
    other.goto("/#/register")
    other.get_by_label("Username").fill(shop.fresh("ben"))
    other.get_by_label("Password", exact=True).fill(PASSWORD)
    other.get_by_role("button", name="Create the account").click()

    expect(quantity(line(other, now))).to_have_value("2")


def test_the_password_is_forgotten(visits: Visits, shop: Shop) -> None:
    """A link sets a new password, once, and logs in; the old one is worth nothing."""
    visits.tolerate("status of 40")
    user = shop.account()
    page = visits.page(width=360)
    page.goto("/#/login")
    page.get_by_role("link", name="Forgot your password?").click()
    expect(page.locator("#view")).to_contain_text("This shop sends no mail")
    expect(page.get_by_role("button", name="Send the link")).to_be_hidden()
    page.route("**/api/v1/shop", lambda route: route.fulfill(json={"mail": True}))
    page.reload()
    page.get_by_label("Username").fill(user)
    mailing = "**/api/v1/password-reset"
    page.route(mailing, lambda route: route.fulfill(status=204), times=1)
    page.get_by_role("button", name="Send the link").click()
    expect(page.get_by_role("heading", name="Look into your mail")).to_be_focused()
    assert violations(page) == []

    token = shop.operator.call("create_reset", {"user": user})["token"]
    page.goto(f"/#/reset/{user}/{token}")
    page.get_by_label("New password", exact=True).fill(OTHER)
    page.keyboard.press("Enter")
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()
    page.goto(f"/#/reset/{user}/{token}")
    page.get_by_label("New password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")

    expect(page.get_by_role("alert")).to_contain_text("used up or too old")
    log_in(visits.page(), user, OTHER)


def test_the_password_is_changed(visits: Visits, shop: Shop) -> None:
    """A new password needs the old one, and other devices are out."""
    visits.tolerate("status of 40")
    user = shop.account()
    phone = visits.page(width=360)
    log_in(phone, user)
    page = account_page(visits, user, "Password")

    page.get_by_label("Present password", exact=True).fill("not this one")
    page.get_by_label("New password", exact=True).fill(OTHER)
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("This is not your password")
    assert violations(page) == []
    page.get_by_label("Present password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.locator(".toast")).to_contain_text("Your password is changed")

    assert phone.context.request.get("/api/v1/session").json()["user"] is None
    assert page.context.request.get("/api/v1/session").json()["user"] == user


def test_the_account_is_deleted(visits: Visits, shop: Shop) -> None:
    """Everything that the shop knows can be had as a file; then the account goes, once
    its consequences were said and its orders were sent, and nobody can log in to it."""
    visits.tolerate("status of 40")
    user = shop.account()
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": "A", "quantity": 1})
        order = elsewhere.call("checkout")["id"]
    page = account_page(visits, user, "What the shop knows of you", width=360)
    with page.expect_download() as saving:
        page.get_by_role("button", name="Download it").click()
    known = json.loads(Path(saving.value.path()).read_text())
    assert known["account"]["user"] == user
    assert [each["id"] for each in known["orders"]] == [order]

    page.get_by_role("heading", name="Delete the account").click()
    page.get_by_role("button", name="Delete the account…").click()
    dialog = page.get_by_role("dialog", name="Delete your account?")
    expect(dialog).to_contain_text("You can look up your orders here no more")
    assert violations(page) == []
    dialog.get_by_label("Password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(dialog.get_by_role("alert")).to_contain_text("orders that are under way")
    shop.operator.call("mark_order", {"order": order, "delivery": "shipped"})
    dialog.get_by_role("button", name="Delete the account for good").click()
    expect(page.locator(".toast")).to_contain_text("Your account is deleted")
    expect(page.get_by_role("link", name="Log in")).to_be_visible()

    credentials = {"username": user, "password": PASSWORD}
    answer = page.context.request.post("/api/v1/session", data=credentials)
    assert answer.status == 401
