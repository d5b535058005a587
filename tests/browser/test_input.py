# ruff: noqa: RUF001 (these tests are about look-alike digits and letters)
"""Input fields accept the same formats as imported files, and reject ambiguous text."""

import re
from urllib.parse import quote

from playwright.sync_api import Locator, expect

from tests.browser.browsers import (
    PASSWORD,
    Browsers,
    ShopHelper,
    route_settings,
    violations,
)
from tests.browser.keyboard import press, type_into
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, open_page, page_module, row, stock_input

THOUSANDS = ("1.000", "1,000", "1'000", "1\u202f000", " １０００ ", "١٠٠٠", "1000,00")
NOT_WHOLE = ("1,5", "2.5", "0.500", "1 2", "1e3", "0x10", "2²", "two")

READ_FIELD = """({ ItemField }, [field, texts]) => {
  const itemField = new ItemField(field, field);
  return Object.fromEntries(texts.map((text) => {
    itemField.input.value = text;
    return [text, itemField.read() ?? (itemField.error.textContent && null)];
  }));
}"""
"""A script that returns a product field's value for each text, or null."""


def enter(field: Locator, text: str) -> None:
    """Paste text into a field, which the browser may filter, and press Enter."""
    field.select_text()
    field.page.keyboard.insert_text(text)
    field.page.keyboard.press("Enter")


def test_product_number_fields(browsers: Browsers, shop: ShopHelper) -> None:
    """Price, stock and tax are parsed as in imported files, or rejected."""
    page = open_page(browsers, shop, "items")
    expected: dict[str, dict[str, object]] = {
        "price": {
            **dict.fromkeys(("8.59", "8,59", "CHF 8.59", "8,59 €", "８．５９"), 859),
            **dict.fromkeys(("٨٫٥٩", "Fr. 8.59", "8,59 eur", "\u200e8.59"), 859),
            **dict.fromkeys(("1.279", "1.279,00", "1,279.00", "1'279.-"), 127_900),
            **dict.fromkeys(("1,00,000", "100 000"), 10_000_000),
            **dict.fromkeys(("0.500", ".5"), 50),
            **dict.fromkeys(("", "free", "1,2,3", "12.345,678", "1 234.567"), None),
            **dict.fromkeys(("8 59", "8'5", "0,125", "-5", "50¢", "5k", "Fr.,5"), None),
        },
        "stock": dict.fromkeys(THOUSANDS, 1000) | dict.fromkeys((*NOT_WHOLE, "-1")),
        "tax": {
            **dict.fromkeys(("8,1", "8.1 %", "８．１％", "08.10", "%8,1"), "8.1"),
            **dict.fromkeys(("0.19", "8 1", "100", "8.125", "-8", "%"), None),
            "0.25%": "0.25",
            "0": "0",
            "": "",
        },
    }
    module = page_module(page, "operator/items/item_fields.js")
    actual = {
        name: module.evaluate(READ_FIELD, [name, [*each]])
        for name, each in expected.items()
    }
    assert actual == expected


def test_quantities(browsers: Browsers, shop: ShopHelper) -> None:
    """A quantity may have thousands separators, and an invalid one changes nothing."""
    nail = shop.put_item(shop.unique_name("NAIL"), "Nail", stock=50_000)
    page = browsers.page()
    page.goto(f"/items/{nail}")
    field = page.locator(".item-buy").get_by_role("spinbutton")
    enter(field, "1.000")
    expect(page.locator(".in-cart")).to_contain_text("1,000")
    for text in (*NOT_WHOLE, "0", "-1", "2000000"):
        enter(field, text)
        expect(field).to_have_accessible_description(re.compile("whole number"))
        expect(field).to_have_value(text)

    page.get_by_role("navigation").get_by_role("link", name="Cart").click()
    field = page.locator(".cart-line").get_by_role("spinbutton")
    expect(field).to_have_value("1000")
    enter(field, "1,5")
    expect(field).to_have_accessible_description(re.compile("whole number"))
    assert violations(page) == []
    enter(field, "１２")
    press(field, "ArrowUp")
    expect(page.locator(".line-sum")).to_have_text("32.50")
    expect(field).to_have_accessible_description("")


def test_stock_in_the_list(browsers: Browsers, shop: ShopHelper) -> None:
    """Absolute and relative stock edits accept international number formats."""
    nail = shop.put_item(shop.unique_name("NAIL"), "Nail")
    page = open_page(browsers, shop, "items")
    enter(stock_input(page, nail), "1 2")
    expect(row(page, nail)).to_contain_text("Enter a whole number")
    for text, stock in (("1.000", 1000), ("＋１２", 1012), ("– 2", 1010)):
        enter(stock_input(page, nail), text)
        expect(stock_input(page, nail)).to_have_value(str(stock))
    assert shop.stock(nail) == 1010


def test_stock_of_an_import(browsers: Browsers, shop: ShopHelper) -> None:
    """An import uses exactly the stock in the field, and an invalid value blocks it."""
    page = open_page(browsers, shop, "import")
    page.locator("input[type=file]").set_input_files(
        {"name": "a.csv", "mimeType": "text/csv", "buffer": b"name,price\nPin,1.50"}
    )
    field = page.get_by_label("Stock for new products")
    enter(field, "2,5")
    page.get_by_role("button", name="Import 1 item").click()
    expect(field).to_be_focused()
    expect(field).to_have_accessible_description(re.compile("whole number"))
    enter(field, "1.000")
    expect(field).to_have_value("1000")
    page.get_by_role("button", name="Import 1 item").click()
    expect(page.get_by_role("link", name="View products")).to_be_visible()
    assert shop.stock("pin") == 1000


