"""The frame of the operator's page: tabs, addresses and the connection's state."""

import pytest
from playwright.sync_api import WebSocketRoute, expect

from tests.browser.browsers import Browsers, ShopHelper, expect_to_fit, log_in
from tests.browser.operator_page import (
    SETTINGS_VIEWS,
    log_in_operator,
    open_page,
    wait_until_loaded,
)

ADDRESSES = {
    "sales": ("Overview", {"orders"}),
    "orders": ("Orders", {"orders"}),
    "items": ("Products", {"catalogue"}),
    "arrange": ("Arrange products", {"catalogue"}),
    "product-reviews": ("Reviews", {"catalogue"}),
    "people": ("Customers", {"customers"}),
    "books": ("Books", {"payments"}),
    "discounts": ("Discounts", {"catalogue", "settings"}),
    "settings": ("Shop details", {"settings"}),
    "redirects": ("Redirects", {"settings"}),
    "settings?show=tax": ("Tax", {"settings"}),
    "settings?show=email": ("Email", {"settings"}),
    "timeline": ("Timeline", {"cluster"}),
    "staff": ("Staff", set()),
    "apps": ("Apps", set()),
    "programs": ("API tokens", set()),
}
"""Each address's heading, and the rights of which staff need one to open it."""

FIRST_PAGES = {
    "orders": "Overview",
    "catalogue": "Products",
    "customers": "Customers",
    "payments": "Books",
    "settings": "Discounts",
    "cluster": "Overview",
}


@pytest.mark.parametrize("right", FIRST_PAGES)
def test_a_right_opens_its_addresses_and_no_others(
    browsers: Browsers, shop: ShopHelper, right: str
) -> None:
    """No page makes a call that is refused, which the browser would log."""
    user = shop.create_account("clerk")
    shop.operator.call("put_staff", {"user": user, "rights": [right]})
    page = browsers.page()
    heading = page.get_by_role("heading", level=1)
    try:
        log_in(page, user)
        for address, (title, rights) in ADDRESSES.items():
            page.goto("/operator#account")
            expect(heading).to_have_text("Your account")
            page.goto(f"/operator#{address}")
            expect(heading).to_have_text(
                title if right in rights else FIRST_PAGES[right]
            )
            wait_until_loaded(page)
            if title == "Discounts" and right in rights:
                card = "Sales" if right == "catalogue" else "Discount codes"
                expect(page.locator("#view h2")).to_have_text([card])

        page.get_by_role("link", name="Settings", exact=True).click()
        menu = page.get_by_role("navigation", name="Settings")
        expect(
            menu.get_by_role("group", name="Access").get_by_role("link")
        ).to_have_text(["Your account"])
        expect(heading).to_have_text(
            "Shop details" if right == "settings" else "Your account"
        )
        for view in SETTINGS_VIEWS if right == "settings" else ():
            page.goto(f"/operator#{view}")
            current = menu.locator("[aria-current=page]")
            expect(current).to_have_attribute("href", f"#{view}")
            wait_until_loaded(page)
    finally:
        page.close()  # Its unfinished reads would be refused once the right is gone.
        shop.operator.call("put_staff", {"user": user, "rights": []})


def test_access_is_managed_under_settings(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "discounts")
    expect(page.locator("#view h2")).to_have_text(["Sales", "Discount codes"])
    tab = page.get_by_role("link", name="Settings", exact=True)
    tab.click()

    for title in ("Your account", "Staff", "Apps", "API tokens"):
        link = page.get_by_role("navigation", name="Settings").get_by_role(
            "link", name=title
        )
        link.click()
        expect(page.get_by_role("heading", level=1)).to_have_text(title)
        expect(link).to_have_attribute("aria-current", "page")
        expect(tab).to_have_attribute("aria-current", "true")


def test_the_connection_is_shown_only_while_it_is_lost(
    browsers: Browsers, shop: ShopHelper
) -> None:
    sockets: list[WebSocketRoute] = []
    is_reachable = True

    def serve(socket: WebSocketRoute) -> None:
        sockets.append(socket)
        if is_reachable:
            socket.connect_to_server()

    page = browsers.page(width=320)
    page.route_web_socket("**/ws", serve)
    log_in_operator(page, shop)
    page.goto("/operator#items")
    badge = page.locator("#connection")
    expect(badge).to_have_text("Live")
    expect(badge).to_be_hidden()

    is_reachable = False
    sockets[-1].close()

    expect(badge.filter(has_text="Reconnecting")).to_be_visible()
    expect_to_fit(page)
