"""Setting up a second factor, and logging in with it on both pages."""

import subprocess
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from playwright.sync_api import Page, expect

from tests.browser.browsers import PASSWORD, Browsers, ShopHelper, violations
from tests.browser.keyboard import enter
from tests.browser.operator_page import dialog, open_page
from tests.system.second_factor import EnrolledUser, oathtool


def start_login(page: Page, path: str, user: str) -> None:
    page.goto(path)
    page.get_by_label("Username").fill(user)
    enter(page, "Password", PASSWORD)


def test_staff_set_up_a_required_factor(
    browsers: Browsers, shop: ShopHelper, tmp_path: Path
) -> None:
    browsers.allow_error("40[13]")
    user = shop.create_account("packer")
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})
    owner, page = open_page(browsers, shop, "staff"), browsers.page(width=320)
    try:
        row = owner.get_by_role("table", name="Staff").get_by_role("row", name=user)
        expect(row.get_by_text("Not set up")).to_be_visible()
        owner.get_by_label("Require a second factor").check()
        expect(owner.get_by_text("Staff now need a second").first).to_be_visible()
        start_login(page, "/operator", user)
        page.get_by_role("button", name="Set up a second factor").click()
        expect(page.get_by_text("Scripts will need an API token")).to_be_visible()
        enter(page, "Current password", PASSWORD)
        picture = tmp_path / "qr.png"
        page.get_by_role("img", name="QR code").screenshot(path=picture)
        assert not violations(page)
        command = ["zbarimg", "--quiet", "--raw", "--nodbus", str(picture)]
        uri = urlsplit(subprocess.check_output(command, text=True))
        assert (uri.scheme, uri.netloc) == ("otpauth", "totp")
        first, second = oathtool(parse_qs(uri.query)["secret"][0])
        enter(page, "Code", first)
        items = dialog(page, "Save your recovery codes").get_by_role("listitem")
        expect(items).to_have_count(10)
        recovery_codes = items.all_inner_texts()
        page.get_by_role("button", name="Done").click()
        expect(page.get_by_role("button", name="Log out")).to_be_visible()
        owner.reload()
        expect(row.get_by_text("On", exact=True)).to_be_visible()

        for path, code in (("/operator", second), ("/#/login", recovery_codes[0])):
            other = browsers.page(width=320)
            start_login(other, path, user)
            field = other.get_by_role("textbox", name="Code")
            expect(field).to_be_focused()
            enter(other, "Code", "0")
            expect(other.get_by_text("code is wrong").first).to_be_visible()
            enter(other, "Code", code)
            expect(field).to_have_count(0)
            assert other.request.get("/api/v1/session").json()["user"] == user

        page.get_by_role("link", name="Settings").click()
        expect(page.get_by_text("9 recovery codes left")).to_be_visible()
        page.get_by_role("button", name="Turn off").click()
        page.get_by_label("Current password").fill(PASSWORD)
        enter(page, "Code", recovery_codes[1])
        expect(page.get_by_text("Your second factor is off.").first).to_be_visible()
        expect(page.get_by_role("button", name="Set up")).to_be_visible()
    finally:
        shop.operator.call("require_totp", {"required": False})
        shop.operator.call("put_staff", {"user": user, "rights": []})


def test_former_staff_turn_their_factor_off(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("401")
    user = shop.create_account("leaver")
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})
    codes = EnrolledUser(shop.cluster, user, PASSWORD).recovery_codes
    shop.operator.call("put_staff", {"user": user, "rights": []})
    page = browsers.page(width=320)
    start_login(page, "/operator", user)
    enter(page, "Code", codes[1])
    button = page.get_by_role("button", name="Turn off the second factor")

    button.click()
    page.get_by_label("Current password").fill(PASSWORD)
    enter(page, "Code", codes[2])

    expect(page.get_by_text("Your second factor is off.").first).to_be_visible()
    expect(button).to_be_hidden()
