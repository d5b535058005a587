"""Moving items between categories, and renaming a category, during sales."""

import re
from functools import partial

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import log_in, violations
from tests.browser.console.selections import confirm
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, open_page, row, stored
from tests.browser.settings_page import click, fill
from tests.browser.shops import change_settings
from tests.system.conditions import eventually


def filter_by(page, category):
    """Filter the list by a category, and wait until a demo item has left it."""
    page.get_by_label("Category", exact=True).select_option(category)
    expect(row(page, "A")).to_have_count(0)


def start_moving_all(page):
    page.get_by_label("Select all on this page").check()
    in_more_menu(page, re.compile("Move")).click()
    return dialog(page, "Move")


def test_move_replaces_the_filtered_category_and_warns(browsers, shop):
    def categories(item):
        fields = stored(shop, item)
        return [fields.get("category"), *fields.get("extra_categories", ())]

    shop.put_item("POT", "Pot", 1000, category="Home", extra_categories=["Gifts > Big"])
    shop.put_item(
        "MUG", "Mug", 1000, category="Gifts", extra_categories=["Outlet", "X"]
    )
    for sale, fields in {
        "Advent": {"categories": ["Gifts"]},
        "Clearance": {"categories": ["Outlet"], "starts_at": 4_000_000_000},
        "Home week": {"categories": ["Home"], "excluded_categories": ["Outlet"]},
        "Everything": {},
    }.items():
        shop.operator.call("put_sale", {"sale": sale, "percent": "10", **fields})
    for code, end in (("GIFT", None), ("OVER", 1_000_000_000)):
        fields = {"percent": "5", "categories": ["Gifts > Big"], "ends_at": end}
        shop.operator.call("put_discount", {"code": code, **fields})

    page = open_page(browsers, shop, "items")
    filter_by(page, "Gifts")
    modal = start_moving_all(page)
    expect(modal).to_contain_text("replaces “Gifts”")
    expect(modal.locator("datalist option[value=Home]")).to_be_attached()
    fill(modal, {"New category": "Gifts > Big > Heavy"})
    expect(modal.locator(".notice")).to_have_text(
        "The code GIFT will now apply to 1 item."
    )
    fill(modal, {"New category": "Outlet"})
    assert sorted(modal.locator(".notice").inner_text().splitlines()) == [
        "The code GIFT will no longer apply to 1 item.",
        "The sale “Advent” will no longer apply to 2 items.",
        "The sale “Clearance” will now apply to 1 item.",
        "The sale “Home week” will no longer apply to 1 item.",
    ]
    assert violations(page) == []
    confirm(modal, "Move")
    assert categories("POT") == ["Home", "Outlet > Big"]
    assert categories("MUG") == ["Outlet", "X"]

    filter_by(page, "Outlet")
    modal = start_moving_all(page)
    fill(modal, {"New category": "Outlet"})
    expect(modal.locator(".notice")).to_be_hidden()
    confirm(modal, "Move")
    assert categories("POT") == ["Home", "Outlet > Big"]


def test_move_keeps_a_category_that_a_colleague_has_added(browsers, shop):
    browsers.allow_error("status of 409")
    shop.put_item("JAR", "Jar", category="Home", extra_categories=["Spring"])
    page = open_page(browsers, shop, "items")
    filter_by(page, "Spring")
    modal = start_moving_all(page)
    fill(modal, {"New category": "Summer"})
    theirs = ["Spring", "Glass"]
    shop.operator.call("change_item", {"item": "JAR", "extra_categories": theirs})

    click(modal, "Move")

    expect(modal).to_contain_text("The categories of Jar have changed.")
    assert stored(shop, "JAR")["extra_categories"] == theirs


def test_merged_category_redirects(browsers, shop):
    def merge(category, into):
        filter_by(page, category)
        modal = start_moving_all(page)
        fill(modal, {"New category": into})
        confirm(modal, "Move")

    def target_of(path):
        get = partial(page.request.get, f"/categories/{path}", max_redirects=0)
        return eventually(lambda: get().headers.get("location"), "a redirect")

    shop.put_item("MUG", "Mug", category="Küche > Ann's mugs > Big")
    shop.put_item("POT", "Pot", category="Küche")
    shop.put_item("CUP", "Cup", category="Cups")
    big = {"label": "Big", "path": "/categories/K%C3%BCche/Ann%27s%20mugs/Big"}
    kitchen = {"label": "Küche", "path": "/categories/K%C3%BCche"}
    menu = [big, kitchen, big | {"label": "Huge"}]
    change_settings(shop, {"menu": menu, "home_category": "Küche > Ann's mugs"})
    page = open_page(browsers, shop, "items")
    merge("Küche > Ann's mugs", "Cups")
    settings = shop.operator.call("get_settings")
    assert settings["menu"] == [big | {"path": "/categories/Cups/Big"}, kitchen]
    assert settings["home_category"] == "Cups"
    assert target_of("K%C3%BCche/Ann%27s%20mugs") == "/categories/Cups"
    assert target_of("K%C3%BCche/Ann%27s%20mugs/Big") == "/categories/Cups/Big"
    assert shop.operator.call("list_redirects")["total"] == 2

    page.goto("/operator#items")
    page.reload()
    merge("Cups", "Küche > Ann's mugs")
    assert target_of("Cups") == "/categories/K%C3%BCche/Ann's%20mugs"


