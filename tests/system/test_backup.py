"""Backing up a running shop and restoring it into a new cluster."""

from __future__ import annotations

from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

GROUPS = {"lb": 1, "s1": 3, "it": 1}
LATER = {"lb": 1, "s1": 1, "it": 3}


class BackupTests(SynchronousTestCase):
    @pytest.mark.standard
    def test_backup_during_failover_can_be_restored(self) -> None:
        """A backup taken during a failover holds every order acknowledged before it.

        It is restored into groups of different sizes. A scheduled backup is also made.
        """
        extra = "[backup]\nfolder = daily\n"
        with temporary_cluster(Path(self.mktemp()), GROUPS, extra=extra) as cluster:
            cluster.start_each()
            cluster.wait_until_upgraded()  # E-mail usernames need a newer format.
            file = cluster.folder / "shop.backup"
            with RetryingClient("ada@example.com", cluster.balancers) as ada:
                ada.sign_up()
                orders = []
                for _ in range(3):
                    ada.call("add_to_cart", {"item": "A", "quantity": 2})
                    orders.append(ada.call("checkout")["id"])
                with cluster.crowd(2):
                    leader = cluster.wait_for_leader("s1")
                    cluster.kill(leader)
                    backup = cluster.tool("backup", "--with-credentials", str(file))
                    cluster.start_replica(leader)
                    cluster.wait_until_caught_up("s1")
                self.assertEqual(backup.returncode, 0, backup.stderr)
            daily = cluster.folder / "daily"
            eventually(lambda: list(daily.glob("cartnet-*.backup")), "one by itself")
            cluster.stop()
            self.assertIn('"what": "backup", "outcome": "ok"', cluster.logs())
            self.assertIn("is the cluster running", cluster.tool("backup", "no").stderr)

        with temporary_cluster(Path(self.mktemp()), LATER) as restored:
            done = restored.tool("restore", str(file.resolve()))
            self.assertEqual(done.returncode, 0, done.stderr)
            restored.start_all()
            restored.wait_until_serving()
            with RetryingClient("ada@example.com", restored.balancers) as ada:
                ada.log_in()
                found = ada.call("list_orders")["orders"]
                self.assertEqual([order["id"] for order in found], orders[::-1])
                ada.call("add_to_cart", {"item": "A", "quantity": 1})
                self.assertNotIn(ada.call("checkout")["id"], orders)
            restored.stop()
            self.assertNotIn("operator-password", restored.out("all"))
