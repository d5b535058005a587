"""Scenes: functions that bring a page to each view and state of the shop."""

import json
from collections.abc import Callable, Mapping
from typing import Any, Final

from playwright.sync_api import Page, Route, WebSocketRoute, expect

from tests.browser.browsers import ShopHelper, log_in, route_settings

Scene = Callable[[Page, ShopHelper], None]
"""A function that takes a blank page to the state to be checked or photographed."""

CATALOGUE: Final = (
    ("LAMP-01", "Desk lamp, brass", 6850, 24, "Desk"),
    ("NOTE-A5", "Linen notebook A5", 1290, 112, "Desk"),
    ("MUG-350", "Ceramic mug, 350 ml", 1850, 4, "Kitchen"),
    ("TRAY-OAK", "Oak pencil tray", 3400, 17, "Desk"),
    ("THROW-W", "Wool throw", 11900, 0, "Home"),
    ("KETTLE", "Field kettle", 5275, 8, "Kitchen"),
    ("RULER-B", "Brass ruler", 2160, 60, "Desk"),
    ("TAPE-6", "Paper tape, six colours", 940, 240, "Desk"),
    ("TOTE", "Canvas tote", 2400, 35, "Clothes"),
    ("BOWL", "Enamel bowl", 1725, 2, "Kitchen"),
    ("HOOK-W", "Walnut coat hook", 2890, 41, "Home"),
    ("APRON", "Cotton apron", 4350, 12, "Clothes"),
)
DESCRIPTION: Final = (
    "Woven from European flax.\n\nWash at 40 degrees.\nDo not tumble dry."
)
SIZES: Final = (("S", 8900, 9), ("M", 8900, 17), ("L", 8900, 0), ("XL", 9500, 3))
SOCKS: Final = (("S", "Blue", 7), ("S", "Red", 2), ("L", "Blue", 12), ("L", "Grey", 0))
CART: Final[Mapping[str, int]] = {"LAMP-01": 1, "NOTE-A5": 3, "TRAY-OAK": 1}
ITEM: Final = ".item[data-item]"
CHECKOUT: Final = "**/api/v1/checkout"


def add_sample_items(shop: ShopHelper) -> None:
    """Add the items that the scenes display."""
    for item, name, price, stock, category in CATALOGUE:
        shop.put_item(item, name, price, stock, category=category)
    shirt = {"group": "Linen shirt", "category": "Clothes", "description": DESCRIPTION}
    for size, price, stock in SIZES:
        name = f"Linen shirt, {size}"
        shop.put_item(f"SHIRT-{size}", name, price, stock, option=size, **shirt)
    socks = {"group": "Wool socks", "category": "Clothes > Socks"}
    for size, colour, stock in SOCKS:
        shop.put_item(
            f"SOCKS-{size}-{colour}",
            f"Wool socks, {size}, {colour}",
            1400,
            stock,
            options={"Size": size, "Colour": colour},
            compare_at_price=1900,
            **socks,
        )


def visitor(path: str, ready: str) -> Scene:
    """Return a scene that opens ``path`` without logging in."""

    def scene(page: Page, shop: ShopHelper) -> None:
        page.goto(path)
        page.locator(ready).first.wait_for()
        page.locator("#connection").wait_for()

    return scene


def shopper(
    path: str,
    ready: str,
    cart: Mapping[str, int] | None = None,
    orders: int = 0,
    then: Scene | None = None,
) -> Scene:
    """Return a scene that opens ``path`` as a customer with a cart and past orders."""

    def scene(page: Page, shop: ShopHelper) -> None:
        user = shop.create_account("robin")
        with shop.customer(user) as customer:
            for n in range(orders):
                for item in list(CART)[: n + 1]:
                    customer.call("add_to_cart", {"item": item, "quantity": 1})
                customer.call("checkout")
            for item, quantity in (cart or {}).items():
                customer.call("add_to_cart", {"item": item, "quantity": quantity})
        log_in(page, user)
        page.goto(path)
        page.locator(ready).first.wait_for()
        # The checkout hides this link.
        page.get_by_label(f"Account of {user}").wait_for(state="attached")
        if cart:
            page.locator(".cart-line").first.wait_for(state="attached")
        if then is not None:
            then(page, shop)

    return scene


