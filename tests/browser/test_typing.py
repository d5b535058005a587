# ruff: noqa: RUF001 (digits and letters that look alike are what this is about)
"""What files have, typed into the fields of both pages: read as meant, or refused."""

from __future__ import annotations

import re
from urllib.parse import quote

from playwright.sync_api import Locator, expect

from tests.browser.operating import dialog, open_page, row, stock_of
from tests.browser.visits import PASSWORD, Shop, Visits, violations

THOUSANDS = ("1.000", "1,000", "1'000", "1\u202f000", " １０００ ", "١٠٠٠", "1000,00")
NOT_WHOLE = ("1,5", "2.5", "0.500", "1 2", "1e3", "0x10", "2²", "two")

READ = """async ([field, texts]) => {
  const loaded = performance.getEntriesByType("resource");
  const { name } = loaded.find(({ name }) => name.includes("item_fields"));
  const made = new (await import(name)).ItemField(field, field);
  return Object.fromEntries(texts.map((text) => {
    made.input.value = text;
    return [text, made.read() ?? (made.error.textContent && null)];
  }));
}"""
"""What a field of an item makes of each text; null where it says what is wrong."""


def enter(field: Locator, text: str) -> None:
    """Put a text there as a paste does, which the browser may sift, and press Enter."""
    field.select_text()
    field.page.keyboard.insert_text(text)
    field.page.keyboard.press("Enter")


