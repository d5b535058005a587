"""Scheduling sales, and changing prices while one runs."""

import re
from datetime import datetime
from zoneinfo import ZoneInfo

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import violations
from tests.browser.console.selections import confirm
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    add_chip,
    add_shirts,
    dialog,
    open_page,
    open_view,
    save_item,
    stored,
)
from tests.browser.settings_page import (
    click,
    expect_error,
    field,
    fill,
    save,
    saved,
    section,
)


def sales(shop):
    return shop.operator.call("list_sales")["sales"]


def is_preview_without_start(response):
    is_preview = response.url.endswith("/sale-preview")
    return is_preview and not response.request.post_data_json.get("starts_at")


def test_weekend_sale(browsers, shop):
    """Follows the owner's guide, for a weekend on which the shop's clocks go back."""
    add_shirts(shop)
    shop.put_item("POT", "<b>Pot</b>", 1005, category="Home > Kitchen")
    shop.put_item("JUG", "Jug", 900, category="Home", compare_at_price=1200)
    page = open_page(browsers, shop, "items")
    in_more_menu(page, "Sales").click()
    click(page, "Create sale …")
    modal = dialog(page, "Create sale")
    expect(modal).to_contain_text("Preview: 8 items")
    fill(modal, {"Name": "Fall 1/2", "Percentage off": "10"})
    fill(modal, {"Starts": "2020-10-31T00:00", "Ends": "2099-11-02T00:00"})
    field(modal, "Applies to").select_option("Some categories or products")
    click(modal, "Create sale")
    expect_error(field(modal, "Starts"), "has passed")
    expect_error(field(modal, "Applies to"), "Add a category or a product")

    fill(modal, {"Starts": "2099-10-31T00:00"})
    add_chip(modal, "Categories", "home")
    press(field(modal, "Ends"), "Enter")  # This must not create the sale.
    add_chip(modal, "Products", "Shirt")
    add_chip(modal, "Products", "POT")
    expect(modal).to_contain_text("Preview: 5 items")
    field(modal, "Leave out reduced products").check()
    expect(modal.locator("td:last-child")).to_have_text(["$9.04", *["$2.25"] * 3])
    expect(modal).to_contain_text(re.compile("Saturday.*Monday.*America/New_York"))
    assert violations(page) == []
    confirm(modal, "Create sale")
    expect(page.get_by_role("table", name="Sales")).to_contain_text("Scheduled")
    check_accessibility(page)
    start = datetime(2099, 10, 31, tzinfo=ZoneInfo("America/New_York")).timestamp()
    [sale] = sales(shop)
    assert (sale["starts_at"], sale["ends_at"]) == (start, start + 49 * 3600)
    assert shop.price("POT") == 1005

    click(page, "Edit Fall 1/2")
    # A preview that arrived after the saving would be refused, as the sale is running.
    with page.expect_response(is_preview_without_start):
        fill(page, {"Starts": ""})
    confirm(dialog(page, "Edit"), "Save")
    prices = [shop.price(item) for item in ("POT", "SHIRT-M", "JUG", "A")]
    assert prices == [904, 225, 900, 100]

    expect(page.get_by_role("table", name="Sales")).to_contain_text("Running")
    click(page, "Edit Fall 1/2")
    expect(field(page, "Percentage off")).to_be_hidden()
    fill(page, {"Ends": "2099-11-02T01:00"})
    confirm(dialog(page, "Edit"), "Save")
    assert sales(shop)[0]["ends_at"] == sale["ends_at"] + 3600
    click(page, "End Fall 1/2")
    confirm(dialog(page, "End"), "End sale")
    assert shop.price("POT") == 1005


