"""A product keeps its sales, texts and position through edits in the product form."""

import pytest
from playwright.sync_api import expect

from tests.browser.operator_page import (
    add_shirts,
    dialog,
    open_page,
    save_item,
    stored,
    values,
)
from tests.browser.settings_page import click, field
from tests.system.conditions import eventually


def add_variant(page, option, first, second):
    """Give a single item an option and a second variant."""
    click(page, "Add option")
    field(page, "Option 1").fill(option)
    click(page, "Add variant")
    field(page, f"{option} of variant 1").fill(first)
    field(page, f"{option} of variant 2").fill(second)


def remove_variant(page, name):
    click(page.get_by_role("table", name="Variants"), f"Remove {name}")


def put_sale(shop, name, percent, **selection):
    shop.operator.call("put_sale", {"sale": name, "percent": percent, **selection})


@pytest.mark.engines("replicas", "postgresql")
def test_scarf_hat_and_coat(browsers, shop):
    for item in ("scarf", "shawl"):
        shop.put_item(
            item, item.title(), price=1000, category="Wool", track_stock=False
        )
    shop.put_item("hat", "Hat", price=1000, track_stock=False)
    put_sale(shop, "Wool", "40", categories=["Wool"], excluded_items=["scarf", "shawl"])
    put_sale(shop, "Hats", "50", items=["hat"])
    for size in ("XS", "S"):
        shop.put_item(f"coat-{size}", f"Coat, {size}", group="Coat", option=size)
    details = {"description": "Warm", "brand": "Us", "seo_title": "Buy", "position": 1}
    shop.operator.call("change_item", {"item": "coat-XS", **details})

    page = open_page(browsers, shop, "items/scarf")
    add_variant(page, "Colour", "Red", "Blue")
    save_item(page)
    assert values(shop, ["scarf", "scarf-blue"], "price") == [1000, 1000]

    page.goto("/operator#items/hat")
    expect(page.get_by_role("heading", level=1)).to_have_text("Hat")
    add_variant(page, "Size", "S", "M")
    save_item(page)
    eventually(lambda: stored(shop, "hat").get("group"), "the hat has sizes")
    assert values(shop, ["hat", "hat-m"], "price") == [500, 500]

    page.goto("/operator#items/shawl")
    expect(page.get_by_role("heading", level=1)).to_have_text("Shawl")
    add_variant(page, "Colour", "Red", "Blue")
    remove_variant(page, "Red")
    click(page, "Save")
    page.wait_for_url("**/shawl-blue")
    assert values(shop, ["shawl-blue"], "price") == [1000]
    moved = page.request.get("/items/shawl", max_redirects=0)
    assert moved.status == 301
    assert moved.headers["location"] == "/items/shawl-blue?choose"

    page.goto("/operator#items/coat-XS")
    remove_variant(page, "XS")
    field(page, "Brand").fill("")
    click(page, "Save")
    page.wait_for_url("**/coat-S")
    coat = stored(shop, "coat-S")
    assert [coat.get(name) for name in details] == ["Warm", None, "Buy", 1]
    page.goto("/items/coat-XS")
    expect(page.get_by_role("heading", level=1)).to_have_text("Coat, S")
    expect(page.get_by_text("Warm", exact=True)).to_be_visible()


def test_a_sale_names_each_product_once(browsers, shop):
    shop.put_item("COF-1", "Geisha, small", group="Geisha", option="small")
    shop.put_item("mug", "Mug")
    selection = {"groups": ["Geisha"], "items": ["COF-1", "mug"]}
    exclusions = {"excluded_groups": ["Cap"], "excluded_items": ["cap"]}
    put_sale(shop, "Cold days", "10", **selection, **exclusions)

    page = open_page(browsers, shop, "discounts")

    hints = page.get_by_role("row", name="Cold days").locator(".hint")
    expect(hints).to_have_text(["Geisha and mug", "Except Cap"])


def test_only_moving_some_variants_asks_about_their_sale(browsers, shop):
    ids = add_shirts(shop, price=1000, handle="shirt", seo_title="Buy")
    put_sale(shop, "Shirts", "20", groups=["Shirt"])
    page = open_page(browsers, shop, f"items/{ids[0]}", width=390)
    groups = page.get_by_label("Group", exact=True)
    for number, size in enumerate("SML"):
        click(page, f"Details of {size}")
        groups.nth(number).fill("Top")
    save_item(page)
    for name, value in {"price": 800, "handle": "shirt", "seo_title": "Buy"}.items():
        assert values(shop, ids, name) == [value] * 3

    groups.first.fill("Vest")
    click(page, "Save")
    question = dialog(page, "Change the group?")
    expect(question).to_contain_text("“Shirts” will no longer apply to 1 item.")
    question.get_by_role("button", name="Cancel").click()
    assert values(shop, ids, "group") == ["Top"] * 3
    click(page, "Save")
    question.get_by_role("button", name="Save").click()
    eventually(lambda: values(shop, ids, "price") == [1000, 800, 800], "it has moved")


def test_a_new_variant_joins_its_renamed_product(browsers, shop):
    ids = add_shirts(shop, price=1000, handle="shirt")
    put_sale(shop, "Tops", "30", groups=["Shirt"])
    page = open_page(browsers, shop, f"items/{ids[0]}")
    for number, size in enumerate("SML"):
        click(page, f"Details of {size}")
        page.get_by_label("Group", exact=True).nth(number).fill("Top")
    click(page, "Add variant")
    page.get_by_label("of variant 4").first.fill("XL")

    click(page, "Save")

    page.wait_for_url("**/shirt-xl", timeout=8000)
    ids = [*ids, "shirt-xl"]
    for name, value in {"group": "Top", "price": 700, "title": None}.items():
        assert [stored(shop, item).get(name) for item in ids] == [value] * 4
    assert stored(shop, ids[0])["handle"] == "shirt"


def test_doubtful_values_get_a_warning(browsers, shop):
    shop.put_item("wine", "Wine", preorder_date="2020-01-31")
    page = open_page(browsers, shop, "items/wine", width=390)
    past, comma = map(page.get_by_text, ("This date has passed.", "A comma does not"))
    expect(past).to_be_visible()
    field(page, "Filter values").fill("Colour: Red, White")
    expect(comma).to_be_visible()

    field(page, "Pre-order date").fill("2999-01-31")
    field(page, "Filter values").fill("Bottle: 0,75 l")

    expect(past).to_be_hidden()
    expect(comma).to_be_hidden()