def test_token_lifetime(browsers: Browsers, shop: ShopHelper) -> None:
    """ "1.000" days means a thousand days, not one."""
    page = open_page(browsers, shop, "programs")
    page.get_by_role("button", name="Create token").click()
    page.get_by_label("Token name").fill("typed")
    with page.expect_response(lambda each: each.request.method == "POST") as created:
        enter(page.get_by_label("Expires after (days)"), "1.000")
    shop.operator.call("remove_token", {"name": "typed"})
    assert (created.value.request.post_data_json or {})["days"] == 1000


def test_export_dates(browsers: Browsers, shop: ShopHelper) -> None:
    """An invalid date shows an error instead of exporting an empty file."""
    page = open_page(browsers, shop, "orders", width=320)
    in_more_menu(page, "Export").click()
    modal = dialog(page, "Export orders")
    modal.get_by_label("From").fill("2024-03-01")
    until = modal.get_by_label("To", exact=True)
    for keys, error_text in (
        ("03/05/24", "four-digit"),
        ("02/01/2024", "before"),
        ("04/31/2024", "valid date"),
    ):
        until.blur()
        type_into(until, keys)
        modal.get_by_role("button", name="Export").click()
        expect(until).to_have_accessible_description(re.compile(error_text))
    assert modal.evaluate("each => each.scrollWidth <= each.clientWidth"), "it fits"


def test_product_search(browsers: Browsers, shop: ShopHelper) -> None:
    """The shop and the operator's page find an item with the same search texts."""
    cup = shop.put_item("CH 1042/b", "Große Café-Tasse d’Or")
    staff, shopper = open_page(browsers, shop, "items"), browsers.page()
    shopper.goto("/")
    for text in ("GROSSE", " tasse  cafe ", "ｃｈ\u3000１０４２", "d'or", "Tas\xadse"):
        for page in (shopper, staff):
            found = page.locator(f'[data-item="{cup}"]')
            page.get_by_role("searchbox").fill("nothing")
            expect(found).to_have_count(0)
            page.get_by_role("searchbox").fill(text)
            expect(found).to_be_visible()


def test_order_search(browsers: Browsers, shop: ShopHelper) -> None:
    """An order is found by a number, name or reference copied from an email."""
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
        order = customer.call("checkout", {"contact": {"name": "Zoë Weiß"}})
    paid = {"order": order["id"], "amount": order["total"], "reference": "RF18 5390"}
    shop.operator.call("confirm_payment", paid)
    number = order["number"]
    page = open_page(browsers, shop, "orders")
    for text in (
        *(f"＃00{number}", f"# {number}", f"Order #{number}", f"No. {number}"),
        *("ZOE  WEISS", "ＲＦ１８\xa0５３９０", "\u202aRF18 5390\u202c"),
    ):
        page.evaluate("to => { location.hash = `orders?find=${to}`; }", quote(text))
        expect(page.get_by_role("searchbox")).to_have_value(text)
        expect(page.get_by_role("table", name="Orders")).to_contain_text("Zoë Weiß")


def test_usernames(browsers: Browsers, shop: ShopHelper) -> None:
    """Usernames are normalised, and invalid ones are rejected."""
    browsers.allow_error("status of 40[01]")
    user = shop.create_account("ann")
    page = browsers.page()
    route_settings(page, lambda route: route.fulfill(json={"mail": True}))
    page.goto("/#/forgot")
    enter(page.get_by_label("Username"), "Ann Smith")
    expect(page.locator(".summary")).to_contain_text("username")
    page.goto("/#/login")
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    enter(page.get_by_label("Username"), "Ann Smith")
    expect(page.locator(".summary")).to_contain_text("username")
    enter(page.get_by_label("Username"), f" \u202aＡNN{user[3:]}\u202c ")
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()


def test_email_addresses(browsers: Browsers, shop: ShopHelper) -> None:
    """A checkout rejects invalid email addresses and normalises valid ones."""
    page = browsers.page()
    page.goto("/items/A")
    page.locator(".item-buy [type=submit]").first.click()
    expect(page.locator(".in-cart")).to_contain_text("1")
    page.goto("/#/checkout")
    field, confirm = page.get_by_label("Email address"), page.locator("#confirm")
    for text in ("ann@example,org", "a nn@example.org", "ann@.example.org"):
        enter(field, text)
        confirm.click()
        expect(field).to_have_accessible_description(re.compile("valid email"))
    enter(field, " \u200bＡnn＠example。org ")
    with page.expect_response("**/api/v1/checkout") as placed:
        confirm.click()
    assert placed.value.json()["contact"] == {"email": "Ann@example.org"}


def test_customer_fields_on_the_operator_page(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The operator's page normalises usernames and email addresses as the shop does."""
    user = shop.create_account("ann")
    page = open_page(browsers, shop, "people")
    enter(page.get_by_role("searchbox"), f" ＡNN{user[3:]} ")
    in_more_menu(page, "email").click()
    enter(page.get_by_role("textbox", name="Email"), "ａｎｎ@example.org")
    expect(page.get_by_text("Email address changed.").first).to_be_visible()
    account = shop.operator.call("get_account", {"user": user})
    assert account["email"] == "ann@example.org"
