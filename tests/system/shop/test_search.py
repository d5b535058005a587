"""Search in a cluster of real processes."""

from __future__ import annotations

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.released import BEFORE_V8, source
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.line_clients import LineClient

GROUPS = {"lb": 1, "s1": 1, "it": 3}
CHAIR = {"item": "chair", "name": "Gartenstuhl", "price": 1, "stock": 1}


def find_chairs(cluster: ProcessCluster) -> list[str]:
    with LineClient(cluster.balancers[0]) as client:
        page = client.call("find_items", {"text": "stuhl"})
    return [item["id"] for item in page["items"]]


class SearchTests(SynchronousTestCase):
    def test_the_last_replica_answers_from_a_rebuilt_index(self) -> None:
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            cluster.start_each()
            with cluster.operator() as operator:
                operator.call("put_item", CHAIR)
            self.assertEqual(find_chairs(cluster), ["chair"])
            cluster.wait_until_caught_up("it")

            cluster.stop("it2")
            for name in ("it2.search.db", "it2.search.db-wal"):
                (cluster.folder / "db" / name).write_bytes(b"damaged" * 1_000)
            cluster.start_replica("it2")
            cluster.wait_until_caught_up("it")
            cluster.kill("it0", "it1")

            self.assertEqual(find_chairs(cluster), ["chair"])
            self.assertIn("rebuilding the search index", cluster.logs())
            cluster.stop()

    def test_one_upgraded_replica_answers_for_an_older_leader(self) -> None:
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            cluster.environment = {"PYTHONPATH": str(source())}
            cluster.start_each()
            with cluster.operator() as operator:
                operator.call("put_item", CHAIR)
            cluster.wait_until_leads("it0")
            cluster.environment = {}
            for name in ("it2", "lb0"):
                cluster.kill(name)
                cluster.start_replica(name)
            cluster.wait_until_serving()
            cluster.wait_until_caught_up("it")

            eventually(lambda: find_chairs(cluster) == ["chair"], "the chair")
            cluster.stop()

    def test_an_older_replica_answers_a_forgiving_search_exactly(self) -> None:
        def search(text: str) -> int:
            with LineClient(cluster.balancers[0]) as client:
                page = client.call("find_items", {"text": text, "forgiving": True})
            return len(page["items"])

        def upgrade(name: str) -> None:
            cluster.stop(name)
            cluster.start_replica(name)
            cluster.wait_until_serving()

        with temporary_cluster(Path(self.mktemp()), GROUPS | {"it": 1}) as cluster:
            cluster.environment = {"PYTHONPATH": str(source(BEFORE_V8))}
            cluster.start_each()
            with cluster.operator() as operator:
                operator.call("put_item", CHAIR)
            cluster.environment = {}

            upgrade("lb0")
            eventually(lambda: search("stuhl") == 1, "the chair")
            self.assertEqual(search("stuhk"), 0)
            upgrade("it0")
            eventually(lambda: search("stuhk") == 1, "the correction")
            self.assertNotIn("rebuilding the search index", cluster.logs())
            cluster.stop()
