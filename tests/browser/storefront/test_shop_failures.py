"""Open pages that lose the server, the session or a response."""

import json
import re

from playwright.sync_api import APIResponse, Route, WebSocketRoute, expect

from tests.browser.browsers import (
    PASSWORD,
    Browsers,
    ShopHelper,
    log_in,
    route_settings,
    violations,
)
from tests.browser.storefront.steps import item, line, quantity

ADDITIONS = "**/api/v1/cart/items"
STALE_CART = "**/api/v1/cart?stale=true"
LOOKUP = "**/api/v1/lookup?*"


def test_server_restart_keeps_typed_text(browsers: Browsers, shop: ShopHelper) -> None:
    """After a server restart, the page reconnects and keeps the typed text."""
    user = shop.create_account()
    product = shop.put_item(shop.unique_name("STAY"), "Still here", stock=40)
    page = browsers.page()
    browsers.allow_error("WebSocket connection to")
    browsers.allow_error("ERR_CONNECTION_REFUSED")
    browsers.allow_error("status of 503")  # The search can meet the starting server.
    log_in(page, user)
    page.goto("/")
    page.get_by_role("searchbox").fill(product)
    expect(page.locator("#connection")).to_have_text("Live")

    shop.cluster.stop()
    expect(page.locator("#connection")).to_have_text("Not connected")
    expect(page.get_by_text("Not connected since")).to_be_visible()
    shop.cluster.start_all()
    expect(page.locator("#connection")).to_have_text("Live")

    expect(page.get_by_role("searchbox")).to_have_value(product)
    item(page, product).get_by_role("button", name="Add").click()
    expect(quantity(line(page, product))).to_have_value("1")
    shop.put_item(product, "Still here", stock=4)
    expect(item(page, product)).to_contain_text("Only 4 left")


