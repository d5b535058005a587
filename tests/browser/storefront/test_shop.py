"""Shopping in a browser, from the first visit to the order."""

import re

import pytest
from playwright.sync_api import Locator, Route, expect

from tests.browser.browsers import (
    PASSWORD,
    Browsers,
    ShopHelper,
    log_in,
    route_settings,
)
from tests.browser.keyboard import press, type_into, type_text
from tests.browser.storefront.steps import item, line, quantity


@pytest.mark.engines("replicas", "postgresql")
@pytest.mark.standard
def test_register_shop_and_check_out(browsers: Browsers, shop: ShopHelper) -> None:
    """A customer registers and orders, while other browsers see live updates."""
    lamp = shop.put_item(shop.unique_name("LAMP"), "Desk lamp", price=1250, stock=9)
    user = shop.unique_name("ann")
    ann, other, phone = browsers.page(), browsers.page(), browsers.page(width=375)
    other.goto("/")
    expect(item(other, lamp)).to_contain_text("9 in stock")

    ann.goto("/#/register")
    ann.get_by_label("Username").fill(user)
    ann.get_by_label("Password", exact=True).fill(PASSWORD)
    ann.get_by_role("button", name="Create account").click()
    expect(ann.get_by_role("heading", level=1)).to_have_text("Shop")
    expect(ann.locator("#connection")).to_have_text("Live")
    ann.get_by_role("link", name=f"Account of {user}").click()
    ann.get_by_role("button", name="Log out", exact=True).click()
    ann.get_by_role("navigation").get_by_role("link", name="Log in").click()
    ann.get_by_label("Username").fill(user)
    ann.get_by_label("Password", exact=True).fill(PASSWORD)
    ann.get_by_role("button", name="Log in").click()

    ann.get_by_role("button", name="Add Desk lamp to cart").click()
    expect(line(ann, lamp)).to_contain_text("12.50 each")
    quantity(line(ann, lamp)).fill("3")
    press(quantity(line(ann, lamp)), "Enter")
    expect(ann.locator("#cart-total")).to_have_text("37.50")

    log_in(phone, user)
    phone.goto("/#/cart")
    expect(quantity(line(phone, lamp))).to_have_value("3")
    line(phone, lamp).get_by_role("button", name="Increase").click()
    expect(quantity(line(ann, lamp))).to_have_value("4")
    expect(ann.locator("#cart-total")).to_have_text("50.00")

    ann.get_by_role("link", name="Check out").click()
    ann.get_by_role("button", name="Place order for 50.00").click()
    expect(ann.get_by_text("Thank you for your order")).to_be_visible()
    expect(ann.locator("#order-total")).to_have_text("50.00")
    ann.reload()
    expect(ann.locator("#order-total")).to_have_text("50.00")
    expect(ann.get_by_text("Thank you")).to_have_count(0)
    expect(item(other, lamp)).to_contain_text("Only 5 left")
    expect(phone.get_by_text("Your cart is empty")).to_be_visible()
    ann.locator("#footer").get_by_role("link", name="Your orders").click()
    expect(ann.locator(".order-row")).to_have_count(1)
    expect(ann.locator(".order-row")).to_contain_text("Desk lamp")
    ann.locator("#brand").click()
    expect(item(ann, lamp)).to_contain_text("Only 5 left")
    assert shop.stock(lamp) == 5


def test_keyboard_only_checkout(browsers: Browsers, shop: ShopHelper) -> None:
    """A customer can log in and order without a mouse."""
    user = shop.create_account()
    mug = shop.put_item(shop.unique_name("MUG"), "Keyboard mug", price=800, stock=30)
    page = browsers.page()
    page.goto("/#/login")

    def tab_to(target: Locator) -> None:
        for _ in range(60):
            if target.evaluate("element => element === document.activeElement"):
                return
            page.keyboard.press("Tab")
        raise AssertionError(f"{target} is not reached by Tab")

    tab_to(page.get_by_label("Username"))
    type_text(page, user)
    page.keyboard.press("Tab")
    type_text(page, PASSWORD)
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("Shop")
    page.keyboard.press("?")
    expect(page.get_by_role("dialog")).to_contain_text("Search products")
    page.keyboard.press("Escape")
    expect(page.get_by_role("dialog")).to_have_count(0)
    page.keyboard.press("/")
    type_text(page, mug)
    expect(page.locator(".item")).to_have_count(1)
    tab_to(item(page, mug).get_by_role("button", name="Add"))
    page.keyboard.press("Enter")
    page.keyboard.press("Enter")
    expect(quantity(line(page, mug))).to_have_value("2")
    tab_to(page.get_by_role("link", name="Check out"))
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_be_focused()
    expect(page.locator("#confirm")).to_be_enabled()
    tab_to(page.locator("#confirm"))
    page.keyboard.press("Enter")
    expect(page.get_by_text("Thank you for your order")).to_be_visible()

    assert shop.stock(mug) == 28


