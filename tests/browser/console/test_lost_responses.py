"""The dialogs for access, offers and redirects tell the truth after a lost response."""

import re
from urllib.parse import urlencode, urljoin

import pytest
from playwright.sync_api import Locator, Page, Route, expect

from tests.browser.browsers import PASSWORD, Browsers, ShopHelper, log_in
from tests.browser.operator_page import choose_files, dialog, open_page
from tests.browser.settings_page import click, field, fill
from tests.system.second_factor import oathtool


@pytest.fixture(autouse=True)
def _allow_failures(browsers: Browsers) -> None:
    browsers.allow_error("ERR_FAILED|status of 40[149]")


def lose_response(page: Page, path: str) -> None:
    """Let the next write to a path take effect, but keep its response from the page."""
    lost: list[Route] = []

    def handle(route: Route) -> None:
        if lost or route.request.method == "GET":
            route.fallback()
        else:
            lost.append(route)
            route.fetch()
            route.abort()

    page.route(re.compile(f"/api/v1{path}"), handle)


def submit_unheard(form: Locator, button: str, path: str) -> None:
    lose_response(form.page, path)
    click(form, button)
    expect(form).to_contain_text("may have been saved")


def submit_twice(form: Locator, button: str, path: str) -> None:
    submit_unheard(form, button, path)
    click(form, button)
    expect(form).to_be_hidden()


def opened(page: Page, button: str, title: str) -> Locator:
    page.get_by_role("button", name=button).first.click()
    return dialog(page, title)


def test_staff(browsers: Browsers, shop: ShopHelper) -> None:
    user = shop.create_account("colleague")
    page = open_page(browsers, shop, "staff")
    row = page.get_by_role("row").filter(has_text=user)
    form = opened(page, "Add staff member", "Add staff member")
    fill(form, {"Username": user})
    submit_twice(form, "Add", "/staff/")
    form = opened(page, f"Edit permissions of {user}", "Permissions of")
    form.get_by_role("checkbox", name="Settings").check()
    submit_twice(form, "Save", "/staff/")
    expect(row).to_contain_text("Settings")

    form = opened(page, f"Remove {user}", "Remove")
    submit_unheard(form, "Remove", "/staff/")
    click(form, "Cancel")
    expect(row).to_have_count(0)


def test_switch_for_the_second_factor(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "staff")
    switch = field(page, "Require a second factor")
    lose_response(page, "/totp-requirement")
    try:
        switch.click()
        expect(page.get_by_text("Staff now need a second").first).to_be_visible()
        expect(switch).to_be_checked()
    finally:
        page.request.put("/api/v1/totp-requirement", data={"required": False})


def open_own_account(browsers: Browsers, shop: ShopHelper, user: str) -> Page:
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})
    page = browsers.page()
    log_in(page, user)
    page.goto("/operator#account")
    return page


