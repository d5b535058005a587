"""The shop's themes, and its use without scripts.

``test_shop_translation.py`` checks the accessibility of every scene.
"""

from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.scenes import ITEM


def test_chosen_theme_survives_a_reload(browsers: Browsers) -> None:
    """A chosen theme overrides the system's, and applies before any module loads."""
    page = browsers.page("dark")
    background = "getComputedStyle(document.documentElement).backgroundColor"
    page.goto("/")
    dark = page.evaluate(background)

    page.get_by_role("button", name="Light theme").click()
    light = page.evaluate(background)
    assert light != dark
    page.route("**/js/shop/bundle.js", lambda route: route.abort())
    browsers.allow_error("net::ERR_FAILED")
    page.reload()

    assert page.evaluate(background) == light, "no module has run yet"


def test_products_can_be_browsed_without_javascript(
    browsers: Browsers, sample_shop: ShopHelper
) -> None:
    """Search and options work, and no button is shown that would need a script."""
    page = browsers.page(scripts=False)
    page.goto("/")
    page.get_by_role("searchbox").fill("shirt")
    page.keyboard.press("Enter")
    expect(page.locator(ITEM)).to_have_count(1)
    page.get_by_role("link", name="Linen shirt", exact=True).click()
    page.get_by_role("link", name="XL").click()

    expect(page.locator("#item-price")).to_have_text("95.00")
    expect(page.get_by_role("button")).to_have_count(0)
