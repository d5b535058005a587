"""Finds and presses things on the operator's pages of orders."""

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from playwright.sync_api import Locator, Page, expect

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import open_page


def fetch_order(shop: ShopHelper, order: Mapping[str, Any]) -> dict[str, Any]:
    """Fetch the current state of an order."""
    return shop.operator.call("get_order", {"order": order["id"]})


def order_row(page: Page, order: Mapping[str, Any]) -> Locator:
    """Locate an order's row in the list."""
    return page.locator(f'tr[data-order="{order["id"]}"]')


def open_order(browsers: Browsers, shop: ShopHelper, order: Mapping[str, Any]) -> Page:
    page = open_page(browsers, shop, f"orders/{order['id']}")
    expect(page.get_by_role("heading", level=1)).to_have_text(
        f"Order {order['number']}"
    )
    return page


def order_action(page: Page, label: str) -> Locator:
    """Locate an action of an order's page, even if it is in the closed More menu."""
    return page.locator(".order-actions [data-step]").filter(has_text=label)


def click_action(page: Page, label: str) -> None:
    """Click an action of an order's page, after opening the More menu if necessary."""
    action = order_action(page, label)
    expect(action).to_be_attached()
    if not action.is_visible():
        in_more_menu(page, label)
    action.click()


def printed_page_count(page: Page) -> int:
    """Return the number of A4 sheets that printing the page would use."""
    return len(re.findall(rb"/Type\s*/Page\b", page.pdf(format="A4")))


def private_link(order: Any, below: str = "") -> str:
    return f"/#/orders/{order['id']}{below}?key={order['access_key']}"


def download(control: Locator) -> Path:
    with control.page.expect_download() as started:
        control.click()
    return started.value.path()
