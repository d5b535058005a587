"""Scrubbing, and the classification of storage failures."""

import sqlite3
from contextlib import closing
from functools import partial
from itertools import pairwise
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NoReturn, cast

from twisted.internet.defer import Deferred, DeferredLock
from twisted.internet.task import Clock
from twisted.logger import LogEvent, Logger, formatEvent
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.replica.driver import OutdatedDatabase
from cartnet.replication.replica.scrubber import (
    DIGEST_MARKER_SECONDS,
    SCRUB_INTERVAL_SECONDS,
    SCRUB_TIME_SHARE_MAX,
    Scrubber,
    ScrubSchedule,
    is_disk_error,
    requires_quarantine,
)
from cartnet.replication.storage.journal import Damaged
from cartnet.replication.storage.storage import StorageClosedError
from tests.replication.replica.listener_harness import logger
from tests.replication.storage.doubles import InlineDisk, sqlite, storage
from tests.replication.storage.resource_limits import no_descriptors


class FailureTests(SynchronousTestCase):
    """A file is quarantined if it is damaged, but never for a disk error."""

    def test_full_disk(self) -> None:
        """A full database is a disk error, so the file is kept."""
        connection = sqlite3.connect(":memory:")
        self.addCleanup(connection.close)
        connection.execute("CREATE TABLE t (x)")
        connection.execute("PRAGMA max_page_count = 2")
        try:
            connection.execute("INSERT INTO t VALUES (zeroblob(100000))")
        except sqlite3.Error:
            full = Failure()

        self.assertTrue(is_disk_error(full))
        self.assertFalse(requires_quarantine(full))

    def test_damage(self) -> None:
        """A bad checksum, a divergence or SQLite corruption requires quarantine."""
        for error in (
            Damaged("an entry"),
            OutdatedDatabase("the tables"),
            sqlite3.DatabaseError("database disk image is malformed"),
        ):
            self.assertTrue(requires_quarantine(Failure(error)), error)
            self.assertFalse(is_disk_error(Failure(error)), error)

    def test_programming_error(self) -> None:
        """A programming error is neither a disk error nor damage."""
        broken = Failure(AssertionError("a belief"))

        self.assertFalse(requires_quarantine(broken))
        self.assertFalse(is_disk_error(broken))


class OverloadedLeader:
    """A fake driver that rejects every proposal as ``overloaded``."""

    raft = SimpleNamespace(
        may_serve=True,
        log=SimpleNamespace(last_index=1),
        preference=SimpleNamespace(is_verified=True),
    )
    proposal_count = 0

    def propose(self, _: object) -> NoReturn:
        self.proposal_count += 1
        raise ApiError("overloaded", "too many writes wait")


class MarkerTests(SynchronousTestCase):
    """The entries at which digests are compared."""

    def test_overloaded(self) -> None:
        """An overloaded leader skips a marker, and tries again later."""
        clock, driver, failures = Clock(), OverloadedLeader(), list[Failure]()
        scrubber = Scrubber(
            cast("Any", driver),
            lambda: Deferred(),
            DeferredLock(),
            ScrubSchedule(0, 3, clock.seconds),
            clock,
            failures.append,
            Logger(),
        )
        scrubber.start()

        clock.advance(DIGEST_MARKER_SECONDS)
        driver.raft.log.last_index = 10
        clock.advance(DIGEST_MARKER_SECONDS)

        self.assertEqual((driver.proposal_count, failures), (2, []))
        scrubber.stop()


class ScheduleTests(SynchronousTestCase):
    def test_scrubs_do_not_overlap(self) -> None:
        """Members scrub at different times, and within their time budget."""
        for members, duration in ((3, 2.0), (3, 15.0), (5, 15.0), (3, 200.0)):
            spans = []
            for rank in range(members):
                clock, own = Clock(), duration * (1 + rank / 50)
                schedule = ScrubSchedule(rank, members, clock.seconds)
                for _ in range(50):
                    clock.advance(own)
                    rest = schedule.next_seconds(own)
                    self.assertLessEqual(own / (own + rest), SCRUB_TIME_SHARE_MAX)
                    clock.advance(rest)
                    spans.append((clock.seconds(), clock.seconds() + own))
            for (_, end), (beginning, _) in pairwise(sorted(spans)):
                self.assertLessEqual(end, beginning)


