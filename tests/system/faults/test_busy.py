"""Heavy load does not cost a leader its leadership (L3)."""

import threading
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.customers import RetryingClient

ONE_SHARD = {"lb": 3, "s1": 3, "it": 3}
LOGINS = 64
ITEMS = 1_000


class BusyTests(SynchronousTestCase):
    """A whole cluster in one heavily loaded process."""

    def test_no_election_while_leaders_are_busy(self) -> None:
        """Many concurrent logins and a large catalogue import cause no election."""
        with temporary_cluster(Path(self.mktemp()), ONE_SHARD) as cluster:
            cluster.start_all()
            for group in cluster.groups:
                cluster.wait_until_leads(cluster.members(group)[0])
            customers = [
                RetryingClient(f"user{n}", cluster.balancers) for n in range(LOGINS)
            ]
            in_parallel(customers, RetryingClient.sign_up)
            operator = cluster.operator()
            operator.close()
            terms = self._terms(cluster)

            logins = threading.Thread(
                target=in_parallel, args=(customers, RetryingClient.log_in)
            )
            logins.start()
            catalogue = cluster.folder / "catalogue.csv"
            rows = [f"I{n},Item {n},{n}.50,{n}\n" for n in range(ITEMS)]
            catalogue.write_text("id,name,price,stock\n" + "".join(rows))
            imported = cluster.tool("import-catalog", "catalogue.csv")
            logins.join()

            self.assertEqual(imported.stderr, "")
            self.assertEqual(imported.returncode, 0)
            self.assertTrue(all(customer.session for customer in customers))
            self.assertEqual(self._terms(cluster), terms)
            for customer in customers:
                customer.close()
            cluster.stop()

    def _terms(self, cluster: ProcessCluster) -> dict[str, int]:
        beats = {name: cluster.heartbeat(name) for name in cluster.addresses}
        return {name: beat["term"] for name, beat in beats.items() if beat is not None}


def in_parallel(customers: list[RetryingClient], action: object) -> None:
    """Call ``action`` for each client in its own thread, and wait for all of them."""
    assert callable(action)
    threads = [threading.Thread(target=action, args=(each,)) for each in customers]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
