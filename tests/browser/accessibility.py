"""Checks a page for overflow, small targets and the violations that axe finds."""

from typing import Final

from playwright.sync_api import Page

from tests.browser.browsers import Theme, expect_to_fit, violations

SMALL_TARGETS = """() => [...document.querySelectorAll(
        "#main :is(a, button, input, select, [role=button]), header :is(a, button)")]
    .filter((each) => each.checkVisibility() && !each.closest(".skip"))
    .map((each) => [each.outerHTML.slice(0, 90),
        (each.closest(each.matches(".item-name a") ? ".item" : "label") ?? each)
            .getBoundingClientRect()])
    .filter(([, box]) => box.width > 1 && (box.width < 24 || box.height < 24))
    .map(([html, box]) => `${html} ${box.width} x ${box.height}`)"""
"""A script that lists click targets below 24 by 24 pixels.

A label counts as one, and so does a product's card, which its title's link covers.
"""

WIDTHS: Final = (320, 390, 768, 1920)
THEMES: Final[tuple[Theme, ...]] = ("light", "dark")


def check_accessibility(page: Page, name: str = "") -> None:
    """Check for overflow, small targets and axe violations at all widths and themes."""
    for width in WIDTHS:
        page.set_viewport_size({"width": width, "height": 860})
        expect_to_fit(page)
        small = page.evaluate(SMALL_TARGETS)
        assert small == [], (name, width, small)
    for theme in THEMES:
        page.emulate_media(color_scheme=theme)
        assert violations(page) == [], (name, theme)