class ScrubTests(SynchronousTestCase):
    """The periodic scrub of a file's tables."""

    def setUp(self) -> None:
        self.clock = Clock()
        self.scrub_lock = DeferredLock()
        self.failures: list[Failure] = []
        self.events: list[LogEvent] = []
        self.path = Path(self.mktemp())
        self.store = storage(self.path, InlineDisk())
        self.successResultOf(self.store.open())

    def tearDown(self) -> None:
        self.successResultOf(self.store.close())

    def scrubber(self, scrub: Any) -> Scrubber:
        scrubber = Scrubber(
            cast("Any", OverloadedLeader()),
            scrub,
            self.scrub_lock,
            ScrubSchedule(0, 3, self.clock.seconds),
            self.clock,
            self.failures.append,
            logger(self.events),
        )
        scrubber.start()
        self.addCleanup(scrubber.stop)
        return scrubber

    def test_no_descriptors(self) -> None:
        """A scrub that cannot open the file is logged, and the next one finds the
        damage.
        """
        self.scrubber(self.store.scans.scrub)
        with closing(sqlite.connect(self.path, isolation_level=None)) as connection:
            connection.execute("UPDATE till SET sum = 7")

        with no_descriptors():
            self.clock.advance(SCRUB_INTERVAL_SECONDS)

        self.assertEqual(self.failures, [])
        lines = [str(formatEvent(event)) for event in self.events]
        self.assertEqual(len(lines), 1, lines)
        self.assertIn("tables for corruption, and will try again later: ", lines[0])
        self.clock.advance(SCRUB_INTERVAL_SECONDS)
        self.assertEqual(
            [bool(each.check(OutdatedDatabase)) for each in self.failures], [True]
        )

    def test_damaged(self) -> None:
        """A bad checksum fails the replica at once."""
        self.scrubber(self.store.scans.scrub)
        with closing(sqlite.connect(self.path, isolation_level=None)) as connection:
            connection.execute("UPDATE hard_state SET commit_index = 7")

        self.clock.advance(SCRUB_INTERVAL_SECONDS)

        self.assertEqual([requires_quarantine(each) for each in self.failures], [True])
        self.assertEqual(self.events, [])

    def test_stopped(self) -> None:
        """A scrub that a shutdown interrupts is not reported."""
        scrubbed: Deferred[Any] = Deferred()
        scrubber = self.scrubber(lambda: scrubbed)
        self.clock.advance(SCRUB_INTERVAL_SECONDS)
        scrubber.stop()

        scrubbed.errback(StorageClosedError())

        self.assertEqual((self.failures, self.events), ([], []))

    def test_one_at_a_time(self) -> None:
        """A process runs one scrub at a time, even if replicas stop meanwhile."""
        scrubs: list[Deferred[Any]] = [Deferred() for _ in range(4)]
        started: list[int] = []

        def scrub(number: int) -> Deferred[Any]:
            started.append(number)
            return scrubs[number]

        scrubbers = [self.scrubber(partial(scrub, number)) for number in range(4)]
        self.clock.advance(SCRUB_INTERVAL_SECONDS)
        self.assertEqual(started, [0])
        scrubs[0].callback(SimpleNamespace(difference=None))
        self.assertEqual(started, [0, 1])
        scrubbers[2].stop()
        scrubbers[1].stop()

        self.assertEqual((started, self.failures, self.events), ([0, 1, 3], [], []))

    def test_large_tables(self) -> None:
        """Slow scrubs run less often."""
        scrubs: list[Deferred[Any]] = []

        def scrub() -> Deferred[Any]:
            scrubs.append(Deferred())
            return scrubs[-1]

        self.scrubber(scrub)
        self.clock.advance(SCRUB_INTERVAL_SECONDS)
        self.clock.advance(20.0)
        scrubs[0].callback(SimpleNamespace(difference=None))
        rest = 20.0 / SCRUB_TIME_SHARE_MAX - 20.0
        self.clock.pump([SCRUB_INTERVAL_SECONDS] * int(rest / SCRUB_INTERVAL_SECONDS))
        self.assertEqual(len(scrubs), 1)

        self.clock.pump([SCRUB_INTERVAL_SECONDS] * 2)
        self.assertEqual(len(scrubs), 2)
