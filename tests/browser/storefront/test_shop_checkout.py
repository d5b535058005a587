"""Checkouts that meet lost responses, shortages, price changes and outages."""

import contextlib
import json
from collections.abc import Callable
from unittest.mock import ANY

import pytest
from playwright.sync_api import Error, Page, Route, WebSocketRoute, expect

from tests.browser.browsers import Browsers, ShopHelper, log_in, violations

CHECKOUT = "**/api/v1/checkout"


def open_review(
    browsers: Browsers,
    shop: ShopHelper,
    user: str,
    cart: dict[str, int],
    width: int = 1280,
) -> Page:
    """Fill the cart of ``user``, and open the order review as that user."""
    with shop.customer(user) as customer:
        for item, quantity in cart.items():
            customer.call("add_to_cart", {"item": item, "quantity": quantity})
    page = browsers.page(width=width)
    log_in(page, user)
    page.goto("/#/checkout")
    expect(page.locator("#confirm")).to_be_enabled()
    return page


@pytest.mark.engines("replicas", "postgresql")
def test_reload_resumes_the_same_order(browsers: Browsers, shop: ShopHelper) -> None:
    """A checkout whose response is lost is retried after a reload, and placed once."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("ONCE"), "Bought once", price=300, stock=10)
    page = open_review(browsers, shop, user, {item: 2})
    browsers.allow_error("net::ERR_FAILED")
    sent = []
    dropping = True

    def drop_response(route: Route) -> None:
        key = route.request.headers["idempotency-key"]
        sent.append((key, route.request.post_data))
        # A request that the reload has cancelled can no longer be handled.
        with contextlib.suppress(Error):
            if dropping:
                route.fetch()
                route.abort()
            else:
                route.continue_()

    page.route(CHECKOUT, drop_response)
    page.get_by_role("button", name="Place order for 6.00").click()
    expect(page.locator("#unknown")).to_contain_text("Confirming your order")
    page.reload()
    expect(page.locator("#unknown")).to_contain_text("Confirming your order")
    dropping = False
    page.get_by_role("button", name="Check now").click()
    expect(page.get_by_text("Thank you for your order")).to_be_visible()

    assert len(sent) >= 3
    assert set(sent) == {sent[0]}
    terms = {"expected_total": 600, "expected_delivery": ANY, "version": 1}
    assert json.loads(sent[0][1]) == terms
    with shop.customer(user) as customer:
        assert len(customer.orders()) == 1
    assert shop.stock(item) == 8
    page.goto("/#/checkout")
    expect(page.get_by_text("Add a product to your cart before")).to_be_visible()


@pytest.mark.engines("replicas", "postgresql")
def test_shortages_are_resolved_per_line(browsers: Browsers, shop: ShopHelper) -> None:
    """Each line that is short of stock can be reduced or removed."""
    user = shop.create_account()
    few = shop.put_item(shop.unique_name("FEW"), "A few", stock=3)
    none = shop.put_item(shop.unique_name("NONE"), "None left", stock=0)
    page = open_review(browsers, shop, user, {few: 5, none: 1}, width=375)
    browsers.allow_error("status of 409")

    page.locator("#confirm").click()
    refused = page.locator("#refused")
    expect(refused).to_contain_text("Not enough in stock")
    refused.get_by_role("button", name="Set to 3: A few").click()
    refused.get_by_role("button", name="Remove None left").click()
    expect(refused.get_by_text("Resolved")).to_have_count(2)
    expect(refused.get_by_role("heading")).to_be_focused()
    page.get_by_role("button", name="Place order for 7.50").click()

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    assert shop.stock(few) == 0


@pytest.mark.engines("replicas", "postgresql")
def test_price_change_during_checkout(browsers: Browsers, shop: ShopHelper) -> None:
    """A price that changes during the request is shown and must be accepted."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("PRICE"), "Dearer soon", price=100)
    page = open_review(browsers, shop, user, {item: 2})
    browsers.allow_error("status of 409")

    def raise_price(route: Route) -> None:
        shop.put_item(item, "Dearer soon", price=150)
        route.continue_()

    page.route(CHECKOUT, raise_price, times=1)
    page.get_by_role("button", name="Place order for 2.00").click()
    changed = page.locator("#changed")
    expect(changed).to_contain_text("Prices have changed")
    expect(changed.get_by_role("row").last).to_contain_text("1.00")
    expect(changed.get_by_role("row").last).to_contain_text("1.50")
    changed.get_by_role("button", name="Accept new total of 3.00").click()
    page.get_by_role("button", name="Place order for 3.00").click()

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    expect(page.locator("#order-total")).to_have_text("3.00")


