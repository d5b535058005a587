"""Items on the staff's page: added, sold meanwhile, in sizes, and whole catalogues."""

from __future__ import annotations

import base64
import csv
import re

import pytest
from playwright.sync_api import Page, Route, expect

from tests.browser.operating import (
    command,
    dialog,
    leads,
    open_item,
    open_page,
    row,
    save_item,
    stock_of,
)
from tests.browser.visits import Shop, Visits, violations

SHOPIFY = """\
Handle,Title,Body (HTML),Vendor,Type,Option1 Name,Option1 Value,Variant SKU,\
Variant Inventory Qty,Variant Price
shirt,Linen shirt,<p>Stonewashed.</p>,Us,Clothes,Size,S,SH-S,4,{price}
shirt,,,,,,M,SH-M,,89.00
bowl,Enamel bowl,,Us,Kitchen,Title,Default Title,BOWL,7,17.25
"""
"""An export whose first price is to be filled in, and without the stock of a size."""

PHOTO = """() => {
    const canvas = document.createElement("canvas");
    canvas.width = canvas.height = 2000;
    canvas.getContext("2d").fillRect(0, 0, 1000, 2000);
    return canvas.toDataURL("image/jpeg").split(",")[1];
}"""


def choose_file(page: Page, name: str, content: bytes) -> None:
    """Give the page a file of this machine's."""
    file = {"name": name, "mimeType": "application/octet-stream", "buffer": content}
    page.locator("#view input[type=file]").first.set_input_files(file)


@pytest.mark.engines("replicas", "postgresql")
def test_an_item_added_edited_and_removed(visits: Visits, shop: Shop) -> None:
    """What one browser changes stands in another's list, and in the shop; a name with
    HTML in it is shown as it was written."""
    name = "<img src=x onerror=alert(1)><b>Teapot</b>"
    page = open_page(visits, shop, "items")
    other, shopper = open_page(visits, shop, "items"), visits.page()
    shopper.goto("/")
    item = shop.fresh("TEAPOT")
    page.get_by_role("link", name="Add an item").click()
    add = page.get_by_role("button", name="Add it to the shop")
    add.click()
    expect(page.get_by_label("Name", exact=True)).to_be_focused()
    expect(page.locator("#view")).to_contain_text("It must be 1 to 100 characters.")
    page.get_by_label("Name", exact=True).fill("Teapot, glazed")
    expect(page.get_by_label("Article number")).to_have_value("teapot-glazed")
    page.get_by_label("Article number").fill(item)
    page.get_by_label("Price").fill("12,5")
    page.get_by_label("In stock").fill("40")
    page.get_by_label("In stock").press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("Teapot, glazed")
    expect(row(other, item)).to_contain_text("12.50")
    expect(shopper.locator("#view")).to_contain_text("Teapot, glazed")

    page.get_by_label("Name", exact=True).fill(name)
    page.get_by_label("Price").fill("9.99")
    save_item(page)
    expect(row(other, item)).to_contain_text(name)
    expect(row(other, item)).to_contain_text("9.99")
    expect(stock_of(other, item)).to_have_value("40")
    page.get_by_role("button", name="Remove it …").click()
    asked = dialog(page, f"Remove {item}?")
    expect(asked).to_contain_text(name)
    expect(page.locator("main img:visible, main b, dialog b")).to_have_count(0)
    asked.get_by_role("button", name="Remove").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Items")
    expect(row(page, item)).to_have_count(0)
    expect(row(other, item)).to_have_count(0)


def test_stock_is_typed_where_it_stands(visits: Visits, shop: Shop) -> None:
    """What is counted counts from what was seen, and what comes in is added: what is
    sold meanwhile stays sold. The last change can be taken back, and a refused one says
    why in its row."""
    item = shop.put(shop.fresh("BOWL"), "Bowl", stock=30)
    page = open_page(visits, shop, "items")
    stock = stock_of(page, item)
    stock.press("4")
    shop.operator.call("update_inventory", {"item": item, "quantity_change": -7})
    expect(stock).not_to_have_value("23")
    stock.fill("40")
    stock.press("Enter")
    expect(stock).to_have_value("33")
    stock.fill("+12")
    stock.press("Enter")
    expect(stock).to_have_value("45")
    page.get_by_role("button", name="Undo").click()
    expect(stock).to_have_value("33")
    expect(stock).to_be_focused()
    assert shop.stock(item) == 33

    for typed, why in (("-34", "cannot fall below zero"), ("two", "A whole number")):
        stock.fill(typed)
        stock.press("Enter")
        expect(row(page, item).locator(".item-note")).to_contain_text(why)
    assert shop.stock(item) == 33