def _refused(code: str, status: int, **details: Any) -> Scene:
    """Return a scene that places the order and gets an error response."""
    message = "Test error."
    error = {"code": code, "message": message, "details": details}

    def then(page: Page, shop: ShopHelper) -> None:
        page.route(
            CHECKOUT, lambda route: route.fulfill(status=status, json={"error": error})
        )
        page.locator("#confirm:not([aria-disabled])").click()
        page.locator("#refused, #changed, #unknown, #waiting").first.wait_for()

    return then


def _changed_while_ordering(change: Callable[[Page, ShopHelper], object]) -> Scene:
    """Return a scene in which ``change`` happens just before the order arrives."""

    def then(page: Page, shop: ShopHelper) -> None:
        def forward(route: Route) -> None:
            change(page, shop)
            route.continue_()

        page.route(CHECKOUT, forward)
        page.locator("#confirm:not([aria-disabled])").click()
        page.locator("#changed").wait_for()

    return then


def _raise_price(page: Page, shop: ShopHelper) -> None:
    shop.put_item("KETTLE", "Field kettle", shop.price("KETTLE") + 400, 8)


def _add_totes(page: Page, shop: ShopHelper) -> None:
    line = {"item": "TOTE", "quantity": 2}
    page.context.request.post("/api/v1/cart/items", data=line)


def _new_price(page: Page, shop: ShopHelper) -> None:
    _raise_price(page, shop)
    page.locator(".line-note s").wait_for()


def _placed(page: Page, shop: ShopHelper) -> None:
    page.locator("#confirm:not([aria-disabled])").click()
    page.locator("#thanks").wait_for()


def _printed(page: Page, shop: ShopHelper) -> None:
    _placed(page, shop)
    page.emulate_media(media="print")


def _newest_order(page: Page, shop: ShopHelper) -> None:
    page.locator(".order-row").first.click()
    page.locator(".order-table").wait_for()


def _missing_contact(page: Page, shop: ShopHelper) -> None:
    """Submit an empty form in a shop that requires contact details."""
    route_settings(page, lambda route: route.fulfill(json=SHOP_SETTINGS))
    page.reload()
    page.locator("#contact").wait_for()
    page.locator("#confirm:not([aria-disabled])").click()
    page.locator("#contact .field-error:visible").first.wait_for()


def _newest_order_with(ready: str, order: Mapping[str, Any], **settings: Any) -> Scene:
    """Return a scene that opens the newest order with other fields and settings."""

    def respond(route: Route) -> None:
        placed = route.fetch().json()
        pay_by = placed["placed_at"] + 1800
        route.fulfill(json={**placed, "pay_by": pay_by, "contact": ROBIN, **order})

    def then(page: Page, shop: ShopHelper) -> None:
        route_settings(page, lambda route: route.fulfill(json=SHOP_SETTINGS | settings))
        page.route("**/api/v1/orders/*", respond)
        page.reload()
        page.locator(".order-row").first.click()
        page.locator(ready).wait_for()

    return then


def _broken_orders(page: Page, shop: ShopHelper) -> None:
    details = {"request_id": "7f3a1c9e2b04d6a8"}
    error = {"code": "internal", "message": "It went wrong here.", "details": details}
    page.route(
        "**/api/v1/orders?*",
        lambda route: route.fulfill(status=500, json={"error": error}),
    )
    page.reload()
    page.get_by_role("button", name="Try again").wait_for()


def _failed_line(page: Page, shop: ShopHelper) -> None:
    error = {"code": "rate_limited", "message": "Too fast.", "details": {}}
    page.route(
        "**/api/v1/cart/items",
        lambda route: route.fulfill(status=429, json={"error": error}),
    )
    page.get_by_role("button", name="Add Canvas tote").click()
    page.locator(".line-error").first.wait_for()


def _removed(page: Page, shop: ShopHelper) -> None:
    page.get_by_role("button", name="Remove Desk lamp, brass").click()
    page.locator(".toast").wait_for()


def _session_ended(page: Page, shop: ShopHelper) -> None:
    page.locator(".cart-line").first.wait_for(state="attached")
    page.context.request.delete("/api/v1/session")
    page.get_by_role("dialog").wait_for()


