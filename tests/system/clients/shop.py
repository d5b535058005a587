"""A small shop behind TLS, and the means to run clients against it."""

import json
import os
import subprocess
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

CLIENTS = Path(__file__).resolve().parents[3] / ".venv" / "clients"
DRIVERS = Path(__file__).with_name("drivers")
CLIENT_SECONDS_MAX = 300

NO_TELEMETRY = {
    "DO_NOT_TRACK": "1",
    "AP_TELEMETRY_ENABLED": "false",
    "LANGCHAIN_TRACING_V2": "false",
    "REDOCLY_TELEMETRY": "off",
}
SETTINGS = {
    "currency": "EUR",
    "country": "DE",
    "timezone": "Europe/Berlin",
    "tax_rates": [{"country": "DE", "rate": "19"}],
    "shipping_methods": [
        {"id": "post", "name": "Post", "price": 476, "countries": ["DE"]}
    ],
    "payment_methods": [
        {"id": "on_delivery"},
        {"id": "bank_transfer", "instructions": "Pay to our account.", "days": 7},
    ],
}
ITEMS: dict[str, dict[str, Any]] = {
    "TEA": {"name": "Green tea", "category": "Drinks", "weight_grams": 250},
    "CAP-S": {"name": "Cap, S", "group": "cap", "options": {"Size": "S"}},
    "CAP-M": {"name": "Cap, M", "group": "cap", "options": {"Size": "M"}},
}
ADDRESS = {
    "name": "Ann Müller",
    "line1": "Hauptstraße 5",
    "postcode": "01067",
    "city": "Dresden",
    "country": "DE",
}


class AppShop:
    """A running shop with three items, two customers and one app key."""

    def __init__(
        self,
        cluster: ProcessCluster,
        operator: RetryingClient,
        customers: list[RetryingClient],
    ) -> None:
        self.folder = cluster.folder
        self.url = f"https://localhost:{cluster.console_port}"
        self.call = operator.call
        self.sessions = [operator.session, customers[0].session]
        self.orders: list[dict[str, Any]] = []
        self._customers = customers
        self.call("change_settings", {"expected_version": 0, **SETTINGS})
        for sample in "ABC":
            self.call("remove_item", {"item": sample})
        for sku, item in ITEMS.items():
            self.call("put_item", {"item": sku, "price": 1190, "stock": 900, **item})
        key = self.call("create_app_key", {"name": "erp", "scope": "read_write"})
        self.key, self.secret = key["consumer_key"], key["consumer_secret"]

    def buy(self, payment_method: str = "on_delivery") -> dict[str, Any]:
        """Order two packs of tea, for 28.56 with shipping."""
        customer = self._customers[len(self.orders) % len(self._customers)]
        customer.call("add_to_cart", {"item": "TEA", "quantity": 2})
        choice = {"address": ADDRESS, "shipping_method": "post"}
        order = customer.call("checkout", {**choice, "payment_method": payment_method})
        self.orders.append(order)
        return order

    def buy_and_refund(self) -> dict[str, Any]:
        """Place and pay an order, and then refund one unit of tea (11.90)."""
        order = self.buy("bank_transfer")
        named = {"order": order["id"]}
        self.call("confirm_payment", named | {"amount": 2856, "reference": order["id"]})
        self.call("refund_order", named | {"lines": [{"item": "TEA", "quantity": 1}]})
        return order

    def run(self, *command: str | Path, stdin: str = "") -> str:
        """Run a client that trusts the shop's certificate, and return its output."""
        root = str(self.folder / "root.pem")
        done = subprocess.run(
            command,
            cwd=self.folder,
            # The clients inherit no proxy settings and no keys of tracing services.
            env={
                **NO_TELEMETRY,
                "PATH": os.environ["PATH"],
                "HOME": str(self.folder),
                "PYTHONPATH": str(self.folder),
                "NODE_PATH": str(CLIENTS / "node_modules"),
                "NODE_EXTRA_CA_CERTS": root,
                "REQUESTS_CA_BUNDLE": root,
                "SSL_CERT_FILE": root,
            },
            input=stdin,
            capture_output=True,
            text=True,
            timeout=CLIENT_SECONDS_MAX,
            check=False,
        )
        assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-2000:]
        return done.stdout

    def drive(self, driver: str, **job: Any) -> Any:
        """Run one of the drivers with the shop's address and key."""
        program = CLIENTS / "bin" / "python" if driver.endswith(".py") else "node"
        job |= {"url": self.url, "key": self.key, "secret": self.secret}
        return json.loads(self.run(program, DRIVERS / driver, stdin=json.dumps(job)))


class Receiver(HTTPServer):
    """A webhook on loopback that records the headers and body of each delivery."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Delivery)
        self.url = f"http://127.0.0.1:{self.server_port}/"
        self.deliveries: list[tuple[Any, bytes]] = []

    def wait_for(self, number: int, **fields: object) -> tuple[Any, bytes]:
        """Return the first delivery about the order with this number and fields."""
        wanted = {"id": number, **fields}.items()
        return eventually(
            lambda: [d for d in self.deliveries if wanted <= json.loads(d[1]).items()],
            f"the webhook hears of order {number}",
        )[0]


class _Delivery(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.deliveries.append((self.headers, body))
        self.send_response(204)
        self.end_headers()
