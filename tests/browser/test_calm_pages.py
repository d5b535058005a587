"""The operator's pages offer few buttons, and name variants and pre-orders clearly."""

from typing import Final

from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.more_menu import find_excess_buttons, in_more_menu
from tests.browser.operator_page import (
    SETTINGS_VIEWS,
    VIEWS,
    dialog,
    open_item,
    open_page,
    row,
    wait_until_loaded,
)

SUBPAGES: Final = (
    *("items/A", "add-item", "arrange", "google", "import", "redirects"),
    *("new-order", "tracking", "withdrawals", "tax-table", "upload-codes"),
    *("buyers/robin@example.com", "replicas/s1r1", "product-reviews"),
)


def test_every_view_has_few_buttons(browsers: Browsers, shop: ShopHelper) -> None:
    user = shop.create_account("robin")
    contact = {"name": "Robin", "address": "1 Mill Lane", "email": "robin@example.com"}
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
        order = customer.call("checkout", {"contact": contact})
    details = (f"people/{user}", f"orders/{order['id']}")
    page = open_page(browsers, shop)
    browsers.allow_error("404.*feed-report")  # This shop has no feed.
    crowded = {}
    for view in (*VIEWS, *SETTINGS_VIEWS, *SUBPAGES, *details):
        page.goto(f"/operator#{view}")
        wait_until_loaded(page)
        if buttons := find_excess_buttons(page):
            crowded[view] = buttons
    assert crowded == {}


def test_short_list_shows_the_whole_menu(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("VASE", "Vase")
    page = open_page(browsers, shop, "items?find=vase")
    page.get_by_label("Select VASE").check()
    assert find_excess_buttons(page) == []
    expect(in_more_menu(page, "Remove …")).to_be_in_viewport(ratio=1)
    expect(page.get_by_role("searchbox")).to_be_in_viewport(ratio=1)
    assert violations(page) == []


def test_replica_has_commands_under_more(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "replicas/s1r1")
    kill = in_more_menu(page, "Kill")
    assert violations(page) == []
    kill.click()
    expect(dialog(page, "Kill s1r1?")).to_be_visible()


def test_variants_and_preorders_are_named(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("BLUE", "Mug", stock=3, group="Mug", option="Blue")
    shop.put_item(
        "RED", "Mug", stock=5, group="Mug", option="Red", preorder_date="2040-06-01"
    )
    page = open_page(browsers, shop, "items")
    expect(row(page, "RED").get_by_role("link")).to_have_text("Mug (Red)")
    expect(page.locator(".group-row")).to_contain_text("3 in stock, 5 left to order")

    open_item(page, "RED")
    expect(page.get_by_label("Left to order of Red")).to_have_value("5")
    expect(page.get_by_role("columnheader", name="Stock")).to_have_text("Stock")

    page.goto("/operator#new-order")
    page.get_by_role("combobox", name="Add a product").fill("mug")
    choice = page.get_by_role("option", name="Mug (Red)")
    expect(choice).to_contain_text("5 left to order")
    choice.click()
    expect(page.get_by_role("group", name="Mug (Red)")).to_be_visible()
