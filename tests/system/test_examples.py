"""The programs in examples/, run against a real cluster."""

import random
import runpy
import sqlite3
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.error import HTTPError

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.order_events import events

EXAMPLES = Path(__file__).resolve().parents[2] / "examples"
KILLS = 8


def token(operator: RetryingClient, *rights: str) -> str:
    """Create an API token."""
    created = operator.call("create_token", {"name": "example", "rights": [*rights]})
    return str(created["token"])


class BookkeepingTests(SynchronousTestCase):
    """The example that records every order event."""

    def test_exactly_once(self) -> None:
        """Each event is recorded once and in order, despite crashes."""
        rng = random.Random()
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            operator = cluster.operator()
            book = cluster.folder / "book.sqlite"
            command = [
                *(sys.executable, str(EXAMPLES / "bookkeeping.py")),
                *(token(operator, "orders"), str(book), *cluster.balancers),
            ]
            with cluster.crowd(4) as crowd:
                for number in range(KILLS):
                    program = subprocess.Popen(command, stderr=subprocess.DEVNULL)
                    try:
                        if number % 2 == 0:
                            self.replace_leader(
                                cluster, ("it", "s1", "s2", "lb")[number // 2]
                            )
                        crowd.wait_for_progress()
                        self.wait_for_entries(book, rng.randrange(4))
                    finally:
                        program.kill()
                        program.wait()
                crowd.verify()
            ordered = sum(len(shopper.orders) for shopper in crowd.shoppers)
            eventually(
                lambda: len(events(operator)) >= ordered, "the feed has all orders"
            )
            expected = events(operator)
            program = subprocess.Popen(command, stderr=subprocess.DEVNULL)
            try:
                eventually(
                    lambda: len(self.entries(book)) >= len(expected), "all is written"
                )
            finally:
                program.kill()
                program.wait()
            self.assertEqual(self.entries(book), expected)
            self.assertGreater(len(expected), KILLS)
            operator.close()
            cluster.stop()

    def replace_leader(self, cluster: ProcessCluster, group: str) -> None:
        leader = cluster.wait_for_leader(group)
        cluster.admin_command(f"kill {leader}")
        cluster.wait_for_leader(group, other_than=leader)
        cluster.admin_command(f"start {leader}")

    def wait_for_entries(self, book: Path, more: int) -> None:
        """Wait until the example's database has ``more`` new entries."""
        before = len(self.entries(book))
        eventually(lambda: len(self.entries(book)) >= before + more, "it writes")

    def entries(self, book: Path) -> list[tuple[Any, ...]]:
        connection = sqlite3.connect(book)
        try:
            return connection.execute("SELECT * FROM entries ORDER BY rowid").fetchall()
        except sqlite3.OperationalError:
            return []  # The table does not exist yet.
        finally:
            connection.close()


class PaymentsTests(SynchronousTestCase):
    """The example of a payment provider."""

    def test_payment_places_order(self) -> None:
        """The provider bills the order's total, and paying there places the order."""
        [port] = free_ports(1)
        extra = "[shop]\npayment = outside\ncurrency = JPY\n"
        groups = {"lb": 1, "s1": 1, "it": 1}
        with temporary_cluster(
            Path(self.mktemp()), groups, console=True, extra=extra
        ) as cluster:
            cluster.start_all()
            operator = cluster.operator()
            provider = subprocess.Popen(
                [
                    *(sys.executable, str(EXAMPLES / "payments.py")),
                    token(operator, "orders", "payments"),
                    *(f"http://127.0.0.1:{cluster.console_port}", str(port)),
                ],
                stderr=subprocess.DEVNULL,
            )
            try:
                with RetryingClient("ada", cluster.balancers) as ada:
                    ada.sign_up()
                    ada.call("add_to_cart", {"item": "A", "quantity": 2})
                    order = ada.call("checkout")
                    self.assertEqual(order["status"], "unpaid")
                    url = f"http://127.0.0.1:{port}/?order={order['id']}"
                    eventually(lambda: "Order" in self.page(url), "a bill")
                    self.assertIn(": 200<", self.page(url))
                    self.assertIn("Thank you", self.page(url, b""))
                    paid = ada.call("get_order", {"order": order["id"]})
                    self.assertEqual(paid["status"], "placed")
            finally:
                provider.kill()
                provider.wait()
                operator.close()
            cluster.stop()

    def page(self, url: str, data: bytes | None = None) -> str:
        try:
            with urllib.request.urlopen(
                url, data, timeout=CONDITION_SECONDS_MAX
            ) as response:
                return str(response.read().decode())
        except HTTPError as error:
            error.close()
            return ""
        except OSError:
            return ""


def test_measured_cluster_starts_only_once_it_serves(tmp_path: Path) -> None:
    """Waiting for a leader is not enough, because a new replica must still catch up."""
    cluster = runpy.run_path(str(EXAMPLES / "measure.py"))["Cluster"](tmp_path)
    refusals = dict.fromkeys(cluster.ports["lb"], 2)

    def call_once(port: int, call: str) -> dict[str, str]:
        if call == "heartbeat":
            return {"role": "leader"}
        if refusals[port]:
            refusals[port] -= 1
            raise ValueError({"code": "unavailable"})
        return {}

    with (
        patch.object(cluster, "start"),
        patch.dict(cluster.start_each.__globals__, call_once=call_once),
    ):
        cluster.start_each()
    assert not any(refusals.values())
