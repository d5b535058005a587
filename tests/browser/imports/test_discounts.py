"""The owner previews and uploads discount codes."""

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.operator_page import open_page

FILE = b"""\
Name,Value,Value Type,Type,Discount Class,Minimum Purchase Requirements,\
Customer Selection,Times Used In Total,Applies Once Per Customer,\
Usage Limit Per Code,Status,Start,End
hello,-10.0,percentage,Amount Off,order,,all,8,1,50,Active,2020-01-01 09:00:00 +0100,
big,-5.0,fixed_amount,Amount Off,order,40.0,all,0,,,Active,2020-01-01 09:00:00 +0100,
<b>hats,-5.0,percentage,Amount Off,product,,all,0,,,Active,2020-01-01 09:00:00 +0100,
"""


def test_owner_uploads_codes(browsers, shop):
    page = open_page(browsers, shop, "discounts")
    page.get_by_role("link", name="Upload codes").click()
    file = {"name": "codes.csv", "mimeType": "text/csv", "buffer": FILE}
    page.locator("input[type=file]").set_input_files(file)
    expect(page.get_by_role("table", name="New codes")).to_contain_text("42")
    expect(page.get_by_text("start afresh")).to_be_visible()
    expect(page.locator("details", has_text="products")).to_contain_text("<b>hats")
    check_accessibility(page)

    page.get_by_label("All minimums are amounts").check()
    page.get_by_role("button", name="Create 2 codes").click()

    expect(page.get_by_text("2 codes created.")).to_be_visible()
    for code in "HELLO", "BIG":
        shop.operator.call("remove_discount", {"code": code})
