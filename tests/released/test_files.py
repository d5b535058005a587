"""Today's code reads everything that release 0.1.0 stored."""

from __future__ import annotations

from collections import Counter
from hashlib import sha256
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.released.files import PORTS, Told, answers, as_then, start, turn, unpack
from tests.system.clusters import Cluster, running
from tests.system.customers import Customer

HOUR = 3600


class FilesTests(SynchronousTestCase):
    """The files of release 0.1.0."""

    def test_tools(self) -> None:
        """``check`` and ``databases`` read the old files without changing them."""
        with running(Path(self.mktemp()), ports=PORTS) as cluster:
            unpack(cluster.folder)

            def contents() -> dict[str, str]:
                """Hash each file, except SQLite's transient -shm files."""
                return {
                    path.name: sha256(path.read_bytes()).hexdigest()
                    for path in cluster.folder.glob("db/*")
                    if not path.name.endswith("-shm")
                }

            before = contents()
            checked = cluster.tool("check")
            self.assertEqual(checked.returncode, 0, checked.stdout)
            self.assertIn("12 files of 12", checked.stdout)
            self.assertIn("3 pending on s1, s2", checked.stdout)
            listed = cluster.tool("databases")
            self.assertEqual((listed.returncode, listed.stderr), (0, ""))
            for name in cluster.addresses:
                self.assertIn(f"db/{name}.db  ", listed.stdout)
            self.assertEqual(contents(), before)

    def test_opened(self) -> None:
        """The old files give the recorded responses, take new orders, and open again."""
        with turn(), running(Path(self.mktemp()), ports=PORTS) as cluster:
            told = unpack(cluster.folder)
            asked = [(each.group, each.request) for each in told.questions]
            start(cluster, told.stopped_at)
            now = answers(cluster, asked)
            for question, answer in zip(told.questions, now, strict=True):
                then = question.answer
                self.assertEqual(as_then(answer, then), then, question.request)

            self._shop_on(cluster, told)
            latest = answers(cluster, asked)
            for group in cluster.groups:
                cluster.wait_until_caught_up(group)
            cluster.stop()
            checked = cluster.tool("check")
            self.assertEqual(checked.returncode, 0, checked.stdout)

            start(cluster, told.stopped_at + HOUR)
            self.assertEqual(answers(cluster, asked), latest)
            cluster.stop()

    def _shop_on(self, cluster: Cluster, told: Told) -> None:
        """Add one item to each cart, check out, and verify that the stock has fallen."""
        left = self._stock(cluster)
        orders = 0
        for question in told.questions:
            cart = question.answer.get("ok", {})
            if question.request["call"] != "get_cart" or not cart["items"]:
                continue
            if any(line["price"] is None for line in cart["items"]):
                continue  # The cart has an item that is no longer sold.
            with Customer("", cluster.balancers) as customer:
                customer.session = question.request["session"]
                more = customer.call("add_to_cart", {"item": "A", "quantity": 1})
                self.assertEqual(more["total"], cart["total"] + 100)
                order = customer.call("checkout", {"expected_total": more["total"]})
                self.assertEqual(customer.orders()[0], order)
            left.subtract({line["item"]: line["quantity"] for line in order["lines"]})
            orders += 1
        self.assertGreater(orders, 1)
        self.assertEqual(self._stock(cluster), left)

    def _stock(self, cluster: Cluster) -> Counter[str]:
        with Customer("", cluster.balancers) as anybody:
            items = anybody.call("get_inventory")["items"]
        return Counter({item["id"]: item["stock"] for item in items})
