"""The More menu works by keyboard, and stays inside a phone's window."""

from playwright.sync_api import expect

from tests.browser.browsers import violations
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import open_page


def open_orders(browsers, shop):
    page = open_page(browsers, shop, "orders")
    menu = page.locator("#actions .more-menu")
    return page, menu.get_by_role("button", name="More"), menu.locator(".more-list")


def test_keyboard(browsers, shop):
    page, button, menu = open_orders(browsers, shop)
    actions = menu.locator("> :visible")
    press(button, "Enter")
    expect(button).to_have_attribute("aria-expanded", "true")
    assert violations(page) == []
    for key, action in (
        ("Tab", actions.first),
        ("ArrowUp", actions.last),
        ("ArrowDown", actions.first),
        ("End", actions.last),
        ("Home", actions.first),
        ("Escape", button),
        ("ArrowDown", actions.first),
        ("End", actions.last),
    ):
        page.keyboard.press(key)
        expect(action).to_be_focused()
    page.keyboard.press("Tab")
    expect(menu).to_be_hidden()


def test_dialog_returns_the_focus_to_the_menus_button(browsers, shop):
    page, button, menu = open_orders(browsers, shop)
    press(in_more_menu(page, "Export"), "Enter")
    expect(page.get_by_role("dialog")).to_be_visible()
    expect(menu).to_be_hidden()
    page.keyboard.press("Escape")
    expect(button).to_be_focused()


def test_fits_a_narrow_window_and_closes_on_a_click_outside(browsers, shop):
    page, button, menu = open_orders(browsers, shop)
    page.set_viewport_size({"width": 320, "height": 600})
    button.click()
    expect(menu).to_be_in_viewport(ratio=1)
    page.get_by_role("heading", level=1).click()
    expect(menu).to_be_hidden()
