"""The owner corrects the encoding of a file in its preview."""

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.operator_page import choose_files, open_page
from tests.browser.settings_page import click, section

CODE = "ЯБЛОКО-ЮГ"
CODES = f"Code,Discount\n{CODE},10%\n"


def test_codes_are_created_in_the_chosen_encoding(browsers, shop, request):
    browsers.allow_error("400")
    page = open_page(browsers, shop, "discounts")
    page.get_by_role("link", name="Upload codes").click()
    expect(page.get_by_text("A list needs")).to_be_visible()
    preview, menu = section(page, "Preview"), page.get_by_label("Encoding")
    choose_files(page, {"codes.csv": CODES.encode("cp866")})
    # It has a byte that Windows-1252 lacks.
    expect(page.get_by_text("is not valid in that encoding")).to_be_visible()
    expect(preview).to_be_hidden()
    menu.select_option("Windows-1251")
    expect(preview).to_contain_text("read as Windows-1251")
    expect(menu).to_be_focused()

    choose_files(page, {"unicode.csv": CODES.encode()})
    expect(preview).to_contain_text("unicode.csv")
    expect(preview).to_contain_text(CODE)
    expect(menu).to_be_hidden()

    choose_files(page, {"mac.csv": CODES.encode("mac-cyrillic")})
    menu.select_option("MAC-CYRILLIC")
    expect(preview).to_contain_text(f"which gives “{CODE}”")
    check_accessibility(page)
    request.addfinalizer(lambda: shop.operator.call("remove_discount", {"code": CODE}))
    click(page, "Create 1 code")

    expect(preview).to_contain_text("1 code created")
    expect(preview.get_by_role("table")).to_contain_text(CODE)
    expect(preview).to_contain_text("read as MAC-CYRILLIC")
    expect(menu).to_be_hidden()
