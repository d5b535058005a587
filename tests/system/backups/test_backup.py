"""Backing up a running shop and restoring it into a new cluster."""

import shutil
import subprocess
import sys
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

GROUPS = {"lb": 1, "s1": 3, "it": 1}
LATER = {"lb": 1, "s1": 1, "it": 3}

PAUSED_BACKUP = """
import sys
from cartnet.tools import main, progress

def pause(step):
    if step == "copying the inventory":
        print("paused", flush=True)
        sys.stdin.read()

progress.show = pause
sys.exit(main.main(["backup", "--with-credentials", "during.backup"]))
"""
"""Makes a backup that waits after the shards, until its standard input is closed."""


class BackupTests(SynchronousTestCase):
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


def test_shard_is_added_during_a_backup(tmp_path: Path) -> None:
    """The backup has the new shard's customers, though the configuration lacks it."""
    with temporary_cluster(tmp_path / "shop", {"lb": 1, "s1": 1, "it": 1}) as cluster:

        def control(*words: str) -> None:
            eventually(lambda: cluster.tool("ctl", *words).returncode == 0, words[0])

        cluster.start_all()
        cluster.wait_until_upgraded()
        with subprocess.Popen(
            [sys.executable, "-c", PAUSED_BACKUP],
            cwd=cluster.folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        ) as backup:
            assert backup.stdout is not None
            assert backup.stdout.readline() == b"paused\n"
            control("add-shard", "s2", f"127.0.0.1:{free_ports(1)[0]}")
            control("close-shard", "s1")  # This succeeds once s2 is open.
            with RetryingClient("ada", cluster.balancers) as ada:
                ada.sign_up()
                ada.call("add_to_cart", {"item": "A", "quantity": 2})
                order = ada.call("checkout")["id"]
            assert b": 4 groups, " in backup.communicate()[0]
        assert ": 4 groups, " in cluster.tool("backup", "after.backup").stdout
        cluster.stop()
        shutil.rmtree(cluster.folder / "db")

        restored = cluster.tool("restore", "during.backup")

        assert restored.stdout.startswith("restored: 1 user, 3 items, 1 order\n")
        cluster.start_all()
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.log_in()
            assert [each["id"] for each in ada.orders()] == [order]
        cluster.stop()
