"""After one erasure, the customer's name is only where the manual says that it remains.

The search reads every documented route that changes nothing. The staff's pages have no
other source of data.
"""

import http.client
import json
from collections.abc import Iterator
from contextlib import closing
from itertools import product
from pathlib import Path
from string import Formatter
from typing import Any, Final
from urllib.parse import quote, urlencode

import pytest

from cartnet.shop.assembly.definitions import ROUTED
from cartnet.web.site.openapi import document
from cartnet.web.woocommerce.api import ROUTES as APP_ROUTES
from tests.reference.routes import OTHER_ROUTES
from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient

NAME: Final = "quill"
USER, EMAIL = f"{NAME}77", f"{NAME}@example.org"
MUG: Final = {"item": "mug", "quantity": 1}
DETAILS: Final = {
    "address": {**ADDRESS, "name": "Eve Quill"},
    "contact": {"email": EMAIL, "note": "Ring at Quill"},
}

INVOICES: Final = {"get_document", "export_order"}
"""The routes with her invoices. The PDF files do too, but are compressed."""


def fill(cluster: ProcessCluster, staff: RetryingClient) -> list[str]:
    """Give one customer an order of every kind, and return their ids."""
    changes = {**GERMANY, "product_reviews": True}
    version = staff.call("get_settings")["version"]
    staff.call("change_settings", {"expected_version": version, **changes})
    staff.call("put_item", {"item": "mug", "name": "Mug", "price": 1990, "stock": 99})

    def enter(**args: Any) -> Any:
        return staff.call("create_order", {"lines": [MUG], **DETAILS, **args})

    def finish(order: Any) -> None:
        own = {"order": order["id"]}
        if order["total"]:
            payment = {"amount": order["total"], "reference": "From E. Quill"}
            staff.call("confirm_payment", own | payment)
        staff.call("note_order", {**own, "internal_note": "Quill rang"})
        staff.call("mark_order", {**own, "delivery": "shipped", "note": "Dear Quill"})

    with RetryingClient(USER, cluster.balancers) as customer:
        customer.sign_up()
        customer.call("add_to_cart", MUG)
        first = customer.call("checkout", DETAILS)
        customer.call("add_to_cart", MUG)
        replaced = customer.call("checkout", DETAILS)
        customer.call("cancel_order", {"order": replaced["id"]})
        orders = [
            first,
            enter(copied_from=first["id"], ships_with=first["id"]),
            enter(copied_from=replaced["id"], replaces=True),
            enter(copied_from=first["id"]),
            enter(user=USER),
            enter(),
        ]
        for order in orders:
            finish(order)
        review = {"item": "mug", "rating": 5, "name": "Eve Quill", "text": "Quill's"}
        written = customer.call(
            "submit_product_review", {"order": first["id"], **review}
        )
    staff.call(
        "change_product_review", {"review": written["id"], "status": "published"}
    )
    units = {"order": first["id"], "returned": [MUG], "lines": [MUG]}
    exchange = staff.call(
        "create_order", staff.call("quote_exchange", units)["arguments"]
    )
    finish(exchange)
    own = {"order": orders[1]["id"]}
    texts = {"note": "Sorry, Ms Quill", "internal_note": "To Quill's account"}
    [refund] = staff.call("refund_order", {**own, "amount": 100, **texts})["refunds"]
    staff.call("confirm_refund", {**own, "refund": refund["id"], **texts})
    staff.call("unsubscribe_customer", {"email": EMAIL})
    return [order["id"] for order in (*orders, replaced, exchange)]