def test_product_form_during_a_sale(browsers, shop):
    shop.put_item("POT", "Pot", 1000, category="Kitchen")
    shop.operator.call("put_sale", {"sale": "half", "percent": "50"})
    page = open_page(browsers, shop, "items/POT")
    expect(field(page, "Price")).to_have_value("10.00")
    expect(field(page, "Compare-at price")).to_have_value("")
    expect(page.get_by_text("A sale reduces $10.00 to $5.00.")).to_be_visible()
    # The server would ignore a `price` that equals the sale price.
    fill(page, {"Price": "5"})
    for category in ("Gifts >Tea", "Garden", "Garden"):
        add_chip(page, "Categories", category)
    save_item(page)
    expect(page.get_by_text("A sale reduces $5.00 to $2.50.")).to_be_visible()
    assert stored(shop, "POT")["extra_categories"] == ["Gifts > Tea", "Garden"]

    for category in ("Gifts > Tea", "Garden"):
        page.get_by_role("button", name=f"Remove {category}").click()
    save_item(page)
    shop.operator.call("remove_sale", {"sale": "half"})
    item = stored(shop, "POT")
    assert item["price"] == 500
    assert not item.keys() & {"compare_at_price", "extra_categories"}


def test_reprice_all_pages(browsers, shop):
    """Each regular price changes once or not at all, even if a response is lost."""

    def regular_prices():
        chunks = (ids[:160], ids[160:])
        pages = [shop.operator.call("get_items", {"ids": each}) for each in chunks]
        return {item["regular_price"] for each in pages for item in each["items"]}

    def start(count):
        click(page, "Reprice all pages …")
        expect(modal).to_contain_text(f"Reprice {count} items?")
        field(modal, "Change").select_option("Lower by a percentage")
        fill(modal, {"Percentage": "10"})

    def cancel_during_upload(route):
        click(modal, "Cancel")
        expect(page.locator("dialog.dialog")).to_have_count(0)
        route.continue_()

    def lose_response(route):
        route.fetch()
        route.abort()

    browsers.allow_error("ERR_FAILED|status of 4")
    ids = [f"cup-{number}" for number in range(320)]
    for chunk in (ids[:160], ids[160:]):
        cups = {"ids": chunk, "name": "Cup", "price": 1000, "stock": 1}
        shop.operator.call("change_items", {"items": [cups], "add": chunk})
    shop.operator.call("put_sale", {"sale": "tenth", "percent": "10"})
    page = open_page(browsers, shop, "items?find=cup")
    modal = dialog(page, "Reprice")
    field(page, "Sort by").select_option("Highest price")
    expect(page.get_by_text("of 320 items")).to_be_visible()
    start(320)
    shop.operator.call("change_items", {"items": [{"ids": ["cup-99"], "price": 5}]})
    click(modal, "Reprice")
    expect(modal).to_contain_text("The price of Cup has changed to $0.05")
    shop.operator.call("remove_item", {"item": "cup-99"})
    click(modal, "Reprice")
    expect(modal).to_contain_text("There is no item cup-99.")
    assert regular_prices() == {1000}
    click(modal, "Cancel")

    start(319)
    page.route("**/imports/*/items", cancel_during_upload, times=1)
    with page.expect_response(lambda response: response.request.method == "DELETE"):
        click(modal, "Reprice")
    assert regular_prices() == {1000}

    start(319)
    page.route("**/commit", lose_response, times=1)
    click(modal, "Reprice")
    expect(modal).to_contain_text("may have been saved anyway")
    click(modal, "Reprice")
    expect(page.get_by_text("319 items repriced.").first).to_be_visible()
    assert regular_prices() == {900}
    assert stored(shop, "A")["regular_price"] == 100


def test_form_says_when_the_prices_become_public(browsers, shop):
    page = open_page(browsers, shop, "settings?show=reductions")
    expect(field(page, "Notice of a sale")).to_have_attribute("placeholder", "0")
    fill(page, {"Notice of a sale": "10"})
    save(page)
    assert saved(shop)["sale_notice_days"] == 10

    open_view(page, "Discounts")
    click(page, "Create sale …")
    modal = dialog(page, "Create sale")
    expect(modal).to_contain_text("become public as soon as you save.")
    fill(modal, {"Starts": "2099-10-31T00:00"})
    expect(modal).to_contain_text("become public on Oct 21, 2099")