def test_what_others_do_meanwhile(visits: Visits, shop: Shop) -> None:
    """Only what somebody has typed is saved: what is sold or renamed meanwhile stays.
    What is typed outlives an upgrade that the page waits for, all that others do, the
    item's removal too, and a look at another place."""
    visits.tolerate("status of 400")
    item = shop.put(shop.fresh("CUP"), "Cup", stock=30)
    page = open_page(visits, shop, "items")
    open_item(page, item)
    page.get_by_label("Price").fill("7.77")
    error = {"code": "bad_request", "message": "there is no call", "details": {}}
    page.route(
        f"**/inventory/{item}",
        lambda route: route.fulfill(status=400, json={"error": error}),
        times=1,
    )
    page.get_by_role("button", name="Save", exact=True).click()
    upgraded = page.get_by_text("The inventory is still being upgraded")
    expect(upgraded).to_be_visible()
    held: list[Route] = []
    page.route(f"**/inventory/{item}", lambda route: held.append(route), times=1)
    with page.expect_request(f"**/inventory/{item}"):
        page.get_by_role("button", name="Save", exact=True).click()
    shop.put(item, "Renamed meanwhile", stock=23)
    held[0].continue_()
    name = page.get_by_label("Name", exact=True)
    expect(name).to_have_value("Renamed meanwhile")
    expect(page.get_by_text("Saved.", exact=True).first).to_be_visible()
    expect(upgraded).to_be_hidden()
    assert (shop.stock(item), shop.price(item)) == (23, 777)

    name.fill("ก" * 101)
    page.get_by_role("button", name="Save", exact=True).click()
    expect(page.locator("#view")).to_contain_text("It must be 1 to 100 characters.")
    name.fill("ก" * 100)
    stock = page.get_by_label("In stock", exact=True)
    stock.fill("500")
    shop.put(item, "Somebody else's cup", stock=11)
    expect(page.get_by_text("Now 11.")).to_be_visible()
    page.evaluate("location.hash = '#orders'")
    expect(page.get_by_role("heading", level=1)).to_have_text("Orders")
    shop.operator.call("remove_item", {"item": item})
    page.get_by_role("button", name="Go on with it").click()
    expect(page.get_by_text("Removed meanwhile")).to_be_visible()
    expect(stock).to_have_value("500")
    stock.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("ก" * 100)
    assert shop.stock(item) == 500


def test_sizes_a_photo_and_what_is_hidden(visits: Visits, shop: Shop) -> None:
    """A second size stands on one page with the first, with the photo that was made
    small enough; what is hidden is not in the shop."""
    item = shop.put(shop.fresh("SHIRT"), "Linen shirt")
    page = open_page(visits, shop, f"items/{item}")
    choose_file(page, "photo.jpg", base64.b64decode(page.evaluate(PHOTO)))
    expect(page.get_by_role("button", name="Choose another")).to_be_visible()
    save_item(page)
    page.get_by_role("link", name="Add another size or colour").click()
    page.get_by_label("This one is").fill("M")
    page.get_by_label(f"Linen shirt ({item}) is").fill("S")
    page.get_by_role("button", name="Add it to the shop").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Linen shirt, M")
    shopper = visits.page()
    shopper.goto(f"/items/{item}")
    expect(shopper.get_by_role("heading", level=1)).to_have_text("Linen shirt")
    for size in "SM":
        expect(shopper.get_by_text(size, exact=True).first).to_be_visible()
    shown = "[...document.images].some((image) => image.naturalWidth === 1600)"
    shopper.wait_for_function(shown)

    page.get_by_label("For sale").uncheck()
    save_item(page)
    items = shop.operator.call("get_inventory")["items"]
    sizes = [each["option"] for each in items if each.get("group") == "Linen shirt"]
    assert sizes == ["S"]


