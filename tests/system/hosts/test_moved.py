"""Replicas whose addresses change, as with a new machine or container."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.released import LATEST, source
from tests.system.clusters import free_ports, temporary_cluster
from tests.system.customers import RetryingClient

GROUPS = {"lb": 1, "s1": 3, "it": 1}


class AddressChangeTests(SynchronousTestCase):
    def test_host_by_host(self) -> None:
        """A moved replica rejoins during a rolling configuration change."""
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            cluster.start_each()
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                ada.call("add_to_cart", {"item": "A", "quantity": 1})
                cluster.kill("s1r2")
                (port,) = free_ports(1)
                cluster.addresses["s1r2"] = f"127.0.0.1:{port}"
                cluster.configure()

                for name in ("s1r2", "s1r0", "s1r1", "lb0", "it0"):
                    if name != "s1r2":
                        cluster.kill(name)
                    cluster.start_replica(name)
                    cluster.wait_until_serving()
                cluster.wait_until_caught_up("s1")
                cluster.kill("s1r0")
                order = ada.call("checkout")
                self.assertEqual(order["total"], 100)
                cluster.start_replica("s1r0")
                cluster.wait_until_caught_up("s1")
            cluster.stop()

    def test_before_an_upgrade(self) -> None:
        """A replica lost during an upgrade can be replaced at a new address."""
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            cluster.environment = {"PYTHONPATH": str(source(LATEST))}
            cluster.start_each()
            cluster.wait_until_serving()
            cluster.kill("s1r2")
            for path in cluster.folder.glob("db/s1r2.db*"):
                path.unlink()
            (port,) = free_ports(1)
            cluster.addresses["s1r2"] = f"127.0.0.1:{port}"
            cluster.environment = {}
            cluster.kill("s1r0", "s1r1")

            cluster.start_replica("s1r0")
            cluster.configure()
            cluster.start_replica("s1r1")
            cluster.wait_for_leader("s1")
            cluster.start_replica("s1r2")
            cluster.kill("s1r0")
            cluster.start_replica("s1r0")

            cluster.wait_until_upgraded(*cluster.members("s1"))
            cluster.wait_until_caught_up("s1")
            cluster.stop()

    def test_configured_non_member_is_not_counted(self) -> None:
        """A replica that is configured but not a member is not counted."""
        with temporary_cluster(Path(self.mktemp()), GROUPS) as cluster:
            cluster.start_all()
            cluster.stop()
            (port,) = free_ports(1)
            cluster.addresses["s1r3"] = f"127.0.0.1:{port}"
            cluster.configure()

            cluster.start_replica("s1r0")
            cluster.start_replica("s1r1")

            self.assertIn(cluster.wait_for_leader("s1"), ("s1r0", "s1r1"))
            cluster.wait_for_output("s1r0", "lists s1r3, which is not a known member")
            cluster.stop()
