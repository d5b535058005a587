"""Loading tax rates by postcode, and reporting the tax by place."""

import re

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import violations
from tests.browser.console.selections import confirm
from tests.browser.operator_page import (
    choose_files,
    dialog,
    open_page,
    open_view,
)
from tests.browser.order_pages import click_action, download
from tests.browser.settings_page import click, field, fill, save, section
from tests.browser.shops import BROOKLYN, fill_address, open_guest_checkout, shown_order

OHIO = b"""\
State,ZipCode,TaxRegionName,StateRate,EstimatedCombinedRate
OH,43215,FRANKLIN COUNTY,0.057500,0.075000
OH,44114,CUYAHOGA COUNTY,0.057500,0.080000
"""
CLEVELAND = {**BROOKLYN, "city": "Cleveland", "region": "OH", "postcode": "44114"}


def test_rates_of_one_state(browsers, shop):
    """Follows the owner's guide."""
    browsers.allow_error("status of 400")
    page = open_page(browsers, shop, "settings?show=tax")
    click(page, "Add tax rate")
    rate = section(page, "Tax").get_by_role("group").last
    field(rate, "Country").select_option("US")
    field(rate, "State or region").select_option("Ohio")
    fill(rate, {"Standard rate": "5.75"})
    save(page)
    page.get_by_role("link", name="Rates by postcode").click()
    expect(page.get_by_text("The shop has no rates")).to_be_visible()
    choose_files(page, {"ohio.csv": OHIO.replace(b"000\n", b"x\n")})
    expect(page.get_by_role("list", name="Errors")).to_contain_text("Row 3")
    expect(page.get_by_text("Row 2:")).to_have_count(1)
    assert violations(page) == []

    choose_files(page, {"ohio.csv": OHIO + b"TX,73301,AUSTIN,0.062500,0.082500\n"})
    preview = section(page, "Preview")
    expect(preview.locator(".notice")).to_contain_text([re.compile("TX|Texas")])
    expect(preview.get_by_role("row", name="43215")).to_contain_text("7.5 %")
    check_accessibility(page)
    assert shop.operator.call("get_tax_table")["rows"] == 0
    click(page, "Load 3 rates")
    expect(page.get_by_text("The shop has 3 rates")).to_be_visible()

    customer = open_guest_checkout(browsers.page(), {"A": 3})
    fill_address(customer, CLEVELAND)
    customer.get_by_label("Phone").fill("216 555 0100")
    expect(customer.locator("#totals")).to_contain_text("$10.80")
    customer.locator("#confirm").click()
    order = shown_order(customer, shop)

    click(page, "Remove all …")
    confirm(dialog(page, "Remove 3 rates?"), "Remove all")
    assert shop.operator.call("get_tax_table")["rows"] == 0

    page.goto(f"/operator#orders/{order['id']}")
    click_action(page, "Mark as shipped")
    confirm(dialog(page, "Ship order"), "Mark as shipped")
    expect(section(page, "Documents")).to_contain_text("INV-1")
    open_view(page, "Books")
    field(page, "Period").select_option(index=1)  # This month.
    report = page.get_by_role("table", name="Tax report")
    expect(report.get_by_role("rowheader").first).to_have_text("United States, OH")
    field(page, "Split by place").check()
    expect(report).to_contain_text("OH, CUYAHOGA COUNTY")
    file = download(page.get_by_role("button", name="Tax report (CSV)"))
    assert b"CUYAHOGA COUNTY" in file.read_bytes()


def test_owner_hears_of_stored_postcodes_that_cannot_match(browsers, shop):
    rates = [{"country": "GB", "rate": "5", "postcodes": ["BT1", "BT2*"]}]
    shop.operator.call("stage_tax_rates", {"batch": "old", "rates": rates})
    shop.operator.call("switch_tax_table", {"batch": "old", "rows": 2})
    page = open_page(browsers, shop, "sales")
    warning = page.get_by_text("these postcodes: GB BT1.").locator("visible=true")
    page.get_by_role("link", name="rates of 1 postcode are never charged").click()
    expect(page.get_by_text("The shop has 2 rates")).to_be_visible()
    expect(warning).to_be_visible()
    check_accessibility(page)

    choose_files(page, {"rates.csv": b"Country,State,Postcode,Rate\nGB,,BT1,5\n"})
    click(page, "Load 210 rates")
    expect(page.get_by_text("The shop has 210 rates")).to_be_visible()
    expect(warning).to_have_count(0)


def test_form_says_that_two_taxes_are_not_supported(browsers, shop):
    page = open_page(browsers, shop, "settings?show=tax")
    click(page, "Add tax rate")
    country = field(section(page, "Tax").get_by_role("group").last, "Country")
    warning = page.get_by_text("Provinces with two taxes are not supported")
    country.select_option("CA")
    expect(warning).to_be_visible()
    country.select_option("US")
    expect(warning).to_be_hidden()


def test_rates_of_a_colleague_are_not_lost_unseen(browsers, shop):
    def load(*postcodes):
        batch = {"batch": postcodes[-1]}
        rates = [{"country": "US", "rate": "5", "postcodes": postcodes}]
        shop.operator.call("stage_tax_rates", batch | {"rates": rates})
        shop.operator.call("switch_tax_table", batch | {"rows": len(postcodes)})

    page = open_page(browsers, shop, "tax-table")
    load("10001")
    choose_files(page, {"ohio.csv": OHIO})
    expect(section(page, "Preview")).to_contain_text("replace the 1 rate")

    load("10001", "10002", "10003")
    click(page, "Load 2 rates")
    expect(page.get_by_text("meanwhile: it now has 3 rates")).to_be_visible()
    click(page, "Load 2 rates")
    expect(page.get_by_text("The shop has 2 rates")).to_be_visible()

    click(page, "Remove all …")
    load("10004")
    question = dialog(page, "Remove 2 rates?")
    click(question, "Remove all")
    expect(question).to_contain_text("meanwhile: it now has 1 rate")
    assert shop.operator.call("get_tax_table")["rows"] == 1
