"""Replica files that are lost, replaced by old copies or altered (S1, S4)."""

import re
import shutil
import sqlite3
import subprocess
import sys
import textwrap
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.repository import TOP
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.faults.disks import files
from tests.system.line_clients import LineClient

TIMING = "[timing]\nlog_kept = 20\nelection_timeout = 2\n"
"""A short log forces snapshots, and a long timeout avoids elections on a busy machine.
"""
INVENTORY_OF_THREE = {"lb": 1, "s1": 1, "it": 3}
INVENTORY_OF_TWO = {"lb": 1, "s1": 1, "it": 2}


def is_fully_committed(file: Path) -> bool:
    """Return whether a database records all its log entries as committed."""
    with closing(sqlite3.connect(file)) as database:
        (committed,) = database.execute(
            "SELECT commit_index = (SELECT MAX(idx) FROM log) FROM hard_state"
        ).fetchone()
    return bool(committed)


class LostFileTests(SynchronousTestCase):
    """The inventory replica it2 starts with a new file and is admitted again."""

    def _run_with_corruption(
        self, corrupt: Callable[[ProcessCluster], None], logged: str
    ) -> ProcessCluster:
        """Corrupt it2's file while it is down, and check that it rejoins."""
        with temporary_cluster(
            Path(self.mktemp()), INVENTORY_OF_THREE, extra=TIMING
        ) as cluster:
            cluster.start_all()
            cluster.wait_until_leads("it0")
            eventually(lambda: self._has_compacted(cluster), "a compacted log")
            cluster.wait_until_caught_up("it")
            cluster.admin_command("kill it2")
            corrupt(cluster)
            cluster.admin_command("start it2")

            eventually(lambda: self._log(cluster).count(logged), logged)
            eventually(lambda: "the new file of it2" in self._log(cluster), "taken")
            cluster.admin_command("kill it1")
            self._change_stock(cluster, 1)
            cluster.admin_command("start it1")
            cluster.wait_until_caught_up("it")
            cluster.stop()
            checked = cluster.tool("check")
            self.assertEqual(checked.returncode, 0, checked.stdout)
        return cluster

    def _change_stock(self, cluster: ProcessCluster, times: int) -> None:
        with cluster.admin() as admin:

            def is_set(stock: int) -> bool:
                return admin.run(f"stock A {stock}") == f"A  {stock}\n"

            for stock in range(times):
                eventually(partial(is_set, stock), f"{stock} of A")

    def _has_compacted(self, cluster: ProcessCluster) -> bool:
        """Write some entries, and return whether the leader has deleted its first."""
        self._change_stock(cluster, 50)
        with LineClient(cluster.addresses["it0"]) as line:
            return bool(line.call("status")["first"] > 1)

    def _log(self, cluster: ProcessCluster) -> str:
        return (cluster.folder / "logs" / "it2.log").read_text()

    def _is_quarantined(self, cluster: ProcessCluster) -> bool:
        return (cluster.folder / "db" / "it2.db.set-aside-1").exists()

    def test_lost_file_is_rebuilt(self) -> None:
        """A replica without a file gets a snapshot and becomes a voter again."""

        def lose(cluster: ProcessCluster) -> None:
            for path in files(cluster, "it2"):
                path.unlink()

        cluster = self._run_with_corruption(lose, "installed a snapshot")
        self.assertFalse(self._is_quarantined(cluster))

    def test_old_copy(self) -> None:
        """An old copy is quarantined, since peers saw a later incarnation."""

        def restore(cluster: ProcessCluster) -> None:
            old = Path(self.mktemp())
            old.mkdir()
            for path in files(cluster, "it2"):
                shutil.copy(path, old)
            cluster.admin_command("start it2")
            self._change_stock(cluster, 30)
            cluster.wait_until_caught_up("it")
            cluster.admin_command("kill it2")
            for path in files(cluster, "it2"):
                path.unlink()
            for path in old.iterdir():
                shutil.copy(path, cluster.folder / "db")

        cluster = self._run_with_corruption(restore, "the database is an old copy")
        self.assertTrue(self._is_quarantined(cluster))

    def test_altered_tables_are_detected(self) -> None:
        """Tables altered by another program are detected at the next start."""

        def alter(cluster: ProcessCluster) -> None:
            self._alter(cluster, "UPDATE items SET stock = 7")

        cluster = self._run_with_corruption(
            alter, "the tables differ from what was applied"
        )
        self.assertTrue(self._is_quarantined(cluster))

    def test_altered_with_its_digest(self) -> None:
        """Altered tables with a matching digest are detected by the peers."""

        def alter(cluster: ProcessCluster) -> None:
            self._alter(cluster, "UPDATE items SET name = 'other'", "DROP TABLE digest")

        cluster = self._run_with_corruption(
            alter, "differ from those of the other replicas"
        )
        self.assertTrue(self._is_quarantined(cluster))

    def _alter(self, cluster: ProcessCluster, *statements: str) -> None:
        path = cluster.folder / "db" / "it2.db"
        with closing(sqlite3.connect(path, isolation_level=None)) as file:
            for statement in statements:
                file.execute(statement)


