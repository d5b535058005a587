"""Helpers for the More menu of the operator's pages."""

from __future__ import annotations

import re

from playwright.sync_api import Locator, Page


def in_more_menu(scope: Page | Locator, label: str | re.Pattern[str]) -> Locator:
    """Open the More menu that offers an action, and return that action."""
    action = scope.locator(".more-list > :not([hidden])").filter(has_text=label)
    button = action.locator("xpath=../preceding-sibling::button")
    if button.get_attribute("aria-expanded") == "false":
        button.click()
    return action
