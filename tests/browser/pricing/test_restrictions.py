"""Limiting shipping methods to regions, and codes to products and methods."""

from playwright.sync_api import expect

from tests.browser.browsers import violations
from tests.browser.console.selections import confirm
from tests.browser.operator_page import (
    add_chip,
    add_shirts,
    open_page,
)
from tests.browser.settings_page import (
    add_method,
    click,
    expect_error,
    field,
    fill,
    save,
    saved,
)


def test_shipping_regions(browsers, shop):
    def ground():
        [found] = [m for m in saved(shop)["shipping_methods"] if m["id"] == "ground"]
        return found.get("regions"), found.get("excluded_regions")

    page = open_page(browsers, shop, "settings?show=shipping")
    method = page.get_by_role("group", name="Ground")
    add_chip(method, "Except these states or regions", "Hawaii")
    save(page)
    assert ground() == (None, ["US-HI"])

    page.reload()
    click(method, "Remove Hawaii, US")
    add_chip(method, "Only these states or regions", "ohio")
    assert violations(page) == []
    save(page)
    assert ground() == (["US-OH"], None)

    # A new method with the same id inherits nothing.
    click(method, "Remove shipping method")
    add_method(page, "Ground", "7", "United States")
    save(page)
    assert ground() == (None, None)


def test_rules_for_a_code(browsers, shop):
    def stored_rules():
        [code] = shop.operator.call("list_discounts")["discounts"]
        return {name: code[name] for name in rules if name in code}

    rules = {
        "categories": ["Clothes"],
        "items": ["SHIRT-M"],
        "exclude_reduced": True,
        "shipping_methods": ["ground"],
    }
    add_shirts(shop)
    page = open_page(browsers, shop, "discounts")
    click(page, "Create discount …")
    modal = page.get_by_role("dialog")
    fill(modal, {"Code": "FREE"})
    field(modal, "Type").select_option("Free shipping")
    add_chip(modal, "Only these shipping methods", "Ground")
    field(modal, "Applies to").select_option("Some categories or products")
    add_chip(modal, "Products", "SHIRT-M")
    fill(modal, {"Categories": "Clohtes"})
    click(modal, "Create discount")
    expect_error(field(modal, "Categories"), "Choose a category from the list")
    add_chip(modal, "Categories", "Clothes")
    field(modal, "Leave out reduced products").check()
    assert violations(page) == []
    confirm(modal, "Create discount")
    expect(page.get_by_text("Clothes and SHIRT-M, unless reduced")).to_be_visible()
    expect(page.get_by_text("Free shipping (ground)")).to_be_visible()
    assert stored_rules() == rules

    click(page, "Edit FREE")
    confirm(modal, "Save")
    assert stored_rules() == rules

    click(page, "Edit FREE")
    field(modal, "Type").select_option("Percentage off")
    fill(modal, {"Percentage": "5"})
    field(modal, "Applies to").select_option("All products")
    field(modal, "Leave out reduced products").uncheck()
    confirm(modal, "Save")
    assert stored_rules() == {}


def test_method_that_a_code_names_is_not_removed(browsers, shop):
    browsers.allow_error("400")
    page = open_page(browsers, shop, "settings?show=shipping")
    code = {"code": "FREE", "free_shipping": True, "shipping_methods": ["ground"]}
    shop.operator.call("put_discount", code)

    click(page.get_by_role("group", name="Ground"), "Remove shipping method")
    click(page, "Save")

    expect(page.get_by_text("The discount code FREE uses")).to_be_visible()


def test_new_code_does_not_replace_one_that_was_created_meanwhile(browsers, shop):
    browsers.allow_error("status of 409")
    page = open_page(browsers, shop, "discounts")
    click(page, "Create discount …")
    modal = page.get_by_role("dialog")
    fill(modal, {"Code": "TEN", "Percentage": "50"})
    shop.operator.call("put_discount", {"code": "TEN", "percent": "10"})

    click(modal, "Create discount")

    expect(modal).to_contain_text("The shop already has this code.")
    (code,) = shop.operator.call("list_discounts")["discounts"]
    assert float(code["percent"]) == 10