def test_numbers_of_an_item(visits: Visits, shop: Shop) -> None:
    """Price, stock and tax mean what they mean in a file, or are asked for again."""
    page = open_page(visits, shop, "items")
    meant: dict[str, dict[str, object]] = {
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
    read = {name: page.evaluate(READ, [name, [*each]]) for name, each in meant.items()}
    assert read == meant


def test_quantities(visits: Visits, shop: Shop) -> None:
    """A cart gets as many as were meant, and nothing for what is no quantity."""
    nail = shop.put(shop.fresh("NAIL"), "Nail", stock=50_000)
    page = visits.page()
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
    field.press("ArrowUp")
    expect(page.locator(".line-sum")).to_have_text("32.50")
    expect(field).to_have_accessible_description("")


def test_stock_in_the_list(visits: Visits, shop: Shop) -> None:
    """What there is, has come or has gone is read in any spelling."""
    nail = shop.put(shop.fresh("NAIL"), "Nail")
    page = open_page(visits, shop, "items")
    enter(stock_of(page, nail), "1 2")
    expect(row(page, nail)).to_contain_text("A whole number")
    for text, stock in (("1.000", 1000), ("＋１２", 1012), ("– 2", 1010)):
        enter(stock_of(page, nail), text)
        expect(stock_of(page, nail)).to_have_value(str(stock))
    assert shop.stock(nail) == 1010


def test_stock_of_an_import(visits: Visits, shop: Shop) -> None:
    """No file comes in with another stock than the one that stands in the field."""
    page = open_page(visits, shop, "import")
    page.locator("input[type=file]").set_input_files(
        {"name": "a.csv", "mimeType": "text/csv", "buffer": b"name,price\nPin,1.50"}
    )
    field = page.get_by_label("Stock of new items")
    enter(field, "2,5")
    page.get_by_role("button", name="Import 1 item").click()
    expect(field).to_be_focused()
    expect(field).to_have_accessible_description(re.compile("whole number"))
    enter(field, "1.000")
    expect(field).to_have_value("1000")
    page.get_by_role("button", name="Import 1 item").click()
    expect(page.get_by_role("link", name="See them")).to_be_visible()
    assert shop.stock("pin") == 1000


def test_days_of_a_token(visits: Visits, shop: Shop) -> None:
    """A token for 1.000 days does not end tomorrow."""
    page = open_page(visits, shop, "programs")
    page.get_by_role("button", name="New token").click()
    page.get_by_label("Name of the program").fill("typed")
    with page.expect_response(lambda each: each.request.method == "POST") as made:
        enter(page.get_by_label("Days that it lasts"), "1.000")
    shop.operator.call("remove_token", {"name": "typed"})
    assert (made.value.request.post_data_json or {})["days"] == 1000


def test_days_of_a_download(visits: Visits, shop: Shop) -> None:
    """Days that cannot be meant give a reason, not a file without orders."""
    page = open_page(visits, shop, "orders", width=320)
    page.get_by_role("button", name="Download").click()
    asked = dialog(page, "Download orders")
    asked.get_by_label("From").fill("2024-03-01")
    until = asked.get_by_label("To", exact=True)
    for keys, why in (
        ("03/05/24", "four digits"),
        ("02/01/2024", "before"),
        ("04/31/2024", "no such day"),
    ):
        until.blur()
        until.press_sequentially(keys)
        asked.get_by_role("button", name="Download").click()
        expect(until).to_have_accessible_description(re.compile(why))
    assert asked.evaluate("each => each.scrollWidth <= each.clientWidth"), "it fits"


def test_items_are_found(visits: Visits, shop: Shop) -> None:
    """Shoppers and staff find an item by the same words."""
    cup = shop.put("CH 1042/b", "Große Café-Tasse d’Or")
    staff, shopper = open_page(visits, shop, "items"), visits.page()
    shopper.goto("/")
    for text in ("GROSSE", " tasse  cafe ", "ｃｈ\u3000１０４２", "d'or", "Tas\xadse"):
        for page in (shopper, staff):
            found = page.locator(f'[data-item="{cup}"]')
            page.get_by_role("searchbox").fill("nothing")
            expect(found).to_have_count(0)
            page.get_by_role("searchbox").fill(text)
            expect(found).to_be_visible()


def test_orders_are_found(visits: Visits, shop: Shop) -> None:
    """An order is found by its number, name or reference as they stand in a mail."""
    with shop.customer(shop.account()) as customer:
        customer.call("add_to_cart", {"item": "A", "quantity": 1})
        order = customer.call("checkout", {"contact": {"name": "Zoë Weiß"}})
    paid = {"order": order["id"], "amount": order["total"], "reference": "RF18 5390"}
    shop.operator.call("confirm_payment", paid)
    number = order["number"]
    page = open_page(visits, shop, "orders")
    for text in (
        *(f"＃00{number}", f"# {number}", f"Order #{number}", f"No. {number}"),
        *("ZOE  WEISS", "ＲＦ１８\xa0５３９０", "\u202aRF18 5390\u202c"),
    ):
        page.evaluate("to => { location.hash = `orders?find=${to}`; }", quote(text))
        expect(page.get_by_role("searchbox")).to_have_value(text)
        expect(page.get_by_role("table", name="Orders")).to_contain_text("Zoë Weiß")


def test_usernames(visits: Visits, shop: Shop) -> None:
    """Case, width and what a paste brings along make no other username, and what can
    be none is told so."""
    visits.tolerate("status of 40[01]")
    user = shop.account("ann")
    page = visits.page()
    page.route("**/api/v1/shop", lambda route: route.fulfill(json={"mail": True}))
    page.goto("/#/forgot")
    enter(page.get_by_label("Username"), "Ann Smith")
    expect(page.locator(".summary")).to_contain_text("username")
    page.goto("/#/login")
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    enter(page.get_by_label("Username"), "Ann Smith")
    expect(page.locator(".summary")).to_contain_text("username")
    enter(page.get_by_label("Username"), f" \u202aＡNN{user[3:]}\u202c ")
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()


def test_mail_addresses(visits: Visits, shop: Shop) -> None:
    """An order gets an address that mail can be sent to."""
    page = visits.page()
    page.goto("/items/A")
    page.locator(".item-buy [type=submit]").first.click()
    expect(page.locator(".in-cart")).to_contain_text("1")
    page.goto("/#/checkout")
    field, confirm = page.get_by_label("E-mail address"), page.locator("#confirm")
    for text in ("ann@example,org", "a nn@example.org", "ann@.example.org"):
        enter(field, text)
        confirm.click()
        expect(field).to_have_accessible_description(re.compile("looks like"))
    enter(field, " \u200bＡnn＠example。org ")
    with page.expect_response("**/api/v1/checkout") as placed:
        confirm.click()
    assert placed.value.json()["contact"] == {"email": "Ann@example.org"}


def test_what_staff_type_of_people(visits: Visits, shop: Shop) -> None:
    """Usernames and mail addresses are read as in the shop."""
    user = shop.account("ann")
    page = open_page(visits, shop, "people")
    enter(page.get_by_role("searchbox"), f" ＡNN{user[3:]} ")
    page.get_by_role("button", name=re.compile("e-mail", re.IGNORECASE)).click()
    enter(page.get_by_role("textbox", name="E-mail"), "ａｎｎ@example.org")
    expect(page.get_by_text("The address is changed.").first).to_be_visible()
    account = shop.operator.call("get_account", {"user": user})
    assert account["email"] == "ann@example.org"
