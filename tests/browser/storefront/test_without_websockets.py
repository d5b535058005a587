"""The storefront for crawlers and shoppers that cannot open a WebSocket."""

import re

import pytest
from playwright.sync_api import Page, expect

from tests.browser.browsers import Browsers, ShopHelper, log_in

FAILURES = {
    "refused": """WebSocket = class extends WebSocket {
      constructor(url) { super(`${url}-refused`); }
    };""",
    "forbidden": """WebSocket = class extends WebSocket {
      constructor() { throw new DOMException("denied", "SecurityError"); }
    };""",
    "missing": "delete window.WebSocket;",
}
"""Scripts that imitate the ways in which a browser may lack WebSockets."""


def page_without_websockets(browsers: Browsers, failure: str) -> Page:
    browsers.allow_error("WebSocket connection to")
    page = browsers.page()
    page.add_init_script(FAILURES[failure])
    return page


@pytest.mark.parametrize("failure", FAILURES)
def test_crawler_reads_no_warning(
    browsers: Browsers, shop: ShopHelper, failure: str
) -> None:
    shop.put_item("LAMP", "Desk lamp")
    page = page_without_websockets(browsers, failure)
    browsers.allow_error("ERR_FAILED")
    page.route("**/api/**", lambda route: route.abort())  # robots.txt excludes it.

    for path, text in [("/", "Desk lamp"), ("/items/LAMP", "Add to cart")]:
        page.goto(path)
        badge = page.locator("#connection")
        expect(badge).to_have_attribute("data-state", "reconnecting")
        page.evaluate("new Promise(requestAnimationFrame)")  # The banner is drawn.

        shown = page.locator("body").inner_text()
        assert text in shown
        assert not re.search("connect|offline|out of date", shown, re.IGNORECASE)


@pytest.mark.parametrize("failure", ["refused", "missing"])
def test_shopper_can_buy(browsers: Browsers, shop: ShopHelper, failure: str) -> None:
    shop.put_item("LAMP", "Desk lamp", stock=5)
    page = page_without_websockets(browsers, failure)
    log_in(page, shop.create_account())
    page.goto("/items/LAMP")

    page.get_by_role("button", name="Add to cart").click()
    expect(page.locator("#cart-link .count")).to_have_text("1")
    page.goto("/#/checkout")
    page.locator("#confirm").click()

    expect(page.locator(".receipt")).to_be_visible()
    expect(page.locator("#cart-link")).to_have_accessible_name("Cart, empty")
    assert shop.stock("LAMP") == 4
