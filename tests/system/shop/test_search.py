"""Search in a cluster of real processes."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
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
