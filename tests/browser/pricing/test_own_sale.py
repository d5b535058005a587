"""The product form shows an item's own sale, and cancels it."""

import re
import time
from datetime import UTC, datetime

from playwright.sync_api import expect

from tests.browser.browsers import violations
from tests.browser.operator_page import (
    add_shirts,
    open_item,
    open_page,
    save_item,
    stored,
)

DAY = 86_400


def open_tent(browsers, shop, **sale):
    sale = {"price": 10000, "ends_at": int(time.time()) + 3 * DAY, **sale}
    shop.put_item("TENT", "Tent", price=20000, stock=5, scheduled_sale=sale)
    page = open_page(browsers, shop, "items")
    open_item(page, "TENT")
    return page


def test_future_sale_is_shown_and_can_be_cancelled(browsers, shop):
    page = open_tent(browsers, shop, starts_at=int(time.time()) + DAY)
    shop.operator.call("update_inventory", {"item": "TENT", "quantity_change": -1})
    expect(page.get_by_label("In stock")).to_have_value("4")
    expect(page.get_by_text(re.compile("100.00 begins on .* ends on"))).to_be_visible()
    assert violations(page) == []
    page.get_by_label("Cancel this sale").check()
    save_item(page)
    expect(page.get_by_label("Cancel this sale")).to_be_hidden()
    assert "scheduled_sale" not in stored(shop, "TENT")


def test_times_are_in_the_time_zone_of_the_shop(browsers, shop):
    noon_in_new_york = int(datetime(2100, 1, 5, 17, tzinfo=UTC).timestamp())
    page = open_tent(browsers, shop, ends_at=noon_in_new_york)
    expect(page.get_by_text(re.compile(r"2100, 12:00\sPM EST"))).to_be_visible()


def test_sale_price_can_become_the_price(browsers, shop):
    page = open_tent(browsers, shop)
    price = page.get_by_label("Price", exact=True)
    expect(price).to_have_value("200.00")
    price.fill("100")
    expect(page.get_by_text("Saving will cancel the sale price")).to_be_visible()
    save_item(page)
    tent = stored(shop, "TENT")
    assert (tent["price"], tent.get("regular_price")) == (10000, None)


def test_variant_keeps_its_sale_until_somebody_cancels_it(browsers, shop):
    item = add_shirts(shop)[0]
    shop.operator.call("change_item", {"item": item, "scheduled_sale": {"price": 7}})
    page = open_page(browsers, shop, "items")
    open_item(page, item)
    page.get_by_label("SEO title").fill("Shirts")
    save_item(page)
    note = page.locator(".variant-note").get_by_text("The sale price is")
    expect(note).to_be_visible()
    shop.operator.call("change_item", {"item": item, "scheduled_sale": {}})
    expect(note).to_have_count(0)


def test_import_page_shows_times_in_the_time_zone_of_the_shop(browsers, shop):
    shop.put_item("TENT", "Tent", price=20000, stock=5)
    sale = "99.00 from 2100-01-05T18:22 until 2100-01-06T18:24"
    text = f"SKU,scheduled_sale,available_from\nTENT,{sale},2100-01-04 18:00\n"
    file = {"name": "sale.csv", "mimeType": "text/csv", "buffer": text.encode()}
    page = open_page(browsers, shop, "import", width=390)
    page.clock.set_fixed_time(datetime(2100, 1, 1, 17, tzinfo=UTC))
    page.locator("#view input[type=file]").first.set_input_files(file)
    table = page.get_by_role("table", name="Products in the file")
    expect(table).to_contain_text("99.00 from Jan 5, 2100, 06:22 PM EST until Jan 6")
    expect(table).to_contain_text("Available from Jan 4, 2100, 06:00 PM EST")
    assert violations(page) == []

    page.get_by_role("combobox", name="available_from").select_option(
        label="Not imported"
    )
    expect(page.get_by_label("Remembered choices")).to_be_visible()
    page.locator("#view input[type=file]").first.set_input_files(file)
    expect(page.get_by_text("your choices of Jan 1, 12:00 PM")).to_be_visible()
