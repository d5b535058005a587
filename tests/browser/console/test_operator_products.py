"""Managing products on the operator's page: editing, stock and imports."""

import csv
import re

import pytest
from playwright.sync_api import Route, expect

from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    choose_files,
    dialog,
    expect_leader,
    open_item,
    open_page,
    row,
    run_command,
    save_item,
    stock_input,
    stored,
)

SHOPIFY = """\
Handle,Title,Body (HTML),Vendor,Type,Option1 Name,Option1 Value,Variant SKU,\
Variant Inventory Qty,Variant Price
shirt,Linen shirt,<p>Stonewashed.</p>,Us,Clothes,Size,S,SH-S,4,{price}
shirt,,,,,,M,SH-M,,89.00
bowl,Enamel bowl,,Us,Kitchen,Title,Default Title,BOWL,7,17.25
"""
"""A Shopify export with a placeholder for the first price and one missing stock."""


@pytest.mark.engines("replicas", "postgresql")
def test_add_edit_and_remove_a_product(browsers: Browsers, shop: ShopHelper) -> None:
    """Changes appear live in other browsers, and HTML in a name is shown as text."""
    name = "<img src=x onerror=alert(1)><b>Teapot</b>"
    page = open_page(browsers, shop, "items")
    other, shopper = open_page(browsers, shop, "items"), browsers.page()
    item = shop.unique_name("TEAPOT")
    page.get_by_role("link", name="Add product").click()
    add = page.get_by_role("button", name="Add product")
    add.click()
    expect(page.get_by_label("Title", exact=True)).to_be_focused()
    expect(page.locator("#view")).to_contain_text("Enter 1 to 255 characters.")
    page.get_by_label("Title", exact=True).fill("Teapot, glazed")
    expect(page.get_by_label("SKU")).to_have_value("teapot-glazed")
    page.get_by_label("SKU").fill(item)
    page.get_by_label("Price", exact=True).fill("12,5")
    page.get_by_label("In stock").fill("40")
    press(page.get_by_label("In stock"), "Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("Teapot, glazed")
    expect(row(other, item)).to_contain_text("12.50")
    shopper.goto("/")
    expect(shopper.get_by_role("main")).to_contain_text("Teapot, glazed")

    page.get_by_label("Title", exact=True).fill(name)
    page.get_by_label("Price", exact=True).fill("9.99")
    save_item(page)
    expect(row(other, item)).to_contain_text(name)
    expect(row(other, item)).to_contain_text("9.99")
    expect(stock_input(other, item)).to_have_value("40")
    in_more_menu(page, "Remove product …").click()
    modal = dialog(page, "Remove this product?")
    expect(modal).to_contain_text(name)
    expect(page.locator("main img:visible, main b, dialog b")).to_have_count(0)
    modal.get_by_role("button", name="Remove").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Products")
    expect(row(page, item)).to_have_count(0)
    expect(row(other, item)).to_have_count(0)


def test_edit_stock_in_the_list(browsers: Browsers, shop: ShopHelper) -> None:
    """A stock edit is applied as a difference, so that concurrent sales still count.

    The last edit can be undone, and a rejected edit shows its error in the row.
    """
    item = shop.put_item(shop.unique_name("BOWL"), "Bowl", stock=30)
    page = open_page(browsers, shop, "items")
    stock = stock_input(page, item)
    press(stock, "4")
    shop.operator.call("update_inventory", {"item": item, "quantity_change": -7})
    expect(stock).not_to_have_value("23")
    stock.fill("40")
    press(stock, "Enter")
    expect(stock).to_have_value("33")
    stock.fill("+12")
    press(stock, "Enter")
    expect(stock).to_have_value("45")
    page.get_by_role("button", name="Undo").click()
    expect(stock).to_have_value("33")
    expect(stock).to_be_focused()
    assert shop.stock(item) == 33

    for typed, error_text in (
        ("-34", "cannot fall below zero"),
        ("two", "Enter a whole number"),
    ):
        stock.fill(typed)
        press(stock, "Enter")
        expect(row(page, item).locator(".item-note")).to_contain_text(error_text)
    assert shop.stock(item) == 33


def test_concurrent_changes_are_kept(browsers: Browsers, shop: ShopHelper) -> None:
    """Saving sends only the edited fields, so that concurrent changes are kept.

    Unsaved input survives other users' edits, the item's removal and a visit to another
    view. A removed item only comes back on request.
    """
    item = shop.put_item(shop.unique_name("CUP"), "Cup", stock=30)
    page = open_page(browsers, shop, "items")
    open_item(page, item)
    page.get_by_label("Price", exact=True).fill("7.77")
    held: list[Route] = []
    page.route("**/inventory", lambda route: held.append(route), times=1)
    with page.expect_request("**/inventory"):
        page.get_by_role("button", name="Save", exact=True).click()
    shop.put_item(item, "Renamed meanwhile", stock=23)
    title = page.get_by_label("Title", exact=True)
    expect(title).to_be_visible()  # Playwright only calls the route while it waits.
    held[0].continue_()
    expect(title).to_have_value("Renamed meanwhile")
    expect(page.get_by_text("Saved.", exact=True).first).to_be_visible()
    assert (shop.stock(item), shop.price(item)) == (23, 777)

    title.fill("ก" * 256)
    page.get_by_role("button", name="Save", exact=True).click()
    expect(page.locator("#view")).to_contain_text("Enter 1 to 255 characters.")
    title.fill("ก" * 255)
    stock = page.get_by_label("In stock", exact=True)
    stock.fill("500")
    shop.put_item(item, "Somebody else's cup", stock=11)
    expect(page.get_by_text("is now 11, so saving makes it 488.")).to_be_visible()
    page.evaluate("location.hash = '#orders'")
    expect(page.get_by_role("heading", level=1)).to_have_text("Orders")
    shop.operator.call("remove_item", {"item": item})
    page.get_by_role("button", name="Continue editing").click()
    expect(page.get_by_text("This product has been removed")).to_be_visible()
    press(stock, "Enter")
    expect(page.get_by_text("This product has been removed")).to_have_count(2)
    assert shop.operator.call("get_items", {"ids": [item]})["items"] == []
    page.get_by_role("button", name="Add it again").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("ก" * 255)
    assert stored(shop, item) == {
        "id": item,
        "name": "ก" * 255,
        "price": 250,
        "stock": 500,
    }


def test_sale_price_untracked_stock_and_category(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The largest prices are saved to the cent, and a taken SKU is not overwritten."""
    browsers.allow_error("status of 409")
    shop.put_item("yacht", "Toy yacht", category="Toys > Boats")
    page = open_page(browsers, shop, "add-item")
    expect(page.locator("datalist option")).to_have_count(2)
    page.get_by_label("Title", exact=True).fill("Yacht")
    sku = page.get_by_label("SKU")
    expect(sku).to_have_value("yacht-2")
    page.get_by_label("Price", exact=True).fill("9,999,999,999,999.99")
    page.get_by_label("Track stock").uncheck()
    expect(page.get_by_label("In stock")).to_be_hidden()
    page.get_by_label("Categories").fill("Boats >Sailing  >  Large")
    former = page.get_by_label("Compare-at price")
    for text, error in (("10000000000000.01", "at most"), ("5", "more than the price")):
        former.fill(text)
        press(former, "Enter")
        expect(former).to_have_accessible_description(re.compile(error))
    former.fill("10000000000000")
    sku.fill("yacht")
    press(sku, "Enter")
    expect(page.get_by_text("The SKU yacht is in use")).to_be_visible()
    sku.fill("big")
    press(sku, "Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("Yacht")
    expect(page.get_by_label("Price", exact=True)).to_have_value("9999999999999.99")
    expected = {
        "price": 10**15 - 1,
        "compare_at_price": 10**15,
        "track_stock": False,
        "category": "Boats > Sailing > Large",
    }
    assert expected.items() <= stored(shop, "big").items()
    page.get_by_role("link", name="Products").last.click()
    expect(row(page, "big").get_by_text("Not tracked")).to_be_visible()
    expect(stock_input(page, "big")).to_be_hidden()

    open_item(page, "big")
    page.get_by_label("Track stock").check()
    expect(page.get_by_label("In stock")).to_have_value("0")
    page.get_by_label("In stock").fill("2")
    former.fill("")
    save_item(page)
    saved = stored(shop, "big")
    assert saved["stock"] == 2
    assert not {"compare_at_price", "track_stock"} & {*saved}


def test_import_export_and_reset(browsers: Browsers, shop: ShopHelper) -> None:
    """An import is previewed, replaces the demo items, and can be exported again.

    A file with errors cannot be imported, and a reset needs a typed confirmation.
    """
    page = open_page(browsers, shop, "items")
    choose_files(page, {"export.csv": SHOPIFY.format(price="cheap").encode()})
    expect(page.get_by_role("alert").last).to_contain_text("Row 2, Variant Price")
    expect(page.get_by_role("button", name=re.compile("^Import"))).to_have_count(0)
    assert violations(page) == []
    choose_files(page, {"export.csv": SHOPIFY.format(price="89.00").encode()})
    expect(page.get_by_text("The demo products A, B and C will be")).to_be_visible()
    page.get_by_label("Stock for new products").fill("3")
    press(page.get_by_label("Stock for new products"), "Tab")
    expect(page.get_by_text("Used if the file gives no stock.")).to_be_visible()
    assert violations(page) == []
    assert shop.price("A")
    page.get_by_role("button", name="Import 3 items").click()
    page.get_by_role("link", name="View products").click()
    expect(page.get_by_text("2 variants, 7 in stock")).to_be_visible()
    expect(page.get_by_text("3 items", exact=True)).to_be_visible()

    with page.expect_download() as download:
        in_more_menu(page, "Export").click()
    with download.value.path().open(encoding="utf-8-sig", newline="") as file:
        rows = {each["id"]: each for each in csv.DictReader(file)}
    stocks = {item: each["stock"] for item, each in rows.items()}
    assert stocks == {"SH-S": "4", "SH-M": "3", "BOWL": "7"}
    assert rows["SH-S"]["description"] == "Stonewashed."

    in_more_menu(page, "Reset to demo products …").click()
    modal = dialog(page, "Reset the inventory?")
    modal.get_by_role("button", name="Reset").click(force=True)
    assert shop.price("BOWL")
    modal.get_by_label("Type reset to confirm").fill("reset")
    modal.get_by_role("button", name="Reset").click()
    expect(row(page, "BOWL")).to_have_count(0)
    page.goto("/operator#overview")
    light = page.locator('[data-light="stock"]')
    expect(light).to_contain_text("Stock adds up")
    # Removed items are not counted.
    expect(light).not_to_contain_text(re.compile(r"\d"))


def test_removed_rows_are_not_taken_for_an_empty_list(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The list says that it is empty only once its query has found nothing."""
    item = shop.put_item(shop.unique_name("JUG"), "Jug")
    page = open_page(browsers, shop, f"items?find={item}")
    expect(row(page, item)).to_be_visible()
    held: list[Route] = []
    with page.expect_request("**/search?*"):
        page.route("**/search?*", lambda route: held.append(route), times=1)

    shop.operator.call("remove_item", {"item": item})

    expect(page.get_by_text("Loading products …")).to_be_visible()
    held[0].continue_()
    expect(page.get_by_text("No products match your search.")).to_be_visible()


def test_repeated_import(browsers: Browsers, shop: ShopHelper) -> None:
    """A repeated import keeps the current stock, unless all cells are asked for.

    The preview also names the host of the images and the columns that form a variant.
    """
    title, *rows = SHOPIFY.format(price="89.00").splitlines()
    picture = "https://cdn.old.example/shirt.jpg?v=1"
    lines = [f"{title},Option2 Value,Image Src", f"{rows[0]},Blue,{picture}"]
    sheet = "\n".join([*lines, f"{rows[2]},,"]).encode()
    page = open_page(browsers, shop, "import")
    choose_files(page, {"export.csv": sheet})
    expect(page.get_by_text("Pictures will be loaded from")).to_contain_text(
        "cdn.old.example"
    )
    page.get_by_role("button", name="Import 2 items").click()
    expect(page.get_by_role("link", name="View products")).to_be_visible()
    shop.operator.call("update_inventory", {"item": "BOWL", "quantity_change": -2})

    page = open_page(browsers, shop, "import")
    choose_files(page, {"export.csv": sheet})
    table = page.get_by_role("table", name="Products in the file")
    expect(page.get_by_text("This file has no new edits")).to_be_visible()
    page.get_by_label("Import unedited cells too").check()
    expect(table).to_contain_text("5 → 7")
    for title in ("Option1 Value", "Option2 Value"):
        expect(page.get_by_role("combobox", name=title)).to_have_value("option")
    assert violations(page) == []
    page.get_by_label("Keep current stock").check()
    expect(page.get_by_text("this file would change nothing")).to_be_visible()
    page.get_by_label("Keep current stock").uncheck()
    page.get_by_role("button", name="Import 1 item").click()
    expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert shop.stock("BOWL") == 7


@pytest.mark.real_timeout
def test_page_works_without_an_inventory_leader(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Without an inventory leader, the page warns and can still restart replicas."""
    browsers.allow_error("50[34]")
    item = shop.put_item(shop.unique_name("LATER"), "Changed later", stock=5)
    page = open_page(browsers, shop, "items")
    stock = stock_input(page, item)
    expect(stock).to_have_value("5")
    for name in ("it0", "it1"):
        response = page.context.request.post(f"/api/v1/cluster/replicas/{name}/kill")
        assert response.json() == {"done": f"killed {name}"}
    warning = page.get_by_text("The inventory has no leader.", exact=True)
    expect(warning).to_be_visible()
    expect(page.get_by_text(re.compile(r"^Stock as of \d\d:\d\d$"))).to_be_visible()
    expect(page.locator("#connection")).to_have_text("Live")
    stock.fill("+10")
    press(stock, "Enter")
    note = row(page, item).locator(".item-note")
    expect(note).to_be_visible()
    other = page.context.new_page()
    other.goto("/operator#overview")
    expect(other.locator(".health")).to_contain_text("The inventory has no majority.")
    for name in ("it0", "it1"):
        run_command(other, "Start", name)
    expect_leader(other, "it0")
    expect(warning).to_be_hidden()
    expect(page.get_by_text(re.compile("^Stock as of"))).to_be_hidden()
    note.get_by_role("button").click()
    expect(note).to_be_hidden()
    expect(stock).to_have_value("15")
    assert shop.stock(item) == 15


def test_finished_import_closes_its_reminder(browsers, shop):
    page = open_page(browsers, shop, "import")
    choose_files(page, {"a.csv": b"id,name,price,stock\nJUG,Jug,0.05,1\n"})
    start = page.get_by_role("button", name="Import 1 item")
    expect(start).to_be_enabled()
    held = []
    page.route("**/catalogue?*", lambda route: held.append(route), times=1)
    start.click()
    page.goto("/operator#items")
    page.locator(".toast", has_text="The import continues").hover()  # Stop its timer.
    held[0].continue_()
    expect(page.locator(".toast")).to_have_text(["1 item imported."])
