"""Disk faults."""

import sqlite3
from collections.abc import Container
from pathlib import Path
from typing import Final

from cartnet.replication.cluster.topology import Group
from cartnet.replication.storage.schema import OWN_TABLES
from cartnet.replication.storage.syncs import SyncFailed
from cartnet.shop.assembly.witnesses import WITNESS_WAIT_SECONDS
from cartnet.verification.simulator.disk import DiskSpeed, SimulatedDisk
from cartnet.verification.simulator.faults.hooks import Hooks
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.workload.findings import Tally

SYNC_SECONDS_MAX: Final = 1.0
"""The time to wait for the next fsync, in order to make it fail. Under write load, an
fsync occurs within this time.
"""

WRITES: Final = ("INSERT", "UPDATE", "DELETE", "COMMIT")


class DiskFaults:
    """Injects disk faults. Each fault method returns whether it was applied."""

    def __init__(self, victims: Victims, normal_speed: DiskSpeed, tally: Tally) -> None:
        self._victims = victims
        self._tally = tally
        self._cluster = victims.cluster
        self._random = victims.random
        self._normal_speed = normal_speed
        self._copies: dict[str, list[dict[Path, bytes]]] = {}
        self._hooks = Hooks()

    def slow(self) -> bool:
        """Make one disk's syncs take up to hundreds of times longer than usual."""
        name = self._victims.any()
        speed = DiskSpeed(job=0.001, sync=self._random.choice((0.01, 0.05, 0.3)))
        self._cluster.world.hosts[name].disk.speed = speed
        return True

    def stall(self) -> bool:
        """Block all syncs on one disk for a few seconds, preferably a leader's."""
        name = self._victims.leader() or self._victims.any()
        self._cluster.world.hosts[name].disk.stall(self._random.uniform(0.5, 6))
        return True

    def full(self) -> bool:
        """Fail every write to one disk until :meth:`repair` is called."""

        def before(sql: str) -> None:
            if sql.startswith(WRITES):
                raise sqlite3.OperationalError("database or disk is full")

        name = self._victims.any()
        self._hooks.add(self._cluster.world.hosts[name].disk.before, before)
        return True

    def write_error(self) -> bool:
        """Fail one of the next few writes or commits on one disk."""
        disk = self._cluster.world.hosts[self._victims.any()].disk
        left = self._random.randrange(20)

        def before(sql: str) -> None:
            nonlocal left
            left -= sql.startswith(WRITES)
            if left < 0:
                disk.before.pop(before)
                raise sqlite3.OperationalError("disk I/O error")

        self._hooks.add(disk.before, before)
        return True

    def sync_error(self) -> bool:
        """Make an fsync fail, although the written data can already be read back.

        The process must not write anything afterwards, and its database file counts as
        lost.
        """
        name = self._victims.expendable()
        if name is None:
            return False
        disk = self._cluster.world.hosts[name].disk

        def after(sql: str) -> None:
            if sql != "COMMIT":
                return
            disk.after.pop(after)
            process = disk.process
            self._tally.reached["a sync failed"] += 1

            def before(sql: str) -> None:
                if disk.process is not process:
                    disk.before.pop(before)
                    return
                self._tally.require(
                    "S1 nothing is committed after a failed sync",
                    sql != "COMMIT",
                    name,
                )

            disk.before[before] = None
            if name in self._cluster.old_hosts:
                assert self._cluster.old_release is not None
                self._tally.reached["an old release's sync failed"] += 1
                raise self._cluster.old_release.adapter.sync_error()
            raise SyncFailed("a sync has failed: disk I/O error")

        disk.after[after] = None
        # Let the sync fail now, before another fault destroys a second file.
        self._cluster.run_for(SYNC_SECONDS_MAX)
        if after not in disk.after:
            return True
        del disk.after[after]
        return False

    def tear(self) -> bool:
        """Schedule a power cut that loses all or the last part of the unsynced writes.

        The power cut sometimes interrupts a stalled sync, and sometimes hits a whole
        group at once.
        """
        name = self._victims.running()
        if name is None:
            return False
        seconds = self._random.uniform(0.02, 0.7)
        whole_group = self._random.random() < 0.4
        for each in (
            self._cluster.topology.group_of(name).names if whole_group else [name]
        ):
            if each in self._cluster.replicas:
                self._tear(each, seconds)
        return True

    def _tear(self, name: str, seconds: float) -> None:
        host = self._cluster.world.hosts[name]
        process = host.process
        host.disk.tearing = True
        if self._random.random() < 0.5:
            host.disk.stall(seconds)

        def cut() -> None:
            if host.process is process and host.disk.tearing:
                self._cluster.kill(name, power_lost=True)

        self._cluster.world.clock.callLater(seconds, cut)

    def wipe(self) -> bool:
        """Power off some replicas of a group, at most a minority, and erase their
        disks.
        """
        names = self._victims.expendable_minority()
        self._cluster.kill(*names, power_lost=True)
        for name in names:
            self._cluster.world.hosts[name].disk.wipe()
        return bool(names)

    def lose_group(self) -> bool:
        """Start a whole group without its databases, and put them back a while later.

        A shard that is in the balancers' shard map may lose its marker files too.
        """
        cluster, group = self._cluster, self._random.choice(self._victims.groups)
        disks = {name: cluster.world.hosts[name].disk for name in group.names}
        # Skip this fault if an old release runs, because it would start with an empty
        # database. Also skip it if members change, because join markers then keep the
        # group from starting.
        if cluster.old_release is not None or cluster.has_member_changes:
            return False
        if not all(disk.markers and not disk.damaged for disk in disks.values()):
            return False
        loses_markers = self._is_in_shard_map(group) and self._random.random() < 0.5
        cluster.kill(*[name for name in disks if name in cluster.replicas])
        copies = {name: (disk.copy(), {*disk.markers}) for name, disk in disks.items()}
        for disk in disks.values():
            disk.wipe()
            if loses_markers:
                disk.markers.clear()
        cluster.start(*disks)
        # Put the databases back before WITNESS_WAIT_SECONDS have passed. After that, a
        # shard without markers that cannot reach the balancers forms an empty Raft
        # group. That group accepts no data, but the checks would compare its log with
        # the old group's.
        seconds_max = 0.9 * WITNESS_WAIT_SECONDS if loses_markers else 4
        cluster.run_for(self._random.uniform(1, seconds_max))
        cluster.kill(*[name for name in disks if name in cluster.replicas])
        for name, (copy, markers) in copies.items():
            disks[name].restore(copy, is_current=True)
            disks[name].markers = markers
        cluster.start(*disks)
        return True

    def _is_in_shard_map(self, group: Group) -> bool:
        """Return whether every balancer has the group's id safely in its tables."""
        for name in self._cluster.topology.balancers.names:
            disk = self._cluster.world.hosts[name].disk
            if disk.damaged or disk.tearing:
                return False
            try:
                (file,) = disk.files.values()
                found = file.plain_cursor().execute(
                    "SELECT group_id FROM shards WHERE name = ?", (group.name,)
                )
            except ValueError, sqlite3.Error:
                return False  # The balancer is still creating its database.
            if not any(group_id for (group_id,) in found):
                return False
        return True

    def old_copy(self) -> bool:
        """Replace a replica's files with an outdated copy.

        The copy was taken a few seconds ago, or during an earlier fault.
        """
        name = self._victims.expendable()
        if name is None:
            return False
        disk = self._cluster.world.hosts[name].disk
        self._cluster.kill(name)
        copies = self._copies.setdefault(name, [])
        copies.append(disk.copy())
        self._cluster.start(name)
        self._cluster.run_for(self._random.uniform(1, 3))
        if not self._cluster.is_fully_joined(
            self._cluster.topology.group_of(name).name
        ):
            return False
        self._cluster.kill(name)
        disk.restore(self._random.choice(copies))
        self._cluster.start(name)
        return True

    def flip(self) -> bool:
        """Flip a random bit in the database files of at most a minority of a group."""
        names = self._victims.expendable_minority()
        self._cluster.kill(*names)
        flipped = [self._flip(self._cluster.world.hosts[name].disk) for name in names]
        return any(flipped)

    def _flip(self, disk: SimulatedDisk) -> bool:
        ((path, image),) = disk.copy().items()
        if not image:
            return False
        # The storage layer's own rows are so small that a uniform choice would miss
        # them.
        storage_rows, offsets = _storage_row_ranges(image), range(len(image))
        if storage_rows and self._random.random() < 0.5:
            offsets = self._random.choice(storage_rows)
        offset = self._random.choice(offsets)
        flipped = bytes([image[offset] ^ (1 << self._random.randrange(8))])
        disk.restore({path: image[:offset] + flipped + image[offset + 1 :]})
        return True

    def repair(self, still_slow: Container[str] = ()) -> None:
        """End the ongoing disk faults. Damage to files is not undone.

        :param still_slow: the hosts whose disks keep their present speed.
        """
        for name in self._cluster.topology.names:
            disk = self._cluster.world.hosts[name].disk
            if name not in still_slow:
                disk.speed = self._normal_speed
            disk.end_stall()
            disk.tearing = False
        self._hooks.clear()


def _storage_row_ranges(image: bytes) -> list[range]:
    """Return the byte ranges of a database file that hold the storage layer's rows.

    There is one range for the root page of each of that layer's non-empty tables.
    """
    connection = sqlite3.connect(":memory:")
    try:
        connection.deserialize(image)
        (size,) = connection.execute("PRAGMA page_size").fetchone()
        tables = connection.execute("SELECT name, rootpage FROM sqlite_master")
        pages = [page for name, page in tables if name in OWN_TABLES]
    except sqlite3.Error, UnicodeDecodeError:
        return []  # The database is already corrupt.
    finally:
        connection.close()
    offsets = []
    for page in pages:
        start, end = (page - 1) * size, page * size
        # A page's cells lie at its end. Bytes 5 and 6 of its header give their offset.
        cells = int.from_bytes(image[start + 5 : start + 7])
        offsets.append(range(start + cells, end))
    return [each for each in offsets if each]
