"""The line of notices about the whole shop, on the operator's page."""

from playwright.sync_api import Locator, Page


def open_shop_notices(page: Page) -> Locator:
    """Wait for the line, open it, and return its list of notices."""
    line = page.locator("#shop-notices")
    line.locator("summary").click()
    return line.get_by_role("list")