def test_thanks_disappear_when_the_order_ships(browsers, shop):
    mug = shop.put_item(shop.unique_name("MUG"), "Shipped mug", price=800, stock=3)
    page = browsers.page()
    page.clock.install()
    log_in(page, shop.create_account())
    page.goto(f"/?q={mug}")
    item(page, mug).get_by_role("button", name="Add").click()
    page.get_by_role("link", name="Check out").click()
    page.get_by_role("button", name="Place order for 8.00").click()
    expect(page.locator("#thanks")).to_be_visible()
    [order] = shop.operator.call("find_orders", {"text": mug})["orders"]
    sent = {"delivery": "shipped", "tracking": "https://post.example/99"}
    shop.operator.call("mark_order", {"order": order["id"], **sent})

    page.clock.fast_forward(30_000)

    expect(page.get_by_role("link", name="post.example")).to_be_visible()
    expect(page.locator("#thanks")).to_have_count(0)


def test_keyboard_reaches_the_cart(browsers: Browsers, shop: ShopHelper) -> None:
    """A shortcut and a skip link focus the cart. A visitor's cart is a page."""
    user = shop.create_account()
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": "A", "quantity": 1})
    page = browsers.page()
    page.goto("/")
    page.get_by_role("navigation").get_by_role("link", name="Cart").click()
    expect(page.get_by_text("Your cart is empty")).to_be_visible()
    log_in(page, user)
    page.goto("/#/")
    page.reload()
    title = page.get_by_role("heading", name="Cart", exact=True)
    expect(line(page, "A")).to_be_visible()

    page.keyboard.press("c")
    expect(title).to_be_focused()
    for _ in range(7):
        page.keyboard.press("Tab")
    expect(page.get_by_role("link", name="Check out")).to_be_focused()
    press(page.get_by_role("button", name="Hide cart"), "Enter")
    press(page.get_by_role("link", name="Skip to cart"), "Enter")

    expect(title).to_be_focused()


