"""A German shop with two tax rates, and the steps to place and refund its orders."""

from collections.abc import Iterator, Mapping
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.browser.browsers import UNREPLICATED, Browsers, ShopHelper, open_browsers
from tests.browser.operator_page import dialog
from tests.browser.order_pages import click_action, fetch_order
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

SETTINGS = {
    "name": "Blatt & Kanne",
    "address": "Lindenstraße 4\n10969 Berlin",
    "tax_number": "DE123456789",
    "currency": "EUR",
    "timezone": "Europe/Berlin",
    "tax_rates": [
        {"country": "DE", "class": "standard", "rate": "19"},
        {"country": "DE", "class": "reduced", "rate": "7"},
    ],
    "shipping_methods": [
        {"id": "de", "name": "Parcel", "countries": ["DE"], "price": 590},
        {"id": "shop", "name": "At the shop", "pickup": True, "price": 0},
    ],
    "payment_methods": [
        {"id": "bank_transfer", "days": 14, "instructions": "IBAN DE02 1203 0000"},
        {"id": "on_delivery"},
    ],
}
ADDRESS = {
    "name": "Jörg Müller",
    "line1": "Am Markt 1",
    "postcode": "28195",
    "city": "Bremen",
    "country": "DE",
}

both_engines = pytest.mark.parametrize(
    "shop", ["replicas", "postgresql"], indirect=True
)


@pytest.fixture(scope="module")
def shop(
    request: pytest.FixtureRequest, shop_folders: ShopFolders
) -> Iterator[ShopHelper]:
    """Run a shop in Germany that has two tax rates and the discount code TEN."""
    folder = shop_folders.mktemp("refunds") / "cluster"
    if getattr(request, "param", None) == "postgresql":
        engine = request.getfixturevalue("server").database(folder.parent.name)
        started = temporary_cluster(folder, {"lb": 1}, console=True, engine=engine)
    else:
        started = temporary_cluster(folder, UNREPLICATED, console=True)
    with started as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            operator.call("change_settings", {"expected_version": 0, **SETTINGS})
            operator.call("put_discount", {"code": "TEN", "percent": "10"})
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def place_order(
    shop: ShopHelper, method: str = "bank_transfer", *, paid: bool = True
) -> dict[str, Any]:
    """Order 3 teas at 9.99 and a pot at 40.00, less 10 %, with shipping: 68.87."""
    tea = shop.put_item(shop.unique_name("TEA"), "Tea", 999, tax_class="reduced")
    pot = shop.put_item(shop.unique_name("POT"), "<b>Pot</b>", 4000)
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": tea, "quantity": 3})
        customer.call("add_to_cart", {"item": pot, "quantity": 1})
        choices = {"address": ADDRESS, "discount_code": "ten", "payment_method": method}
        order = customer.call("checkout", {**choices, "expected_total": 6887})
    if paid:
        payment = {"order": order["id"], "amount": 6887, "reference": "transfer 1"}
        order = shop.operator.call("confirm_payment", payment)
    return order


def card(page: Page, title: str) -> Locator:
    return page.get_by_role("region", name=title, exact=True)


def open_refund_dialog(page: Page, order: Mapping[str, Any]) -> Locator:
    click_action(page, "Refund …")
    return dialog(page, f"Refund order {order['number']}")


def confirm(modal: Locator, label: str) -> None:
    """Submit a dialog, and wait until it has closed."""
    modal.get_by_role("button", name=label, exact=True).click()
    expect(modal).to_have_count(0)


def numbered(shop: ShopHelper, order: Any) -> list[Any]:
    """Wait until all of an order's documents are numbered, and list them."""

    def documents() -> list[Any]:
        listed = fetch_order(shop, order)["documents"]
        return listed if all("date" in each for each in listed) else []

    return eventually(documents, "the order's documents are numbered")
