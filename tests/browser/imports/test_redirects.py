"""The owner uploads, searches, downloads and removes redirects."""

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.operator_page import dialog, open_page

FILE = """\
Alte Adresse;Neue Adresse
/über-uns;/search?q=us
/<b>bold</b>;/products/gone
/social;https://other.example/shop
"""


def upload(page, text):
    file = {"name": "old.csv", "mimeType": "text/csv", "buffer": text.encode("cp1252")}
    page.locator("input[type=file]").set_input_files(file)


def test_owner_manages_redirects(browsers, shop):
    browsers.allow_error("400")
    page = open_page(browsers, shop, "settings")
    page.get_by_role("link", name="Redirects").click()
    expect(page.get_by_text("No redirects yet.")).to_be_visible()
    upload(page, "name,price\nHat,12\n")
    expect(page.get_by_text("because it has no redirects")).to_be_visible()

    upload(page, FILE)
    expect(page.get_by_text("Nothing has changed yet.")).to_be_visible()
    page.get_by_label("Encoding").select_option("Windows-1251")
    expect(page.get_by_text("which gives “/ьber-uns”")).to_be_visible()
    expect(page.get_by_text("No redirects yet.")).to_be_visible()
    page.get_by_label("Encoding").select_option("Windows-1252")
    expect(page.get_by_text("which gives “/über-uns”")).to_be_visible()
    page.get_by_role("button", name="Save the redirects").click()

    expect(page.get_by_text("old.csv: 2 redirects added, 1 left out.")).to_be_visible()
    expect(page.get_by_role("table", name="Left out")).to_contain_text("another site")
    dead = page.get_by_role("table", name="Leading nowhere")
    expect(dead).to_contain_text("No product is visible at /products/gone")
    rows = page.get_by_role("table", name="Redirects").get_by_role("rowheader")
    expect(rows).to_have_text(["/über-uns", "/<b>bold</b>"])
    check_accessibility(page)
    visitor = page.context.new_page()
    visitor.goto(page.url.partition("operator")[0] + "Über-uns/")
    assert visitor.url.endswith("/search?q=us")
    visitor.close()
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    assert '"/%C3%BCber-uns","/search?q=us"' in download.value.path().read_text("utf-8")

    upload(page, "".join(f"/old/{number:03},/\n" for number in range(600)))
    expect(page.get_by_text("200 of 602 redirects")).to_be_visible()
    page.get_by_role("button", name="Show more").click()
    expect(rows).to_have_count(400)
    page.get_by_placeholder("Search addresses").fill("über")
    expect(rows).to_have_count(1)
    page.get_by_role("button", name="Remove /über-uns").click()
    dialog(page, "Remove this redirect?").get_by_role("button", name="Remove").click()
    expect(page.get_by_text("No redirects match")).to_be_visible()
    page.get_by_role("button", name="Remove all …").click()
    asked = dialog(page, "Remove 601 redirects?")
    asked.get_by_role("button", name="Remove all").click()
    expect(page.get_by_text("No redirects yet.")).to_be_visible()
    expect(page.get_by_role("button", name="Choose a file")).to_be_focused()
