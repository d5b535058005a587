"""Arranging the order of products, by mouse, touch and keyboard."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.console.selections import confirm
from tests.browser.keyboard import keyboard_problems, press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    add_shirts,
    dialog,
    log_in_operator,
    open_page,
    png,
    stored,
)
from tests.system.conditions import eventually


def button(page, label):
    return page.get_by_role("button", name=label, exact=True)


def expect_order(page, shop, names, placed):
    """Wait until the page and the API list these products, and number the first."""

    def listed():
        items = shop.operator.call("find_items", {"sort": "featured"})["items"]
        return [
            (each.get("group", each["name"]), each.get("position")) for each in items
        ]

    numbers = [*range(1, placed + 1), *[None] * (len(names) - placed)]
    eventually(lambda: listed() == [*zip(names, numbers, strict=True)], str(names))
    expect(page.locator(".arrange bdi")).to_have_text(names)
    expect(page.locator(".grip")).to_have_text([str(each or "") for each in numbers])


def grip(page, index):
    """Return the centre of a row's handle."""
    box = page.locator(".grip").nth(index).bounding_box()
    return {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}


def add_mugs(shop, count):
    ids = [f"M{number:03}" for number in range(count)]
    for start in range(0, count, 200):
        part = ids[start : start + 200]
        items = [{"ids": [i], "name": f"Mug {i}", "price": 1, "stock": 1} for i in part]
        shop.operator.call("change_items", {"items": items, "add": part})
    return ids


def upload_picture(browsers, shop):
    page = browsers.page()
    log_in_operator(page, shop)
    headers = {"Content-Type": "application/octet-stream"}
    response = page.request.post("/api/v1/pictures", data=png("red"), headers=headers)
    return response.json()["picture"]


def find(page, text):
    page.get_by_role("combobox").fill(text)
    page.get_by_role("option", name=text).click()


@pytest.mark.engines("replicas", "postgresql")
def test_mouse_and_keyboard(browsers, shop):
    a, b, c = "Item A", "Item B", "Item C"
    shirts = add_shirts(shop, picture=upload_picture(browsers, shop))
    page = open_page(browsers, shop, "items")
    in_more_menu(page, "Arrange").click()
    expect_order(page, shop, [a, b, c, "Shirt"], 0)

    rows = page.locator(".arrange li")
    rows.nth(3).locator(".item-thumb").hover()
    page.mouse.down()
    page.mouse.move(**grip(page, 1))
    expect(rows.nth(1)).to_contain_text("Shirt")
    page.mouse.up()
    expect_order(page, shop, [a, "Shirt", b, c], 2)

    press(button(page, "Move down: Item A"), "Enter")
    page.keyboard.press("Enter")  # The button has kept the focus.
    expect_order(page, shop, ["Shirt", b, a, c], 3)
    storefront = browsers.page()
    storefront.goto("/")
    expect(storefront.locator("#content")).to_contain_text(
        re.compile("Shirt.*Item B.*Item A.*Item C", re.DOTALL)
    )
    assert keyboard_problems(page) == []
    check_accessibility(page)

    # Another variant now stands for the product, and the position is not on that one.
    shop.operator.call("change_item", {"item": shirts[1], "price": 1})
    page.reload()
    button(page, "Move to the top: Item C").click()
    expect_order(page, shop, [c, "Shirt", b, a], 4)
    assert sorted(stored(shop, i).get("position", 0) for i in shirts) == [0, 0, 2]
    button(page, "Remove the number: Shirt").click()
    button(page, "Remove the number: Item A").click()
    expect_order(page, shop, [c, b, a, "Shirt"], 2)

    button(page, "Sort by name …").click()
    confirm(dialog(page, "Sort by name?"), "Sort")
    expect_order(page, shop, [a, b, c, "Shirt"], 0)

    with page.expect_response("**/api/v1/inventory") as unchanged:
        button(page, "Sort by name …").click()
        confirm(dialog(page, "Sort by name?"), "Sort")
    assert unchanged.value.ok


