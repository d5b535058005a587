"""WooCommerce's own clients for Python and JavaScript."""

import base64
import hmac
import json
from typing import Any

import pytest

from tests.system.clients.shop import AppShop, Receiver

TRACKING = "00340434161094015902"


class Client:
    """Sends requests through one of the clients, and keeps the last headers."""

    def __init__(self, shop: AppShop, driver: str) -> None:
        self._shop = shop
        self.driver = driver
        self.headers: dict[str, str] = {}

    def __call__(
        self, method: str, path: str, body: Any = None, expect: int = 200, **query: Any
    ) -> Any:
        status, self.headers, answer = self._shop.drive(
            self.driver, method=method, path=path, body=body, query=query
        )
        assert status == expect, answer
        return answer


@pytest.fixture(params=["official.py", "official.cjs"])
def woo(request: pytest.FixtureRequest, shop: AppShop) -> Client:
    return Client(shop, request.param)


def test_connection_check(woo: Client) -> None:
    assert woo("get", "")["namespace"] == "wc/v3"
    assert woo("get", "system_status")["settings"]["currency"] == "EUR"
    assert woo("get", "orders", expect=400, per_page=101)["data"]["status"] == 400


def test_label_tool(shop: AppShop, woo: Client) -> None:
    ready, unpaid = shop.buy(), shop.buy("bank_transfer")
    path = f"orders/{ready['number']}"

    [order] = woo("get", "orders", status=["processing", "completed"], per_page=1)
    assert {"x-wp-total", "x-wp-totalpages", "link"} <= woo.headers.keys()
    assert order["id"] == ready["number"]
    assert (order["total"], order["total_tax"]) == ("28.56", "4.56")
    assert order["shipping"]["last_name"] == "Müller"

    for _ in range(2):
        note = {"note": f"Sent with tracking number <b>{TRACKING}</b>."}
        woo("post", f"{path}/notes", note, expect=201)
        assert woo("put", path, {"status": "completed"})["status"] == "completed"

    shipped = shop.call("get_order", {"order": ready["id"]})
    assert (shipped["delivery"], shipped["tracking"]) == ("shipped", TRACKING)
    assert len(woo("get", f"{path}/notes")) == 1
    batch = {"update": [{"id": unpaid["number"], "status": "completed"}]}
    assert "error" in woo("post", "orders/batch", batch)["update"][0]


def test_writing_back_what_was_read(shop: AppShop, woo: Client) -> None:
    path = f"orders/{shop.buy()['number']}"
    order = woo("put", path, woo("get", path) | {"status": "cancelled"})
    assert order["status"] == "cancelled"

    path = f"products/{order['line_items'][0]['product_id']}"
    product = woo("put", path, woo("get", path) | {"stock_quantity": 800})
    assert (product["stock_quantity"], product["price"]) == (800, "11.90")


def test_product_tool(shop: AppShop, woo: Client) -> None:
    sku = f"sofa-{woo.driver}"
    shop.call(
        "put_item",
        {
            "item": sku,
            "name": "Sofa",
            "price": 1,
            "stock": 1,
            "shipping_class": "Bulky",
        },
    )
    [bulky] = woo("get", "products/shipping_classes", slug="bulky")
    new = {"name": "Tent", "sku": f"tent-{woo.driver}", "regular_price": "200"}
    new |= {"sale_price": "100", "date_on_sale_to_gmt": "2090-01-01T23:59:59"}
    tent = woo("post", "products", new | {"shipping_class": "bulky"}, expect=201)
    assert (tent["shipping_class_id"], tent["price"]) == (bulky["id"], "100.00")
    assert tent["date_on_sale_to_gmt"] == new["date_on_sale_to_gmt"]
    assert shop.call("get_item", {"item": new["sku"]})["shipping_class"] == "Bulky"


def test_stock_tool(shop: AppShop, woo: Client) -> None:
    sku = woo.driver
    new = {"name": "Mug", "sku": sku, "regular_price": "12.5000"}
    mug = woo("post", "products", new, expect=201)
    update = {"id": mug["id"], "manage_stock": True, "stock_quantity": "7"}
    woo("post", "products/batch", {"update": [update]})
    item = shop.call("get_item", {"item": sku})
    assert (item["price"], item["stock"]) == (1250, 7)

    shop.call("change_item", {"item": "CAP-M", "stock": 9})
    [cap] = woo("get", "products", sku="cap-m")
    path = f"products/{cap['parent_id']}/variations/{cap['id']}"
    woo("put", path, {"stock_quantity": -3})
    assert shop.call("get_item", {"item": "CAP-M"})["stock"] == 0


def test_signed_webhook(shop: AppShop, woo: Client, receiver: Receiver) -> None:
    new = {"topic": "order.created", "delivery_url": receiver.url, "secret": "sesame"}
    webhook = woo("post", "webhooks", new, expect=201)
    number = shop.buy()["number"]

    headers, body = receiver.wait_for(number)

    signature = base64.b64decode(headers["X-WC-Webhook-Signature"])
    assert signature == hmac.digest(b"sesame", body, "sha256")
    assert headers["X-WC-Webhook-ID"] == str(webhook["id"])
    assert json.loads(body) == woo("get", f"orders/{number}")
    woo("delete", f"webhooks/{webhook['id']}", force=True)
    assert woo("get", "webhooks") == []
