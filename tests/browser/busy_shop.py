"""A shop on a busy day, with orders in most states and several warnings."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, Final, NamedTuple

from playwright.sync_api import Browser

from tests.browser.browsers import UNREPLICATED, Browsers, ShopHelper, open_browsers
from tests.browser.operator_page import log_in_operator
from tests.browser.order_pages import fetch_order
from tests.browser.shops import BERLIN, GERMANY, change_settings
from tests.fake_stripe.server import TEST_KEY, FakeStripe
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

MUG: Final = {"item": "sample-mug-sage", "quantity": 1}
OTHER_MUG: Final = {"item": "sample-mug-clay", "quantity": 1}
PREORDERED: Final = {"item": "sample-teapot", "quantity": 1}
ENGRAVED: Final = {
    "item": "sample-mills",
    "quantity": 1,
    "texts": [{"text": "For Mia", "quantity": 1}],
}

Order = dict[str, Any]


class BusyShop(NamedTuple):
    """A running shop. ``orders`` has each order as placed, by its later state."""

    shop: ShopHelper
    browsers: Browsers
    orders: dict[str, Order]


@contextmanager
def open_busy_shop(chromium: Browser, folder: Path) -> Iterator[BusyShop]:
    """Run the shop in ``folder``, with Stripe in test mode and one refused email."""
    with ExitStack() as stack:
        stripe = stack.enter_context(FakeStripe())
        stripe.secret_key = TEST_KEY
        smtp = SmtpServer()
        stack.callback(smtp.stop)
        smtp.replies["RCPT", "eve@example.org"] = "550 5.1.1 User unknown"
        extra = (
            "[timing]\nrequest_timeout = 20\n"
            f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
            f"from = shop@example.org\n[shop]\nurl = http://localhost\n{stripe.ini}"
        )
        cluster = stack.enter_context(
            temporary_cluster(folder / "busy", UNREPLICATED, console=True, extra=extra)
        )
        cluster.warnings.append(r"warning  Stripe is in test mode.*\n")
        cluster.start_all()
        cluster.wait_until_upgraded()
        shop = ShopHelper(cluster, stack.enter_context(cluster.operator()))
        browsers = stack.enter_context(open_browsers(chromium, cluster))
        _set_up(shop, browsers)
        orders = _place_orders(shop)
        _hold(shop, browsers, orders["held"])
        _withdraw(browsers, orders["withdrawn"])
        eventually(
            lambda: fetch_order(shop, orders["withdrawn"])["shipping_holds"],
            "the withdrawal is a hold",
        )
        eventually(
            lambda: shop.operator.call("list_undelivered_mail")["mails"],
            "an email is refused",
        )
        yield BusyShop(shop, browsers, orders)


def _set_up(shop: ShopHelper, browsers: Browsers) -> None:
    methods = [*GERMANY["payment_methods"], {"id": "stripe"}]
    change_settings(shop, {**GERMANY, "payment_methods": methods, "withdrawal": True})
    page = browsers.page()
    log_in_operator(page, shop)
    assert page.request.post("/api/v1/catalogue/sample", timeout=120_000).ok
    field = {"label": "Engraving", "max_length": 20}
    changes = [
        {"ids": [PREORDERED["item"]], "preorder_date": "2099-03-05"},
        {"ids": [ENGRAVED["item"]], "text_field": field},
    ]
    shop.operator.call("change_items", {"items": changes})


def _place_orders(shop: ShopHelper) -> dict[str, Order]:
    def enter(name: str, *lines: object, **details: object) -> Order:
        """Enter an order. It is paid unless ``details`` names a payment method."""
        order = {
            "lines": lines,
            "contact": {
                "name": name,
                "email": f"{name.split()[0].lower()}@example.org",
            },
            "address": {**BERLIN, "name": name},
            "shipping_method": "parcel",
            "payment_method": "bank_transfer",
        }
        placed = shop.operator.call("create_order", {**order, **details})
        if "payment_method" in details:
            return placed
        payment = {"amount": placed["total"], "reference": f"Transfer from {name}"}
        return shop.operator.call("confirm_payment", {"order": placed["id"], **payment})

    def call(name: str, state: str, **arguments: object) -> dict[str, Any]:
        return shop.operator.call(name, {"order": orders[state]["id"], **arguments})

    def exchange(state: str) -> Order:
        call("mark_order", state, delivery="shipped")
        quote = call("quote_exchange", state, returned=[MUG], lines=[OTHER_MUG])
        return shop.operator.call("create_order", quote["arguments"])

    orders = {
        "exchanged": enter("Robin Weber", {**MUG, "quantity": 2}, OTHER_MUG),
        "refund_due": enter("Jonas Keller", MUG),
        "cancelled": enter("Lena Vogt", MUG, payment_method="on_delivery"),
        "packed": enter("Amira Haddad", MUG, OTHER_MUG),
        "unpaid": enter("Paul Richter", MUG, payment_method="bank_transfer"),
        "held": enter("Tom Becker", OTHER_MUG),
        "preordered": enter("Sofia Rossi", PREORDERED, MUG),
        # A transfer would also be asked for, unless its payment came first.
        "mail_refused": enter("Eve Brandt", MUG, payment_method="on_delivery"),
        "withdrawn": enter("Noah Fischer", OTHER_MUG),
        "paid": enter("Clara Neumann", MUG, OTHER_MUG),
    }
    call("mark_order", "packed", delivery="packed")
    orders["unsettled"] = exchange("refund_due")
    call("refund_order", "refund_due", lines=[MUG])
    call("cancel_order", "cancelled")
    orders["replacement"] = enter(
        "Lena Vogt",
        OTHER_MUG,
        payment_method="on_delivery",
        copied_from=orders["cancelled"]["id"],
        replaces=True,
    )
    orders["exchange"] = exchange("exchanged")
    orders["engraved"] = enter("Hannah Schmidt", ENGRAVED, MUG)
    return orders


def _hold(shop: ShopHelper, browsers: Browsers, order: Order) -> None:
    app = shop.operator.call("create_token", {"name": "checker", "rights": ["orders"]})
    headers = {"Authorization": f"Bearer {app['token']}"}
    path = f"/api/v1/orders/{order['id']}/hold"
    assert browsers.page().request.post(path, data={}, headers=headers).ok


def _withdraw(browsers: Browsers, order: Order) -> None:
    statement = {
        "name": order["contact"]["name"],
        "email": order["contact"]["email"],
        "contract": f"Order {order['number']}",
    }
    assert browsers.page().request.post("/api/v1/withdrawals", data=statement).ok
