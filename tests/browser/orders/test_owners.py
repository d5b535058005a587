"""Orders reach an account by the form for new orders, and on any shard."""

import json

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    UNREPLICATED,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
)
from tests.browser.keyboard import press, type_text
from tests.browser.operator_page import dialog, open_page
from tests.system.clusters import temporary_cluster

SHOP = "[shop]\nask = name email\npayment = outside\n"


@pytest.fixture(scope="module")
def shop(shop_folders):
    folder = shop_folders.mktemp("owners") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=SHOP) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def order_as_guest(page, email="robin@example.org"):
    api = page.context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    assert api.post("/api/v1/cart/items", data={"item": "B", "quantity": 1}).ok
    contact = {"name": "Robin", "email": email}
    return api.post("/api/v1/checkout", data={"contact": contact}).json()


def toasts(page):
    return page.get_by_role("region", name="Notifications")


def test_a_missing_shard_is_reported_and_stops_the_download(browsers, shop):
    page = browsers.page(width=360)
    log_in(page, shop.create_account())
    partial = {"orders": [], "next": None, "missing_shards": ["s2"]}
    page.route("**/api/v1/orders?*", lambda route: route.fulfill(json=partial))

    page.goto("/#/orders")
    expect(page.get_by_text("Some of your orders cannot be shown")).to_be_visible()

    page.goto("/#/account")
    page.get_by_text("Your data", exact=True).click()
    page.get_by_role("button", name="Download").click()
    expect(toasts(page)).to_contain_text("Your data could not be downloaded.")


def fill_new_order(browsers, shop, user):
    page = open_page(browsers, shop, "new-order", 360)
    expect(page.get_by_label("Add a product").first).to_be_focused()
    type_text(page, "A\n")
    page.get_by_role("combobox", name="Find a customer").fill(user)
    page.get_by_role("option", name=user).click()
    expect(page.get_by_label(f"Add the order to the account {user}")).to_be_checked()
    page.get_by_label("Name", exact=True).first.fill("Robin")
    return page


def test_the_account_that_staff_pick_sees_the_order_but_cannot_cancel(browsers, shop):
    user = shop.create_account()
    staff = fill_new_order(browsers, shop, user)
    staff.get_by_role("button", name="Create order · ").click()
    expect(toasts(staff)).to_contain_text("created.")

    page = browsers.page()
    log_in(page, user)
    page.goto("/#/orders")
    page.locator("[data-order]").click()

    expect(page.locator("#to-pay")).to_be_visible()
    expect(page.get_by_role("button", name="Cancel order")).to_have_count(0)
    expect(page.get_by_text("To change this order, contact the shop.")).to_be_visible()


def test_new_order_on_a_customers_page_offers_her_account(browsers, shop):
    user, email = shop.create_account(), "regular@example.org"
    shop.operator.call("change_account", {"user": user, "email": email})
    staff = open_page(browsers, shop, f"people/{user}", 360)
    box = staff.get_by_label(f"Add the order to the account {user}")
    expect(staff.get_by_role("link", name="New order")).to_be_visible()
    expect_to_fit(staff)
    staff.get_by_role("link", name="New order").click()
    expect(box).to_be_checked()
    expect(staff.get_by_label("Add a product").first).to_be_focused()
    type_text(staff, "A\n")
    staff.get_by_label("Name", exact=True).first.fill("Robin")
    staff.get_by_role("button", name="Create order · ").click()

    staff.get_by_role("link", name="View customer").click()
    staff.get_by_role("link", name="New order").click()
    expect(box).to_be_visible()
    expect(box).to_be_checked()

    shop.operator.call("change_account", {"user": user, "email": "new@example.org"})
    order_as_guest(browsers.page(), "new@example.org")
    staff.goto("/operator#buyers/new@example.org")
    staff.get_by_role("link", name="New order").click()
    expect(box).to_be_visible()
    expect(box).not_to_be_checked()


def test_typing_over_the_accounts_address_unticks_the_account(browsers, shop):
    user = shop.create_account()
    shop.operator.call("change_account", {"user": user, "email": "kim@example.org"})
    staff = fill_new_order(browsers, shop, user)

    staff.get_by_label("Email address").fill("robin@example.org")

    expect(staff.get_by_label("Add the order to the account")).not_to_be_checked()


def test_an_unreachable_account_offers_a_guests_order(browsers, shop):
    browsers.allow_error("503")
    staff = fill_new_order(browsers, shop, shop.create_account())
    error = {"code": "unavailable", "message": "Down."}
    down = {"error": {**error, "details": {"reason": "account_unavailable"}}}
    create = "**/api/v1/orders"
    staff.route(create, lambda route: route.fulfill(status=503, json=down), times=1)
    staff.get_by_role("button", name="Create order · ").click()
    offer = staff.get_by_role("button", name="Create as a guest's order")
    expect(offer).to_be_visible()

    with staff.expect_request(create) as sent:
        offer.click()

    assert "user" not in json.loads(sent.value.post_data)
    expect(toasts(staff)).to_contain_text("created.")


def test_an_unticked_account_keeps_its_order_on_another_shard(browsers, shop):
    browsers.allow_error("404.*account")  # The text might have been a username.
    call, user, guest = shop.operator.call, shop.create_account(), browsers.page()
    with shop.customer(user) as customer:
        for number in range(30):  # The balancer chooses each guest's shard.
            guest.context.clear_cookies()
            order = order_as_guest(guest, email := f"kim{number}@example.org")
            call("cancel_order", {"order": order["id"]})
            call("change_account", {"user": user, "email": email})
            log_in(guest, user)
            call("change_account", {"user": user, "email": ""})
            if customer.call("get_order", {"order": order["id"]})["user"] != user:
                break
        else:
            pytest.fail("no guest was on another shard")
    page = open_page(browsers, shop, "people")
    page.get_by_label("Search").fill(email)
    press(page.get_by_label("Search"), "Enter")
    page.get_by_role("link", name="Robin").first.click()

    page.get_by_role("button", name="Erase data").click()
    modal = dialog(page, "Erase the data")
    expect(modal.get_by_label(user)).not_to_be_checked()
    expect(modal).not_to_contain_text("as a guest")
    modal.get_by_label("Type the email address").fill(email)
    modal.get_by_role("button", name="Erase data").click()

    expect(page.locator("#view .notice")).to_contain_text("No order or account was")
    assert call("get_order", {"order": order["id"]})["contact"]["email"] == email

    page.goto(f"/operator#orders/{order['id']}")
    expect(page.get_by_role("region", name="Customer")).to_contain_text(
        f"Account {user}"
    )
    expect(page.get_by_role("region", name="History")).to_contain_text(user)
