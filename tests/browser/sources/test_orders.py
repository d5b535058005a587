"""An order's source, on its page and in the overview."""

from typing import Any, Final
from urllib.parse import urlencode

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import fetch_order, open_order
from tests.browser.sources.figures import cells

NAME: Final = "<b>news</b>"
CAMPAIGN: Final = "<img src=x onerror=alert(1)>"


def place_order(shop: ShopHelper, name: str) -> dict[str, Any]:
    tags = {"utm_source": name, "utm_medium": "email", "utm_campaign": CAMPAIGN}
    contact = {"name": "Robin", "address": "1 Mill Lane", "email": "robin@example.com"}
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
        arrival = {"query": urlencode(tags)}
        return customer.call("checkout", {"contact": contact, "arrival": arrival})


def test_order_shows_its_source_as_text(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_order(browsers, shop, place_order(shop, NAME))
    expect(page.get_by_role("region", name="Customer")).to_contain_text(
        f"Came from{NAME}{CAMPAIGN} · Email"
    )


@pytest.mark.engines("replicas", "postgresql")
def test_overview_counts_the_order(browsers: Browsers, shop: ShopHelper) -> None:
    name = shop.unique_name(NAME)
    place_order(shop, name)
    page = open_page(browsers, shop, "sales")
    expect(cells(page, name).nth(1)).to_have_text("1")


def test_staff_remove_a_source(browsers: Browsers, shop: ShopHelper) -> None:
    order = place_order(shop, NAME)
    page = open_order(browsers, shop, order)
    page.get_by_role("button", name="Remove source …").click()
    question = dialog(page, f"Remove the source of order {order['number']}?")
    question.get_by_role("button", name="Remove source").click()
    expect(page.get_by_text("Came from")).to_be_hidden()
    expect(page.get_by_role("region", name="History")).to_contain_text("Source removed")
    assert not fetch_order(shop, order).get("source")
