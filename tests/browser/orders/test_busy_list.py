"""The order list of a busy shop: its counts, its marks and its first screen."""

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.busy_shop import open_busy_shop
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import open_page
from tests.browser.order_pages import order_row

COUNTS = {"To pack": 5, "Packed": 1, "Refund due": 1, "On hold": 4, "Unpaid": 1}


@pytest.fixture(scope="module")
def busy(chromium, shop_folders):
    with open_busy_shop(chromium, shop_folders.mktemp("list")) as busy:
        yield busy


@pytest.fixture
def page(busy):
    with open_page(busy.browsers, busy.shop, "orders") as page:
        expect(tab(page, "To pack 5")).to_be_visible()
        yield page


def tab(page, name):
    tabs = page.get_by_role("group", name="Filter orders")
    return tabs.get_by_role("link", name=name, exact=True)


def test_counts_agree_with_the_lists(page):
    for title, count in COUNTS.items():
        tab(page, f"{title} {count}").click()
        expect(tab(page, f"{title} {count}")).to_have_attribute("aria-current", "true")
        expect(page.locator("tr[data-order]")).to_have_count(count)

    page.get_by_role("searchbox").fill("Paul")
    expect(tab(page, "To pack")).to_be_visible()


def test_packing_takes_two_clicks_and_updates_the_counts(page, busy):
    main_button = page.locator(".button.primary:visible")
    expect(main_button).to_have_text("New order")
    order_row(page, busy.orders["paid"]).get_by_role("checkbox").check()
    main_button.click()
    expect(tab(page, "Packed 2")).to_be_visible()

    page.get_by_role("button", name="Undo").click()
    expect(tab(page, "Packed 1")).to_be_visible()


def test_the_list_works_without_counts(page, busy):
    busy.browsers.allow_error("504.*order-counts")
    page.route("**/order-counts", lambda route: route.fulfill(status=504))
    tab(page, "Packed 1").click()

    expect(tab(page, "Packed")).to_be_visible()
    expect(order_row(page, busy.orders["packed"])).to_be_visible()


def test_marks(page, busy):
    marks = {
        "engraved": ["Personal text"],
        "exchange": ["Exchange"],
        "replacement": ["Replacement"],
        "withdrawn": ["Withdrawal"],
        "paid": [],
    }
    tab(page, "All").click()
    for state, labels in marks.items():
        row = order_row(page, busy.orders[state])
        expect(row.locator(".order-mark, .bad")).to_have_text(labels)


def test_three_orders_fit_on_a_phone_below_the_warnings(page):
    page.set_viewport_size({"width": 390, "height": 844})
    for warning in "test mode", "1 open withdrawal", "1 unsettled exchange":
        expect(page.get_by_text(warning).first).to_be_in_viewport()

    expect(page.locator("tr[data-order]").nth(2)).to_be_in_viewport(ratio=1)
    expect(page.get_by_role("button", name="Download addresses")).to_be_in_viewport()
    expect(in_more_menu(page, "Upload tracking")).to_be_in_viewport()


def test_current_tab_stays_in_view_on_a_phone(busy):
    with open_page(busy.browsers, busy.shop, "orders?show=all", width=390) as page:
        expect(tab(page, "To pack 5")).to_be_visible()
        expect(tab(page, "All")).to_be_in_viewport(ratio=0.99)


def test_accessibility(page):
    tab(page, "All").click()
    page.get_by_label("14 orders").check()
    in_more_menu(page, "Export")
    check_accessibility(page)
