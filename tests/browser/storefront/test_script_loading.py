"""Pages whose script fails to load or to start."""

from collections.abc import Callable

import pytest
from playwright.sync_api import Route, expect

from tests.browser.browsers import Browsers, violations

pytestmark = pytest.mark.usefixtures("shop")

BUNDLE = "**/js/shop/bundle.js"
NOTICE = "This page could not be loaded"


def script(source: str) -> Callable[[Route], None]:
    return lambda route: route.fulfill(body=source, content_type="text/javascript")


FAILURES: dict[str, Callable[[Route], None]] = {
    "ERR_FAILED": Route.abort,
    "404": lambda route: route.fulfill(status=404),
    "Unexpected": script("{"),
    "missing": script("await 0; missing();"),
}
"""Ways to fail, by a word of the error that Chromium logs."""


@pytest.mark.parametrize("error", FAILURES)
def test_failed_script_offers_a_reload(browsers: Browsers, error: str) -> None:
    page = browsers.page()
    browsers.allow_error(error)
    held: list[Route] = []
    page.route(BUNDLE, lambda route: held.append(route))
    page.goto("/items/A", wait_until="commit")
    add = page.get_by_role("button", name="Add to cart")
    add.click()
    expect(add).to_have_attribute("aria-busy", "true")

    FAILURES[error](held[0])

    expect(page.get_by_role("alert")).to_contain_text(NOTICE)
    add.click()
    expect(add).not_to_have_attribute("aria-busy", "true")
    expect(page.get_by_role("button", name="Reload")).to_be_focused()
    page.unroute(BUNDLE)
    with page.expect_event("load"):
        page.keyboard.press("Enter")
    expect(page.locator("#connection")).to_have_text("Live")
    expect(page.get_by_text(NOTICE)).to_have_count(0)


def test_products_replace_a_view_that_cannot_be_drawn(browsers: Browsers) -> None:
    page = browsers.page()
    browsers.allow_error("missing")

    def break_cart(route: Route) -> None:
        script(route.fetch().text().replace("cart:cartView", "cart:()=>missing()"))(
            route
        )

    page.route(BUNDLE, break_cart)
    page.goto("/#/cart")

    expect(page.get_by_text(NOTICE)).to_be_visible()
    expect(page.get_by_role("link", name="Item A")).to_be_visible()
    assert violations(page) == []


def test_other_errors_show_no_notice(browsers: Browsers) -> None:
    """Another script fails before the start, and the shop's own script after it."""
    page = browsers.page()
    browsers.allow_error("missing")
    held: list[Route] = []
    page.route(BUNDLE, lambda route: held.append(route))
    page.goto("/items/A", wait_until="commit")
    expect(page.locator("#footer")).to_be_visible()

    page.evaluate("reportError(new Error('missing'))")
    expect(page.get_by_text(NOTICE)).to_have_count(0)

    script(held[0].fetch().text() + "onkeydown = () => missing();")(held[0])
    expect(page.locator("#connection")).to_have_text("Live")
    with page.expect_event("pageerror"):
        page.keyboard.press("x")
    expect(page.get_by_text(NOTICE)).to_have_count(0)