class Search:
    """Requests every route, with every order and document."""

    def __init__(
        self, cluster: ProcessCluster, staff: RetryingClient, orders: list[str]
    ) -> None:
        self._port, self._session = cluster.console_port, staff.session
        key = staff.call("create_app_key", {"name": "erp", "scope": "read"})
        self._app_key = {
            name: key[name] for name in ("consumer_key", "consumer_secret")
        }
        found = [staff.call("get_order", {"order": each}) for each in orders]
        self._numbers = [str(order["number"]) for order in found]
        self._values = {
            "id": orders,
            "document": [d["id"] for order in found for d in order["documents"]],
            "item": ["mug"],
            "ids": ["mug"],
        }

    def run(self) -> set[str]:
        """Return the routes whose responses have the name."""
        return {
            route
            for route, method, path, body in self._list_requests()
            if NAME in self.request(method, path, body).lower()
        }

    def _list_requests(self) -> Iterator[tuple[str, str, str, Any]]:
        for path, by_method in document(secure=False)["paths"].items():
            for method, operation in by_method.items():
                name = operation["operationId"]
                if method == "get":
                    required = [
                        each["name"]
                        for each in operation.get("parameters", ())
                        if each.get("required") and each["in"] == "query"
                    ]
                    query = "&".join(f"{each}={{{each}}}" for each in required)
                    for filled in self._fill_in(f"{path}?{query}", self._values):
                        yield name, "GET", filled, None
                elif name in ROUTED and ROUTED[name].is_export:
                    bodies = {
                        "export_guest": {"email": EMAIL},
                        "export_account": {"user": USER},
                    }
                    for filled in self._fill_in(path, self._values):
                        yield name, "POST", filled, bodies.get(name, {})
        for methods, paths, _ in OTHER_ROUTES:
            for path in paths.split() if "GET" in methods else ():
                for filled in self._fill_in(path, self._values):
                    yield path, "GET", filled, None
        for route in APP_ROUTES:
            path = f"/wp-json/wc/v3/{route.pattern}?{urlencode(self._app_key)}"
            if route.method == "GET":
                for filled in self._fill_in(path, {"id": self._numbers}):
                    yield f"app {route.pattern}", "GET", filled, None

    def _fill_in(self, path: str, values: dict[str, list[str]]) -> Iterator[str]:
        names = [name for _, name, _, _ in Formatter().parse(path) if name]
        for chosen in product(*(values.get(name, ["1"]) for name in names)):
            yield path.format_map(dict(zip(names, map(quote, chosen), strict=True)))

    def request(self, method: str, path: str, body: Any = None) -> str:
        headers = {"Content-Type": "application/json", "X-Forwarded-Proto": "https"}
        if path.startswith("/api/"):
            headers["Authorization"] = f"Bearer {self._session}"
        connection = http.client.HTTPConnection(
            "127.0.0.1", self._port, CONDITION_SECONDS_MAX
        )
        with closing(connection):
            encoded = None if body is None else json.dumps(body)
            connection.request(method, path, encoded, headers)
            response = connection.getresponse()
            assert response.status not in (429, 500, 503), (path, response.status)
            return response.read().decode(errors="replace")


@pytest.mark.parametrize("engine", ["replicas", "postgresql"])
def test_only_invoices_name_an_erased_customer(
    engine: str, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    groups, options = {"lb": 1, "s1": 1, "s2": 1, "it": 1}, {}
    if engine == "postgresql":
        database = request.getfixturevalue("server").database("erasure_search")
        groups, options = {"lb": 1}, {"engine": database}
    with temporary_cluster(
        tmp_path / "shop", groups, console=True, **options
    ) as cluster:
        with (cluster.folder / "cartnet.ini").open("a") as file:
            file.write("proxies = 127.0.0.1\n")  # Apps need HTTPS.
        cluster.start_all()
        with cluster.operator() as staff:
            search = Search(cluster, staff, fill(cluster, staff))
            before = search.run()
            assert before >= {"app orders/{id}", "export_orders", "export_account"}
            assert before >= {"list_order_events", "/items/{item}", "find_buyers"}

            staff.call("erase_guest", {"email": EMAIL})
            staff.call("delete_account", {"user": USER})

            eventually(
                lambda: NAME not in search.request("GET", "/items/mug").lower(),
                "the review has left the product's page",
            )
            assert search.run() == INVOICES
            assert staff.call("find_orders", {"text": "From E. Quill"})["orders"] == []
