"""An owner reaches the manual from her pages, and reads it on any screen."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import violations
from tests.browser.operator_page import open_page


def test_help_follows_the_view(browsers, shop):
    page = open_page(browsers, shop, "orders")
    link = page.get_by_role("link", name="Help")
    for view, target in {
        "replicas": "operator/monitoring",
        "add-item": "owner/products",
        "settings?show=tax": "owner/shipping-and-tax#tax",
    }.items():
        page.goto(f"/operator#{view}")
        expect(link).to_have_attribute("href", f"/operator/manual/{target}")
    with page.context.expect_page() as opened:
        link.click()
    expect(opened.value.locator("#tax")).to_be_in_viewport()


@pytest.mark.parametrize(("width", "theme"), [(360, "dark"), (1280, "light")])
def test_search_and_read_without_a_login(browsers, width, theme):
    page = browsers.page(width=width, theme=theme)
    page.goto("/operator/manual/owner/")
    page.get_by_role("searchbox").fill("refund part of an order")
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("Search")
    assert violations(page) == []
    page.locator(".manual-hit a").first.click()
    page.wait_for_url(re.compile("owner/refunds#"))
    assert page.locator("main img").first.evaluate("picture => picture.naturalWidth")
    for name in ("owner/refunds", "integrator/", "reference/configuration"):
        page.goto(f"/operator/manual/{name}")
        assert page.evaluate("document.documentElement.scrollWidth") <= width
        assert violations(page) == []
