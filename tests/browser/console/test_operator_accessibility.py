"""Accessibility of the operator's page, at every width and in both themes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

import pytest
from playwright.sync_api import Page, expect

from tests.browser.browsers import Browsers, ShopHelper, Theme, violations
from tests.browser.operator_page import (
    CLUSTER_VIEWS,
    SHOP_VIEWS,
    dialog,
    open_menu,
    open_page,
    wait_until_loaded,
)

SMALL_TARGETS = """() => [...document.querySelectorAll(
        "#main :is(a, button, input, select, [role=button]), header :is(a, button)")]
    .filter((each) => each.checkVisibility() && !each.closest(".skip"))
    .map((each) => [each.outerHTML.slice(0, 90),
        (each.closest("label") ?? each).getBoundingClientRect()])
    .filter(([, box]) => box.width > 1 && (box.width < 24 || box.height < 24))
    .map(([html, box]) => `${html} ${box.width} x ${box.height}`)"""
"""A script that lists click targets below 24 by 24 pixels. A label counts as one."""

CLEAR_MARKS: Final = """() => document.querySelectorAll("[data-walked]")
    .forEach((each) => delete each.dataset.walked)"""
MARK_FOCUSED: Final = """() => {
  const here = document.activeElement;
  // A date field has four tab stops: its three parts, and the calendar's button.
  const stops = here.type === "date" ? 4 : 1;
  if (here === document.body || here.dataset.walked >= stops) return false;
  here.dataset.walked = Number(here.dataset.walked ?? 0) + 1;
  return true;
}"""
"""A script that marks the focused element, and returns whether it was unmarked."""

UNVISITED: Final = """() => [...document.querySelectorAll(
        "#main :is(a[href], button, input, select, textarea, [tabindex='0'])")]
    .filter((each) => each.checkVisibility() && !each.disabled && each.tabIndex >= 0)
    .filter((each) => each.type !== "radio" || each.checked)
    .filter((each) => !("walked" in each.dataset))
    .map((each) => each.outerHTML.slice(0, 120))"""
"""A script that lists the controls that the focus has not visited."""

WIDTHS: Final = (320, 390, 768, 1920)
THEMES: Final[tuple[Theme, ...]] = ("light", "dark")

PAGES: Final[Mapping[str, tuple[str, ...]]] = {
    "shop": (
        *SHOP_VIEWS,
        "items/A",
        "add-item",
        "import",
        "people/robin",
    ),
    "cluster": (*CLUSTER_VIEWS, "replicas/s1r1"),
}


@pytest.mark.parametrize("place", PAGES)
def test_every_view_is_accessible(
    browsers: Browsers, shop: ShopHelper, place: str
) -> None:
    """Every view passes the accessibility checks, and Tab reaches all its controls."""
    browsers.allow_error("404")
    page = open_page(browsers, shop)
    for view in PAGES[place]:
        page.goto(f"/operator#{view}")
        wait_until_loaded(page)
        if view == "charts":  # The stock is only fetched once this view is open.
            expect(page.get_by_role("slider", name="Stock:")).to_be_visible()
        page.evaluate(CLEAR_MARKS)
        page.locator(".skip").focus()
        while page.evaluate(MARK_FOCUSED):
            page.keyboard.press("Tab")
        assert page.evaluate(UNVISITED) == [], view
        check_accessibility(page, view)


def check_accessibility(page: Page, name: str = "") -> None:
    """Check for overflow, small targets and axe violations at all widths and themes."""
    for width in WIDTHS:
        page.set_viewport_size({"width": width, "height": 860})
        assert overflow_pixels(page) <= 0, (name, width)
        assert page.evaluate(SMALL_TARGETS) == [], (name, width)
    for theme in THEMES:
        page.emulate_media(color_scheme=theme)
        assert violations(page) == [], (name, theme)


def test_command_menu_and_dialog_are_accessible(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """A replica's menu and the kill dialog have no axe violations."""
    page = open_page(browsers, shop)
    opened = open_menu(page, "s1r1")
    assert violations(page) == []
    opened.get_by_role("button", name="Kill").click()
    expect(dialog(page, "Kill s1r1?")).to_be_visible()
    assert violations(page) == []


def overflow_pixels(page: Page) -> int:
    """Return the number of pixels by which the page is wider than the window."""
    pixels: int = page.evaluate("document.documentElement.scrollWidth - innerWidth")
    return pixels
