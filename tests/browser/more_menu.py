"""Helpers for the More menu of the operator's pages."""

import re
from typing import Final

from playwright.sync_api import Locator, Page

BUTTON: Final = ":is(a, button).button:visible"
NOT_COUNTED: Final = ":is(.more-menu, tr, li, .notice, .chart) *, form :not(.dock *)"
"""The menu, and the controls that belong to one row, notice, chart or field."""


def in_more_menu(scope: Page | Locator, label: str | re.Pattern[str]) -> Locator:
    """Open the More menu that offers an action, and return that action."""
    action = scope.locator(".more-list > :not([hidden])").filter(has_text=label)
    button = action.locator("xpath=../preceding-sibling::button")
    if button.get_attribute("aria-expanded") == "false":
        button.click()
    return action


def find_excess_buttons(page: Page) -> list[str]:
    """Return the buttons of a view that has several main ones, or over two others."""
    scope = page.get_by_role("main")
    main = scope.locator(f"{BUTTON}.primary").all_inner_texts()
    others = scope.locator(f"{BUTTON}:not(.primary, {NOT_COUNTED})").all_inner_texts()
    return main + others if len(main) > 1 or len(others) > 2 else []
