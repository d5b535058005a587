"""The storefront as the owner sees it while logged in as the operator."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.operator_page import log_in_operator

REASON = "You are logged in as the operator, who has no cart."


@pytest.mark.parametrize("path", ["/search?q=lamp", "/items/LAMP"])
def test_page_says_why_the_operator_cannot_add_to_the_cart(
    browsers: Browsers, shop: ShopHelper, path: str
) -> None:
    shop.put_item("LAMP", "Desk lamp")
    page = browsers.page()
    log_in_operator(page, shop)
    page.goto(path)
    form = page.locator("#content form:has(.item-error)").first
    add = form.locator("[type=submit]")

    expect(add).to_be_disabled()
    expect(page.locator("#banner")).to_contain_text(REASON)
    add.click(force=True)
    expect(form).to_contain_text(REASON)
    assert violations(page) == []
    expect(page.locator("#cart")).to_contain_text("use a private window")

    assert page.context.request.delete("/api/v1/session").ok
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    expect(add).to_be_enabled()
    expect(page.locator("#main")).not_to_contain_text(REASON)
    expect(page.locator("#banner")).not_to_contain_text(REASON)
