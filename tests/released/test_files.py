"""Today's code reads everything that release 0.1.0 stored."""

from collections import Counter
from hashlib import sha256
from pathlib import Path
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.released.files import (
    PORTS,
    Recording,
    reserved_ports,
    responses_to,
    send_with_retry,
    start,
    unpack,
    without_new_fields,
)
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

HOUR = 3600


class FilesTests(SynchronousTestCase):
    """The files of release 0.1.0."""

    def test_tools(self) -> None:
        """``check`` and ``databases`` read the old files without changing them."""
        with temporary_cluster(Path(self.mktemp()), ports=PORTS) as cluster:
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
        """The old files give the recorded responses, take new orders, and reopen."""
        with (
            reserved_ports(),
            temporary_cluster(Path(self.mktemp()), ports=PORTS) as cluster,
        ):
            recording = unpack(cluster.folder)
            start(cluster, recording.stopped_at)
            requests = self._renew_operator_session(cluster, recording)
            now = responses_to(cluster, requests)
            for question, response in zip(recording.questions, now, strict=True):
                then = question.answer
                self.assertEqual(
                    without_new_fields(response, then), then, question.request
                )

            self._continue_shopping(cluster, recording)
            latest = responses_to(cluster, requests)
            for group in cluster.groups:
                cluster.wait_until_caught_up(group)
            cluster.stop()
            checked = cluster.tool("check")
            self.assertEqual(checked.returncode, 0, checked.stdout)

            start(cluster, recording.stopped_at + HOUR)
            self.assertEqual(responses_to(cluster, requests), latest)
            cluster.stop()

    def _renew_operator_session(
        self, cluster: ProcessCluster, recording: Recording
    ) -> list[tuple[str, dict[str, Any]]]:
        """Return the requests with a new session, once the upgrade ends the old one."""
        requests = [(each.group, each.request) for each in recording.questions]
        sessions = {request.get("session", "") for _, request in requests}
        (old,) = [each for each in sessions if each.startswith("it.")]

        def has_ended() -> bool:
            whoami = {"call": "whoami", "args": {}, "session": old}
            response = send_with_retry(cluster.balancers[0], whoami)
            return bool(response.get("error", {}).get("code") == "unauthenticated")

        eventually(has_ended, "the operator's session has ended")
        with cluster.operator() as operator:
            new = {"session": operator.session}
        return [
            (group, request | new if request.get("session") == old else request)
            for group, request in requests
        ]

    def _continue_shopping(self, cluster: ProcessCluster, recording: Recording) -> None:
        """Add one item to each cart, check out, and verify the remaining stock."""
        left = self._stock(cluster)
        orders = 0
        for question in recording.questions:
            cart = question.answer.get("ok", {})
            if question.request["call"] != "get_cart" or not cart["items"]:
                continue
            if any(line["price"] is None for line in cart["items"]):
                continue  # The cart has an item that is no longer sold.
            with RetryingClient("", cluster.balancers) as customer:
                customer.session = question.request["session"]
                more = customer.call("add_to_cart", {"item": "A", "quantity": 1})
                self.assertEqual(more["total"], cart["total"] + 100)
                order = customer.call("checkout", {"expected_total": more["total"]})
                self.assertEqual(customer.orders()[0], order)
            left.subtract({line["item"]: line["quantity"] for line in order["lines"]})
            orders += 1
        self.assertGreater(orders, 1)
        self.assertEqual(self._stock(cluster), left)

    def _stock(self, cluster: ProcessCluster) -> Counter[str]:
        with RetryingClient("", cluster.balancers) as visitor:
            items = visitor.call("get_inventory")["items"]
        return Counter({item["id"]: item["stock"] for item in items})
