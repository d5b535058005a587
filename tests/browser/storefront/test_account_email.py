"""An account's email address in its orders, the checkout and password resets.

Also a customer's own withdrawals, which need the same shop on both engines.
"""

import json
import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import (
    PASSWORD,
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.operator_page import open_page
from tests.browser.shops import BERLIN, GERMANY, set_up
from tests.browser.storefront.steps import mail_with
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

PHONE = 360


@pytest.fixture(scope="module", params=["replicas", "postgresql"])
def engine_name(request) -> str:
    return request.param


@pytest.fixture(scope="module")
def smtp(engine_name: str) -> Iterator[SmtpServer]:
    """Yield a mail server for one engine's shop, as both use the same usernames."""
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def shop(request, engine_name, shop_folders, smtp: SmtpServer) -> Iterator[ShopHelper]:
    extra = (
        "[shop]\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        "from = shop@example.org\n"
    )
    folder = shop_folders.mktemp("account-email") / "cluster"
    groups, options = UNREPLICATED, {"console": True, "extra": extra}
    if engine_name == "postgresql":
        engine = request.getfixturevalue("server").database(folder.parent.name)
        groups, options = {"lb": 1}, options | {"engine": engine}
    with temporary_cluster(folder, groups, **options) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, {**GERMANY, "ask": ["email"], "withdrawal": True})
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def sign_up(shop: ShopHelper) -> tuple[str, str]:
    user = shop.unique_name("ann")
    email = f"{user}@old.example"
    account = {"username": user, "password": PASSWORD, "email": email}
    shop.operator.call("create_account", account)
    return user, email


def fill_cart(page: Page) -> None:
    line = {"item": "LAMP", "quantity": 1}
    assert page.request.post("/api/v1/cart/items", data=line).ok


def place_order(page: Page, email: str):
    fill_cart(page)
    args = {"contact": {"email": email}, "address": BERLIN}
    args["payment_method"] = "bank_transfer"
    return page.request.post("/api/v1/checkout", data=args).json()


def test_a_new_address_reaches_the_open_order_and_the_checkout(browsers, shop, smtp):
    user, old = sign_up(shop)
    new, page = f"{user}@new.example", browsers.page(width=PHONE)
    log_in(page, user)
    order = place_order(page, old)
    fill_cart(page)
    page.goto("/#/checkout")
    field = page.get_by_label("Email address")
    expect(field).to_have_value(old)
    field.fill(old)  # The browser now remembers it.

    page.goto("/#/account")
    page.get_by_role("heading", name="Email address").click()
    expect(page.locator("#account-email")).to_have_value(old)
    page.locator("#account-email").fill(new)
    page.get_by_label("Your password").fill(PASSWORD)
    page.get_by_role("button", name="Save", exact=True).click()

    assert order["access_key"] not in mail_with(smtp, new, f"/orders/{order['id']}")
    page.goto("/#/checkout")
    expect(field).to_have_value(new)
    field.fill("work@example.org")
    page.goto("/#/cart")
    with page.expect_response("**/api/v1/account"):
        page.goto("/#/checkout")
    expect(field).to_have_value("work@example.org")
    page.reload()
    expect(field).to_have_value(new)
    staff = open_page(browsers, shop, f"orders/{order['id']}")
    expect(staff.get_by_text("Email address changed in the account")).to_be_visible()


def test_a_draft_is_forgotten_when_its_session_has_ended(browsers, shop):
    browsers.allow_error("status of 401")
    (user, _), page = sign_up(shop), browsers.page()
    log_in(page, user)
    fill_cart(page)
    page.goto("/#/checkout")
    page.get_by_label("Full name").fill("Ann Lee")
    is_stored = "JSON.stringify(localStorage).includes('Ann Lee')"
    assert page.evaluate(is_stored)

    shop.operator.call("end_sessions", {"user": user})
    page.reload()

    eventually(lambda: not page.evaluate(is_stored), "the draft is gone")


def test_the_address_is_enough_to_reset_the_password(browsers, shop, smtp):
    user, email = sign_up(shop)
    page = browsers.page(width=PHONE)
    page.goto("/#/forgot")
    page.get_by_label("Email address or username").fill(email.upper())
    page.get_by_role("button", name="Send reset link").click()

    mail = mail_with(smtp, email, f"/#/reset/{user}/")
    page.goto(re.search(r"/#/reset/\S+", mail)[0])
    page.get_by_label("New password", exact=True).fill("some other words")
    page.keyboard.press("Enter")

    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()


def test_a_withdrawal_replaces_the_request_to_pay(browsers, shop):
    user, email = sign_up(shop)
    page = browsers.page(width=PHONE)
    log_in(page, user)
    order = place_order(page, email)
    statement = {"name": "Ann", "email": email, "contract": str(order["number"])}
    receipt = shop.operator.call("withdraw", {**statement, "text": "<b>Too big</b>"})
    own = {"order": order["id"]}
    eventually(
        lambda: shop.operator.call("list_withdrawals", own)["withdrawals"],
        "the statement has its order",
    )

    page.goto(f"/#/orders/{order['id']}")

    expect(page.locator("#withdrawn")).to_contain_text("Please do not pay")
    expect(page.locator("#to-pay")).to_have_count(0)
    expect(page.locator(".receipt")).not_to_contain_text("Awaiting payment")
    expect(page.locator("#withdrawals")).to_contain_text("<b>Too big</b>")
    assert violations(page) == []
    expect_to_fit(page)

    page.goto("/#/orders")
    expect(page.locator(".order-row .badge")).to_have_text("Withdrawn")
    page.locator(".order-row").click()

    resolution = {"withdrawal": receipt["id"], "internal_note": "Keeps it after all"}
    shop.operator.call("resolve_withdrawal", resolution)
    page.reload()
    expect(page.locator("#withdrawals")).to_contain_text("Dealt with by the shop")
    expect(page.locator("#to-pay")).to_be_visible()

    page.goto("/#/account")
    page.get_by_role("heading", name="Your data").click()
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    text = download.value.path().read_text()
    assert [each["id"] for each in json.loads(text)["withdrawals"]] == [receipt["id"]]
    assert "Keeps it" not in text
