"""Two people create something with the same name, and neither replaces the other's."""

from playwright.sync_api import Locator, expect

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import click, fill


def open_twice(
    browsers: Browsers, shop: ShopHelper, view: str, title: str
) -> list[Locator]:
    """Open the same dialog in two browsers, before either has saved."""
    browsers.allow_error("409")
    pages = [open_page(browsers, shop, view) for _ in range(2)]
    for page in pages:
        page.get_by_role("button", name=title).first.click()
    return [dialog(page, title) for page in pages]


def submit_both(first: Locator, second: Locator, button: str, error: str) -> None:
    click(first, button)
    expect(first).to_be_hidden()
    click(second, button)
    expect(second).to_contain_text(error)


def test_staff_member(browsers: Browsers, shop: ShopHelper) -> None:
    user = shop.create_account("colleague")
    first, second = open_twice(browsers, shop, "staff", "Add staff member")
    fill(first, {"Username": user})
    first.get_by_role("checkbox", name="Settings").check()
    fill(second, {"Username": user.upper()})

    submit_both(first, second, "Add", "is already on the staff")

    staff = shop.operator.call("list_staff")["staff"]
    [rights] = [each["rights"] for each in staff if each["user"] == user]
    assert sorted(rights) == ["orders", "settings"]
    click(second, "Cancel")
    expect(second.page.get_by_role("table", name="Staff")).to_contain_text(user)
    shop.operator.call("put_staff", {"user": user, "rights": []})


def test_sale(browsers: Browsers, shop: ShopHelper) -> None:
    name = shop.unique_name("Spring")
    first, second = open_twice(browsers, shop, "discounts", "Create sale")
    terms = {"Name": name, "Starts": "2099-03-01T00:00", "Ends": "2099-04-01T00:00"}
    fill(first, {**terms, "Percentage off": "10"})
    fill(second, {**terms, "Percentage off": "50"})

    submit_both(first, second, "Create sale", "Another sale has this name.")

    sales = shop.operator.call("list_sales")["sales"]
    assert [float(each["percent"]) for each in sales if each["sale"] == name] == [10]
    shop.operator.call("remove_sale", {"sale": name})


def test_discount_code(browsers: Browsers, shop: ShopHelper) -> None:
    first, second = open_twice(browsers, shop, "discounts", "Create discount")
    fill(first, {"Code": "TWICE", "Percentage": "10"})
    fill(second, {"Code": "twice", "Percentage": "50"})

    submit_both(first, second, "Create discount", "already has this code")

    shop.operator.call("remove_discount", {"code": "TWICE"})


def test_token(browsers: Browsers, shop: ShopHelper) -> None:
    name = shop.unique_name("books")
    first, second = open_twice(browsers, shop, "programs", "Create token")
    for each in (first, second):
        fill(each, {"Token name": name})

    submit_both(first, second, "Create token", "this name already exists")

    shop.operator.call("remove_token", {"name": name})
