"""Runs real processes on one database, and checks that they survive faults."""

import json
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import pairwise
from pathlib import Path
from threading import Thread
from typing import ClassVar

from tests.postgres.server import Server
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.shoppers import ShopperGroup

OPERATOR = "the operator's own"

TERMINATE_CONNECTIONS = """
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
WHERE application_name = 'cartnet'
"""


@contextmanager
def process(folder: Path, engine: str, extra: str = "") -> Iterator[ProcessCluster]:
    """Run a whole shop, with its console, in one process."""
    cluster = ProcessCluster(
        folder, {"lb": 1}, console=True, engine=engine, extra=extra
    )
    try:
        cluster.start("all", "--role", "all")
        cluster.wait_for_output("all", "serving after")
        yield cluster
        assert "Traceback" not in cluster.logs()
    finally:
        cluster.kill_all()


@contextmanager
def processes(tmp_path: Path, engine: str, extra: str = "") -> Iterator[ProcessCluster]:
    """Run two processes that share nothing but the database."""
    extra += f"[operator]\npassword = {OPERATOR}\n"
    cluster = ProcessCluster(
        tmp_path, {"lb": 2}, console=True, engine=engine, extra=extra
    )
    try:
        for name in cluster.addresses:
            cluster.start_replica(name)
            cluster.wait_for_output(name, "serving after")
        yield cluster
    finally:
        cluster.kill_all()


def check_shopping_amid_faults(cluster: ProcessCluster, server: Server) -> None:
    """Customers of both processes can continue after each fault, and lose nothing."""
    crowd = ShopperGroup(cluster.balancers, OPERATOR)
    crowd.open(6)
    try:
        crowd.wait_for_progress()
        for name in cluster.addresses:
            cluster.kill(name)
            crowd.wait_for_progress()
            cluster.start_replica(name)
        server.sql(TERMINATE_CONNECTIONS)
        crowd.wait_for_progress()
        server.control("stop", "-m", "immediate")
        server.control("start")
        crowd.wait_for_progress()
        crowd.verify()
        assert "Traceback" not in cluster.logs()
    finally:
        crowd.close()


class RecordingWebhook(BaseHTTPRequestHandler):
    """A webhook that accepts every event.

    :cvar received: the order id and the number of changes of each event.
    """

    received: ClassVar[list[tuple[str, int]]] = []

    def do_POST(self) -> None:  # Named by http.server, like log_message.
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        order = event["order"]
        self.received.append((order["id"], len(order.get("changes") or ())))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Suppress the access log."""


def check_webhook_failover(tmp_path: Path, engine: str) -> None:
    """One process at a time sends the feed, and another takes over when it dies."""
    received = RecordingWebhook.received
    received.clear()
    server = ThreadingHTTPServer(("127.0.0.1", 0), RecordingWebhook)
    Thread(target=server.serve_forever).start()
    url = f"http://127.0.0.1:{server.server_port}/"
    secret = f"whsec_{b64encode(bytes(24)).decode()}"
    webhook = f"[webhook:books]\nurl = {url}\nsecret = {secret}\n"
    try:
        with processes(tmp_path, engine, webhook) as cluster:
            crowd = ShopperGroup(cluster.balancers, OPERATOR)
            crowd.open(2)
            try:
                kills = 0
                for name in (*cluster.addresses, *cluster.addresses):
                    before = len(received)
                    crowd.wait_for_progress()
                    eventually(lambda: len(received) > before + 2, "events come")  # noqa: B023 # at once
                    cluster.kill(name)
                    kills += 1
                    cluster.start_replica(name)
                crowd.verify()
                with crowd.operator() as operator:
                    page = operator.call("find_orders", {"limit": 1000})
                placed = {(order["id"], 0) for order in page["orders"]}
                eventually(lambda: set(received) == placed, "all is sent")
                # Only a kill makes the sender go back, to the start of its batch.
                places = [received.index(each) for each in received]
                assert sum(b <= a for a, b in pairwise(places)) <= kills
                assert "Traceback" not in cluster.logs()
            finally:
                crowd.close()
    finally:
        server.shutdown()
        server.server_close()
