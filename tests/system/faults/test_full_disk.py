"""A disk error stops only the affected replica, and only while the error lasts."""

import contextlib
import re
import resource
import sqlite3
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Protocol

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.faults.disks import mount_namespace_command
from tests.system.line_clients import AdminClient

INVENTORY_OF_THREE = {"lb": 1, "s1": 1, "it": 3}
WRITES_MAX = 5_000
"""Enough writes to use up any space left on a full disk."""

DISK_ERROR = (
    "this replica stops: disk error: .*; it will reopen its database automatically"
)


BREAKS_SYNCS = """
import errno, os, runpy, sys
_, broken, _, *sys.argv = sys.argv
sync = os.fsync
def fsync(descriptor):
    file = os.readlink(f"/proc/self/fd/{descriptor}")
    if file.endswith("/it2.db-wal") and os.path.exists(broken):
        raise OSError(errno.EIO, os.strerror(errno.EIO))
    sync(descriptor)
os.fsync = fsync
runpy.run_path(sys.argv[0], run_name="__main__")
"""
"""A wrapper that runs a Python script with a failing fsync. Syncs of it2's database
fail while the file named by the first argument exists.
"""


class FullDiskTests(SynchronousTestCase):
    """Writes fail on the disk of the inventory replica it2 (L1, L5)."""

    def test_full_file_system(self) -> None:
        """A full file system stops one replica of a process until space is freed."""
        folder = Path(self.mktemp()).absolute()
        unshare = mount_namespace_command()
        disk = LimitedFiles() if unshare is None else SmallFileSystem(unshare, folder)
        self._assert_only_it2_stops(folder, disk)

    def test_limited_files(self) -> None:
        """A file size limit stops a child's replica until it is lifted."""
        self._assert_only_it2_stops(Path(self.mktemp()).absolute(), LimitedFiles())

    def test_locked_database(self) -> None:
        """Another program's lock stops a replica for as long as it is held."""
        with temporary_cluster(Path(self.mktemp()), INVENTORY_OF_THREE) as cluster:
            cluster.start_all()
            cluster.wait_until_caught_up("it")
            other = sqlite3.connect(
                cluster.folder / "db" / "it2.db", isolation_level=None
            )
            other.execute("BEGIN IMMEDIATE")
            with cluster.admin() as admin:
                self._write_until_dead(admin)
                self.assertIn(
                    "waits for its disk: database is locked\n", admin.run("list")
                )
                other.close()
                eventually(
                    lambda: admin.run("list").count("  alive  ") == 5, "it2 is back"
                )
            cluster.wait_until_caught_up("it")
            cluster.stop()

    def test_failed_sync(self) -> None:
        """After a failed fsync, the replica stops and its file is quarantined.

        When it is restarted, it gets the data from the other replicas.
        """
        with temporary_cluster(Path(self.mktemp()), INVENTORY_OF_THREE) as cluster:
            broken = cluster.folder / "broken"
            wrapper = [sys.executable, "-c", BREAKS_SYNCS, str(broken)]
            cluster.start("all", "--role", "all", wrapper=wrapper)
            cluster.wait_until_serving()
            cluster.wait_until_caught_up("it")
            broken.touch()
            with cluster.admin() as admin:
                self._write_until(admin, r"(?m)^it2 .* dead +-$")
                broken.unlink()
                quarantined = cluster.folder / "db" / "it2.db.set-aside-1"
                eventually(quarantined.exists, "the file is set aside")
                log = (cluster.folder / "logs" / "it2.log").read_text()
                self.assertIn("this replica stops: a sync has failed: ", log)
                self.assertEqual(admin.run("start it2"), "started it2\n")
            cluster.wait_until_caught_up("it")
            admitted = "registered the new file of it2"
            eventually(lambda: admitted in cluster.logs(), admitted)
            cluster.stop()

    def _assert_only_it2_stops(self, folder: Path, disk: Disk) -> None:
        with temporary_cluster(folder, INVENTORY_OF_THREE) as cluster:
            disk.start(cluster)
            cluster.wait_until_leads("it0")
            cluster.wait_until_caught_up("it")
            disk.fill()
            with cluster.admin() as admin:
                self._write_until_dead(admin)
                self.assertEqual(admin.run("leader it"), "it0\n")
                set_stock(admin, 42)
                log = (folder / "logs" / "it2.log").read_text()
                for error_line in re.findall(r"(?m)^\S+ (?:error|critical) .*$", log):
                    self.assertRegex(error_line, DISK_ERROR)

                disk.make_room()
                cluster.wait_until_listed("it2", "alive")
                cluster.wait_until_caught_up("it")
                # With it1 down, a write needs the replica that came back.
                self.assertEqual(admin.run("kill it1"), "killed it1\n")
                set_stock(admin, 43)
                self.assertEqual(admin.run("start it1"), "started it1\n")
            cluster.wait_until_caught_up("it")
            cluster.stop()
            disk.end()

    def _write_until_dead(self, admin: AdminClient) -> None:
        self._write_until(admin, r"(?m)^it2 .* dead +waits for its disk: ")

    def _write_until(self, admin: AdminClient, listed: str) -> None:
        for stock in range(WRITES_MAX):
            set_stock(admin, stock)
            if re.search(listed, admin.run("list")):
                return
        self.fail("it2 goes on")


