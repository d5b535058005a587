"""The product form edits a whole product: shared fields, and a table of variants."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.keyboard import keyboard_problems, type_text
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    add_chip,
    add_shirts,
    choose_files,
    dialog,
    open_page,
    page_module,
    png,
    save_item,
    stored,
    values,
)
from tests.system.conditions import eventually

NAME_FOR = "({ nameFor }, cases) => cases.map((each) => nameFor(...each))"


def field(page, label):
    return page.get_by_label(label, exact=True)


def click(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def existing(shop, ids):
    found = shop.operator.call("get_items", {"ids": ids, "all": True})["items"]
    return [each["id"] for each in found]


@pytest.mark.engines("replicas", "postgresql")
def test_for_sale_applies_to_all_variants(browsers, shop):
    """That includes a variant which is added while the form is open."""
    ids = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{ids[0]}")
    field(page, "Visible").uncheck()
    ids.append(shop.put_item("SHIRT-XL", "Shirt, XL", group="Shirt", option="XL"))
    save_item(page)
    assert values(shop, ids, "hidden") == [True] * 4

    field(page, "Visible: M").check()
    expect(page.get_by_text("Only 1 of 4 variants is visible.")).to_be_visible()
    save_item(page)
    assert values(shop, ids, "hidden") == [True, None, True, True]

    in_more_menu(page, "Remove product …").click()
    modal = dialog(page, "Remove this product?")
    expect(modal).to_contain_text("Shirt will be removed with all its 4 variants.")
    modal.get_by_role("button", name="Remove").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Products")
    assert existing(shop, ids) == []


def test_only_edited_fields_are_saved(browsers, shop):
    """Differences between the variants stay, and so do sales and plain descriptions."""
    plain = "- 100 % *linen*\n# 1 in summer"
    ids = small, medium, large = add_shirts(shop, description=plain)
    for change in (
        {"item": small, "category": "Sale", "picture": "https://cdn.example/s.png"},
        {"item": medium, "brand": "Us", "picture": "https://cdn.example/m.png"},
    ):
        shop.operator.call("change_item", change)
    before = [stored(shop, item) for item in ids]
    page = open_page(browsers, shop, "orders")
    page.route("https://cdn.example/*", lambda route: route.fulfill(body=png("red")))
    page.goto(f"/operator#items/{large}")
    category = field(page, "Categories")
    expect(category).to_have_accessible_description(re.compile("The variants differ"))
    expect(page.get_by_role("button", name="Add pictures")).to_be_hidden()
    field(page, "Price of M").fill("31")
    field(page, "In stock of S").fill("30")
    shop.operator.call("update_inventory", {"item": small, "quantity_change": -7})
    shop.operator.call("update_inventory", {"item": large, "quantity_change": -2})
    expect(field(page, "In stock of L")).to_have_value("18")
    click(page, "Details of M")
    check_accessibility(page)
    assert keyboard_problems(page) == []
    save_item(page)
    assert [stored(shop, item) for item in ids] == [
        before[0] | {"stock": 23},
        before[1] | {"price": 3100},
        before[2] | {"stock": 18},
    ]

    click(page, "Remove Sale")
    add_chip(page, "Categories", "Tops")
    field(page, "Brand").fill("Them")
    page.get_by_role("button", name="Keep the differences").last.click()
    field(page, "Description").fill(f"{plain}!")
    save_item(page)
    assert values(shop, ids, "category") == ["Tops"] * 3
    assert values(shop, ids, "brand") == [None, "Us", None]
    assert values(shop, ids, "description") == [f"{plain}!"] * 3
    assert values(shop, ids, "description_markdown") == [None] * 3


def test_variant_moves_to_another_product(browsers, shop):
    """It takes that product's title, and leaves its old address behind."""
    small, *_ = add_shirts(shop, title="Linen shirt", handle="shirt")
    shop.put_item("TOP", "Top, L", group="top-2", option="L", title="Top")
    page = open_page(browsers, shop, f"items/{small}")
    click(page, "Details of S")
    page.get_by_label("Group").first.fill("top-2")
    click(page, "Save")
    eventually(lambda: stored(shop, small)["group"] == "top-2", "it has moved")
    assert values(shop, [small], "title") == ["Top"]
    assert values(shop, [small], "handle") == [None]


