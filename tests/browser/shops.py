"""Two sample shops, one in Germany and one in New York, and steps of their checkout."""

import json
import sys
import time
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from typing import Any, Final

from playwright.sync_api import Page, expect

from tests.browser.browsers import UNREPLICATED, ShopHelper
from tests.released import clock
from tests.released.rolling_shop import wait_until_started
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

BANK_ACCOUNT: Final = "Licht & Buch GmbH\nIBAN DE02 1203 0000 0000 2020 51"
OPENING_HOURS: Final = "Torstraße 12, Berlin. Monday to Friday, 10:00 to 18:00."

GERMANY: Final[Mapping[str, Any]] = {
    "name": "Licht & Buch",
    "address": "Torstraße 12\n10119 Berlin",
    "tax_number": "DE123456789",
    "country": "DE",
    "region": None,
    "currency": "EUR",
    "ask": ["name", "email", "address"],
    "prices_include_tax": True,
    "tax_rates": [
        {"country": "DE", "class": "standard", "rate": "19"},
        {"country": "DE", "class": "reduced", "rate": "7"},
        {"country": "AT", "class": "standard", "rate": "20"},
        {"country": "IT", "class": "standard", "rate": "22"},
    ],
    "shipping_methods": [
        {
            "id": "parcel",
            "name": "Parcel",
            "countries": ["DE"],
            "price": 590,
            "max_weight_grams": 10_000,
            "instructions": "2 to 3 working days",
        },
        {
            "id": "express",
            "name": "Express",
            "countries": ["DE"],
            "price": 1490,
            "max_weight_grams": 10_000,
        },
        {"id": "eu", "name": "EU parcel", "countries": ["AT", "IT"], "price": 1290},
        {
            "id": "store",
            "name": "Our store",
            "price": 0,
            "pickup": True,
            "instructions": OPENING_HOURS,
        },
    ],
    "payment_methods": [
        {"id": "bank_transfer", "days": 14, "instructions": BANK_ACCOUNT},
        {"id": "on_delivery"},
    ],
}
NEW_YORK: Final[Mapping[str, Any]] = {
    "name": "Hudson Lamps",
    "address": "85 Grand Street\nNew York, NY 10013",
    "tax_number": None,
    "country": "US",
    "region": "NY",
    "currency": "USD",
    "ask": ["email", "phone"],
    "prices_include_tax": False,
    "tax_rates": [
        {"country": "US", "region": "NY", "class": "standard", "rate": "8.875"}
    ],
    "shipping_methods": [
        {"id": "ground", "name": "Ground", "countries": ["US"], "price": 700},
        {"id": "world", "name": "International", "countries": ["*"], "price": 2500},
    ],
    "payment_methods": [{"id": "on_delivery"}],
}
BERLIN: Final = {
    "country": "DE",
    "name": "Robin Weber",
    "line1": "Kastanienallee 7",
    "postcode": "10435",
    "city": "Berlin",
}
BROOKLYN: Final = {
    "country": "US",
    "name": "Sam Rivera",
    "line1": "210 Court Street",
    "city": "Brooklyn",
    "region": "NY",
    "postcode": "11201",
}
EMAIL: Final = "robin@example.org"


def change_settings(shop: ShopHelper, settings: Mapping[str, Any]) -> None:
    """Save settings, and wait until the console serves them."""
    version = shop.operator.call("get_settings")["version"]
    shop.operator.call("change_settings", {**settings, "expected_version": version})

    def is_served() -> bool:
        with closing(HTTPConnection("127.0.0.1", shop.cluster.console_port)) as console:
            console.request("GET", "/api/v1/shop")
            return bool(json.load(console.getresponse())["settings_version"] > version)

    eventually(is_served, "the console has the new settings")


def set_up(shop: ShopHelper, settings: Mapping[str, Any]) -> None:
    """Give a shop its settings, three items and the code WELCOME for 10 % off."""
    change_settings(shop, settings)
    shop.put_item("LAMP", "Desk lamp, brass", 6850, 50, weight_grams=2000)
    shop.put_item("BOOK", "A history of light", 2000, 50, tax_class="reduced")
    shop.put_item("COURSE", "Online course", 11900, 50, requires_shipping=False)
    shop.operator.call("put_discount", {"code": "WELCOME", "percent": "10"})


@contextmanager
def run_own_shop(
    folders: ShopFolders,
    name: str,
    settings: Mapping[str, Any] = GERMANY,
    *,
    extra: str = "",
    seconds_ago: int = 0,
) -> Iterator[ShopHelper]:
    """Run an unreplicated shop that :func:`set_up` has prepared.

    :param extra: further sections of its configuration file.
    :param seconds_ago: how far its clock is behind, until the cluster is restarted.
    """
    folder = folders.mktemp(name) / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        if seconds_ago:
            past = [sys.executable, clock.__file__, str(time.time() - seconds_ago)]
            cluster.start("past", "--role", "all", wrapper=past)
            wait_until_started(cluster, "past")
        else:
            cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, settings)
            yield shop


def open_guest_checkout(page: Page, cart: Mapping[str, int]) -> Page:
    """Fill a new guest's cart, and open the checkout."""
    api = page.context.request
    assert api.post("/api/v1/session/guest", data={}).ok
    for item, quantity in cart.items():
        line = {"item": item, "quantity": quantity}
        assert api.post("/api/v1/cart/items", data=line).ok
    page.goto("/#/checkout")
    page.locator("#contact-email").fill(EMAIL)
    expect(page.locator("#confirm")).to_be_enabled()
    return page


def fill_address(page: Page, address: Mapping[str, str]) -> None:
    """Enter an address, whose first entry must be its country."""
    for name, text in address.items():
        if name == "country":
            page.locator("#address-country").select_option(text)
            expect(page.locator("#confirm")).to_be_enabled()
        elif name == "region":
            page.locator("#address-region-list").select_option(text)
        else:
            page.locator(f"#address-{name}").fill(text)


def apply_code(page: Page, code: str) -> None:
    page.get_by_label("Discount code").fill(code)
    page.get_by_role("button", name="Apply").click()


def expect_totals(page: Page, rows: Mapping[str, str]) -> None:
    """Wait until the checkout's summary has exactly these labels and amounts."""
    expect(page.locator("#totals:not([aria-busy]) dd")).to_have_text([*rows.values()])
    expect(page.locator("#totals dt")).to_contain_text([*rows])


def shown_order(page: Page, shop: ShopHelper) -> dict[str, Any]:
    """Wait for the page of an order, and return that order as staff see it."""
    expect(page.locator(".receipt")).to_be_visible()
    order = page.url.rpartition("/")[2].partition("?")[0]
    return shop.operator.call("get_order", {"order": order})