def test_price_change_during_review(browsers: Browsers, shop: ShopHelper) -> None:
    """If a price changes during the review, nothing is sent until it is accepted."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("SIGHT"), "Dearer in sight", price=100)
    page = open_review(browsers, shop, user, {item: 2})
    confirm = page.get_by_role("button", name="Place order for 2.00")
    expect(confirm).to_be_enabled()

    shop.put_item(item, "Dearer in sight", price=150)
    changed = page.locator("#changed")
    expect(changed).to_contain_text("The total was 2.00 and is now 3.00")
    expect(confirm).to_be_disabled()
    confirm.dispatch_event("click")
    expect(changed).to_be_visible()
    assert violations(page) == []
    changed.get_by_role("button", name="Accept new total of 3.00").click()
    expect(page.get_by_role("heading", name="Review your order")).to_be_focused()
    with page.expect_request(CHECKOUT) as sent:
        page.get_by_role("button", name="Place order for 3.00").click()

    terms = {"expected_total": 300, "expected_delivery": ANY, "version": 1}
    assert sent.value.post_data_json == terms
    expect(page.get_by_text("Thank you for your order")).to_be_visible()


def filter_socket(page: Page, transform: Callable[[str], str | None]) -> None:
    """Reload the page with its WebSocket messages passed through ``transform``."""

    def serve(socket: WebSocketRoute) -> None:
        def forward(message: str | bytes) -> None:
            transformed = transform(str(message))
            if transformed is not None:
                socket.send(transformed)

        socket.connect_to_server().on_message(forward)

    page.route_web_socket("**/ws", serve)
    page.reload()
    expect(page.locator("#connection")).to_have_text("Live")
    expect(page.locator("#confirm")).to_be_enabled()


@pytest.mark.engines("replicas", "postgresql")
def test_cart_changed_in_another_tab(browsers: Browsers, shop: ShopHelper) -> None:
    """A cart that another tab has changed must be accepted, even at the same total."""
    user = shop.create_account()
    lamp = shop.put_item(shop.unique_name("LAMP"), "Lamp", price=1000)
    vase = shop.put_item(shop.unique_name("VASE"), "Vase", price=2000)
    page = open_review(browsers, shop, user, {lamp: 2})
    browsers.allow_error("status of 409")
    muted: list[bool] = []
    filter_socket(page, lambda message: None if muted else message)

    muted.append(True)
    other = page.context.new_page()
    other.goto("/")
    other.get_by_role("button", name="Add Vase").click()
    expect(other.locator(f'.cart-line[data-item="{vase}"]')).to_be_visible()
    other.get_by_role("button", name="Remove Lamp").click()
    expect(other.locator("#cart-total")).to_have_text("20.00")
    expect(page.locator(".review-line")).to_contain_text("Lamp")
    with page.expect_request(CHECKOUT) as first:
        page.get_by_role("button", name="Place order for 20.00").click()
    changed = page.locator("#changed")
    expect(changed.get_by_role("heading")).to_have_text(
        "The cart was changed in another window or on another device"
    )
    expect(changed).to_contain_text("Nothing was ordered. The total is still 20.00.")
    expect(page.get_by_role("alert")).to_contain_text("in another window")
    expect(page.locator(".review-line")).to_have_count(1)
    expect(page.locator(".review-line")).to_contain_text("Vase")
    assert violations(page) == []
    with shop.customer(user) as customer:
        assert customer.orders() == []

    changed.get_by_role("button", name="Accept updated cart").click()
    with page.expect_request(CHECKOUT) as second:
        page.get_by_role("button", name="Place order for 20.00").click()
    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    keys = [sent.value.headers["idempotency-key"] for sent in (first, second)]
    assert keys[0] != keys[1]
    assert (shop.stock(lamp), shop.stock(vase)) == (20, 19)


def test_cart_checked_out_elsewhere(browsers: Browsers, shop: ShopHelper) -> None:
    """A cart that was checked out elsewhere is not ordered again."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("BOTH"), "Ordered there")
    page = open_review(browsers, shop, user, {item: 1})
    browsers.allow_error("status of 409")

    def order_elsewhere(route: Route) -> None:
        with shop.customer(user) as customer:
            customer.call("checkout")
        route.continue_()

    page.route(CHECKOUT, order_elsewhere, times=1)
    page.locator("#confirm").click()
    refused = page.locator("#refused")
    expect(refused).to_contain_text("in another window or on another device")
    expect(refused).to_contain_text("now empty, and nothing was ordered here")
    expect(page.get_by_text("Add a product to your cart before")).to_be_visible()
    assert violations(page) == []

    assert shop.stock(item) == 19


