"""A new guest's way to the checkout: few requests, one socket, and no layout shift."""

import json
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, Route, WebSocket, WebSocketRoute, expect

from tests.browser.browsers import (
    PASSWORD,
    UNREPLICATED,
    Browsers,
    ShopHelper,
    open_browsers,
)
from tests.browser.layout_shifts import PAINT, QUOTE, SUM_SHIFTS
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    GERMANY,
    change_settings,
    fill_address,
    set_up,
    shown_order,
)
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

pytestmark = pytest.mark.full

COUNT = "#cart-link .count"


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("new_guest") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    set_up(shop, {**GERMANY, "pages": [], "accept": None})
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def add_lamp(page: Page) -> None:
    page.goto("/items/LAMP")
    expect(page.locator("#connection")).to_have_text("Live")
    page.get_by_role("button", name="Add to cart").click()


def open_cart_with_lamp(page: Page) -> Page:
    with page.expect_response("**/api/v1/cart/items"):
        add_lamp(page)
    page.locator("#cart-link").click()
    expect(page.get_by_role("link", name="Check out")).to_be_enabled()
    return page


def check_out(page: Page) -> None:
    page.get_by_role("link", name="Check out").click()


def test_requests_of_a_purchase(browsers: Browsers, shop: ShopHelper) -> None:
    page = browsers.page()
    urls: list[str] = []
    sockets: list[WebSocket] = []
    page.on("request", lambda request: urls.append(request.url))
    page.on("websocket", lambda socket: sockets.append(socket))

    check_out(open_cart_with_lamp(page))
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, BERLIN)
    with page.expect_response("**/api/v1/checkout") as placed:
        page.get_by_role("button", name="Place order for €74.40").click()

    order = shown_order(page, shop)["id"]
    assert placed.value.json() == page.request.get(f"/api/v1/orders/{order}").json()
    assert sorted(url.split("/api/v1/")[1] for url in urls if "/api/" in url) == [
        *("cart/items", "cart/quote", "checkout"),
        *("session", "session/guest", "shop"),
    ]
    assert len(sockets) == 1


def test_order_is_loaded_after_a_repeated_checkout(browsers: Browsers) -> None:
    page = open_cart_with_lamp(browsers.page())
    check_out(page)
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, BERLIN)
    pending = {"status": "pending"}
    page.route("**/api/v1/checkout", lambda route: route.fulfill(json=pending), times=1)

    with page.expect_response("**/api/v1/orders/*"):
        page.get_by_role("button", name="Place order for €74.40").click()

    expect(page.locator(".receipt")).to_be_visible()


def test_cart_is_shared_by_tabs_and_survives_a_login(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = open_cart_with_lamp(browsers.page())
    other = page.context.new_page()
    add_lamp(other)
    expect(page.locator(COUNT)).to_have_text("2")

    page.locator("#account-link").click()
    page.get_by_label("Username").fill(shop.create_account())
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.get_by_role("button", name="Log in").click()

    for tab in (page, other):
        expect(tab.locator("#account-link")).to_have_text("Account")
        expect(tab.locator(COUNT)).to_have_text("2")


def test_failed_watch_restarts_with_the_cookie(browsers: Browsers) -> None:
    """If a new guest's cart watch fails, the socket reconnects with the cookie."""
    page = browsers.page()
    tokens: list[str] = []

    def refuse_tokens(socket: WebSocketRoute) -> None:
        server = socket.connect_to_server()

        def forward(message: str | bytes) -> None:
            request = json.loads(message)
            if "session" in request:
                tokens.append(request["session"])
                error = {"code": "overloaded", "message": "try again later"}
                socket.send(json.dumps({"id": request["id"], "error": error}))
            else:
                server.send(message)

        socket.on_message(forward)

    page.route_web_socket("**/ws", refuse_tokens)
    open_cart_with_lamp(page)

    page.request.post("/api/v1/cart/items", data={"item": "BOOK", "quantity": 2})

    expect(page.locator(COUNT)).to_have_text("3")
    (token,) = tokens
    assert token not in page.evaluate("JSON.stringify([localStorage, sessionStorage])")


def test_blocked_cookies(browsers: Browsers) -> None:
    browsers.allow_error("status of 401")
    page = browsers.page()

    def drop_cookie(route: Route) -> None:
        response = route.fetch()
        page.context.clear_cookies()
        route.fulfill(json=response.json())

    page.route("**/api/v1/session/guest", drop_cookie)

    add_lamp(page)

    expect(page.locator(".toast")).to_contain_text("blocking cookies")
    expect(page.locator(COUNT)).to_be_hidden()


def test_checkout_shows_new_terms(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_cart_with_lamp(browsers.page())
    terms = {"name": "Terms", "url": "https://shop.example/terms"}
    change_settings(shop, {"pages": [terms], "accept": "Terms"})

    check_out(page)

    expect(page.get_by_role("checkbox", name="Terms")).to_be_visible()


def test_page_from_the_history(browsers: Browsers, shop: ShopHelper) -> None:
    """A page that the Back button restores from the cache fetches new settings."""
    page = browsers.page()
    page.goto("/")
    page.goto("about:blank")
    change_settings(shop, {"name": "New name"})

    page.go_back()

    expect(page.locator("#brand")).to_have_text("New name")


@pytest.mark.parametrize(
    ("width", "by_click"), [(390, True), (390, False), (1280, False)]
)
def test_checkout_does_not_shift(
    browsers: Browsers, width: int, by_click: bool
) -> None:
    page = browsers.page(width=width)
    page.add_init_script(SUM_SHIFTS)
    open_cart_with_lamp(page)
    held: list[Route] = []
    page.route(QUOTE, lambda route: held.append(route))
    page.evaluate(PAINT)
    page.evaluate("window.shift = 0")

    with page.expect_request(QUOTE):
        if by_click:
            check_out(page)
        else:
            page.goto("about:blank")  # Otherwise only the fragment would change.
            page.goto("/#/checkout")
    page.evaluate(PAINT)
    held[0].continue_()

    expect(page.get_by_role("button", name="Place order for €74.40")).to_be_enabled()
    expect(page.locator("#footer")).to_be_visible()
    page.evaluate(PAINT)
    assert page.evaluate("window.shift") < 0.01


@pytest.mark.parametrize("failing", [QUOTE, "**/api/v1/**"])
def test_failure_before_the_first_quote(browsers: Browsers, failing: str) -> None:
    browsers.allow_error("ERR_FAILED")
    page = open_cart_with_lamp(browsers.page())
    page.route(failing, lambda route: route.abort())

    check_out(page)

    expect(page.get_by_text("The total could not be calculated")).to_be_visible()
    page.unroute(failing)
    expect(page.get_by_role("button", name="Place order for €74.40")).to_be_enabled()