def _guest_checkout(page: Page, shop: ShopHelper) -> None:
    page.goto("/")
    page.get_by_role("button", name="Add Canvas tote").click()
    page.locator(ITEM, has_text="1 in cart").wait_for()
    page.goto("/#/checkout")
    page.locator("#confirm").wait_for()


def _forgot_password(page: Page, shop: ShopHelper) -> None:
    """Open the forgotten-password page of a shop that sends email."""
    route_settings(page, lambda route: route.fulfill(json={"mail": True}))
    page.goto("/#/forgot")
    page.get_by_text("We will send a reset link").wait_for()


def _shortcuts(page: Page, shop: ShopHelper) -> None:
    page.keyboard.press("?")
    page.get_by_role("dialog").wait_for()


def _empty_form(page: Page, shop: ShopHelper) -> None:
    page.goto("/#/register")
    page.get_by_role("button", name="Create account").click()
    page.get_by_role("alert").first.wait_for()


def _stale(page: Page, shop: ShopHelper) -> None:
    """Open the shop with a WebSocket whose watch has only out-of-date values."""
    event = {"revision": 1, "items": [], "removed": [], "stale": True}

    def serve(socket: WebSocketRoute) -> None:
        def on_message(message: str | bytes) -> None:
            request = json.loads(message)
            if request["call"] == "watch_items":
                socket.send(json.dumps({"id": request["id"], "event": event}))

        socket.on_message(on_message)

    page.route_web_socket("**/ws", serve)
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Not up to date")


def _reconnecting(page: Page, shop: ShopHelper) -> None:
    sockets: list[WebSocketRoute] = []

    def accept_only_the_first(socket: WebSocketRoute) -> None:
        sockets.append(socket)
        if len(sockets) > 1:
            socket.close()

    page.route_web_socket("**/ws", accept_only_the_first)
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Live")
    sockets[0].close()
    expect(page.locator("#banner")).to_contain_text("Not connected since")


def _unavailable(page: Page, shop: ShopHelper) -> None:
    page.goto("/")
    page.route("**/items/*", lambda route: route.fulfill(status=502, body=""))
    page.get_by_role("link", name="Canvas tote").click()
    page.get_by_text("Temporarily unavailable").wait_for()


def _option_missing(page: Page, shop: ShopHelper) -> None:
    page.goto("/items/SOCKS-S-Blue?choose")
    page.locator("#choose").click()
    page.locator(".options .field-error:visible").wait_for()


def _operator(page: Page, shop: ShopHelper) -> None:
    log_in(page, "operator", shop.cluster.operator_password())
    page.goto("/#/cart")
    expect(page.locator("#cart")).to_contain_text("The operator has no cart")


SHOP_SETTINGS: Final = {
    "name": "Lamps & Co",
    "timezone": "UTC",
    "ask": ["name", "email", "address", "phone", "note"],
    "payment_url": "https://pay.example/?order=",
    "shipping": 850,
    "shipping_free_from": 20000,
    "tax": "8.10",
}
ROBIN: Final = {
    "name": "Robin Weber",
    "email": "robin@example.org",
    "address": "Lange Gasse 3\n8001 Zürich",
}
UNPAID: Final = {
    "status": "unpaid",
    "tax": 513,
    "state": {
        "stage": "unpaid",
        "payment": "awaited",
        "to_pay": 6850,
        "actions": ["pay", "cancel"],
    },
}
RETURNED: Final = {
    "status": "cancelled",
    "delivery": "returned",
    "payment": {"amount": 6850, "reference": "TX 1", "refund": "due"},
    "state": {"stage": "cancelled", "has_left": True, "payment": "paid"},
}
TRANSFER: Final = "Lamps & Co, 8001 Zürich\nIBAN CH93 0076 2011 6238 5295 7"
SHORTAGE: Final = {"shortages": [{"item": "MUG-350", "wanted": 9, "stock": 4}]}
EMPTIED: Final = {"cart": {"version": 1000, "items": [], "total": 0, "pending": None}}

MAIN: Final[Mapping[str, Scene]] = {
    "shop": shopper("/", ITEM, CART),
    "item": visitor("/items/SHIRT-M", "#description p"),
    "cart": shopper("/#/cart", ".cart-line", {**CART, "BOWL": 3}),
    "checkout": shopper("/#/checkout", "#confirm", CART),
    "order": shopper("/#/checkout", "#confirm", CART, then=_placed),
    "orders": shopper("/#/orders", ".order-row", orders=3),
    "login": visitor("/#/login", "form"),
}
"""The main views in their usual state."""

