"""Simulated disks."""

import sqlite3
from pathlib import Path
from typing import Any

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.environment import Worker
from cartnet.verification.simulator.disk import Killed
from cartnet.verification.simulator.faults.hooks import Hooks
from cartnet.verification.simulator.world import World
from cartnet.verification.workload.findings import GuaranteeViolation

PATH = Path("db/s1r0.db")


def insert_job(number: int, *, sync: bool = True) -> Any:
    """Return a job that inserts a number in one transaction, synced or not."""

    def job(connection: Any) -> int:
        cursor = connection.cursor()
        cursor.execute(f"PRAGMA synchronous = {'FULL' if sync else 'NORMAL'}")
        cursor.execute("BEGIN IMMEDIATE")
        cursor.execute("CREATE TABLE IF NOT EXISTS numbers (number INTEGER)")
        cursor.execute("INSERT INTO numbers VALUES (?)", (number,))
        cursor.execute("COMMIT")
        return number

    return job


def numbers(connection: Any) -> list[int]:
    rows = connection.execute("SELECT number FROM numbers ORDER BY number").fetchall()
    return [number for (number,) in rows]


class DiskTests(SynchronousTestCase):
    """Disk jobs, and what survives a crash."""

    def setUp(self) -> None:
        self.world = World(3)
        self.host = self.world.host("a")
        self.worker = self.open()

    def open(self, *, read_only: bool = False) -> Worker:
        return self.host.environment.disk.open(PATH, read_only=read_only)

    def run_all(self) -> None:
        self.world.clock.run_for(10)

    def stored(self) -> list[int]:
        """Return the numbers that a process would find in the file now."""
        reading = self.open(read_only=True).run(numbers)
        self.run_all()
        found: list[int] = self.successResultOf(reading)
        return found

    def test_jobs_take_time(self) -> None:
        """Jobs of one worker run in order, each after some time."""
        first = self.worker.run(insert_job(1))
        second = self.worker.run(insert_job(2))
        self.assertNoResult(first)

        self.world.clock.run_while(lambda: not first.called, seconds_max=1)
        self.assertNoResult(second)
        self.run_all()

        self.assertEqual(self.successResultOf(second), 2)
        self.assertEqual(self.stored(), [1, 2])

    def test_failure(self) -> None:
        """A job that raises is rolled back, and later jobs are unaffected."""

        def failing(connection: Any) -> None:
            connection.execute("BEGIN")
            connection.execute("CREATE TABLE other (x)")
            connection.execute("INSERT INTO nowhere VALUES (1)")

        failed = self.worker.run(failing)
        after = self.worker.run(insert_job(1))
        self.run_all()

        self.failureResultOf(failed, sqlite3.OperationalError)
        self.assertEqual(self.successResultOf(after), 1)

    def test_crash_is_silent(self) -> None:
        """After a crash, pending jobs never complete and their data is not stored."""
        done = self.worker.run(insert_job(1))
        self.run_all()
        waiting = [self.worker.run(insert_job(number)) for number in (2, 3)]

        self.host.crash()
        self.run_all()

        self.successResultOf(done)
        for deferred in waiting:
            self.assertNoResult(deferred)
        self.assertEqual(self.stored(), [1])

    def test_power_cut(self) -> None:
        """A power cut keeps synced data, and may or may not lose the rest."""
        found = set()
        for seed in range(20):
            self.world = World(seed)
            self.host = self.world.host("a")
            worker = self.open()
            jobs: list[Deferred[Any]] = [
                worker.run(insert_job(1)),
                worker.run(insert_job(2, sync=False)),
                worker.run(insert_job(3)),
                worker.run(insert_job(4, sync=False)),
            ]
            self.run_all()
            for job in jobs:
                self.successResultOf(job)
            self.host.crash(power_lost=True)
            found.add(tuple(self.stored()))

        self.assertEqual(found, {(1, 2, 3), (1, 2, 3, 4)})

    def test_torn_write(self) -> None:
        """A torn write loses any suffix of the unsynced transactions."""
        found = set()
        for seed in range(20):
            self.world = World(seed)
            self.host = self.world.host("a")
            worker = self.open()
            worker.run(insert_job(1))
            self.run_all()
            self.host.disk.tearing = True
            for number in (2, 3, 4):
                worker.run(insert_job(number, sync=False))
            self.run_all()
            self.host.crash(power_lost=True)
            found.add(tuple(self.stored()))

        self.assertEqual(found, {(1,), (1, 2), (1, 2, 3), (1, 2, 3, 4)})

    def test_power_cut_in_a_sync(self) -> None:
        """A power cut during a sync loses data that readers have already seen."""
        self.worker.run(insert_job(1))
        self.run_all()
        self.host.disk.tearing = True
        self.host.disk.stall(10)
        job = self.worker.run(insert_job(2))
        self.world.clock.run_for(1)
        reading = self.open(read_only=True).run(numbers)
        self.world.clock.run_for(1)

        self.host.crash(power_lost=True)

        self.assertNoResult(job)
        self.assertEqual(self.successResultOf(reading), [1, 2])
        self.assertEqual(self.stored(), [1])

    def test_process_crash_spares_unsynced(self) -> None:
        """The operating system keeps what a killed process had written."""
        self.worker.run(insert_job(1, sync=False))
        self.run_all()

        self.host.crash()

        self.assertEqual(self.stored(), [1])

    def test_crash_keeps_damage(self) -> None:
        """A crash does not change a file that is already corrupt."""
        self.worker.run(insert_job(1))
        self.run_all()
        disk = self.host.disk
        self.host.crash()
        damaged = disk.copy()[PATH].replace(b"CREATE TABLE", b"CREATE TABBY")
        disk.restore({PATH: damaged})
        self.open().run(insert_job(2)).addErrback(
            lambda reason: reason.trap(sqlite3.DatabaseError)
        )
        self.run_all()

        self.host.crash()

        self.assertEqual(disk.copy(), {PATH: damaged})

    def test_failed_check_ends_the_run(self) -> None:
        """A failed check inside a job ends the run, not just that job."""

        def find(sql: str) -> None:
            raise GuaranteeViolation("S1 a check", "that found something")

        self.host.disk.before[find] = None
        self.worker.run(insert_job(1))

        self.assertRaises(GuaranteeViolation, self.run_all)

    def test_interrupt(self) -> None:
        """An interrupt fails only the running job."""
        running = self.worker.run(insert_job(1))
        waiting = self.worker.run(insert_job(2))

        self.worker.interrupt()
        self.run_all()
        self.worker.interrupt()
        self.run_all()

        self.failureResultOf(running, sqlite3.OperationalError)
        self.assertEqual(self.successResultOf(waiting), 2)
        self.assertEqual(self.stored(), [2])

    def test_close(self) -> None:
        """Closing waits for the jobs before it."""
        last = self.worker.run(insert_job(1))
        closed = self.worker.close()

        self.world.clock.run_while(lambda: not closed.called, seconds_max=1)

        self.assertEqual(self.successResultOf(last), 1)
        self.assertIsNone(self.successResultOf(closed))

    def test_close_after_a_crash(self) -> None:
        """Closing a crashed process's worker completes at once."""
        worker = self.open()
        self.host.crash()

        self.successResultOf(worker.close())

    def test_error_at_a_statement(self) -> None:
        """A hook can fail any statement, for example a COMMIT on a full disk."""

        def full(sql: str) -> None:
            if sql == "COMMIT":
                raise sqlite3.OperationalError("database or disk is full")

        self.worker.run(insert_job(1))
        self.run_all()
        self.host.disk.before[full] = None
        failed = self.worker.run(insert_job(2))
        self.run_all()
        self.host.disk.before.pop(full)

        self.failureResultOf(failed, sqlite3.OperationalError)
        self.assertEqual(self.stored(), [1])

    def test_stall(self) -> None:
        """A stall blocks syncs, but not reads or unsynced writes."""
        self.worker.run(insert_job(1))
        self.run_all()
        self.host.disk.stall(5)
        unsynced = self.worker.run(insert_job(2, sync=False))
        synced = self.worker.run(insert_job(3))
        reading = self.open(read_only=True).run(numbers)
        self.world.clock.run_for(4.9)
        self.successResultOf(unsynced)
        self.successResultOf(reading)
        self.assertNoResult(synced)

        self.world.clock.run_for(1)

        self.assertEqual(self.successResultOf(synced), 3)
        after = self.worker.run(insert_job(4))
        self.world.clock.run_for(0.5)
        self.successResultOf(after)

    def test_stall_ended_early(self) -> None:
        """Ending a stall early releases the syncs that it was blocking."""
        self.worker.run(insert_job(1))
        self.run_all()
        self.host.disk.stall(5)
        held = self.worker.run(insert_job(2))
        self.world.clock.run_for(1)

        self.host.disk.end_stall()
        self.world.clock.run_for(0.001)

        self.assertEqual(self.successResultOf(held), 2)

    def test_hooks_are_independent(self) -> None:
        """Hooks are independent: a disk stays full when other hooks fire or are
        removed.
        """

        def full(sql: str) -> None:
            if sql.startswith("INSERT"):
                raise sqlite3.OperationalError("database or disk is full")

        def die(sql: str) -> None:
            disk.before.pop(die)
            raise Killed(self.host.crash)

        disk = self.host.disk
        others = Hooks()
        disk.before[full] = None
        disk.before[die] = None
        others.add(disk.after, lambda sql: None)
        died = self.worker.run(insert_job(1))
        self.run_all()
        self.assertNoResult(died)
        self.assertFalse(disk.has_failed_statement)

        failed = self.open().run(insert_job(2))
        others.clear()
        self.run_all()

        self.failureResultOf(failed, sqlite3.OperationalError)
        self.assertTrue(disk.has_failed_statement)
        self.assertEqual([*disk.before], [full])
        self.assertEqual(disk.after, {})

    def test_killed_after_a_commit(self) -> None:
        """A process killed just after a commit keeps it, and runs no more jobs."""

        def after(sql: str) -> None:
            if sql == "COMMIT":
                disk.after.pop(after)
                raise Killed(self.host.crash)

        disk = self.host.disk
        disk.after[after] = None
        jobs = [self.worker.run(insert_job(n, sync=False)) for n in (1, 2)]
        self.run_all()

        for job in jobs:
            self.assertNoResult(job)
        self.assertEqual(self.stored(), [1])
