"""The keyboard focus when the focused control disappears, and the copy buttons."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.browser.browsers import UNREPLICATED, Browsers, ShopHelper, open_browsers
from tests.browser.keyboard import focus, press
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
)
from tests.browser.storefront.steps import item
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("focus") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            yield shop


@pytest.fixture
def browsers(chromium: Browser, own_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, own_shop.cluster) as browsers:
        yield browsers


def press_button(parent: Page | Locator, name: str) -> None:
    press(parent.get_by_role("button", name=name).last, "Enter")


def expect_heading_focused(page: Page, name: str) -> None:
    expect(page.get_by_role("heading", name=name, exact=True)).to_be_focused()


def order_a_lamp(browsers: Browsers) -> Page:
    page = open_guest_checkout(browsers.page(width=375), {"LAMP": 1})
    fill_address(page, BERLIN)
    press_button(page, "Place order for")
    expect(page.locator("#to-pay")).to_be_visible()
    return page


def test_removing_sold_out_lines(browsers: Browsers, own_shop: ShopHelper) -> None:
    for name in ("Cup", "Jug"):
        own_shop.put_item(name, name)
    page = open_guest_checkout(browsers.page(), {"Cup": 1, "Jug": 1})
    for name in ("Cup", "Jug"):
        own_shop.put_item(name, name, stock=0)

    page.goto("/#/cart")
    press_button(page.locator("#cart .line-note"), "Remove Cup")
    expect(page.locator(".line-buy").get_by_label("Remove Jug")).to_be_focused()

    page.goto("/#/checkout")
    press_button(page.locator(".review"), "Remove Jug")
    expect_heading_focused(page, "Your cart is empty")


def test_a_redrawn_review_keeps_the_focus(
    browsers: Browsers, own_shop: ShopHelper
) -> None:
    for name in ("Bowl", "Plate"):
        own_shop.put_item(name, name)
    page = open_guest_checkout(browsers.page(), {"Bowl": 1, "Plate": 1})
    own_shop.put_item("Plate", "Plate", stock=0)
    remove = page.get_by_role("button", name="Remove Plate")
    focus(remove)

    own_shop.put_item("Bowl", "Bowl", stock=0)

    expect(page.get_by_role("button", name="Remove Bowl")).to_be_visible()
    expect(remove).to_be_focused()


def test_dismissing_an_error(browsers: Browsers, own_shop: ShopHelper) -> None:
    own_shop.put_item("Pot", "Pot")
    page = browsers.page()
    page.add_init_script("delete Element.prototype.checkVisibility")  # As in Safari 16.
    browsers.allow_error("status of 409")
    error = {"error": {"code": "conflict", "message": "No.", "details": {}}}
    page.route("**/cart/items", lambda route: route.fulfill(status=409, json=error))
    page.goto("/")
    press_button(page, "Add Pot to cart")

    press(item(page, "Pot").get_by_role("button", name="Dismiss"), "Enter")

    expect(item(page, "Pot").get_by_role("heading")).to_be_focused()


def test_cancelling_an_order(browsers: Browsers) -> None:
    page = order_a_lamp(browsers)

    press_button(page, "Cancel order")
    press(
        page.get_by_role("dialog").get_by_role("button", name="Cancel order"), "Enter"
    )

    expect_heading_focused(page, "This order was cancelled")


def test_copying_the_bank_details(browsers: Browsers, own_shop: ShopHelper) -> None:
    page = order_a_lamp(browsers)
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    number = page.get_by_role("heading", level=1).inner_text().split()[-1]

    def copy(name: str) -> object:
        button = page.get_by_role("button", name=name).element_handle()
        press_button(page, name)
        page.wait_for_function("button => button.textContent === 'Copied'", arg=button)
        return page.evaluate("navigator.clipboard.readText()")

    assert copy("Copy IBAN") == "DE02120300000000202051"
    assert copy("Copy reference") == f"order {number}"

    # The letters after this IBAN look like more of its groups.
    instructions = "IBAN AT61 1904 3002 3457 3201 BIC BKAUATWW"
    method = {"id": "bank_transfer", "instructions": instructions}
    change_settings(own_shop, {"payment_methods": [method]})
    page = order_a_lamp(browsers)
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    assert copy("Copy IBAN") == "AT611904300234573201"