STATES: Final[Mapping[str, Scene]] = {
    "offers": visitor("/offers", ITEM),
    "shop of a visitor": visitor("/", ITEM),
    "shop, unavailable": _unavailable,
    "shop, nothing found": visitor("/search?q=nothing+like+this", "#view .empty"),
    "shop, category": visitor("/categories/Clothes", ITEM),
    "shop, empty cart": shopper("/", ITEM),
    "shop, line failed": shopper("/", ITEM, CART, then=_failed_line),
    "shop, stale": _stale,
    "shop, reconnecting": _reconnecting,
    "shop, shortcuts": shopper("/", ITEM, CART, then=_shortcuts),
    "shop, session ended": shopper("/", ITEM, CART, then=_session_ended),
    "item, sold out": visitor("/items/SHIRT-L", "#description p"),
    "item, option missing": _option_missing,
    "item, on sale": visitor("/items/SOCKS-L-Blue", ".was"),
    "item, unknown": visitor("/items/nothing", "#view .empty"),
    "cart of a visitor": visitor("/#/cart", ".empty"),
    "cart of the operator": _operator,
    "cart, empty": shopper("/#/cart", ".empty"),
    "cart, new price": shopper(
        "/#/cart", ".cart-line", {**CART, "KETTLE": 1}, then=_new_price
    ),
    "cart, removed": shopper("/#/cart", ".cart-line", CART, then=_removed),
    "checkout of a visitor": visitor("/#/checkout", ".empty"),
    "checkout of a guest": _guest_checkout,
    "checkout, contact missing": shopper(
        "/#/checkout", "#confirm", CART, then=_missing_contact
    ),
    "checkout, empty": shopper("/#/checkout", ".empty"),
    "checkout, shortage": shopper(
        "/#/checkout",
        "#confirm",
        {**CART, "MUG-350": 9},
        then=_refused("out_of_stock", 409, **SHORTAGE),
    ),
    "checkout, price changed": shopper(
        "/#/checkout",
        "#confirm",
        {**CART, "KETTLE": 1},
        then=_changed_while_ordering(_raise_price),
    ),
    "checkout, changed": shopper(
        "/#/checkout",
        "#confirm",
        CART,
        then=_changed_while_ordering(_add_totes),
    ),
    "checkout, emptied": shopper(
        "/#/checkout",
        "#confirm",
        CART,
        then=_refused("cart_changed", 409, **EMPTIED),
    ),
    "checkout, unknown": shopper(
        "/#/checkout", "#confirm", CART, then=_refused("timeout", 504)
    ),
    "checkout, waiting": shopper(
        "/#/checkout", "#confirm", CART, then=_refused("unavailable", 503)
    ),
    "orders of a visitor": visitor("/#/orders", ".empty"),
    "orders, empty": shopper("/#/orders", ".empty"),
    "orders, broken": shopper("/#/orders", ".empty", then=_broken_orders),
    "order, older": shopper("/#/orders", ".order-row", orders=1, then=_newest_order),
    "order, unpaid": shopper(
        "/#/orders", ".order-row", orders=1, then=_newest_order_with("#pay", UNPAID)
    ),
    "order, unpaid, by transfer": shopper(
        "/#/orders",
        ".order-row",
        orders=1,
        then=_newest_order_with(
            "#payment-text", UNPAID, payment_url=None, payment_text=TRANSFER
        ),
    ),
    "order, returned": shopper(
        "/#/orders",
        ".order-row",
        orders=1,
        then=_newest_order_with("#cancelled", RETURNED),
    ),
    "order, printed": shopper("/#/checkout", "#confirm", CART, then=_printed),
    "order, unknown": shopper("/#/orders/nothing", ".empty"),
    "register, wrong": _empty_form,
    "account": shopper("/#/account", ".facts"),
    "account of a visitor": visitor("/#/account", ".empty"),
    "password forgotten": _forgot_password,
    "password forgotten, no mail": visitor("/#/forgot", "h1"),
    "password, new": visitor("/#/reset/robin/link", "form"),
    "not found": visitor("/#/nowhere", ".empty"),
}
"""All other states, such as empty, loading and failed ones."""
