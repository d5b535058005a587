"""The pictures of ordered products, in the list of orders and on an order's page."""

from typing import Any

from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, log_in, violations
from tests.browser.operator_page import open_page, png
from tests.browser.order_pages import open_order, order_row


def order_of_four(browsers: Browsers, shop: ShopHelper) -> dict[str, Any]:
    """Order four items: one with a picture, one without, one hidden and one removed."""
    page = open_page(browsers, shop, "account")
    upload = page.request.post(
        "/api/v1/pictures", data=png("teal"), headers={"Content-Type": "image/png"}
    )
    picture = upload.json()["picture"]
    items = [shop.unique_name(prefix) for prefix in "ABCD"]
    with shop.customer(shop.create_account()) as customer:
        for item in items:
            shop.put_item(item, item, pictures=[] if item == items[1] else [picture])
            customer.call("add_to_cart", {"item": item, "quantity": 1})
        order = customer.call("checkout")
    shop.operator.call("change_item", {"item": items[2], "hidden": True})
    shop.operator.call("remove_item", {"item": items[3]})
    return order


def test_orders_show_todays_pictures(browsers: Browsers, shop: ShopHelper) -> None:
    order = order_of_four(browsers, shop)

    page = open_order(browsers, shop, order)
    expect(page.locator(".order-lines .item-thumb")).to_have_count(4)
    lines = page.locator(".order-lines tr:has(img) bdi.mono")
    expect(lines).to_have_text([line["item"] for line in order["lines"][::2]])
    expect(page.locator(".order-lines img").first).to_have_js_property("complete", True)
    assert violations(page) == []

    page.goto("/operator#orders?show=all")
    expect(order_row(page, order).locator(".item-thumb")).to_have_count(3)
    expect(order_row(page, order).locator("img")).to_have_count(2)
    assert violations(page) == []
    order_row(page, order).locator("img").first.click(force=True)
    expect(page.locator(".order-lines")).to_be_visible()


def test_a_packer_sees_no_hidden_product(browsers: Browsers, shop: ShopHelper) -> None:
    order = order_of_four(browsers, shop)
    user = shop.create_account("packer")
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})
    page = browsers.page()
    try:
        log_in(page, user)
        page.goto(f"/operator#orders/{order['id']}")
        expect(page.locator(".order-lines img")).to_have_count(1)
    finally:
        shop.operator.call("put_staff", {"user": user, "rights": []})


def test_a_failed_lookup_leaves_placeholders(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error("400")
    order = order_of_four(browsers, shop)
    page = open_page(browsers, shop, "account")
    error = {"error": {"code": "bad_request", "message": "no"}}
    page.route("**/lookup?*", lambda route: route.fulfill(status=400, json=error))

    with page.expect_response("**/lookup?*"):
        page.goto(f"/operator#orders/{order['id']}")

    expect(page.locator(".order-lines .item-thumb")).to_have_count(4)
    expect(page.locator("#view img, #view .notice.bad")).to_have_count(0)
