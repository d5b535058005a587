"""The owner connects, approves and disconnects apps."""

from urllib.parse import urlencode, urljoin

from playwright.sync_api import expect

from tests.browser.keyboard import press
from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import click
from tests.web.woocommerce.app_fixture import basic


def list_names(shop):
    return [app["name"] for app in shop.operator.call("list_apps")["apps"]]


def test_connect_and_disconnect(browsers, shop):
    others = list_names(shop)
    page = open_page(browsers, shop, "apps")
    for name in ("Buro-ERP", "Buro-ERP-2"):
        click(page, "Connect an app …")
        page.get_by_label("App name").fill("Büro ERP")
        click(page, "Create key")
        shown = dialog(page, f"New key: {name}")
        key = {
            f"consumer_{part}": shown.get_by_role("textbox", name=part).input_value()
            for part in ("key", "secret")
        }
        click(shown, "Done")
    page.request.get("/wp-json/wc/v3/orders", headers={"Authorization": basic(key)})
    expect(page.get_by_role("table", name="Refusals")).to_contain_text("must use HTTPS")
    for name in ("Buro-ERP-2", "Buro-ERP"):
        click(page, f"Disconnect {name}")
        click(dialog(page, "Disconnect"), "Disconnect")
        expect(page.get_by_role("rowheader", name=name)).to_have_count(0)
    assert list_names(shop) == others


def test_approval(browsers, shop):
    others = list_names(shop)
    browsers.allow_error("status of 409")
    page = open_page(browsers, shop, "apps")
    back = urljoin(page.url, "/robots.txt?from=app")
    callback = urljoin(page.url, "/key").replace("http:", "https:")

    def arrive(**changes):
        query = {
            "app_name": "<b>Labels",
            "scope": "read_write",
            "user_id": "7",
            "return_url": back,
            "callback_url": callback,
        }
        page.goto(f"/wc-auth/v1/authorize?{urlencode(query | changes)}")

    for changes in ({"return_url": "javascript:0"}, {"callback_url": back}):
        arrive(**changes)
        expect(page.locator("#view")).to_contain_text("request is incomplete")
    arrive()
    expect(page.locator("#view")).to_contain_text("calls itself “<b>Labels”")
    click(page, "Approve")
    expect(page.locator("#view")).to_contain_text("its address is private")
    assert list_names(shop) == others
    click(page, "Deny")
    expect(page).to_have_url(f"{back}&success=0&user_id=7")

    page.context.clear_cookies()
    page.route("**/apps/approve", lambda route: route.fulfill(status=204))
    arrive()
    password = page.get_by_label("Password", exact=True)
    page.get_by_label("Username").fill("operator")
    password.fill(shop.cluster.operator_password())
    press(password, "Enter")
    click(page, "Approve")
    expect(page).to_have_url(f"{back}&success=1&user_id=7")


def test_ignored_changes_are_shown_as_text(browsers, shop):
    page = open_page(browsers, shop, "apps")
    message = "The field <b>tags of products was ignored."
    entry = {"at": 1, "request": "PUT /wp-json/wc/v3/products/7", "message": message}
    app = {"name": "erp", "scope": "write", "used_at": 1, "refusals": []}
    apps = {"apps": [app | {"ignored": [entry]}]}
    page.route("**/api/v1/apps", lambda route: route.fulfill(json=apps))
    page.reload()
    expect(page.get_by_role("table", name="Ignored changes")).to_contain_text(message)