@pytest.mark.standard
def test_a_catalogue_comes_in_and_back(visits: Visits, shop: Shop) -> None:
    """What another shop has exported is looked at first. It comes in once nothing in it
    is wrong, in the place of what was there to try the shop, and can be had back. Two
    clicks do not empty the shop: a word has to be typed."""
    page = open_page(visits, shop, "items")
    choose_file(page, "export.csv", SHOPIFY.format(price="cheap").encode())
    expect(page.get_by_role("alert").last).to_contain_text("Row 2, Variant Price")
    expect(page.get_by_role("button", name=re.compile("^Import"))).to_have_count(0)
    assert violations(page) == []
    choose_file(page, "export.csv", SHOPIFY.format(price="89.00").encode())
    expect(page.get_by_text("which were there to try the shop")).to_be_visible()
    page.get_by_label("Stock of new items").fill("3")
    page.get_by_label("Stock of new items").press("Tab")
    expect(page.get_by_text("Where the file names none.")).to_be_visible()
    assert violations(page) == []
    assert shop.price("A")
    page.get_by_role("button", name="Import 3 items").click()
    page.get_by_role("link", name="See them").click()
    expect(page.get_by_text("2 sizes or colours, 7 in stock")).to_be_visible()
    expect(page.get_by_text("3 items", exact=True)).to_be_visible()

    with page.expect_download() as downloading:
        page.get_by_role("button", name="Export").click()
    with downloading.value.path().open(encoding="utf-8-sig", newline="") as file:
        rows = {each["id"]: each for each in csv.DictReader(file)}
    stocks = {item: each["stock"] for item, each in rows.items()}
    assert stocks == {"SH-S": "4", "SH-M": "3", "BOWL": "7"}
    assert rows["SH-S"]["description"] == "Stonewashed."

    page.get_by_role("button", name="Reset to A, B and C …").click()
    asked = dialog(page, "Reset the inventory?")
    asked.get_by_role("button", name="Reset").click(force=True)
    assert shop.price("BOWL")
    asked.get_by_label("Type reset to confirm").fill("reset")
    asked.get_by_role("button", name="Reset").click()
    expect(row(page, "BOWL")).to_have_count(0)
    page.goto("/operator#overview")
    light = page.locator('[data-light="stock"]')
    expect(light).to_contain_text("Stock is conserved")
    expect(light).not_to_contain_text(re.compile(r"\d"))  # Nothing that was removed.


def test_a_catalogue_comes_in_again(visits: Visits, shop: Shop) -> None:
    """What was sold since a file was written is not for sale again unseen: the page
    shows the stock before and after, and can leave it alone. It says where pictures
    stay, and which columns make a size."""
    title, *rows = SHOPIFY.format(price="89.00").splitlines()
    picture = "https://cdn.old.example/shirt.jpg?v=1"
    lines = [f"{title},Option2 Value,Image Src", f"{rows[0]},Blue,{picture}"]
    sheet = "\n".join([*lines, f"{rows[2]},,"]).encode()
    page = open_page(visits, shop, "import")
    choose_file(page, "export.csv", sheet)
    expect(page.get_by_text("Pictures will be loaded from")).to_contain_text(
        "cdn.old.example"
    )
    page.get_by_role("button", name="Import 2 items").click()
    expect(page.get_by_role("link", name="See them")).to_be_visible()
    shop.operator.call("update_inventory", {"item": "BOWL", "quantity_change": -2})

    page = open_page(visits, shop, "import")
    choose_file(page, "export.csv", sheet)
    table = page.get_by_role("table", name="Items in the file")
    expect(table).to_contain_text("5 → 7")
    page.get_by_text("Which column is what").click()
    used = page.get_by_label("Size or colour").locator("option:checked")
    expect(used).to_have_text("Option1 Value + Option2 Value")
    assert violations(page) == []
    page.get_by_label("Leave the stock as it is").check()
    expect(page.get_by_text("The shop has all of this already.")).to_be_visible()
    page.get_by_label("Leave the stock as it is").uncheck()
    page.get_by_role("button", name="Import 1 item").click()
    expect(page.get_by_role("link", name="See them")).to_be_visible()
    assert shop.stock("BOWL") == 7


def test_without_a_leader_the_page_still_serves(visits: Visits, shop: Shop) -> None:
    """With no inventory leader the operator is still known, told so, and can act."""
    visits.tolerate("50[34]")
    item = shop.put(shop.fresh("LATER"), "Changed later", stock=5)
    page = open_page(visits, shop, "items")
    stock = stock_of(page, item)
    expect(stock).to_have_value("5")
    for name in ("it0", "it1"):
        answer = page.context.request.post(f"/api/v1/cluster/replicas/{name}/kill")
        assert answer.json() == {"done": f"killed {name}"}
    expect(page.get_by_text("The inventory has no leader.")).to_be_visible()
    expect(page.get_by_text(re.compile(r"^Stock as of \d\d:\d\d$"))).to_be_visible()
    expect(page.locator("#connection")).to_have_text("Live")
    stock.fill("+10")
    stock.press("Enter")
    note = row(page, item).locator(".item-note")
    expect(note).to_be_visible()
    other = page.context.new_page()
    other.goto("/operator#overview")
    expect(other.locator(".health")).to_contain_text("The inventory has no majority.")
    for name in ("it0", "it1"):
        command(other, "Start", name)
    leads(other, "it0")
    expect(page.get_by_text("The inventory has no leader.")).to_be_hidden()
    expect(page.get_by_text(re.compile("^Stock as of"))).to_be_hidden()
    note.get_by_role("button").click()
    expect(note).to_be_hidden()
    expect(stock).to_have_value("15")
    assert shop.stock(item) == 15