@pytest.mark.parametrize("shop", ["replicas"], indirect=True)
def test_staff_without_settings(browsers, shop):
    shop.put_item("POT", "Pot", category="Home")
    shop.operator.call(
        "put_sale", {"sale": "S", "percent": "5", "categories": ["Home"]}
    )
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["catalogue"]})
    page = browsers.page()
    log_in(page, user)
    page.goto("/operator#items")
    filter_by(page, "Home")
    expect(page.get_by_role("button", name="Rename …")).to_have_count(0)
    modal = start_moving_all(page)
    expect(modal).to_contain_text("discount codes, so they are not checked")
    expect(modal).to_contain_text("The sale “S” will no longer apply to 1 item.")


def test_rename_during_a_sale(browsers, shop):
    browsers.allow_error("status of 409")
    call = shop.operator.call
    shop.put_item("POT", "Pot", 1000, category="Home > Pots")
    shop.put_item("HOE", "Hoe", 1000, category="Garden")
    call("put_sale", {"sale": "S", "percent": "10", "categories": ["Home"]})
    change_settings(shop, {"menu": [{"label": "Home", "path": "/categories/Home"}]})
    page = open_page(browsers, shop, "items")
    expect(page.get_by_role("button", name="Rename …")).to_have_count(0)
    filter_by(page, "Home")
    click(page, "Rename …")
    modal = dialog(page, "Rename “Home”")
    fill(modal, {"New name": "Garden"})
    modal.get_by_role("button", name="Rename").click()
    expect(modal.locator(".notice, .field-error")).to_contain_text(["Garden"])
    assert violations(page) == []

    fill(modal, {"New name": "House"})
    confirm(modal, "Rename")
    chooser = page.get_by_label("Category", exact=True)
    expect(chooser).to_have_value("House")
    expect(chooser.get_by_role("option")).to_have_text(
        ["All categories", "Garden (1)", "House (1)", "House > Pots (1)"]
    )
    expect(row(page, "POT")).to_contain_text("House > Pots")
    assert shop.price("POT") == 900
    assert call("get_settings")["menu"][0]["path"] == "/categories/House"
    page.goto("/categories/Home/Pots")
    assert page.url.endswith("/categories/House/Pots")


@pytest.mark.parametrize("shop", ["replicas"], indirect=True)
def test_rename_that_is_cancelled(browsers, shop):
    """The job is imitated, because a small catalogue is checked too quickly."""

    def is_cancelled(response):
        return "/imports?" in response.url and response.json()["state"] == "cancelled"

    job = {"batch": "b", "state": "staging"}
    shop.put_item("POT", "Pot", category="Home")
    page = open_page(browsers, shop, "items")
    for url in ("categories/rename", "imports?batch=b", "imports/b"):
        page.route(f"**/v1/{url}", lambda route: route.fulfill(json=job))
    filter_by(page, "Home")
    click(page, "Rename …")
    modal = dialog(page, "Rename")
    with page.expect_response("**/v1/imports?batch=b"):
        modal.get_by_role("button", name="Rename").click()
    job |= {"state": "cancelled", "reason": "the name is in use"}
    expect(modal.get_by_role("alert")).to_contain_text("The name is in use")

    job["state"] = "staging"
    modal.get_by_role("button", name="Rename").click()
    with page.expect_request(lambda request: request.method == "DELETE"):
        click(modal, "Cancel")
    with page.expect_response(is_cancelled):
        job["state"] = "cancelled"
    expect(page.get_by_label("Category", exact=True)).to_have_value("Home")


@pytest.mark.parametrize("shop", ["replicas"], indirect=True)
@pytest.mark.parametrize("kind", ["sale", "discount"])
def test_dialog_that_was_open_does_not_bring_the_old_name_back(browsers, shop, kind):
    browsers.allow_error("409")
    call = shop.operator.call
    shop.put_item("POT", "Pot", category="Home")
    names, fields = {
        "sale": ("excluded_categories", {"sale": "S", "starts_at": 4_000_000_000}),
        "discount": ("categories", {"code": "S"}),
    }[kind]
    call(f"put_{kind}", {**fields, "percent": "10", names: ["Home"]})
    page = open_page(browsers, shop, "discounts")
    click(page, "Edit S")
    call("rename_category", {"category": "Home", "to": "House"})

    modal = dialog(page, "Edit S")
    click(modal, "Save")

    expect(modal).to_contain_text("changed or removed meanwhile")
    assert call(f"list_{kind}s")[f"{kind}s"][0][names] == ["House"]