def test_cart_changed_and_reverted_elsewhere(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """If a change elsewhere was reverted, the order can be placed again at once."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("BACK"), "There and back")
    page = open_review(browsers, shop, user, {item: 1})
    browsers.allow_error("status of 409")

    def change_and_revert(route: Route) -> None:
        with shop.customer(user) as customer:
            for quantity in (2, 1):
                customer.call("set_quantity", {"item": item, "quantity": quantity})
        route.continue_()

    page.route(CHECKOUT, change_and_revert, times=1)
    page.locator("#confirm").click()
    refused = page.locator("#refused")
    expect(refused).to_contain_text("in another window or on another device")
    expect(refused).to_contain_text("Nothing was ordered")
    assert violations(page) == []
    page.get_by_role("button", name="Place order for 2.50").click()

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    assert shop.stock(item) == 19


def test_checkout_that_failed_to_load_can_be_reloaded(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_review(browsers, shop, shop.create_account(), {"A": 1})
    browsers.allow_error("net::ERR_FAILED")
    page.route("**/bundle_lazy.js", lambda route: route.abort(), times=1)
    page.reload()

    page.get_by_role("button", name="Reload").click()

    expect(page.locator("#confirm")).to_be_enabled()


def test_discontinued_items_cannot_be_ordered(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """A removed item is labelled "No longer sold", and cannot be ordered on its own."""
    user = shop.create_account()
    gone = shop.put_item(shop.unique_name("GONE"), "Gone soon", price=100)
    kept = shop.put_item(shop.unique_name("KEPT"), "Kept on", price=300)
    page = open_review(browsers, shop, user, {gone: 1, kept: 1})
    browsers.allow_error("status of 409")

    shop.operator.call("remove_item", {"item": gone})
    page.get_by_role("button", name="Accept new total of 3.00").click()
    page.get_by_role("button", name="Place order for 3.00").click()
    refused = page.locator("#refused")
    expect(refused.get_by_role("heading")).to_have_text("No longer sold")
    expect(refused).not_to_contain_text("Not enough in stock")
    page.evaluate("location.hash = '#/cart'")
    page.get_by_role("button", name="Remove Kept on").click()
    expect(page.locator("#cart")).to_contain_text("These items are no longer sold")
    expect(page.locator("#to-checkout")).to_be_disabled()

    page.evaluate("location.hash = '#/checkout'")
    expect(page.locator("#confirm")).to_be_disabled()
    expect(page.locator("#confirm")).to_have_text("Place order")


@pytest.mark.real_timeout
def test_checkout_waits_for_a_majority(browsers: Browsers, shop: ShopHelper) -> None:
    """A checkout without a majority waits, and completes when the group is back."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("WAIT"), "Worth waiting for", stock=10)
    page = open_review(browsers, shop, user, {item: 1})
    browsers.allow_error("status of 503")
    cluster = shop.cluster
    killed = cluster.members("it")[:2]

    for name in killed:
        cluster.admin_command(f"kill {name}")
    page.locator("#confirm").click()
    expect(page.locator("#waiting, #unknown")).to_be_visible()
    expect(page.locator("#connection")).not_to_have_text("Live")
    for name in killed:
        cluster.admin_command(f"start {name}")

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    expect(page.locator("#connection")).to_have_text("Live")
    with shop.customer(user) as customer:
        assert len(customer.orders()) == 1


def refuse_once(page: Page) -> None:
    """Make the next checkout fail once with ``unavailable``."""
    details = {"retry_after": 3600}
    error = {"code": "unavailable", "message": "no majority", "details": details}
    page.route(
        CHECKOUT,
        lambda route: route.fulfill(status=503, json={"error": error}),
        times=1,
    )


def test_checkout_in_flight_cannot_be_stopped(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """ "Stop trying" is disabled while a request that may succeed is in flight."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("HELD"), "Sent once more", stock=10)
    page = open_review(browsers, shop, user, {item: 1})
    browsers.allow_error("status of 503")
    held: list[Route] = []
    page.route(CHECKOUT, lambda route: held.append(route))
    refuse_once(page)
    page.locator("#confirm").click()
    stop = page.get_by_role("button", name="Stop trying")
    expect(stop).to_be_enabled()

    with page.expect_request(CHECKOUT):
        page.get_by_role("button", name="Try now").click()
    stop.dispatch_event("click")
    expect(stop).to_be_disabled()
    assert violations(page) == []
    (route,) = held
    route.continue_()

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    with shop.customer(user) as customer:
        assert len(customer.orders()) == 1


def test_stopped_checkout_is_not_resent(browsers: Browsers, shop: ShopHelper) -> None:
    """After "Stop trying", the next checkout has a new key and is sent only once."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("STOP"), "Not sent again", stock=10)
    page = open_review(browsers, shop, user, {item: 1})
    browsers.allow_error("status of 503")
    refuse_once(page)
    with page.expect_request(CHECKOUT) as first:
        page.locator("#confirm").click()
    page.get_by_role("button", name="Stop trying").click()

    expect(page.locator("#waiting")).to_have_count(0)
    # The button is disabled until the page has a new quote.
    expect(page.locator("#confirm")).to_be_enabled()
    keys = [first.value.headers["idempotency-key"]]
    page.on(
        "request",
        lambda request: (
            keys.append(request.headers["idempotency-key"])
            if request.method == "POST"
            else None
        ),
    )
    page.locator("#confirm").evaluate("button => { button.click(); button.click(); }")

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    assert len(keys) == len(set(keys)) == 2


@pytest.mark.real_timeout
def test_reload_without_a_majority_resumes_the_checkout(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """A reload while the shard is down keeps the user and resumes the checkout."""
    user = shop.create_account()
    item = shop.put_item(shop.unique_name("AWAY"), "Worth the trouble", stock=10)
    page = open_review(browsers, shop, user, {item: 1})
    browsers.allow_error("status of 50[34]")
    cluster = shop.cluster
    shard = page.context.request.get("/api/v1/session").json()["shard"]
    killed = cluster.members(shard)[:2]

    for name in killed:
        cluster.admin_command(f"kill {name}")
    page.locator("#confirm").click()
    expect(page.locator("#waiting, #unknown")).to_be_visible()
    page.reload()
    expect(page.get_by_label(f"Account of {user}")).to_be_attached()
    expect(page.locator("#unknown")).to_contain_text("Your order was submitted")
    expect(page.locator("#connection")).to_have_text("Slower than usual")
    for name in killed:
        cluster.admin_command(f"start {name}")

    expect(page.get_by_text("Thank you for your order")).to_be_visible()
    with shop.customer(user) as customer:
        assert len(customer.orders()) == 1