def test_title_and_names(browsers, shop):
    """Names follow the title, and a title that is taken does not merge two products."""
    ids = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{ids[0]}")
    field(page, "Title").fill("Blouse")
    expect(page.get_by_text("New name in carts and orders: Blouse, M")).to_be_visible()
    save_item(page)
    expect(page.get_by_role("heading", level=1)).to_have_text("Blouse")
    assert values(shop, ids, "name") == ["Blouse, S", "Blouse, M", "Blouse, L"]
    assert values(shop, ids, "group") == ["Shirt"] * 3
    assert values(shop, ids, "title") == ["Blouse"] * 3

    page.goto("/operator#add-item")
    field(page, "Title").fill("Shirt")
    field(page, "Price").fill("5")
    click(page, "Add option")
    click(page, "Add variant")
    field(page, "Option of variant 1").fill("S")
    field(page, "Option of variant 2").fill("M")
    click(page, "Add product")
    expect(page.get_by_role("heading", level=1)).to_have_text("Shirt")
    added = ["shirt-s", "shirt-m"]
    assert values(shop, added, "title") == ["Shirt"] * 2
    assert values(shop, added, "group") == ["Shirt (shirt-s)"] * 2

    cases = [
        ("Hat (size S)", "Cap", "M", "Cap (size M)"),
        ("Hat, S, Short", "Hat", "$&", "Hat, $&, Short"),
        ("Hat", "Cap", "S", "Cap"),
        ("Hat for men, S", "Hat for men", "S", "Hat for men, S"),
        ("Red cap, small", "Red cap", "S", "Red cap, small"),
        ("Something else", "Cap", "S", "Cap, S"),
        ("Something else", "Hat", "S", "Something else"),
    ]
    hat = {"group": "Hat", "option": "S"}
    arguments = [[hat | {"name": name}, *given] for name, *given, _ in cases]
    module = page_module(page, "operator/items/item_values.js")
    assert module.evaluate(NAME_FOR, arguments) == [each[-1] for each in cases]


def test_add_and_remove_variants(browsers, shop):
    """New variants inherit the shared fields."""
    item = shop.put_item("coat", "Coat", category="Clothes", description="Warm.")
    page = open_page(browsers, shop, f"items/{item}")
    choose_files(page, {"photo.png": png("red")})
    expect(page.get_by_alt_text("Picture 1 of 1")).to_be_visible()
    click(page, "Add option")
    expect(field(page, "Option 1")).to_be_focused()
    type_text(page, "Size")
    click(page, "Add variant")
    click(page, "Add option")
    type_text(page, "size")
    click(page, "Save")
    expect(field(page, "Values of option 1")).to_be_focused()
    field(page, "Size of variant 2").fill("S")
    click(page, "Save")
    expect(field(page, "Option 2")).to_be_focused()
    expect(page.get_by_text("Each option needs a different name.")).to_be_visible()
    field(page, "Option 2").fill("Colour")
    field(page, "Colour of variant 2").fill("Tan")
    click(page, "Save")
    expect(field(page, "Size of variant 1")).to_be_focused()
    field(page, "Size of variant 1").fill("S")
    field(page, "Colour of variant 1").fill("Tan")
    click(page, "Save")
    expect(page.get_by_text("Another variant has the same options.")).to_have_count(2)
    check_accessibility(page)
    field(page, "Size of variant 2").fill("M")
    field(page, "In stock of M / Tan").fill("4")
    click(page, "Keep it there")
    save_item(page)
    first, second = stored(shop, item), stored(shop, "coat-m-tan")
    assert (first["name"], first["group"]) == ("Coat, S / Tan", "Coat")
    assert not {"title", "pictures"} & {*first}
    assert second == first | {
        "variant_position": 2,
        "id": "coat-m-tan",
        "name": "Coat, M / Tan",
        "stock": 4,
        "option": "M / Tan",
        "options": {"Size": "M", "Colour": "Tan"},
    }

    click(page, "Remove S / Tan")
    click(page, "Keep S / Tan")
    click(page, "Remove S / Tan")
    click(page, "Remove option 2")
    field(page, "Option 1").fill("")
    click(page, "Save")
    expect(page).to_have_url(re.compile("#items/coat-m-tan$"))
    assert existing(shop, [item]) == []
    second = stored(shop, "coat-m-tan")
    assert (second["name"], second["option"]) == ("Coat, M", "M")
    assert "options" not in second


