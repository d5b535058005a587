"""The product form's texts for search engines, and its filter values."""

from playwright.sync_api import expect

from tests.browser.browsers import expect_to_fit, violations
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    add_shirts,
    open_item,
    open_page,
    save_item,
    stored,
)

PHONE = 390
TEXTS = {"seo_title": "Linen shirts", "seo_description": "Cool in summer."}


def open_product(browsers, shop, item, width=1280):
    page = open_page(browsers, shop, "items", width)
    open_item(page, item)
    return page


def test_texts_are_saved_to_all_variants(browsers, shop):
    shirts = add_shirts(shop)
    page = open_product(browsers, shop, shirts[0])
    page.get_by_label("SEO title").fill("Linen shirts")
    page.get_by_label("SEO description").fill("Cool\nin  summer.")
    save_item(page)
    for item in shirts:
        assert stored(shop, item).items() >= TEXTS.items()


def test_preview_follows_the_fields(browsers, shop):
    item = shop.put_item("LAMP", "Lamp", description="Brightly " * 30)
    page = open_product(browsers, shop, item, PHONE)
    name = shop.operator.call("get_settings", {})["name"]
    lines = page.locator(".search-result p")
    expect(lines).to_have_text([f"Lamp · {name}", f"{'Brightly ' * 16}Brightly…"])
    page.get_by_label("SEO title").fill(f"<b>Lamps</b> by {name}")
    page.get_by_label("SEO description").fill("W" * 150)
    expect(lines).to_have_text([f"<b>Lamps</b> by {name}", "W" * 150])
    expect_to_fit(page)
    assert violations(page) == []


def test_texts_survive_a_live_change_and_can_be_cleared(browsers, shop):
    item = shop.put_item("SHIRT", "Shirt", stock=5, **TEXTS)
    page = open_product(browsers, shop, item)
    shop.operator.call("update_inventory", {"item": item, "quantity_change": -1})
    expect(page.get_by_label("In stock")).to_have_value("4")
    expect(page.get_by_label("SEO description")).to_have_value("Cool in summer.")
    page.get_by_label("SEO title").fill("")
    save_item(page)
    assert stored(shop, item).keys() & TEXTS.keys() == {"seo_description"}


def test_duplicate_sends_neither_the_texts_nor_empty_filter_values(browsers, shop):
    page = open_product(browsers, shop, shop.put_item("SHIRT", "Shirt", **TEXTS))
    in_more_menu(page, "Duplicate").click()
    expect(page.get_by_label("Title", exact=True)).to_have_value("Copy of Shirt")
    with page.expect_request(lambda request: request.method == "PATCH") as sent:
        page.get_by_role("button", name="Add product").click()
    (fields,) = sent.value.post_data_json["items"]
    assert fields.keys().isdisjoint([*TEXTS, "filter_values"])


def test_filter_values_are_entered_one_on_each_line(browsers, shop):
    shirts = add_shirts(shop, filter_values=["Colour:Red"])
    page = open_product(browsers, shop, shirts[0])
    field = page.get_by_label("Filter values")
    expect(field).to_have_value("Colour: Red")
    field.fill("Colour: Red\n\nScale : 1:72\nColour:Red")
    save_item(page)
    for item in shirts:
        assert stored(shop, item)["filter_values"] == ["Colour:Red", "Scale:1:72"]


def test_invalid_filter_values_are_explained_at_the_field(browsers, shop):
    page = open_product(browsers, shop, shop.put_item("SCARF", "Scarf"))
    field = page.get_by_label("Filter values")
    for lines, error in (
        (["Colour: Red", "Blue"], "a name, a colon and a value instead of “Blue”"),
        ([f"Size: {size}" for size in range(11)], "at most 10 lines"),
        ([f"Colour: {'x' * 99}"], "at most 100 characters on a line"),
        ([f"{name}: {'赤' * 90}" for name in "ABC"], "fewer or shorter values"),
    ):
        field.fill("\n".join(lines))
        page.get_by_role("button", name="Save", exact=True).click()
        expect(page.get_by_text(f"Enter {error}")).to_be_visible()
        expect(field).to_be_focused()


def test_panel_for_all_variants_is_not_styled_as_a_search_result(browsers, shop):
    page = open_product(browsers, shop, add_shirts(shop)[0])
    expect(page.locator(".all-variants")).not_to_have_css("overflow-wrap", "anywhere")
