"""A server that is ready imports nothing on the reactor, or in a rule."""

import json
import sys
from pathlib import Path
from typing import Any, Final

import pytest

from tests.system import import_log
from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.probes import request

pytestmark = pytest.mark.standard

WORKER_THREAD: Final = "PoolThread-twisted.internet.reactor"
"""The start of the names of the threads that ``Environment.in_thread`` uses."""

IBAN: Final = "DE89370400440532013000"

SETTINGS: Final = {
    "language": "de",
    "currency": "EUR",
    "timezone": "Europe/Berlin",
    "iban": IBAN,
    "account_holder": "Ada",
    "payment_methods": [{"id": "bank_transfer", "instructions": f"Ada, {IBAN}"}],
}


class Visitor:
    """Sends HTTP requests in one session."""

    def __init__(self, cluster: ProcessCluster, path: str, login: object) -> None:
        self._cluster = cluster
        self._session = ""
        self._session = self.call(path, login)["session"]

    def send(self, path: str, body: object = None, method: str | None = None) -> str:
        """Send a request that the server may refuse, and return the response's body."""
        status, text = request(self._cluster, path, body, self._session, method)
        assert 200 <= status < 500, f"{path}: {text}"
        return text

    def call(self, path: str, body: object = None, method: str | None = None) -> Any:
        response = json.loads(self.send(f"/api/v1{path}", body, method))
        assert "error" not in response, response
        return response


def read_imports(log: Path) -> list[list[str]]:
    return [line.split(" ", 1) for line in log.read_text().splitlines()]


def use_the_shop(cluster: ProcessCluster) -> None:
    login = {"username": "operator", "password": cluster.operator_password()}
    owner = Visitor(cluster, "/session", login)
    version = owner.call("/settings")["version"]
    owner.call("/settings", SETTINGS | {"expected_version": version}, "PATCH")
    owner.call("/description-preview", {"text": "*New*"})
    owner.call("/account/totp", {"password": login["password"]})

    guest = Visitor(cluster, "/session/guest", {})
    guest.call("/cart/items", {"item": "B", "quantity": 1})
    terms = {
        "contact": {"email": "ada@bücher.example"},
        "payment_method": "bank_transfer",
    }
    order = guest.call("/checkout", terms)
    guest.call(f"/orders/{order['id']}/transfer-qr", {})
    for page in ("/", "/items/B", "/search?q=Tassen", "/cart", "/manual/", "/metrics"):
        guest.send(page)

    owner.call("/catalogue/sample", {})
    for path, methods in owner.call("/openapi.json")["paths"].items():
        if "get" in methods and "{" not in path:
            owner.send(f"/api/v1{path}")
        if "text/csv" in str(methods.get("post", {}).get("requestBody")):
            owner.send(f"/api/v1{path}?check=true", "sku,price")

    owner.call("/webhooks", {"url": f"http://127.0.0.1:{free_ports(1)[0]}/"})


def test_only_worker_threads_import_after_the_start(tmp_path):
    log = tmp_path / "imports.log"
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "cluster", groups) as cluster:
        cluster.configure(
            extra="[console]\nprivate_webhooks = yes\n"
            f"listen = tcp:{cluster.console_port}:interface=127.0.0.1\n"
        )
        cluster.start("all", "--role", "all", wrapper=import_log.wrapper(log))
        cluster.wait_for_output("all", "serving after")
        early = {name for name, _ in read_imports(log)}

        use_the_shop(cluster)
        eventually(lambda: "\ntreq " in log.read_text(), "the webhook's job starts")
        late = [each for each in read_imports(log) if each[0] not in early]
        cluster.stop()

    assert "cartnet.importer.importer" in dict(late)
    blocking = {name for name, thread in late if not thread.startswith(WORKER_THREAD)}
    # Python itself loads some of its small modules on demand, such as codecs.
    assert {name.partition(".")[0] for name in blocking} <= sys.stdlib_module_names