class Disk(Protocol):
    """The disk that it2 writes to."""

    def start(self, cluster: ProcessCluster) -> None:
        """Start the cluster, with it2 on this disk."""

    def fill(self) -> None: ...

    def make_room(self) -> None: ...

    def end(self) -> None:
        """Clean up after the cluster has stopped."""


class SmallFileSystem:
    """A small file system that only the cluster's processes can see."""

    def __init__(self, unshare: Sequence[str], folder: Path) -> None:
        self._unshare = unshare
        self._folder = folder
        self._link = folder / "db" / "it2.db"

    def start(self, cluster: ProcessCluster) -> None:
        small = self._folder / "small"
        small.mkdir()
        self._link.parent.mkdir(mode=0o700)
        self._link.symlink_to(small / "it2.db")
        mount = f"mount -t tmpfs -o size=16m none {small} && exec"
        wrapper = [*self._unshare, "sh", "-c", f'{mount} "$@"', "sh"]
        process = cluster.start("all", "--role", "all", wrapper=wrapper)
        cluster.wait_until_serving()
        self._ballast = Path(f"/proc/{process.pid}/root{small}/ballast")

    def fill(self) -> None:
        with contextlib.suppress(OSError), self._ballast.open("wb", 0) as file:
            while file.write(bytes(4096)):
                pass

    def make_room(self) -> None:
        self._ballast.unlink()

    def end(self) -> None:
        # The link's target disappeared with the mount.
        self._link.unlink()


class LimitedFiles:
    """Simulates a full disk with a file size limit on it2's process."""

    def start(self, cluster: ProcessCluster) -> None:
        cluster.start_all("--processes")
        self._cluster = cluster

    def fill(self) -> None:
        wal = self._cluster.folder / "db" / "it2.db-wal"
        limit_files(self._cluster, "it2", wal.stat().st_size)

    def make_room(self) -> None:
        limit_files(self._cluster, "it2", resource.RLIM_INFINITY)

    def end(self) -> None: ...


def limit_files(cluster: ProcessCluster, name: str, size: int) -> None:
    """Limit the size of a replica process's files to ``size`` bytes."""
    pid = cluster.pid(name)
    assert pid is not None
    _, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, hard))


def set_stock(admin: AdminClient, stock: int) -> None:
    set_it = partial(admin.run, f"stock A {stock}")
    expected = f"A  {stock}\n"
    eventually(lambda: set_it() == expected, expected)
