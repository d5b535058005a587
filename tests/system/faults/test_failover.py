"""Leaders are killed while customers shop."""

from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

ONE_SHARD = {"lb": 3, "s1": 3, "it": 3}


class FailoverTests(SynchronousTestCase):
    """Acknowledged writes survive a failover (S1, S6 to S8, L1, L2, L4)."""

    @pytest.mark.standard
    def test_each_leader_is_killed(self) -> None:
        """Killing each group's leader loses and repeats no acknowledged write.

        Shopping continues, and the restarted replica catches up and leads again.
        """
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            with cluster.crowd(6) as crowd:
                for group in cluster.groups:
                    leader = cluster.wait_for_leader(group)
                    self.assertEqual(
                        cluster.admin_command(f"kill {leader}"), f"killed {leader}\n"
                    )
                    cluster.wait_for_leader(group, other_than=leader)
                    crowd.wait_for_progress()
                    started = cluster.admin_command(f"start {leader}")
                    self.assertEqual(started, f"started {leader}\n")
                for group in cluster.groups:
                    cluster.wait_until_leads(cluster.members(group)[0])
                crowd.verify()
            for group in cluster.groups:
                cluster.wait_until_caught_up(group)
            cluster.stop()

    def test_no_acknowledgement_without_majority(self) -> None:
        """A leader without a majority serves only stale reads.

        Retrying the write later with its idempotency key applies it once.
        """
        unsure = {"timeout", "unavailable", "not_leader"}
        with temporary_cluster(Path(self.mktemp()), ONE_SHARD) as cluster:
            cluster.start_all()
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                ada.call("add_to_cart", {"item": "A", "quantity": 1})
                leader = cluster.wait_for_leader("s1")
                followers = [n for n in cluster.members("s1") if n != leader]
                with LineClient(cluster.addresses[leader]) as line:
                    for name in followers:
                        cluster.admin_command(f"kill {name}")
                    with self.assertRaises(ErrorResponse) as caught:
                        line.call(
                            "add_to_cart",
                            {"item": "A", "quantity": 2},
                            session=ada.session,
                            key="in-doubt",
                        )
                    self.assertIn(caught.exception.code, unsure)
                    with self.assertRaises(ErrorResponse) as caught:
                        line.call("get_cart", session=ada.session)
                    self.assertIn(caught.exception.code, unsure)
                    stale = line.call("get_cart", session=ada.session, stale=True)
                    self.assertIs(stale["stale"], True)
                    self.assertEqual(stale["items"][0]["quantity"], 1)
                for name in followers:
                    cluster.admin_command(f"start {name}")
                for _ in range(2):
                    cart = ada.call(
                        "add_to_cart", {"item": "A", "quantity": 2}, key="in-doubt"
                    )
                    self.assertEqual(cart["items"][0]["quantity"], 3)
            cluster.stop()

    def test_restart_does_not_apply_entries_twice(self) -> None:
        """After restarts, every replica has subtracted the order from stock once."""
        with temporary_cluster(Path(self.mktemp()), ONE_SHARD) as cluster:
            cluster.start_all()
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                ada.call("add_to_cart", {"item": "A", "quantity": 10})
                ada.call("checkout")
            for name in cluster.members("it"):
                cluster.admin_command(f"restart {name}")
                cluster.wait_for_leader("it")
            cluster.wait_until_caught_up("it")
            for name in cluster.members("it"):
                self.assertEqual(self._stock_at(cluster, name), 90)
            cluster.stop()

    def _stock_at(self, cluster: ProcessCluster, name: str) -> int:
        with LineClient(cluster.addresses[name]) as line:
            items = line.call("get_inventory", stale=True)["items"]
        return int(items[0]["stock"])
