"""Prepares the shop for the sale, and counts the units that it has sold."""

import json
from contextlib import closing
from http.client import HTTPConnection
from typing import Any, Final

from tests.benchmark import processes
from tests.benchmark.shop import HERE, pids
from tests.benchmark.storefront import Storefront, import_catalogue
from tests.system.clusters import ProcessCluster
from tests.system.customers import RetryingClient

RUSH_ITEM: Final = "sale"
RUSH_PAGE: Final = f"/items/{RUSH_ITEM}"
PICTURES: Final = sorted((HERE / "web_console" / "sample").glob("*.webp"))
SETTINGS: Final = {
    "name": "Buchladen Lindner",
    "address": "Lindenstraße 5\n10969 Berlin",
    "country": "DE",
    "currency": "EUR",
    "ask": ["email"],
    "tax_rates": [{"country": "DE", "class": "standard", "rate": "19"}],
    "shipping_methods": [
        {"id": "de", "name": "Parcel", "countries": ["DE"], "price": 590}
    ],
    "payment_methods": [{"id": "bank_transfer", "instructions": "IBAN DE89 3704"}],
}


def upload_picture(port: int, session: str, content: bytes) -> str:
    with closing(HTTPConnection("127.0.0.1", port)) as connection:
        headers = {"Authorization": f"Bearer {session}"}
        connection.request("POST", "/api/v1/pictures", content, headers)
        return str(json.load(connection.getresponse())["picture"])


def prepare(cluster: ProcessCluster, items: int, units: int) -> Storefront:
    """Add tax, shipping, a catalogue with the sample pictures, and the item on sale."""
    with cluster.operator() as operator:
        version = operator.call("get_settings")["version"]
        operator.call("change_settings", {"expected_version": version, **SETTINGS})
        pictures = [
            upload_picture(cluster.console_port, operator.session, path.read_bytes())
            for path in PICTURES[: items + 1]
        ]
        storefront = import_catalogue(cluster, items, pictures)
        [sibling] = operator.call("get_items", {"ids": storefront.items[:1]})["items"]
        item = {
            "item": RUSH_ITEM,
            "name": "Signed edition",
            "price": 4900,
            "stock": units,
            "category": sibling["category"],  # Its page then shows related products.
            "picture": pictures[-1],
        }
        operator.call("put_item", item)
    processes.wait_until_calm(pids(cluster))
    return storefront


def set_stock(operator: RetryingClient, units: int) -> None:
    operator.call("change_item", {"item": RUSH_ITEM, "stock": units})


def set_opening(cluster: ProcessCluster, time: int) -> None:
    with cluster.operator() as operator:
        operator.call("change_item", {"item": RUSH_ITEM, "available_from": time})


def count_units(cluster: ProcessCluster) -> tuple[list[dict[str, Any]], int]:
    """Return the order of each unit that the shop has sold, and the stock left."""
    with cluster.operator() as operator:
        search = {"text": RUSH_ITEM, "limit": 1000}
        pages = [operator.call("find_orders", search)]
        while before := pages[-1]["next"]:
            pages.append(operator.call("find_orders", {**search, "before": before}))
        [item] = operator.call("get_items", {"ids": [RUSH_ITEM]})["items"]
    sold = [
        order
        for page in pages
        for order in page["orders"]
        for line in order["lines"]
        if line["item"] == RUSH_ITEM
        for _ in range(line["quantity"])
    ]
    return sold, item["stock"]
