"""Accessibility of the operator's page, at every width and in both themes."""

from collections.abc import Mapping
from typing import Final

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import (
    check_accessibility,
)
from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.keyboard import focus
from tests.browser.operator_page import (
    CLUSTER_VIEWS,
    SHOP_VIEWS,
    dialog,
    open_menu,
    open_page,
    wait_until_loaded,
)

CLEAR_MARKS: Final = """() => document.querySelectorAll("[data-walked]")
    .forEach((each) => delete each.dataset.walked)"""
MARK_FOCUSED: Final = """() => {
  const here = document.activeElement;
  // Each part of a date or a time is a tab stop, and so is the calendar's button.
  const stops = { date: 4, "datetime-local": 7 }[here.type] ?? 1;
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
        focus(page.locator(".skip"))
        while page.evaluate(MARK_FOCUSED):
            page.keyboard.press("Tab")
        assert page.evaluate(UNVISITED) == [], view
        check_accessibility(page, view)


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
