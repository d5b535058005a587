"""The owner previews and uploads the reviews of her previous shop."""

from __future__ import annotations

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.console.test_product_reviews import browsers, shop
from tests.browser.operator_page import open_page
from tests.importer.uploads.review_cases import CASES, read_case

__all__ = ["browsers", "shop"]


def test_owner_uploads_reviews(browsers, shop):
    apron = shop.put_item(shop.unique_name("P"), "Linen apron")
    shop.operator.call("change_item", {"item": apron, "handle": "linen-apron"})
    browsers.allow_error("400")
    page = open_page(browsers, shop, "product-reviews")
    page.get_by_role("button", name="Upload reviews").click()

    def choose(content):
        file = {"name": "reviews.csv", "mimeType": "text/csv", "buffer": content}
        page.locator("input[type=file]").set_input_files(file)

    choose(b"product_handle,body,date\nlinen-apron,Good,2025-03-04\n")
    expect(page.get_by_text("lacks these columns: rating")).to_be_visible()

    export = read_case(CASES[0]).replace(b"old-teapot", b"<b>teapot")
    choose(export)
    expect(page.get_by_role("table", name="The first new")).to_contain_text("Ida B.")
    expect(page.locator("details", has_text="handle")).to_contain_text("<b>teapot")
    check_accessibility(page)

    page.get_by_role("button", name="Publish 2 reviews").click()
    expect(page.get_by_text("2 reviews published.")).to_be_visible()
    expect(page.locator(".review-list")).to_contain_text("Thanks, Ida!")

    choose(export)
    expect(page.get_by_text("left unchanged: 2 reviews")).to_be_visible()
    expect(page.get_by_role("button", name="Publish 2 reviews")).to_have_count(0)
