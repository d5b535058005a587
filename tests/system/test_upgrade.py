"""Rolling upgrades from the previous release to the current code, and rollbacks."""

import random
from functools import partial
from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

import cartnet
from cartnet import __version__
from cartnet.base import versions
from tests.released import LATEST, source
from tests.released.operator_calls import failure
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.upgrade.rolling_upgrade import WAITED_SECONDS_MAX, upgrade

LOG_KEPT = 20
"""A log this short, in entries, forces a snapshot for a replica without a file."""


def test_any_order(tmp_path: Path) -> None:
    """Twelve processes can be upgraded one by one in any order.

    No call waits longer than a second, no write is lost or repeated, and all digests
    stay equal.
    """
    outcome = upgrade(tmp_path / "cluster", random.randrange(10**6))
    if outcome.machine.was_fast_enough:
        assert outcome.longest <= WAITED_SECONDS_MAX, "\n".join(outcome.lines)


class RollingTests(SynchronousTestCase):
    """Customers keep their sessions and carts during an upgrade (S1 to S9, L1)."""

    @pytest.mark.usefixtures("cold_starts")
    def test_under_a_supervisor(self) -> None:
        """With ``--processes``, restarted children run the newly installed release."""
        groups = {"lb": 1, "s1": 3, "it": 1}
        with temporary_cluster(Path(self.mktemp()), groups) as cluster:
            installed = cluster.folder / "installed"
            installed.symlink_to(source(LATEST))
            cluster.environment = {"PYTHONPATH": str(installed)}
            cluster.start_all("--processes")
            cluster.wait_for_output("all", "serving")
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                ada.call("add_to_cart", {"item": "A", "quantity": 1})

                installed.unlink()
                installed.symlink_to(Path(cartnet.__file__).parents[1])
                for name in cluster.addresses:
                    reply = cluster.admin_command(f"restart {name}")
                    self.assertEqual(reply, f"restarted {name}\n")
                    for group in groups:
                        cluster.wait_until_caught_up(group)
                cluster.wait_until_upgraded()
                cart = ada.call("add_to_cart", {"item": "A", "quantity": 1})
                order = ada.call("checkout", {"version": cart["version"]})
                self.assertEqual(order["total"], 200)
            cluster.stop()


class RollbackTests(SynchronousTestCase):
    """Rolling back to the previous release, and the limits of that."""

    HOSTS = (("lb0", "s1r0"), ("lb1", "s1r1"), ("lb2", "s1r2", "it0"))
    """The replicas of each process."""

    def test_rollback_works_until_groups_are_upgraded(self) -> None:
        """A process can roll back, without its files, until its groups are upgraded.

        After that the groups reject it and both logs explain why. Its empty balancer
        refuses calls, and the others go on selling.
        """
        extra = f"[timing]\nlog_kept = {LOG_KEPT}\n"
        groups = {"lb": 3, "s1": 3, "it": 1}
        with temporary_cluster(Path(self.mktemp()), groups, extra=extra) as cluster:
            for host in range(len(self.HOSTS)):
                self._start(cluster, host, old=True)
            cluster.wait_until_serving()
            with cluster.crowd(1) as crowd:
                self._replace(cluster, 0)
                self._replace(cluster, 1)
                (shopper,) = crowd.shoppers
                eventually(lambda: shopper.units > 3 * LOG_KEPT, "a log that is cut")
                self._roll_back(cluster)
                self._wait_until_logged(cluster, "s1r1", "installed a snapshot")
                for name in self.HOSTS[1]:
                    registered = f"has registered the new file of {name}"
                    self._wait_until_logged(cluster, name, registered)

                self._replace(cluster, 1)
                self._replace(cluster, 2)
                cluster.wait_until_upgraded()
                self._roll_back(cluster)
                for name, other in (("lb1", "lb0"), ("s1r1", "s1r0")):
                    reason = (
                        f"group {name[:2]} is at format version {versions.NEWEST}, but"
                        f" the release of {name} supports only version"
                        f" {versions.OLDEST_SERVED}: start {name} with cartnet"
                        f" {__version__}"
                    )
                    self._wait_until_logged(cluster, name, f"other side: {reason}")
                    self._wait_until_logged(cluster, other, reason)
                error = failure(cluster.addresses["lb1"], "create_guest", {})
                self.assertEqual(error.code, "unavailable")
                self.assertIn("lb1 is not serving yet", error.message)
                crowd.wait_for_progress()
                crowd.verify()
            cluster.stop()

    def _start(self, cluster: ProcessCluster, host: int, *, old: bool = False) -> None:
        cluster.environment = {"PYTHONPATH": str(source(LATEST))} if old else {}
        options = [f"--replica={name}" for name in self.HOSTS[host]]
        cluster.start(f"host{host}", *options, "--admin", "none")

    def _replace(self, cluster: ProcessCluster, host: int) -> None:
        """Restart a process with the current code."""
        cluster.stop(f"host{host}")
        self._start(cluster, host)
        for name in self.HOSTS[host]:
            eventually(partial(knows_leader, cluster, name), f"{name} knows who leads")

    def _roll_back(self, cluster: ProcessCluster) -> None:
        """Restart host1 with the old release, deleting the files it rejects."""
        cluster.stop("host1")
        cluster.environment = {"PYTHONPATH": str(source(LATEST))}
        for name in self.HOSTS[1]:
            error = cluster.failed_start("--replica", name)
            self.assertIn(f"db/{name}.db has format {versions.NEWEST}, but", error)
            self.assertIn(f"with cartnet {__version__}, or go back", error)
            for path in cluster.folder.glob(f"db/{name}.db*"):
                path.unlink()
        self._start(cluster, 1, old=True)

    def _wait_until_logged(self, cluster: ProcessCluster, name: str, text: str) -> None:
        log = cluster.folder / "logs" / f"{name}.log"
        eventually(lambda: text in log.read_text(), f"{name} logs {text!r}")


def knows_leader(cluster: ProcessCluster, name: str) -> bool:
    """Return whether a replica responds and knows its leader."""
    beat = cluster.heartbeat(name)
    return beat is not None and beat["leader"] is not None