def test_new_fields(browsers, shop):
    ids = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{ids[0]}")
    field(page, "Brand").fill("Us")
    # A request has no room for three copies of this.
    text = "**Fine** <b>linen</b> " + "亚麻" * 4900
    field(page, "Description").fill(text)
    field(page, "Format with Markdown").check()
    preview = field(page, "Preview")
    expect(preview.locator("strong")).to_have_text("Fine")
    expect(preview).to_contain_text("<b>linen</b>")
    click(page, "Details of M")
    barcode, content = page.get_by_label("Barcode"), field(page, "Net content")
    barcode.fill("4006381333932")
    content.fill("1.500")
    expect(barcode).to_have_accessible_description(re.compile("check digit is wrong"))
    barcode.fill("4 006381 333931")
    expect(barcode).to_have_accessible_description("")
    click(page, "Details of M")
    click(page, "Save")
    expect(content).to_be_focused()
    content.fill("0,75")
    field(page, "Unit").select_option("m²")
    save_item(page)

    assert values(shop, ids, "brand") == ["Us"] * 3
    assert values(shop, ids, "description_markdown") == [text] * 3
    assert values(shop, ids, "gtin") == [None, "4006381333931", None]
    assert values(shop, ids, "net_content") == [None, "0.75 m2", None]
    page.reload()
    expect(field(page, "Format with Markdown")).to_be_checked()
    expect(field(page, "Description")).to_have_value(text)


def test_index_that_is_behind(browsers, shop):
    """While a variant may be missing, the form warns and changes no shared field."""

    def drop_a_variant(route):
        found = route.fetch().json()
        route.fulfill(json=found | {"items": found["items"][1:], "revision": 0})

    ids = add_shirts(shop)
    page = open_page(browsers, shop, "orders")
    page.route("**/search?*group=*", drop_a_variant)
    page.goto(f"/operator#items/{ids[0]}")
    warning = page.get_by_text("so some may be missing here")
    expect(warning).to_be_visible()
    field(page, "Visible").uncheck()
    click(page, "Save")
    expect(page.get_by_text("Nothing was changed.")).to_be_visible()
    assert values(shop, ids, "hidden") == [None] * 3

    page.unroute_all(behavior="wait")
    expect(field(page, "Visible: L")).not_to_be_checked()
    save_item(page)
    expect(warning).to_have_count(0)
    assert values(shop, ids, "hidden") == [True] * 3


def test_lost_response(browsers, shop):
    """An edit applies only once."""

    def lose_response(route):
        route.fetch()
        route.abort()

    browsers.allow_error("ERR_FAILED")
    ids = small, medium, _ = add_shirts(shop)
    page = open_page(browsers, shop, f"items/{small}")
    page.route("**/inventory", lose_response, times=1)
    click(page, "Remove Clothes")
    add_chip(page, "Categories", "Tops")
    field(page, "In stock of S").fill("25")
    field(page, "In stock of M").fill("0")
    shop.operator.call("update_inventory", {"item": medium, "quantity_change": -1})
    page.get_by_role("table").get_by_role("button", name="Remove L").click()
    click(page, "Add variant")
    type_text(page, "XL")
    click(page, "Save")
    expect(page.get_by_text("The change may have been saved anyway")).to_be_visible()
    expect(field(page, "In stock of S")).to_be_disabled()
    click(page, "Check again")
    expect(page.get_by_text("Saved.", exact=True).first).to_be_visible()

    kept = [small, medium, "shirt-xl"]
    assert existing(shop, [*ids, "shirt-xl"]) == sorted(kept)
    assert values(shop, kept, "stock") == [25, 0, 0]
    assert values(shop, kept, "category") == ["Tops"] * 3
    expect(field(page, "In stock of S")).to_be_enabled()
