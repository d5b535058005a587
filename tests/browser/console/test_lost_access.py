"""An open tab stops showing what its user may no longer see."""

import pytest
from playwright.sync_api import TimeoutError as PlaywrightTimeoutError
from playwright.sync_api import expect

from tests.browser.browsers import log_in
from tests.browser.operator_page import dialog, open_page, open_view
from tests.browser.settings_page import click, field

pytestmark = pytest.mark.full


def grant(shop, user, *rights):
    shop.operator.call("put_staff", {"user": user, "rights": rights})


def open_as(browsers, user, view):
    browsers.allow_error("40[34]")
    page = browsers.page()
    log_in(page, user)
    page.goto(f"/operator#{view}")
    return page


def sell(shop, name):
    item = shop.put_item(shop.unique_name("MUG"), "Mug")
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": 1})
        return customer.call("checkout", {"contact": {"name": name, "address": "A 1"}})


@pytest.mark.engines("replicas", "postgresql")
@pytest.mark.parametrize("right", ["orders", "packing"])
def test_a_removed_colleagues_idle_tab_shows_no_access(browsers, shop, right):
    order, user = sell(shop, "Erna Alt"), shop.create_account()
    grant(shop, user, right)
    page = open_as(browsers, user, f"orders/{order['id']}")
    expect(page.locator("#view")).to_contain_text("Erna Alt")
    click(page, "Mark as shipped …")
    expect(page.get_by_role("dialog")).to_be_visible()

    owner = open_page(browsers, shop, "staff")
    click(owner, f"Remove {user} from the staff")
    click(dialog(owner, "Remove"), "Remove")

    expect(page.locator("#title")).to_have_text("No access")
    expect(page.get_by_role("dialog")).to_have_count(0)
    expect(page.locator("body")).not_to_contain_text("Erna Alt")


def test_fewer_permissions_hide_the_page_but_keep_a_draft(browsers, shop):
    user = shop.create_account()
    grant(shop, user, "orders", "settings")
    page = open_as(browsers, user, "settings?show=opening")
    field(page, "Announcement").fill("Back in May")
    open_view(page, "Orders")

    grant(shop, user, "settings")

    expect(page.locator("#title")).to_have_text("No access")
    click(page, "Continue")
    tabs = page.get_by_role("navigation", name="Operator").get_by_role("link")
    expect(tabs).to_have_text(["Discounts", "Settings"])
    page.goto("/operator#settings?show=opening")
    expect(field(page, "Announcement")).to_have_value("Back in May")
    grant(shop, user)


def test_an_unattended_tab_checks_again_only_when_somebody_returns(browsers, shop):
    """Each check restarts the session's idle timeout."""
    user = shop.create_account()
    grant(shop, user, "customers")
    page = browsers.page()
    page.clock.install()
    log_in(page, user)
    page.goto("/operator#people")
    expect(page.locator("#title")).to_have_text("Customers")
    page.wait_for_load_state("networkidle")
    with page.expect_response("**/session/rights"):
        page.clock.fast_forward("10:00")
    grant(shop, user)

    page.clock.fast_forward("10:00")
    with pytest.raises(PlaywrightTimeoutError):
        page.get_by_role("heading", name="No access").wait_for(timeout=4_000)

    page.mouse.move(9, 9)
    expect(page.locator("#title")).to_have_text("No access")
