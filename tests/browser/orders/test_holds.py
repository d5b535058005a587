"""The owner allows an app to hold orders, and staff release its holds."""

from playwright.sync_api import expect

from tests.browser.browsers import log_in, violations
from tests.browser.german_shop import confirm
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import click_action, order_row
from tests.browser.settings_page import click


def test_allow_holding_orders(browsers, shop):
    page = open_page(browsers, shop, "apps")
    click(page, "Connect an app …")
    page.get_by_label("App name").fill("Checker")
    page.get_by_label("Allow holding orders").check()
    click(page, "Create key")
    click(dialog(page, "New key"), "Done")
    apps = page.get_by_role("table", name="Apps")
    expect(apps).to_contain_text("holds orders")

    click(page, "Change Checker")
    expect(page.get_by_label("Allow holding orders")).to_be_checked()
    page.get_by_label("Allow holding orders").uncheck()
    confirm(dialog(page, "Change Checker"), "Save")
    expect(apps).not_to_contain_text("holds orders")
    shop.operator.call("remove_token", {"name": "Checker"})


def test_release_each_hold(browsers, shop):
    shop.operator.call("put_item", {"item": "H", "name": "H", "price": 9, "stock": 9})
    guest = browsers.page().context.request
    assert guest.post("/api/v1/session/guest", data={}).ok
    assert guest.post("/api/v1/cart/items", data={"item": "H", "quantity": 1}).ok
    contact = {"name": "Ann", "email": "ann@example.org", "address": "Weg 1"}
    order = guest.post("/api/v1/checkout", data={"contact": contact}).json()
    for name in "fraud-check", "erp":
        token = shop.operator.call("create_token", {"name": name, "rights": ["orders"]})
        headers = {"Authorization": f"Bearer {token['token']}"}
        path = f"/api/v1/orders/{order['id']}/hold"
        assert browsers.page().request.post(path, data={}, headers=headers).ok

    page = open_page(browsers, shop, "orders")
    to_pack = page.get_by_role("table", name="Orders")  # Other tests leave orders.
    expect(to_pack.or_(page.get_by_text("No orders to pack."))).to_be_visible()
    expect(order_row(page, order)).to_have_count(0)
    page.goto("/operator#sales")
    expect(page.get_by_text("1 order on hold")).to_be_visible()
    page.get_by_role("link", name="View held orders").click()
    expect(order_row(page, order)).to_contain_text("On hold")
    order_row(page, order).get_by_role("checkbox").check()
    expect(page.get_by_role("button", name="Print packing slips")).to_be_visible()
    expect(page.get_by_role("button", name="Mark as packed")).to_have_count(0)
    click(page, "Download addresses …")
    addresses = dialog(page, "Download addresses")
    expect(addresses).to_contain_text(f"On hold: order {order['number']}.")
    expect(addresses).to_contain_text("The file leaves out 1 order")
    click(addresses, "Cancel")
    page.locator(f'a[href$="/{order["id"]}"]').click()
    pack = page.get_by_role("button", name="Mark as packed")
    for name, holders in ("fraud-check", "fraud-check, erp"), ("erp", "erp"):
        expect(page.locator("#payment-notices")).to_contain_text(f"hold by {holders}")
        expect(pack).to_have_count(0)
        assert violations(page) == []
        click_action(page, f"Release the hold of {name}")
        confirm(dialog(page, "Release the hold"), "Release")
    expect(pack).to_be_visible()


def test_staff_see_the_holds_of_their_own_order(browsers, shop):
    item, user = shop.put_item(shop.unique_name("MUG"), "Mug"), shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": 1})
        contact = {"name": "Ann", "email": "ann@example.org", "address": "Weg 1"}
        order = customer.call("checkout", {"contact": contact})
    page = browsers.page()
    log_in(page, user)

    page.goto("/operator#orders")
    order_row(page, order).get_by_role("checkbox").check()
    click(page, "Mark as packed")
    expect(page.get_by_text("1 order packed.", exact=True)).to_be_visible()

    shop.operator.call("hold_order", {"order": order["id"]})
    page.goto(f"/operator#orders/{order['id']}")
    expect(page.locator("#payment-notices")).to_contain_text("hold by operator")
    shop.operator.call("cancel_order", {"order": order["id"]})