class RepairTests(SynchronousTestCase):
    """A stopped group reports why, and the documented repair works."""

    def test_most_are_altered(self) -> None:
        """The documented script admits a new file next to the only intact one."""
        with self._running(INVENTORY_OF_THREE) as cluster:
            self._alter(cluster, "it1", "UPDATE items SET stock = 7")
            self._alter(cluster, "it2", "UPDATE items SET stock = 7")
            cluster.admin_command("start it1")
            cluster.admin_command("start it2")
            for name in ("it0", "it1", "it2"):
                self._wait_until_stopped(
                    cluster, name, "files of it1 and it2 are new or outdated"
                )
            self._repair(cluster, "it0", "it1")

    def test_group_of_two(self) -> None:
        """A group of two cannot admit a new file, but the script repairs it."""
        with self._running(INVENTORY_OF_TWO) as cluster:
            cluster.admin_command("kill it1")
            self._lose(cluster, "it1")
            cluster.admin_command("start it1")
            for name in ("it0", "it1"):
                self._wait_until_stopped(
                    cluster, name, "file of it1 is new or outdated"
                )
            self._repair(cluster, "it0", "it1")

    def test_different_tables(self) -> None:
        """If all files differ, the operator keeps one and the rest are rebuilt."""
        with self._running(INVENTORY_OF_THREE) as cluster:
            for name in ("it1", "it2"):
                own = f"UPDATE items SET name = '{name}'"
                self._alter(cluster, name, own, "DROP TABLE digest")
            cluster.admin_command("restart it0")
            cluster.admin_command("start it1")
            cluster.admin_command("start it2")
            for name in ("it0", "it1", "it2"):
                self._wait_until_stopped(cluster, name, "have different tables")
            cluster.stop()
            checked = cluster.tool("check")
            self.assertEqual(checked.returncode, 1)
            self.assertIn("no majority of the group agrees", checked.stdout)

            self._lose(cluster, "it1")
            self._lose(cluster, "it2")
            cluster.start("all", "--role", "all")
            for name in ("it0", "it1", "it2"):
                self._wait_until_stopped(
                    cluster, name, "files of it1 and it2 are new or outdated"
                )
            self._repair(cluster, "it0", "it1")

    def test_live_copies(self) -> None:
        """Copies of a running group resume from the majority's state.

        A newer copy is quarantined, but the operator can choose to resume from it
        instead.
        """
        with self._running(INVENTORY_OF_THREE) as cluster:
            db, copies = cluster.folder / "db", cluster.folder / "copies"
            copies.mkdir()
            cluster.admin_command("stock A 41")
            for name in ("it0", "it1", "it2"):
                if name == "it2":
                    cluster.admin_command("stock A 42")
                cluster.wait_until_caught_up("it")
                eventually(
                    partial(is_fully_committed, db / f"{name}.db"),
                    f"{name} has noted that",
                )
                with (
                    closing(sqlite3.connect(db / f"{name}.db")) as file,
                    closing(sqlite3.connect(copies / f"{name}.db")) as copy,
                ):
                    file.backup(copy)
            cluster.stop()

            self._restore(cluster, "it0", "it1", "it2")
            others = ("lb0", "s1r0", "it0", "it1")
            cluster.start("all", *(f"--replica={name}" for name in others))
            cluster.wait_until_serving()
            self.assertEqual(cluster.admin_command("stock A"), "A  41\n")
            cluster.start_replica("it2")
            log = cluster.folder / "logs" / "it2.log"
            eventually(lambda: "older copies" in log.read_text(), "it2 is set aside")
            self.assertRegex(log.read_text(), r"the entries \d+ to \d+ of this replica")
            cluster.wait_until_caught_up("it")
            cluster.stop()

            self._restore(cluster, "it2")
            cluster.start("all", "--role", "all")
            self._wait_until_stopped(
                cluster, "it2", "files of it0 and it1 are new or outdated"
            )
            self._repair(cluster, "it2", "it0")

    def _restore(self, cluster: ProcessCluster, *names: str) -> None:
        """Delete the inventory's files and restore the named replicas' copies."""
        for name in ("it0", "it1", "it2"):
            self._lose(cluster, name)
        for name in names:
            shutil.copy(cluster.folder / "copies" / f"{name}.db", cluster.folder / "db")

    @contextmanager
    def _running(self, groups: dict[str, int]) -> Iterator[ProcessCluster]:
        """Provide a running cluster whose inventory has a known write."""
        with temporary_cluster(Path(self.mktemp()), groups) as cluster:
            cluster.start_all()
            cluster.wait_until_leads("it0")
            cluster.admin_command("stock A 42")
            cluster.wait_until_caught_up("it")
            yield cluster

    def _alter(self, cluster: ProcessCluster, name: str, *statements: str) -> None:
        cluster.admin_command(f"kill {name}")
        path = cluster.folder / "db" / f"{name}.db"
        with closing(sqlite3.connect(path, isolation_level=None)) as file:
            for statement in statements:
                file.execute(statement)

    def _lose(self, cluster: ProcessCluster, name: str) -> None:
        for path in files(cluster, name):
            path.unlink()

    def _wait_until_stopped(
        self, cluster: ProcessCluster, name: str, reason: str
    ) -> None:
        """Wait until the log and status give the reason and point to the docs."""
        log = cluster.folder / "logs" / f"{name}.log"

        def has_logged_reason() -> bool:
            (*_, last) = [
                line
                for line in ["", *log.read_text().splitlines()]
                if "the group has stopped" in line or not line
            ]
            return reason in last and "Repairing a stopped group" in last

        eventually(has_logged_reason, f"{name} says why")
        self.assertRegex(
            cluster.admin_command(f"status {name}"), f"stopped: .*{reason}"
        )

    def _repair(self, cluster: ProcessCluster, *names: str) -> None:
        """Run the repair script from the manual on these replicas' files."""
        cluster.stop()
        db = cluster.folder / "db"
        manual = (TOP / "docs/operator/repair.md").read_text("utf-8")
        (script,) = re.findall(r"(?ms)^ +```python\n(.*?)^ +```$", manual)
        repair = [sys.executable, "-c", textwrap.dedent(script)]
        subprocess.run([*repair, *(db / f"{name}.db" for name in names)], check=True)

        cluster.start_all()
        eventually(lambda: "learner" not in cluster.admin_command("list"), "all count")
        cluster.wait_until_caught_up("it")
        self.assertRegex(cluster.admin_command("stock"), r"(?m)^A +42$")
        cluster.stop()
        checked = cluster.tool("check")
        self.assertEqual(checked.returncode, 0, checked.stdout)