def test_touch(browsers, shop):
    """A drag to the window's edge scrolls the page, and a cancelled one is undone."""

    def touch(kind, *points):
        session.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points})

    mugs = [f"Mug {each}" for each in add_mugs(shop, 20)]
    page = open_page(browsers, shop, "arrange", width=375)
    session = page.context.new_cdp_session(page)
    rows = page.locator(".arrange li")
    touch("touchStart", grip(page, 0))
    touch("touchMove", grip(page, 2))
    expect(rows.nth(2)).to_contain_text("Item A")
    touch("touchCancel")
    expect_order(page, shop, ["Item A", "Item B", "Item C", *mugs], 0)

    touch("touchStart", grip(page, 0))
    touch("touchMove", {"x": 40, "y": 855})
    expect(rows.last).to_contain_text("Item A")
    touch("touchEnd")
    expect_order(page, shop, ["Item B", "Item C", *mugs, "Item A"], 23)


def test_finger_is_lifted_outside_a_list_without_the_capture(browsers, shop):
    def touch(kind, *points):
        session.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points})

    page = open_page(browsers, shop, "arrange", width=375)
    page.evaluate(
        "addEventListener('gotpointercapture',"
        " (event) => event.target.releasePointerCapture(event.pointerId))"
    )
    session = page.context.new_cdp_session(page)
    touch("touchStart", grip(page, 2))
    touch("touchMove", grip(page, 0))
    expect(page.locator(".arrange li").first).to_contain_text("Item C")
    touch("touchMove", {"x": 2, "y": 150})
    touch("touchEnd")
    expect(page.locator(".arrange [style*=translate]")).to_have_count(0)
    expect_order(page, shop, ["Item C", "Item A", "Item B"], 1)


def test_at_most_200_products_have_a_position(browsers, shop):
    ids = add_mugs(shop, 320)
    items = [{"ids": [i], "position": 10 * n} for n, i in enumerate(ids[:199], 1)]
    shop.operator.call("change_items", {"items": items})
    page = open_page(browsers, shop, "arrange")
    find(page, "Mug M319")
    eventually(lambda: stored(shop, "M319").get("position") == 1, "M319 is first")
    assert stored(shop, "M198")["position"] == 200

    find(page, "Mug M318")
    expect(page.locator(".toast")).to_contain_text("At most 200 products")
    page.locator("[aria-label='Remove the number: Mug M000']").click()
    find(page, "Mug M318")
    eventually(lambda: stored(shop, "M318").get("position") == 1, "M318 is first")
    positions = [stored(shop, i).get("position") for i in ("M319", "M000", "M198")]
    assert positions == [2, None, 200]


def test_a_refused_move_is_undone(browsers, shop):
    browsers.allow_error("status of 404")
    page = open_page(browsers, shop, "arrange")
    shop.operator.call("remove_item", {"item": "A"})
    button(page, "Move up: Item C").click()
    expect(page.locator("#view [role=alert]")).to_contain_text("There is no item A.")
    expect_order(page, shop, ["Item B", "Item C"], 0)
    button(page, "Move up: Item C").click()
    expect_order(page, shop, ["Item C", "Item B"], 1)
    expect(page.locator("#view [role=alert]")).to_be_empty()


def test_closing_the_tab_warns_until_a_move_is_saved(browsers, shop):
    is_guarded = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))"
    page = open_page(browsers, shop, "arrange")
    held = []
    page.route("**/api/v1/inventory", lambda route: held.append(route))
    with page.expect_request("**/api/v1/inventory"):
        button(page, "Move to the top: Item C").click()
    assert page.evaluate(is_guarded)
    page.get_by_role("link", name="Orders", exact=True).click()
    expect(page.locator(".toast")).to_contain_text("still being saved")
    assert page.evaluate(is_guarded)

    held[0].continue_()

    eventually(lambda: not page.evaluate(is_guarded), "the move is saved")
    assert stored(shop, "C")["position"] == 1