def test_password(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_own_account(browsers, shop, shop.create_account())
    form = opened(page, "Change password", "Change password")
    new = dict.fromkeys(("New password", "Confirm new password"), "a quite new phrase")
    fill(form, {"Current password": PASSWORD, **new})
    submit_twice(form, "Change password", "/account/password")
    expect(page.get_by_text("Password changed").first).to_be_visible()


def start_set_up(page: Page) -> Locator:
    form = opened(page, "Set up", "Set up a second factor")
    fill(form, {"Current password": PASSWORD})
    submit_twice(form, "Continue", "/account/totp$")
    form = dialog(page, "Scan this")
    secret = form.locator("code").inner_text().replace(" ", "")
    fill(form, {"Code": oathtool(secret)[0]})
    return form


def test_second_factor(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_own_account(browsers, shop, shop.create_account())
    submit_twice(start_set_up(page), "Turn on", "/account/totp/confirm")
    form = dialog(page, "Save your recovery codes")
    code = form.get_by_role("listitem").first.inner_text()
    click(form, "Done")
    form = opened(page, "Turn off", "Your second factor is on")
    fill(form, {"Current password": PASSWORD, "Code": code})
    submit_twice(form, "Turn off", "/account/totp/disable")

    form = start_set_up(page)
    submit_unheard(form, "Turn on", "/account/totp/confirm")
    click(form, "Cancel")
    expect(page.get_by_text("On. You have")).to_be_visible()


def test_token_and_webhook(browsers: Browsers, shop: ShopHelper) -> None:
    shop.operator.call("put_webhook", {"url": "http://localhost:1/", "paused": True})
    page = open_page(browsers, shop, "programs")
    form = opened(page, "Create token", "Create token")
    fill(form, {"Token name": "books"})
    submit_twice(form, "Create token", "/tokens")
    bearer = f"Bearer {field(page, 'Token for books').input_value()}"
    visitor = browsers.page().request
    assert visitor.get("/api/v1/session", headers={"Authorization": bearer}).ok
    click(page, "Done")
    submit_twice(opened(page, "Revoke books", "Revoke"), "Revoke", "/tokens/")
    form = opened(page, "Remove webhook", "Remove webhook")
    submit_twice(form, "Remove", "/webhooks/remove")


def test_app(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "apps")
    form = opened(page, "Connect an app", "Connect an app")
    fill(form, {"App name": "Labels"})
    submit_twice(form, "Create key", "/apps")
    click(page, "Done")
    apps = shop.operator.call("list_apps")["apps"]
    assert [each["name"] for each in apps] == ["Labels"]
    form = opened(page, "Change Labels", "Change Labels")
    field(form, "Allow holding orders").check()
    submit_twice(form, "Save", "/apps/")
    form = opened(page, "Disconnect Labels", "Disconnect")
    submit_twice(form, "Disconnect", "/tokens/")


def test_approval(browsers: Browsers, shop: ShopHelper) -> None:
    def approve_unheard(route: Route) -> None:
        body = route.request.post_data_json
        assert body
        shop.operator.call("create_app_key", {"name": body["name"], "scope": "read"})
        route.abort()

    page = open_page(browsers, shop, "apps")
    back = urljoin(page.url, "/robots.txt")
    app = {"app_name": "Post", "scope": "read", "user_id": "7", "return_url": back}
    query = urlencode({**app, "callback_url": back.replace("http:", "https:")})
    page.goto(f"/wc-auth/v1/authorize?{query}")
    page.route("**/api/v1/apps/approve", approve_unheard)
    for text in ("may have been saved", "already created the key Post"):
        click(page, "Approve")
        expect(page.locator("#view")).to_contain_text(text)
    names = [each["name"] for each in shop.operator.call("list_apps")["apps"]]
    assert [name for name in names if "Post" in name] == ["Post"]


def test_sale_and_codes(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "discounts")
    form = opened(page, "Create sale", "Create sale")
    times = {"Starts": "2099-03-01T00:00", "Ends": "2099-04-01T00:00"}
    fill(form, {"Name": "Lost", "Percentage off": "10", **times})
    submit_twice(form, "Create sale", "/sales/")
    form = opened(page, "Edit Lost", "Edit Lost")
    fill(form, {"Percentage off": "20"})
    submit_twice(form, "Save", "/sales/")
    submit_twice(opened(page, "Remove Lost", "Remove"), "Remove sale", "/sales/")

    form = opened(page, "Create discount", "Create discount")
    fill(form, {"Code": "GONE", "Percentage": "10"})
    submit_twice(form, "Create discount", "/discounts/")
    submit_twice(opened(page, "Remove GONE", "Remove"), "Remove", "/discounts/")

    page.get_by_role("link", name="Upload codes").click()
    expect(page.get_by_text("A list needs")).to_be_visible()
    choose_files(page, {"codes.csv": b"Code,Discount\nONE,10%\nTWO,20%\n"})
    submit_unheard(page.locator("#view"), "Create 2 codes", r"/discounts.csv\?check=f")
    click(page, "Create 2 codes")
    expect(page.get_by_text("2 skipped: The shop already has")).to_be_visible()


def test_redirects(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "redirects")
    lose_response(page, r"/redirects.csv\?check=f")
    for text in ("may have been saved", "3 unchanged"):
        choose_files(page, {"old.csv": b"/a,/\n/b,/\n/c,/\n"})
        expect(page.locator("#view")).to_contain_text(text)
        expect(page.get_by_text("3 redirects", exact=True)).to_be_visible()
    submit_twice(opened(page, "Remove /a", "Remove"), "Remove", "/redirects/remove")
    expect(page.get_by_text("2 redirects", exact=True)).to_be_visible()

    form = opened(page, "Remove all", "Remove 2 redirects")
    theirs = [{"source": "/d", "target": "/"}]
    shop.operator.call("put_redirects", {"redirects": theirs})
    click(form, "Remove all")
    expect(form).to_contain_text("have been added meanwhile")
    click(form, "Cancel")
    expect(page.get_by_text("3 redirects", exact=True)).to_be_visible()
    form = opened(page, "Remove all", "Remove 3 redirects")
    submit_twice(form, "Remove all", "/redirects/clear")


@pytest.mark.parametrize(
    ("view", "path"), [("staff", "staff"), ("programs", "tokens"), ("apps", "apps")]
)
def test_failed_read(
    browsers: Browsers, shop: ShopHelper, view: str, path: str
) -> None:
    page = open_page(browsers, shop, "account")
    page.route(f"**/api/v1/{path}", lambda route: route.abort())
    page.goto(f"/operator#{view}")
    expect(page.locator("#view")).to_contain_text("did not respond")
    expect(page.locator("#view")).not_to_contain_text("may have been saved")
