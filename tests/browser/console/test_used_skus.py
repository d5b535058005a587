"""The product form keeps new goods from taking over a removed product's SKU."""

from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.operator_page import dialog, open_page

QUESTION = "Reuse the SKU of a removed product?"


def test_a_removed_sku_is_not_suggested_and_needs_consent(
    browsers: Browsers, shop: ShopHelper
) -> None:
    removed = shop.put_item("blue-mug", "Blue mug")
    shop.operator.call("remove_item", {"item": removed})
    page = open_page(browsers, shop, "add-item")
    sku, add = page.get_by_label("SKU"), page.get_by_role("button", name="Add product")

    page.get_by_label("Title", exact=True).fill("Blue mug")
    expect(sku).to_have_value("blue-mug-2")

    sku.fill(removed)
    page.get_by_label("Price", exact=True).fill("9")
    page.get_by_label("In stock").fill("1")
    add.click()
    expect(dialog(page, QUESTION)).to_contain_text(removed)
    assert violations(page) == []
    dialog(page, QUESTION).get_by_role("button", name="Choose another").click()
    assert shop.operator.call("get_items", {"ids": [removed]})["items"] == []

    add.click()
    dialog(page, QUESTION).get_by_role("button", name="Reuse the SKU").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Blue mug")
    assert shop.price(removed) == 900
