"""Hiding, moving, repricing and removing a selection in the product list."""

import re

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import violations
from tests.browser.console.selections import confirm
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import add_shirts, dialog, open_page, row, stored


def start(page, verb, *ids):
    """Select some more items, and return the dialog of an action on the selection."""
    for item in ids:
        page.get_by_label(f"Select {item}", exact=True).check()
    if verb == "Reprice":
        page.get_by_role("button", name="Reprice …").click()
    else:
        in_more_menu(page, re.compile(verb)).click()
    return dialog(page, verb)


def test_hide_show_move_and_remove(browsers, shop):
    def values(name):
        return [stored(shop, item).get(name) for item in (*ids, "A", "B")]

    ids = small, medium, large = add_shirts(shop)
    page = open_page(browsers, shop, "items")
    expect(row(page, medium)).to_contain_text("Size: M")
    page.get_by_label("Select the variants of Shirt").check()
    expect(page.get_by_text("3 selected")).to_be_visible()
    check_accessibility(page)
    confirm(start(page, "Hide", "A"), "Hide")
    expect(page.get_by_text("4 items hidden.").first).to_be_visible()
    assert values("hidden") == [True, True, True, True, None]

    expect(row(page, small).get_by_text("Hidden")).to_be_visible()
    modal = start(page, "Show", small)
    expect(modal.get_by_label("Also show 2 variants")).not_to_be_checked()
    confirm(modal, "Show")
    assert values("hidden") == [None, True, True, True, None]

    modal = start(page, "Move", small, "B")
    expect(modal.get_by_label("Also move 2 variants")).to_be_checked()
    modal.get_by_label("New category").fill("Sale >Tops")
    assert violations(page) == []
    confirm(modal, "Move")
    assert values("category") == [*["Sale > Tops"] * 3, None, "Sale > Tops"]

    modal = start(page, "Remove", large, "A")
    expect(modal.get_by_role("rowheader")).to_have_text(["Item A", "Shirt, L"])
    confirm(modal, "Remove")
    expect(page.locator(".item-id")).to_have_text(["B", "C", small, medium])


def test_reprice_keeps_a_price_that_was_edited_meanwhile(browsers, shop):
    modal = start(open_page(browsers, shop, "items"), "Reprice", "A", "B")
    modal.get_by_role("textbox").fill("7")
    shop.operator.call("change_items", {"items": [{"ids": ["B"], "price": 333}]})
    modal.get_by_role("button", name="Reprice").click()
    expect(modal).to_contain_text("The price of Item B has changed")
    assert [shop.price(item) for item in "AB"] == [100, 333]


def test_reprice_keeps_prices_that_are_edited_while_it_saves(browsers, shop):
    def edit_first(route):
        edit = {"ids": ["B", "C"], "price": 333}
        shop.operator.call("change_items", {"items": [edit]})
        route.continue_()

    browsers.allow_error("status of 409")
    page = open_page(browsers, shop, "items")
    modal = start(page, "Reprice", "A", "B", "C")
    modal.get_by_role("textbox").fill("7")
    page.route("**/v1/inventory", edit_first, times=1)
    modal.get_by_role("button", name="Reprice").click()
    expect(modal).to_contain_text(re.compile("Item B has changed.*Item C has changed"))
    assert [shop.price(item) for item in "ABC"] == [100, 333, 333]


def test_reprice(browsers, shop):
    """Prices are exact, and an item that is gone meanwhile stops the whole change."""
    browsers.allow_error("status of 404")
    shop.put_item("yacht", "Yacht", price=900_000_000_000_005)
    ids = ("B", "C", "yacht")
    page = open_page(browsers, shop, "items")
    modal = start(page, "Reprice", *ids)
    amount = modal.get_by_role("textbox")
    preview = modal.locator("td:last-child")
    for method, text, prices in (
        ("Set to an amount", "1,5", ["1.50"] * 3),
        ("Raise by an amount", "0.01", ["2.51", "10.00", "9,000,000,000,000.06"]),
        ("Raise by a percentage", "1,4", ["2.54", "10.13", "9,126,000,000,000.05"]),
        ("Lower by an amount", "3", ["\u2013", "6.99", "8,999,999,999,997.05"]),
    ):
        modal.get_by_label("Change").select_option(method)
        amount.fill(text)
        expect(preview).to_contain_text(prices)
    press(amount, "Enter")
    expect(amount).to_have_accessible_description(
        re.compile("Item B would be negative")
    )
    assert violations(page) == []
    modal.get_by_label("Change").select_option("Lower by a percentage")
    amount.fill("100")
    expect(modal).to_contain_text("will be free of charge")
    amount.fill("10 %")
    confirm(modal, "Reprice")
    assert [shop.price(item) for item in ids] == [225, 899, 810_000_000_000_005]

    modal = start(page, "Reprice", "A", "B")
    shop.operator.call("remove_item", {"item": "B"})
    amount.fill("7")
    press(amount, "Enter")
    expect(modal).to_contain_text("There is no item B.")
    assert shop.price("A") == 100
