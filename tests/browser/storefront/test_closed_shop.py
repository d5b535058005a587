"""The storefront of a closed shop, and its trial link."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    UNREPLICATED,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.shops import (
    BERLIN,
    GERMANY,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster

CLOSED = "The shop is closed and takes no orders at the moment."
ANNOUNCEMENT = "Back on <b>Monday</b>"


@pytest.fixture(scope="module")
def own_shop(shop_folders):
    folder = shop_folders.mktemp("closed") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            yield shop


@pytest.fixture
def shop(own_shop):
    change_settings(own_shop, {"closed": False, "announcement": ANNOUNCEMENT})
    return own_shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def test_pages_say_so_before_the_address(browsers, shop):
    change_settings(shop, {"closed": True})
    page = browsers.page(width=390)
    assert page.goto("/items/LAMP").status == 200
    expect(page.locator("#cartnet-announcement")).to_have_text(
        f"{CLOSED} {ANNOUNCEMENT}"
    )
    expect_to_fit(page)
    assert violations(page) == []

    expect(page.get_by_role("button", name="Add to cart")).to_be_disabled()
    assert page.context.request.post("/api/v1/session/guest", data={}).ok
    line = {"item": "LAMP", "quantity": 1}
    assert page.context.request.post("/api/v1/cart/items", data=line).ok
    page.reload()
    page.get_by_role("link", name="View cart").first.click()
    expect(page.locator("#cart")).to_contain_text(CLOSED)
    expect(page.locator("#to-checkout")).to_be_disabled()
    page.goto("/#/checkout")
    expect(page.get_by_text("Your cart will be kept.").last).to_be_visible()
    expect(page.get_by_label("Email address")).to_be_hidden()


@pytest.mark.parametrize("path", ["/products", "/items/LAMP"])
def test_the_server_offers_nothing(browsers, shop, path):
    request = browsers.page().request
    assert "In stock</span>" in request.get(path).text()
    change_settings(shop, {"closed": True})
    markup = request.get(path).text()
    assert set(re.findall(r'data-stock="(\w+)"', markup)) <= {"closed", "0"}
    buttons = re.findall(r'<button type="submit" class="button.*?>', markup)
    assert 'aria-disabled="true"' in buttons[-1]


@pytest.mark.parametrize("path", ["/products", "/items/LAMP"])
def test_an_open_page_follows_the_closing(browsers, shop, path):
    page = browsers.page()
    page.goto(path)
    lamp = page.locator("#view [data-item=LAMP]")
    expect(lamp.locator("[data-stock]")).to_contain_text("in stock")
    change_settings(shop, {"closed": True})
    expect(lamp.locator("[data-stock]")).to_have_text("Currently unavailable")
    expect(lamp.locator("[type=submit]")).to_be_disabled()


def test_a_trial_link_enables_the_buttons(browsers, shop):
    for size in "SM":
        options = {"Size": size}
        shop.put_item(f"CAP-{size}", "Cap", 900, 77, group="Cap", options=options)
    change_settings(shop, {"closed": True})
    page = browsers.page()
    page.goto(shop.operator.call("create_trial_link")["path"])
    expect(page.locator("[data-item=LAMP] [type=submit]")).to_be_enabled()
    page.goto("/items/CAP-S?choose")
    expect(page.locator("#choose")).to_be_enabled()
    expect(page.locator("article [data-stock]")).to_be_hidden()
    page.locator(".option[data-item=CAP-M]").click()
    expect(page.locator("article [data-stock]")).to_have_text("77 in stock")
    page.get_by_role("button", name="Add to cart").click()
    expect(page.locator(".added-item")).to_be_visible()


def test_a_trial_link_announces_no_hidden_badge(browsers, shop):
    for size, colour in (("S", "Red"), ("M", "Red"), ("S", "Blue"), ("M", "Blue")):
        options = {"Size": size, "Colour": colour}
        shop.put_item(f"HAT-{size}-{colour}", "Hat", group="Hat", options=options)
    change_settings(shop, {"closed": True})
    page = browsers.page()
    page.goto(shop.operator.call("create_trial_link")["path"])
    expect(page.locator("[data-item=LAMP] [type=submit]")).to_be_enabled()
    page.goto("/items/HAT-S-Red?choose")
    expect(page.locator("#choose")).to_be_enabled()
    page.locator(".option", has_text="Blue").click()
    announced = page.locator("[aria-live]", has_text="Hat,")
    assert "unavailable" not in announced.text_content()


def test_closing_during_a_checkout_keeps_the_address(browsers, shop):
    page = open_guest_checkout(browsers.page(), {"LAMP": 1})
    fill_address(page, BERLIN)
    expect(page.locator("#cartnet-announcement")).to_have_text(ANNOUNCEMENT)
    change_settings(shop, {"closed": True})
    expect(page.get_by_text("You can order as soon as it opens.")).to_be_visible()

    change_settings(shop, {"closed": False, "announcement": None})
    page.reload()
    expect(page.locator("#address-city")).to_have_value(BERLIN["city"])
    expect(page.locator("#cartnet-announcement")).to_be_hidden()
    expect(page.locator("#confirm")).to_be_enabled()
    page.locator("#confirm").click()
    assert shown_order(page, shop)["status"] == "unpaid"
    expect(page.get_by_role("button", name="Change order")).to_be_visible()


def test_trial_link(browsers, shop):
    change_settings(shop, {"closed": True})
    page = browsers.page()
    link = shop.operator.call("create_trial_link")["path"]
    page.goto(link)
    expect(page.locator("#cartnet-announcement")).to_contain_text("one trial order")
    assert "trial" not in page.url

    page.goto("/items/LAMP")
    fill_address(open_guest_checkout(page, {"LAMP": 1}), BERLIN)
    page.locator("#confirm").click()
    assert shown_order(page, shop)["status"] == "unpaid"
    expect(page.locator("#cartnet-announcement")).to_contain_text(CLOSED)
    expect(page.get_by_role("button", name="Cancel order")).to_be_visible()
    expect(page.get_by_role("button", name="Change order")).to_be_hidden()

    page.goto(link)
    expect_refused_link(page)


def expect_refused_link(page):
    expect(page.locator(".toast")).to_contain_text("This trial link is not valid.")
    expect(page.locator("#cartnet-announcement")).to_contain_text(CLOSED)


def open_trial_link(browsers, shop):
    change_settings(shop, {"closed": True})
    page = browsers.page(width=390)
    page.goto(shop.operator.call("create_trial_link")["path"])
    expect(page.locator("#cartnet-announcement")).to_contain_text("one trial order")
    return page


def test_a_made_up_trial_link_says_so_at_once(browsers, shop):
    change_settings(shop, {"closed": True})
    page = browsers.page(width=390)
    page.goto("/#/trial/0123")
    expect_refused_link(page)
    expect(page.locator("[data-item=LAMP] [type=submit]")).to_be_disabled()


def test_a_replaced_trial_link_says_so_on_the_next_page(browsers, shop):
    page = open_trial_link(browsers, shop)
    shop.operator.call("create_trial_link")
    page.locator("[data-item=LAMP] a").first.click()
    expect_refused_link(page)


def test_a_trial_link_that_is_replaced_during_the_checkout(browsers, shop):
    browsers.allow_error("409")
    page = open_trial_link(browsers, shop)
    page.goto("/items/LAMP")
    fill_address(open_guest_checkout(page, {"LAMP": 1}), BERLIN)
    shop.operator.call("create_trial_link")
    page.locator("#confirm").click()
    expect_refused_link(page)
    expect(page.get_by_text("You can order as soon as it opens.")).to_be_visible()


@pytest.mark.parametrize("slow", ["**/api/v1/session*", "**/bundle_lazy.js"])
def test_a_reload_during_a_trial_checkout_does_not_blame_the_link(browsers, shop, slow):
    """The link's check may come before the checkout has resumed, or after its end."""
    browsers.allow_error("ERR_FAILED")
    page = open_trial_link(browsers, shop)
    page.goto("/items/LAMP")
    fill_address(open_guest_checkout(page, {"LAMP": 1}), BERLIN)

    def lose_response(route):
        route.fetch()
        route.abort()

    page.route("**/api/v1/checkout", lose_response)
    with page.expect_event("requestfailed", lambda each: "/checkout" in each.url):
        page.locator("#confirm").click()
    page.goto("about:blank")
    page.unroute("**/api/v1/checkout")
    held = []
    page.route(slow, lambda route: held.append(route))
    with page.expect_response(re.compile("/(trial-link/check|v1/checkout)$")) as first:
        page.goto("/", wait_until="commit")
    first.value.finished()
    page.evaluate("new Promise(requestAnimationFrame)")
    assert held
    page.unroute(slow)  # This releases the requests.

    expect(page.locator(".toast", has_text="Your order is reserved")).to_be_visible()
    expect(page.locator("#cartnet-announcement")).to_contain_text(CLOSED)
    assert page.get_by_text("This trial link is not valid.").count() == 0


def test_a_trial_link_works_where_it_cannot_be_checked(browsers, shop):
    browsers.allow_error("503")
    change_settings(shop, {"closed": True})
    page = browsers.page()
    error = {"error": {"code": "unavailable", "message": "Try again."}}
    page.route("**/trial-link/check", lambda r: r.fulfill(status=503, json=error))
    page.goto(shop.operator.call("create_trial_link")["path"])
    expect(page.locator("#cartnet-announcement")).to_contain_text("one trial order")
