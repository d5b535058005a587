"""An Edit dialog does not undo what somebody else has saved since it was opened."""

from playwright.sync_api import Locator, Page, Route, expect

from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import click, field, fill


def edit(page: Page, button: str, title: str | None = None) -> Locator:
    click(page, button)
    return dialog(page, title or button)


def save_in_vain(form: Locator, error: str) -> None:
    click(form, "Save")
    expect(form).to_contain_text(error)
    click(form, "Cancel")


def test_staff_member(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("409")
    user = shop.create_account("colleague")

    def grant(*rights: str) -> None:
        shop.operator.call("put_staff", {"user": user, "rights": rights})

    def granted() -> list[list[str]]:
        staff = shop.operator.call("list_staff")["staff"]
        return [sorted(each["rights"]) for each in staff if each["user"] == user]

    def add_products() -> Locator:
        form = edit(page, f"Edit permissions of {user}", f"Permissions of {user}")
        form.get_by_role("checkbox", name="Products").check()
        return form

    grant("settings", "orders")
    page = open_page(browsers, shop, "staff")
    row = page.get_by_role("row").filter(has_text=user)
    form = add_products()
    grant("orders")
    save_in_vain(form, "changed or removed")
    assert granted() == [["orders"]]

    expect(row).not_to_contain_text("Settings")
    click(add_products(), "Save")
    expect(row).to_contain_text("Products")
    assert granted() == [["catalogue", "orders"]]

    form = add_products()
    grant()
    save_in_vain(form, "changed or removed")
    assert granted() == []
    expect(row).to_have_count(0)


def test_sale_and_code(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error("ERR_FAILED|409")
    name = shop.unique_name("Spring")
    sale = {"sale": name, "starts_at": 4_000_000_000, "ends_at": 4_100_000_000}
    code = {"code": "STALE"}
    shop.operator.call("put_sale", {**sale, "percent": "50"})
    shop.operator.call("put_discount", {**code, "percent": "50"})
    page = open_page(browsers, shop, "discounts")

    form = edit(page, f"Edit {name}")
    shop.operator.call("put_sale", {**sale, "percent": "15"})
    save_in_vain(form, "changed or removed")
    expect(page.get_by_role("row").filter(has_text=name)).to_contain_text("15 % off")
    form = edit(page, f"Edit {name}")
    shop.operator.call("remove_sale", {"sale": name})
    save_in_vain(form, "changed or removed")

    form = edit(page, "Edit STALE")
    shop.operator.call("put_discount", {**code, "percent": "50", "uses": 3})
    save_in_vain(form, "changed or removed")
    expect(page.get_by_role("row").filter(has_text="STALE")).to_contain_text("0 of 3")

    # After a lost response, the dialog does not take its own change for a colleague's.
    def lose_response(route: Route) -> None:
        route.fetch()
        route.abort()

    form = edit(page, "Edit STALE")
    field(form, "Limit to one use per customer").check()
    fill(form, {"Limit": "5"})
    page.route("**/api/v1/discounts/STALE", lose_response)
    click(form, "Save")
    expect(form).to_contain_text("did not respond")
    page.unroute("**/api/v1/discounts/STALE")
    click(form, "Save")
    expect(form).to_be_hidden()
    shop.operator.call("remove_discount", code)
