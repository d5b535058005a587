"""Accessibility and themes of the shop."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, Theme, violations
from tests.browser.keyboard import keyboard_problems
from tests.browser.scenes import ITEM, MAIN, STATES

LAYOUTS: tuple[tuple[Theme, int], ...] = (("light", 320), ("dark", 1280))


@pytest.mark.parametrize("name", [*MAIN, *STATES])
def test_scene_is_accessible(
    browsers: Browsers, sample_shop: ShopHelper, name: str
) -> None:
    """Each scene fits the screen, has no axe violations and works by keyboard.

    To save time, axe and the keyboard check run in both layouts only for the main
    views, and in one layout for each of the others.
    """
    browsers.allow_error("status of [45]")
    browsers.allow_error("WebSocket connection to")
    page = browsers.page()
    (MAIN | STATES)[name](page, sample_shop)

    for n, (theme, width) in enumerate(LAYOUTS):
        page.set_viewport_size({"width": width, "height": 800})
        page.emulate_media(color_scheme=theme)
        fits = "document.documentElement.scrollWidth <= innerWidth"
        assert page.evaluate(fits), f"{name} does not fit {width}"
        if name in MAIN or list(STATES).index(name) % len(LAYOUTS) == n:
            assert violations(page) == [], (name, theme, width)
            assert keyboard_problems(page) == [], (name, width)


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
