"""The pages refuse common passwords for staff, and make them change one."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Page, expect

from tests.browser.browsers import PASSWORD, Browsers, ShopHelper, violations
from tests.browser.keyboard import enter
from tests.system.second_factor import EnrolledUser

COMMON = "password"
DEMAND = "You need a new password"


@pytest.fixture
def user(browsers: Browsers, shop: ShopHelper) -> Iterator[str]:
    browsers.allow_error("40[01]")
    name = shop.unique_name("careless")
    shop.operator.call("create_account", {"username": name, "password": COMMON})
    yield name
    browsers.close()  # A page that is still loading would be refused.
    shop.operator.call("put_staff", {"user": name, "rights": []})


def hire(shop: ShopHelper, user: str) -> None:
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})


def log_in_at(page: Page, path: str, user: str) -> None:
    page.goto(path)
    page.get_by_label("Username").fill(user)
    enter(page, "Password", COMMON)


def choose_common_then_rare(page: Page, last_field: str = "New password") -> None:
    for password, text in ((COMMON, "too common"), (PASSWORD, "changed.")):
        page.get_by_label("New password", exact=True).fill(password)
        enter(page, last_field, password)
        expect(page.get_by_text(text).first).to_be_visible()


@pytest.mark.parametrize("path", ["/operator", "/#/login"])
@pytest.mark.parametrize("has_factor", [False, True])
def test_staff_must_change_it(
    browsers: Browsers, shop: ShopHelper, user: str, path: str, has_factor: bool
) -> None:
    hire(shop, user)
    enrolled = EnrolledUser(shop.cluster, user, COMMON) if has_factor else None
    page = browsers.page(width=320)
    log_in_at(page, path, user)
    if enrolled:
        enter(page, "Code", enrolled.recovery_codes[1])
    expect(page.get_by_text(DEMAND)).to_be_visible()
    page.evaluate("localStorage.clear()")  # The server must make the demand.
    page.reload()
    expect(page.get_by_text(DEMAND)).to_be_visible()
    assert not violations(page)

    page.get_by_role("button", name="Change password").click()
    page.get_by_label("Current password").fill(COMMON)
    choose_common_then_rare(page, "Confirm new password")

    expect(page.get_by_role("button", name="Log out")).to_be_visible()


def test_a_customer_is_asked_only_once_hired(
    browsers: Browsers, shop: ShopHelper, user: str
) -> None:
    page = browsers.page()
    with page.expect_response("**/session/rights"):
        log_in_at(page, "/#/login?next=account", user)
    page.locator("summary", has_text="Password").click()
    hire(shop, user)
    tab = page.context.new_page()
    tab.goto("/operator")
    expect(tab.get_by_text(DEMAND)).to_be_visible()

    page.get_by_label("Current password").fill(COMMON)
    choose_common_then_rare(page)

    tab.reload()
    expect(tab.get_by_role("button", name="Log out")).to_be_visible()


def test_a_reset_refuses_it(browsers: Browsers, shop: ShopHelper, user: str) -> None:
    hire(shop, user)
    token = shop.operator.call("create_reset", {"user": user})["token"]
    page = browsers.page()
    page.goto(f"/#/reset/{user}/{token}")
    choose_common_then_rare(page)