def test_warnings(browsers, shop):
    shop.operator.call("put_sale", {"sale": "Clearance", "percent": "5"})
    page = open_page(browsers, shop, "settings?show=reductions")
    reductions = section(page, "Reductions")
    reductions.get_by_role("checkbox").check()
    expect(reductions.get_by_text("lose their struck-through price")).to_be_visible()
    expect(reductions.get_by_text("are unknown")).to_be_visible()
    save(page)
    assert saved(shop)["prior_prices"]

    open_view(page, "Discounts")
    click(page, "Create sale …")
    modal = dialog(page, "Create sale")
    fill(modal, {"Name": "Clearance", "Ends": "2099-11-02T00:00"})
    expect(modal).to_contain_text("are unknown")
    expect(modal).to_contain_text("overlaps with Clearance")
    click(modal, "Create sale")
    expect_error(field(modal, "Name"), "Another sale has this name")


def test_repairing_a_running_sale(browsers, shop):
    shop.put_item("POT", "<b>Pot</b>", 700)
    shop.put_item("GIFT", "Voucher", 5000, category="Vouchers > Paper")
    change = {"expected_version": saved(shop)["version"], "prior_prices": True}
    shop.operator.call("change_settings", change)
    shop.operator.call("change_item", {"item": "POT", "price": 1000})
    sale = {"sale": "Fall", "percent": "20", "excluded_items": ["C"]}
    shop.operator.call("put_sale", sale)
    page = open_page(browsers, shop, "items/POT")
    hint = "Customers see no reduction, because the 30-day price is $7.00."
    expect(page.get_by_text(hint)).to_be_visible()

    open_view(page, "Discounts")
    click(page, "Edit Fall")
    modal = dialog(page, "Edit")
    expect(modal).to_contain_text("Already left out: C.")
    expect(modal).to_contain_text("Preview: 4 items")
    expect(modal).to_contain_text("1 item will show no reduction")
    unreduced = modal.get_by_role("group", name="Items without a reduction")
    expect(unreduced.locator("tbody tr")).to_have_text(["<b>Pot</b>$8.00$7.00"])
    add_chip(modal, "Except these categories", "Vouchers")
    expect(unreduced).to_be_visible()
    assert violations(page) == []
    add_chip(modal, "Except these products", "POT")
    expect(modal).to_contain_text("Preview: 2 items")
    expect(modal.get_by_text("Checking which")).to_be_hidden()
    expect(unreduced).to_be_hidden()
    confirm(modal, "Save")
    expect(page.get_by_text(re.compile("Except Vouchers, C,? and POT"))).to_be_visible()
    assert [shop.price(item) for item in ("GIFT", "POT", "C")] == [5000, 1000, 999]

    page = open_page(browsers, shop, "items/A")
    expect(page.get_by_text("the 30-day price of $1.00 struck through")).to_be_visible()


def test_shop_in_the_eu_is_warned_and_a_scheduled_sale_loses_exclusions(browsers, shop):
    sale = {"sale": "Fall", "percent": "20", "starts_at": 4_000_000_000}
    shop.operator.call("put_sale", {**sale, "excluded_items": ["C"]})
    page = open_page(browsers, shop, "items")
    in_more_menu(page, "Sales").click()
    click(page, "Edit Fall")
    modal = dialog(page, "Edit")
    click(modal, "Remove C")
    expect(modal).not_to_contain_text("In the EU")
    confirm(modal, "Save")
    assert "excluded_items" not in sales(shop)[0]

    change = {"expected_version": saved(shop)["version"], "country": "DE", "region": ""}
    shop.operator.call("change_settings", change)
    page.reload()
    click(page, "Create sale …")
    expect(dialog(page, "Create sale")).to_contain_text("In the EU, a reduction must")
