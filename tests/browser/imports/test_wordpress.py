"""The owner keeps the addresses of a WooCommerce shop and of its blog."""

from playwright.sync_api import expect

from tests.browser.operator_page import open_page
from tests.importer.wordpress import EXPORT, PRODUCTS


def upload(page, text):
    file = {"name": "old.csv", "mimeType": "text/csv", "buffer": text.encode("cp1252")}
    page.locator("input[type=file]").set_input_files(file)


def test_owner_moves_from_wordpress(browsers, shop, request):
    request.addfinalizer(lambda: shop.operator.call("clear_redirects"))
    page = open_page(browsers, shop, "import")
    for text, next_step in ((PRODUCTS, "has no slugs"), (EXPORT, "only makes your")):
        upload(page, text)
        page.get_by_role("button", name="Import 6 items").click()
        expect(page.get_by_role("region", name="Imported")).to_be_visible()
        expect(page.get_by_text(next_step)).to_be_visible()
    page.get_by_role("link", name="View redirects").click()
    page.get_by_label("Allow the file to redirect to other sites").check()
    upload(page, "/social,https://other.example/shop")
    expect(page.get_by_role("link", name="https://other.example/shop")).to_be_visible()
