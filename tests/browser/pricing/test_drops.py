"""Scheduling a drop in the product form, and for the selected items."""

from datetime import UTC, datetime

from playwright.sync_api import expect

from tests.browser.browsers import expect_to_fit
from tests.browser.console.selections import confirm
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import add_shirts, dialog, open_page, save_item, stored
from tests.browser.settings_page import click, field, fill
from tests.browser.shops import change_settings

LABEL = "Available from"
IN_TOKYO = "2100-03-05T18:00"
MOMENT = int(datetime(2100, 3, 5, 9, tzinfo=UTC).timestamp())


def times(shop, ids):
    return [stored(shop, item).get("available_from") for item in ids]


def test_form_sets_and_clears_the_time_of_all_variants(browsers, shop):
    change_settings(shop, {"timezone": "Asia/Tokyo"})
    ids = add_shirts(shop)
    page = open_page(browsers, shop, "items/SHIRT-M", 390)
    expect(page.get_by_text("(Asia/Tokyo)")).to_be_visible()
    fill(page, {LABEL: "2020-03-05T18:00"})
    click(page, "Save")
    expect(page.get_by_text("This time has passed.")).to_be_visible()
    fill(page, {LABEL: IN_TOKYO})
    save_item(page)
    assert times(shop, ids) == [MOMENT] * 3
    expect_to_fit(page)

    page.reload()
    expect(field(page, LABEL)).to_have_value(IN_TOKYO)
    click(page, "Add variant")
    fill(page, {"Size of variant 4": "XL"})
    save_item(page)
    ids.append("shirt-xl")
    assert times(shop, ids) == [MOMENT] * 4

    fill(page, {LABEL: ""})
    save_item(page)
    assert times(shop, ids) == [None] * 4


def test_selection_includes_the_other_variants(browsers, shop):
    change_settings(shop, {"timezone": "Asia/Tokyo"})
    ids = add_shirts(shop)
    page = open_page(browsers, shop, "items")
    field(page, "Select SHIRT-S").check()
    in_more_menu(page, f"Set “{LABEL}” …").click()
    modal = dialog(page, "Change 3 items")
    fill(modal, {LABEL: IN_TOKYO})
    confirm(modal, "Change")

    assert times(shop, ids) == [MOMENT] * 3
    expect(page.locator("tr[data-item=SHIRT-L]")).to_contain_text("From Mar 5, 2100")
