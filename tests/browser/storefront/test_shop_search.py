"""Forgiving search, as the customer types."""

from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, violations


def test_a_correction_is_shown_and_announced(
    browsers: Browsers, shop: ShopHelper
) -> None:
    shop.put_item(shop.unique_name("POT"), "Théière")
    page = browsers.page()
    page.goto("/")
    notice = "Showing results for “Théière” instead of “theeire”."

    page.get_by_role("searchbox").fill("theeire")
    expect(page.locator("#searched-for")).to_have_text(notice)
    expect(page.locator("[aria-live]", has_text=notice)).to_have_count(1)
    page.get_by_label("Sort by").select_option("price")
    page.wait_for_url("**sort=price*")

    expect(page.locator("#searched-for")).to_have_text(notice)
    expect(page.locator(".item")).to_have_count(1)
    assert violations(page) == []