@pytest.mark.engines("replicas", "postgresql")
def test_live_updates_keep_focus_and_input(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The focus and half-typed text survive changes to names, stock and prices."""
    user = shop.create_account()
    live_item = shop.put_item(shop.unique_name("LIVE"), "Live item", stock=50)
    page = browsers.page()
    log_in(page, user)
    page.goto("/?sort=price")
    item(page, live_item).get_by_role("button", name="Add").click()
    field = quantity(line(page, live_item))
    field.fill("")
    type_into(field, "1")

    shop.put_item(live_item, "Live item, renamed", price=777, stock=2)

    expect(item(page, live_item)).to_contain_text("Live item, renamed")
    expect(item(page, live_item)).to_contain_text("Only 2 left")
    expect(item(page, live_item).locator(".item-price")).to_have_text("7.77")
    expect(field).to_be_focused()
    type_into(field, "2")
    expect(field).to_have_value("12")
    press(field, "Enter")
    expect(quantity(line(page, live_item))).to_have_value("12")
    expect(line(page, live_item)).to_contain_text("Only 2 left")
    line(page, live_item).get_by_role("button", name="Set to 2").click()
    expect(quantity(line(page, live_item))).to_have_value("2")
    shop.operator.call("remove_item", {"item": live_item})
    expect(line(page, live_item)).to_contain_text("No longer sold")
    expect(item(page, live_item)).to_contain_text("No longer sold")
    expect(item(page, live_item).get_by_role("button")).to_be_disabled()


def test_hidden_product_keeps_its_name_in_the_cart(
    browsers: Browsers, shop: ShopHelper
) -> None:
    vase = shop.put_item(shop.unique_name("VASE"), "Blue vase")
    user = shop.create_account()
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": vase, "quantity": 1})
    page = browsers.page()
    log_in(page, user)
    page.goto("/#/cart")
    expect(line(page, vase)).to_contain_text("Blue vase")

    shop.operator.call("change_item", {"item": vase, "hidden": True})
    page.reload()

    expect(line(page, vase)).to_contain_text("No longer sold")
    expect(line(page, vase)).to_contain_text("Blue vase")


def test_removing_a_line_can_be_undone(browsers: Browsers, shop: ShopHelper) -> None:
    """Removing a line moves the focus to the next one, and Undo restores it."""
    user = shop.create_account()
    first = shop.put_item(shop.unique_name("UNDO"), "First thing")
    second = shop.put_item(shop.unique_name("UNDO"), "Second thing")
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": first, "quantity": 4})
        elsewhere.call("add_to_cart", {"item": second, "quantity": 1})
    page = browsers.page()
    log_in(page, user)
    page.goto("/#/cart")

    press(page.get_by_role("button", name="Remove First thing"), "Enter")
    expect(line(page, first)).to_have_count(0)
    expect(page.get_by_role("button", name="Remove Second thing")).to_be_focused()
    page.get_by_role("button", name="Undo").click()

    expect(quantity(line(page, first))).to_have_value("4")


def test_items_are_added_after_login(browsers: Browsers, shop: ShopHelper) -> None:
    """If guests cannot buy, items added before the login are in the cart after it."""
    user = shop.create_account()
    wanted = shop.put_item(shop.unique_name("WANT"), "Wanted thing")
    second = shop.put_item(shop.unique_name("WANT"), "Second thing")
    page = browsers.page()

    def disable_guests(route: Route) -> None:
        route.fulfill(json={**route.fetch().json(), "guests": False})

    route_settings(page, disable_guests)
    page.goto("/")

    for _ in range(2):
        page.get_by_role("button", name="Add Wanted thing to cart").click()
        expect(page.get_by_label("Username")).to_be_visible()
        page.locator("#brand").click()
    page.get_by_role("button", name="Add Second thing to cart").click()
    page.get_by_label("Username").fill(user)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.get_by_role("button", name="Log in").click()

    expect(quantity(line(page, wanted))).to_have_value("2")
    expect(quantity(line(page, second))).to_have_value("1")
    expect(page.locator(".toast")).to_contain_text("and 1 other item are in the cart")


def test_markup_in_names_is_text(browsers: Browsers, shop: ShopHelper) -> None:
    """HTML in an item's name is shown as text, in the shop and in the order."""
    user = shop.create_account()
    name = "<img src=x onerror=alert(1)><b>bold</b>"
    evil = shop.put_item(shop.unique_name("EVIL"), name)
    page = browsers.page()
    page.on("dialog", lambda dialog: dialog.dismiss())
    log_in(page, user)
    page.goto("/")

    expect(item(page, evil).get_by_role("heading")).to_have_text(name)
    item(page, evil).get_by_role("button", name=re.compile("^Add ")).click()
    expect(line(page, evil).get_by_role("heading")).to_have_text(name)
    page.get_by_role("link", name="Check out").click()
    page.locator("#confirm").click()
    expect(page.get_by_role("rowheader", name=name)).to_be_visible()

    assert page.locator("img, b").count() == 0


def test_form_errors_link_to_their_fields(browsers: Browsers, shop: ShopHelper) -> None:
    """An invalid form shows a summary that links to each invalid field."""
    taken = shop.create_account()
    browsers.allow_error("status of 401")
    browsers.allow_error("status of 409")
    page = browsers.page()
    page.goto("/#/register")

    page.get_by_role("button", name="Create account").click()
    page.get_by_role("link", name="Enter a username.").click()
    expect(page.get_by_label("Username")).to_be_focused()
    type_text(page, taken)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.get_by_role("alert")).to_contain_text("taken")
    page.goto("/#/login")
    page.get_by_label("Username").fill(taken)
    page.get_by_label("Password", exact=True).fill("not this one")
    page.keyboard.press("Enter")

    expect(page.get_by_role("alert")).to_contain_text("Incorrect")
    expect(page.get_by_text("username or password")).to_have_count(1)
    expect(page.get_by_label("Username")).to_have_value(taken)