def test_reconnects_after_the_clock_is_set_back(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Reconnecting does not depend on the time of day."""
    page = browsers.page()
    unavailable = True

    def serve(socket: WebSocketRoute) -> None:
        if unavailable:
            socket.close()
        else:
            socket.connect_to_server()

    page.route_web_socket("**/ws", serve)
    page.add_init_script(
        "const { now } = Date; Date.now = () => now() - (window.back ?? 0);"
    )
    page.goto("/")
    expect(item(page, "A")).to_be_visible()
    expect(page.locator("#connection")).to_have_attribute("data-state", "reconnecting")

    page.evaluate("window.back = 3_600_000")
    unavailable = False

    expect(page.locator("#connection")).to_have_text("Live")


def test_browser_that_blocks_storage(browsers: Browsers, shop: ShopHelper) -> None:
    """Both pages work without localStorage, and keep choices in memory."""
    user = shop.create_account()
    page = browsers.page()
    page.add_init_script(
        """const denied = () => { throw new DOMException("denied", "SecurityError"); };
        Object.defineProperty(window, "localStorage", { get: denied });
        window.BroadcastChannel = class { constructor() { denied(); } };"""
    )
    log_in(page, user)
    page.goto("/")

    expect(item(page, "A")).to_contain_text("Item A")
    item(page, "A").get_by_role("button", name="Add").click()
    page.get_by_role("button", name="Hide cart").click()
    expect(page.get_by_role("region", name="Cart")).to_be_hidden()
    page.goto("/operator")
    expect(page.locator("#main")).to_contain_text("This page is for staff only")


def test_browser_that_blocks_cookies(browsers: Browsers, shop: ShopHelper) -> None:
    """Both login forms explain that cookies are blocked."""
    page = browsers.page()

    def drop_cookies(route: Route) -> None:
        response = route.fetch()
        page.context.clear_cookies()
        kept = {k: v for k, v in response.headers.items() if k != "set-cookie"}
        route.fulfill(response=response, headers=kept)

    page.route("**/api/v1/session*", drop_cookies)

    page.goto("/#/login")
    page.locator("#login-username").fill(shop.create_account())
    page.locator("#login-password").fill(PASSWORD)
    page.locator("form").get_by_role("button", name="Log in").click()
    expect(page.get_by_role("alert")).to_contain_text("blocking cookies")
    page.goto("/operator")
    page.locator("#password").fill(shop.cluster.operator_password())
    page.get_by_role("button", name="Log in").click()
    expect(page.get_by_role("alert")).to_contain_text("blocking cookies")


def test_expired_session_keeps_typed_text(browsers: Browsers, shop: ShopHelper) -> None:
    """An expired session opens a login dialog, and the customer can then continue."""
    user = shop.create_account()
    product = shop.put_item(shop.unique_name("KEEP"), "Kept quantity")
    page = browsers.page()
    browsers.allow_error("status of 401")
    log_in(page, user)
    page.goto(f"/items/{product}")
    article = page.locator("article")
    quantity(article).fill("6")
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()

    page.context.request.delete("/api/v1/session")
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("You have been logged out")
    expect(dialog.get_by_label("Username")).to_have_value(user)
    dialog.get_by_role("button", name="Not now").click()
    expect(dialog).to_have_count(0)
    article.get_by_role("button", name="Add").click()
    dialog.get_by_label("Password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(dialog).to_be_hidden()

    expect(article).to_contain_text("6 of this item in your cart")
    expect(quantity(article)).to_have_value("6")


def test_failed_addition_can_be_retried(browsers: Browsers, shop: ShopHelper) -> None:
    """A failed addition shows its error in place, and a retry reuses its key."""
    user = shop.create_account()
    product = shop.put_item(shop.unique_name("FAIL"), "Fails once")
    page = browsers.page()
    browsers.allow_error("status of 429")
    log_in(page, user)
    page.goto("/")
    keys = []
    page.on(
        "request",
        lambda request: (
            keys.append(request.headers["idempotency-key"])
            if request.method == "POST"
            else None
        ),
    )
    error = {"code": "rate_limited", "message": "Too fast.", "details": {}}
    page.route(
        "**/api/v1/cart/items",
        lambda route: route.fulfill(status=429, json={"error": error}),
    )

    item(page, product).get_by_role("button", name="Add").click()
    expect(item(page, product)).to_contain_text("Too many attempts.")
    page.unroute("**/api/v1/cart/items")
    item(page, product).get_by_role("button", name="Try again").click()

    expect(quantity(line(page, product))).to_have_value("1")
    expect(page.locator("#to-checkout")).to_be_enabled()
    expect(item(page, product)).not_to_contain_text("Too many attempts.")
    assert len(keys) == 2
    assert keys[0] == keys[1]


def test_item_added_offline_is_ordered(browsers: Browsers, shop: ShopHelper) -> None:
    """An addition is retried while offline, and the checkout counts it as agreed."""
    user = shop.create_account()
    first = shop.put_item(shop.unique_name("NEAR"), "At first", price=100)
    second = shop.put_item(shop.unique_name("AWAY"), "While offline", price=250)
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": first, "quantity": 1})
    page = browsers.page()
    browsers.allow_error("ERR_FAILED")
    log_in(page, user)
    page.goto("/")
    expect(quantity(line(page, first))).to_have_value("1")
    attempts: list[Route] = []

    def abort_request(route: Route) -> None:
        attempts.append(route)
        route.abort()

    page.route(ADDITIONS, abort_request, times=5)

    item(page, second).get_by_role("button", name="Add").click()
    page.evaluate("location.hash = '#/checkout'")
    expect(page.locator("#confirm")).to_contain_text("3.50")
    expect(page.locator("#confirm")).to_be_enabled()

    assert len(attempts) == 5
    expect(page.locator("#changed")).to_have_count(0)
    page.locator("#confirm").click()
    expect(page.locator("#order-total")).to_have_text("3.50")


def test_rejected_addition_is_shown_at_checkout(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The review shows why an addition failed, and does not blame another tab."""
    user = shop.create_account()
    first = shop.put_item(shop.unique_name("TAKEN"), "Taken", price=100)
    second = shop.put_item(shop.unique_name("LEFT"), "Left out", price=250)
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": first, "quantity": 1})
    page = browsers.page()
    browsers.allow_error("status of 429")
    log_in(page, user)
    page.goto("/")
    expect(quantity(line(page, first))).to_have_value("1")
    held: list[Route] = []
    page.route(ADDITIONS, lambda route: held.append(route), times=1)
    with page.expect_request(ADDITIONS):
        item(page, second).get_by_role("button", name="Add").click()
    page.evaluate("location.hash = '#/checkout'")
    expect(page.locator("#view")).to_contain_text("Left out")
    error = {"code": "rate_limited", "message": "Too fast.", "details": {}}
    (route,) = held
    route.fulfill(status=429, json={"error": error})

    expect(page.locator("#confirm")).to_have_text("Place order for 1.00")
    expect(page.locator("#confirm")).to_be_enabled()
    expect(page.locator(f'.review-line[data-item="{second}"]')).to_contain_text(
        "Too many attempts."
    )
    expect(page.locator("#changed")).to_have_count(0)


def test_addition_during_a_retry_is_sent(browsers: Browsers, shop: ShopHelper) -> None:
    """Units that are added during a retry are sent after it."""
    user = shop.create_account()
    product = shop.put_item(shop.unique_name("MORE"), "More of it", stock=40)
    page = browsers.page()
    browsers.allow_error("status of 429")
    log_in(page, user)
    page.goto("/")
    error = {"code": "rate_limited", "message": "Too fast.", "details": {}}
    held: list[Route] = []
    page.route(
        ADDITIONS, lambda route: route.fulfill(status=429, json={"error": error})
    )
    item(page, product).get_by_role("button", name="Add").click()
    expect(item(page, product)).to_contain_text("Too many attempts.")

    # On a slow machine, the page may time out and repeat the request that is held.
    is_holding = True
    page.route(ADDITIONS, lambda r: held.append(r) if is_holding else r.continue_())
    with page.expect_request(ADDITIONS):
        item(page, product).get_by_role("button", name="Try again").click()
    expect(quantity(line(page, product))).to_have_value("1")
    item(page, product).get_by_role("button", name="Add").click()
    expect(quantity(line(page, product))).to_have_value("2")
    is_holding = False
    for route in held:
        route.continue_()

    # The quantity includes unsent units, which a reload would lose.
    expect(page.locator("#to-checkout")).to_be_enabled()
    page.reload()
    expect(quantity(line(page, product))).to_have_value("2")


def test_additions_survive_an_expired_session(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Two additions that meet an expired session can be retried after login."""
    user = shop.create_account()
    products = [
        shop.put_item(shop.unique_name("BOTH"), f"One of two, {n}") for n in range(2)
    ]
    page = browsers.page()
    browsers.allow_error("status of 401")
    log_in(page, user)
    page.goto("/")
    error = {"code": "unauthenticated", "message": "Log in.", "details": {}}
    held: list[Route] = []
    page.route(ADDITIONS, lambda route: held.append(route), times=2)
    for product in products:
        with page.expect_request(ADDITIONS):
            item(page, product).get_by_role("button", name="Add").click()

    for route in held:
        route.fulfill(status=401, json={"error": error})
    page.get_by_role("dialog").get_by_label("Password", exact=True).fill(PASSWORD)
    page.keyboard.press("Enter")
    expect(page.get_by_role("dialog")).to_be_hidden()
    for product in products:
        item(page, product).get_by_role("button", name="Try again").click()
        expect(quantity(line(page, product))).to_have_value("1")

    expect(page.locator("#to-checkout")).to_be_enabled()


def test_reload_without_a_majority_keeps_the_user(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """A reload during an outage keeps the user logged in, and the page recovers."""
    user = shop.create_account()
    page = browsers.page()
    browsers.allow_error("status of 503")
    log_in(page, user)
    page.goto("/#/orders")
    expect(page.get_by_text("No orders yet")).to_be_visible()
    error = {"code": "unavailable", "message": "no majority", "details": {}}
    unavailable = re.compile("/api/v1/(session|cart|orders)")
    page.route(
        unavailable, lambda route: route.fulfill(status=503, json={"error": error})
    )

    page.reload()
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()
    expect(page.locator("#view")).to_contain_text("Temporarily unavailable")
    expect(page.locator("#connection")).to_have_text("Slower than usual")
    assert violations(page) == []
    page.evaluate(
        """() => {
          const pill = document.querySelector("#connection");
          window.states = [];
          const watch = new MutationObserver(() => states.push(pill.textContent));
          watch.observe(pill, { childList: true, characterData: true, subtree: true });
        }"""
    )
    for _ in range(3):
        with page.expect_response(unavailable):
            pass
    assert page.evaluate("states") == []
    page.unroute(unavailable)

    expect(page.get_by_text("No orders yet")).to_be_visible()
    expect(page.locator("#connection")).to_have_text("Live")


def test_logout_does_not_prompt_for_login(browsers: Browsers, shop: ShopHelper) -> None:
    """The server may end the watches before the logout response reaches the page."""
    user = shop.create_account()
    page = browsers.page()
    page.add_init_script(
        """window.WebSocket = class extends WebSocket {
          constructor(...args) {
            super(...args);
            this.addEventListener("message", ({ data }) => {
              const refused = data.includes("unauthenticated");
              if (refused) document.documentElement.dataset.refused = "yes";
            });
          }
        };"""
    )
    log_in(page, user)
    page.goto("/")
    expect(page.get_by_text("Your cart is empty")).to_be_attached()
    page.get_by_role("link", name=f"Account of {user}").click()
    responses: list[tuple[Route, APIResponse]] = []
    page.route(
        "**/api/v1/session",
        lambda route: responses.append((route, route.fetch())),
    )

    page.locator("#view").get_by_role("button", name="Log out", exact=True).click()
    expect(page.locator("html")).to_have_attribute("data-refused", "yes")
    ((route, response),) = responses
    route.fulfill(response=response)

    expect(page.get_by_role("heading", level=1)).to_have_text("Shop")
    expect(page.get_by_role("dialog")).to_have_count(0)


def test_operator_has_no_cart(browsers: Browsers, shop: ShopHelper) -> None:
    """The operator gets a notice instead of a cart, and a banner names them."""
    user = shop.create_account()
    product = shop.put_item(shop.unique_name("RUN"), "Not for the operator")
    page = browsers.page()
    log_in(page, user)
    page.goto("/")
    expect(page.get_by_text("Your cart is empty")).to_be_attached()
    expect(item(page, product).get_by_role("button", name="Add")).to_be_enabled()

    log_in(page, "operator", shop.cluster.operator_password())
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    expect(page.locator("#banner")).to_contain_text("logged in as")
    expect(item(page, product).get_by_role("button", name="Add")).to_be_disabled()
    for view in ("cart", "checkout", "orders"):
        page.evaluate(f"location.hash = '#/{view}'")
        expect(page.locator("#main")).to_contain_text("The operator has no cart")


def test_operator_cart_is_not_requested(browsers: Browsers, shop: ShopHelper) -> None:
    """The page does not request the operator's cart, which would log an error."""
    page = browsers.page()
    sent: list[str] = []

    def record(frame: str | bytes) -> None:
        sent.append(str(frame))

    page.on("websocket", lambda socket: socket.on("framesent", record))
    log_in(page, "operator", shop.cluster.operator_password())

    page.goto("/")
    expect(page.get_by_role("link", name="Account of operator")).to_be_visible()
    expect(page.locator("#connection")).to_have_text("Live")

    assert any("watch_items" in frame for frame in sent)
    assert not any("watch_cart" in frame for frame in sent)


def test_tab_beyond_the_connection_limit(browsers: Browsers, shop: ShopHelper) -> None:
    """A session's sixth tab works without live updates until another tab closes."""
    user = shop.create_account()
    product = shop.put_item(shop.unique_name("TAB"), "In many tabs")
    page = browsers.page()
    browsers.allow_error("WebSocket connection to")
    log_in(page, user)
    others = [page.context.new_page() for _ in range(5)]
    for other in others:
        other.goto("/#/account")
        expect(other.locator("#connection")).to_have_text("Live")

    page.goto("/")
    expect(page.locator("#banner")).to_contain_text("open in many tabs")
    item(page, product).get_by_role("button", name="Add").click()
    expect(quantity(line(page, product))).to_have_value("1")
    expect(page.locator("#connection")).to_have_text("Not live")
    assert violations(page) == []
    others[0].close()

    expect(page.locator("#connection")).to_have_text("Live")
    expect(page.locator("#banner")).to_be_empty()


def test_items_are_loaded_without_the_websocket(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """A line is "no longer sold" only once the server has said so, here over HTTP."""
    user = shop.create_account()
    kept, gone = shop.put_item("KEPT", "Kept", stock=1), shop.put_item("GONE", "Gone")
    with shop.customer(user) as elsewhere:
        for each in (kept, gone):
            elsewhere.call("add_to_cart", {"item": each, "quantity": 2})
    shop.operator.call("remove_item", {"item": gone})
    page = browsers.page()
    held: list[Route] = []
    page.route_web_socket("**/ws", lambda socket: None)
    page.route(LOOKUP, lambda route: held.append(route), times=1)
    page.clock.install()
    log_in(page, user)
    page.goto("/#/cart")
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()
    page.clock.fast_forward(5000)
    expect(line(page, gone)).to_be_visible()
    with page.expect_request(LOOKUP):
        page.clock.fast_forward(5000)
    expect(page.locator(".line-note")).to_have_count(0)

    held[0].continue_()

    expect(line(page, gone)).to_contain_text("No longer sold")
    expect(line(page, kept)).to_contain_text("Only 1 left")
    expect(page.locator("#to-checkout")).to_be_enabled()


def test_cart_without_prices_recovers(browsers: Browsers, shop: ShopHelper) -> None:
    """A cart that the server could not price shows no total until prices arrive."""
    lamp = shop.put_item(shop.unique_name("LAMP"), "Desk lamp", price=1250)
    user = shop.create_account()
    with shop.customer(user) as elsewhere:
        elsewhere.call("add_to_cart", {"item": "A", "quantity": 1})
        cart = elsewhere.call("add_to_cart", {"item": lamp, "quantity": 2})
    items = [cart["items"][0], cart["items"][1] | {"name": None, "price": None}]
    unpriced = {**cart, "items": items, "total": shop.price("A"), "stale": True}
    held: list[tuple[WebSocketRoute, str | bytes]] = []
    page = browsers.page()

    def serve(socket: WebSocketRoute) -> None:
        server = socket.connect_to_server()

        def on_message(message: str | bytes) -> None:
            request = json.loads(message)
            if request["call"] == "watch_cart":
                socket.send(json.dumps({"id": request["id"], "event": unpriced}))
                held.append((server, message))
            else:
                server.send(message)

        socket.on_message(on_message)

    page.route_web_socket("**/ws", serve)
    page.route(STALE_CART, lambda route: route.fulfill(json=unpriced))
    log_in(page, user)
    page.goto("/#/cart")
    expect(line(page, lamp)).to_contain_text("Desk lamp")
    expect(line(page, lamp)).to_contain_text("Price unavailable")
    expect(page.locator(".line-note")).to_have_count(0)
    expect(page.locator("#cart-total")).to_have_text("\N{EN DASH}")
    expect(page.locator("#to-checkout")).to_be_disabled()

    server, watch_request = held[-1]
    server.send(watch_request)

    expect(line(page, lamp)).to_contain_text("12.50 each")
    expect(page.locator("#to-checkout")).to_be_enabled()


def test_pages_recover_from_an_outage(browsers: Browsers, shop: ShopHelper) -> None:
    """A page or a search that cannot be fetched says so, and appears by itself."""
    lamp = shop.put_item(shop.unique_name("LAMP"), "Desk lamp")
    page = browsers.page()
    browsers.allow_error("ERR_FAILED|status of 502")
    page.goto("/")
    page.route("**/search?*", lambda route: route.fulfill(status=502, body="No."))
    page.get_by_role("searchbox").fill("lamp")
    expect(page.locator("#results")).to_contain_text("Temporarily unavailable")
    page.unroute("**/search?*")
    expect(page.locator(".item")).to_have_count(1)
    expect(page.get_by_role("searchbox")).to_be_focused()

    page.route(f"**/items/{lamp}", lambda route: route.abort())
    page.get_by_role("link", name="Desk lamp").click()
    expect(page.locator("#view")).to_contain_text("Temporarily unavailable")
    assert violations(page) == []
    page.unroute(f"**/items/{lamp}")

    expect(page.get_by_role("heading", level=1)).to_have_text("Desk lamp")


def test_item_added_before_the_scripts_have_loaded(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """On a slow connection, an early click counts, and goes to the customer's cart."""
    user = shop.create_account()
    page = browsers.page()
    log_in(page, user)
    scripts: list[Route] = []
    sessions: list[Route] = []
    page.route("**/js/shop/bundle.js", lambda route: scripts.append(route))
    page.route("**/api/v1/session", lambda route: sessions.append(route), times=1)
    page.goto("/items/A", wait_until="commit")
    quantity(page.locator("article")).fill("3")
    page.get_by_role("button", name="Add to cart").click()

    scripts[0].continue_()
    expect(page.locator("#connection")).to_have_text("Live")
    sessions[0].continue_()

    expect(page.locator("article")).to_contain_text("3 of this item in your cart")
    expect(page.get_by_role("link", name=f"Account of {user}")).to_be_visible()


def test_slow_page_does_not_replace_a_later_one(
    browsers: Browsers, shop: ShopHelper
) -> None:
    page = browsers.page()
    page.goto("/")
    held: list[Route] = []
    page.route("**/items/A", lambda route: held.append(route))
    with page.expect_request("**/items/A"):
        page.get_by_role("link", name="Item A").click()
    page.locator("#footer").get_by_role("link", name="Your orders").click()
    expect(page.get_by_role("heading", level=1)).to_have_text("Orders")

    with page.expect_event("requestfinished", lambda each: each == held[0].request):
        held[0].continue_()

    page.evaluate("new Promise(requestAnimationFrame)")
    expect(page.get_by_role("heading", level=1)).to_have_text("Orders")


def test_view_that_loads_after_it_was_left_stays_inactive(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The view is still on screen, but the address already names the next page."""
    page = browsers.page()
    log_in(page, shop.create_account())
    held: list[Route] = []
    page.route("**/bundle_lazy.js", lambda route: held.append(route))
    with page.expect_request("**/bundle_lazy.js"):
        page.goto("/#/orders/1-1", wait_until="commit")
    expect(page.locator("#account-link")).to_have_text("Account")
    page.route(f"{browsers.url}/", lambda route: held.append(route), times=1)
    with page.expect_request(f"{browsers.url}/"):
        page.locator("#brand").click()

    held[0].continue_()

    expect(page.get_by_role("link", name="All orders")).to_be_visible()
    assert page.get_by_role("status", name="Loading").count() == 0
    held[1].continue_()
    expect(item(page, "A")).to_be_visible()


def test_page_of_another_release_is_loaded_whole(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """After an upgrade, old scripts do not take over the new release's markup."""
    page = browsers.page()
    page.goto("/")

    def upgrade(route: Route) -> None:
        route.fulfill(body=route.fetch().text().replace("/static/", "/static/new"))

    page.route("**/items/A", upgrade, times=1)
    with page.expect_event("load"):
        page.get_by_role("link", name="Item A").click()

    expect(page.get_by_role("heading", level=1)).to_have_text("Item A")


def test_new_settings_reach_open_pages(browsers: Browsers, shop: ShopHelper) -> None:
    """A reconnect applies new settings, and a new currency reloads the page."""
    page = browsers.page()
    sockets: list[WebSocketRoute] = []
    overrides: dict[str, object] = {"name": "Lamps"}

    def serve(socket: WebSocketRoute) -> None:
        socket.connect_to_server()
        sockets.append(socket)

    def respond(route: Route) -> None:
        route.fulfill(json={**route.fetch().json(), **overrides})

    page.route_web_socket("**/ws", serve)
    route_settings(page, respond)
    page.goto("/")
    expect(page.locator("#brand")).to_have_text("Lamps")
    expect(page.locator("#connection")).to_have_text("Live")
    page.evaluate("document.body.dataset.old = true")

    overrides["name"] = "Lamps & Co"
    sockets[-1].close()
    expect(page.locator("#brand")).to_have_text("Lamps & Co")
    expect(page.locator("[data-old]")).to_be_visible()
    expect(page.locator("#connection")).to_have_text("Live")
    overrides["currency"] = "CHF"
    sockets[-1].close()

    expect(page.locator("[data-old]")).to_have_count(0)
