"""Snapshot transfers between drivers, with lost messages and failures."""

from collections import deque
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any, cast

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.logger import LogEvent, formatEvent
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.raft.log import Log
from cartnet.replication.raft.messages import (
    AppendEntriesReply,
    InstallSnapshot,
    InstallSnapshotReply,
    PeerMessage,
)
from cartnet.replication.raft.progress import SNAPSHOT_ELECTION_TIMEOUTS
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.driver import Driver
from cartnet.replication.storage import snapshot
from cartnet.replication.storage.local_files import LocalFiles
from tests.replication.raft.replicas import TICKS
from tests.replication.replica.listener_harness import logger
from tests.replication.storage.doubles import (
    OWNER,
    InlineDisk,
    InlineWorker,
    sqlite,
    storage,
    till,
)
from tests.replication.storage.resource_limits import no_descriptors

NAMES = ("a", "b", "c")
TIMEOUT_TICKS = SNAPSHOT_ELECTION_TIMEOUTS * TICKS.election
SETTLED = 2 * TICKS.election
"""Enough ticks to recover from one lost message."""


class SlowDisk(LocalFiles):
    """A disk that queues its jobs while ``held`` is set."""

    def __init__(self) -> None:
        self.disk = InlineDisk()
        self.held = False
        self.waiting: deque[Callable[[], object]] = deque()

    def open(self, path: Path, *, read_only: bool) -> SlowWorker:
        return SlowWorker(self, self.disk.open(path, read_only=read_only))

    def open_scratch(self, path: Path) -> SlowWorker:
        return self.open(path, read_only=False)

    def release(self) -> None:
        self.held = False
        while self.waiting:
            self.waiting.popleft()()


class SlowWorker:
    def __init__(self, disk: SlowDisk, worker: InlineWorker) -> None:
        self.disk = disk
        self.worker = worker
        self.interrupt = worker.interrupt
        self.close = worker.close

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        if not self.disk.held:
            return self.worker.run(job)
        done: Deferred[Any] = Deferred()
        self.disk.waiting.append(lambda: self.worker.run(job).chainDeferred(done))
        return done


class Member:
    """A driver with its own database, which records the messages that it sends."""

    def __init__(self, name: str, path: Path, clock: Any) -> None:
        self.name = name
        self.path = path
        self.disk = SlowDisk()
        self.sent: list[tuple[str, PeerMessage]] = []
        self.failures: list[Failure] = []
        self.events: list[LogEvent] = []
        self.storage = storage(path, self.disk, owner=replace(OWNER, replica=name))
        opened: list[Any] = []
        self.storage.open().addCallback(opened.append)
        (recovered,) = opened
        self.raft = Raft(
            name,
            NAMES,
            ticks=TICKS,
            random=Random(1),
            log=Log(recovered.term_runs, recovered.last_index, recovered.tail),
            hard_state=recovered.hard_state,
        )
        callbacks = cast("Any", self)
        self.driver = Driver(
            self.raft, self.storage, clock, callbacks, 3.0, 2, logger(self.events)
        )

    def till(self) -> tuple[int, int]:
        found: list[tuple[int, int]] = []
        self.storage.read(till).addCallback(found.append)
        return found[0]

    def log_lines(self) -> list[str]:
        return [str(formatEvent(event)) for event in self.events]

    # --- DriverCallbacks ------------------------------------------------------------

    def send(self, voter: str, message: PeerMessage) -> None:
        self.sent.append((voter, message))

    def on_failure(self, reason: Failure) -> None:
        self.failures.append(reason)

    def not_leader_error(self) -> ApiError:
        return ApiError("not_leader", "somebody else leads")

    def nothing(self, *_: object) -> None:
        """Ignore a callback."""

    on_applied = on_snapshot_installed = on_file_admitted = on_serving_changed = (
        on_dispute_changed
    ) = on_role_changed = nothing
    on_version = on_membership_changed = nothing


class SnapshotTests(SynchronousTestCase):
    """Leader a and follower c have compacted the entries that b lacks."""

    def setUp(self) -> None:
        # Make every row its own part.
        self.patch(snapshot, "SNAPSHOT_PART_BYTES_MAX", 1)
        self.clock = Clock()
        folder = Path(self.mktemp())
        folder.mkdir()
        self.members = {
            name: Member(name, folder / f"{name}.db", self.clock) for name in NAMES
        }
        self.a, self.b, _ = self.members.values()
        self.cut_off = {"b"}
        self.loses: Callable[[PeerMessage], bool] = lambda message: False
        self.parts: list[int] = []
        for name in ("a", "c"):
            self.connect(name)
        self.pass_time(3 * TICKS.election)
        self.assertTrue(self.a.raft.may_serve)
        for _ in range(10):
            self.a.driver.propose(msgspec.Raw(b"1"))
            self.pass_time(1)
        self.assertGreater(self.a.raft.log.base_index, 0)
        self.assertEqual(self.b.till(), (0, 0))

    def tearDown(self) -> None:
        for member in self.members.values():
            member.driver.stop()
            self.successResultOf(member.storage.close())
            self.assertEqual(member.failures, [], member.name)

    def connect(self, name: str) -> None:
        """Connect a member to all members that are not cut off."""
        self.cut_off.discard(name)
        for other in NAMES:
            if other != name and other not in self.cut_off:
                self.report_connected(name, other)
                self.report_connected(other, name)

    def report_connected(self, name: str, other: str) -> None:
        self.members[name].driver.with_raft(lambda raft: raft.peer_connected(other))

    def pass_time(self, ticks: int) -> None:
        """Tick the connected members, and deliver their messages."""
        for _ in range(ticks):
            for name in NAMES:
                if name not in self.cut_off:
                    self.members[name].driver.tick(1)
            self.deliver()
            while self.clock.getDelayedCalls():
                self.clock.advance(0)
                self.deliver()

    def deliver(self) -> None:
        """Deliver the messages that the members have sent."""
        for member in self.members.values():
            sent, member.sent = member.sent, []
            for to, message in sent:
                if isinstance(message, InstallSnapshot):
                    self.parts.append(message.part)
                if not self.cut_off & {to, member.name} and not self.loses(message):
                    self.members[to].driver.receive(member.name, message)

    def lose_once(self, kind: type[PeerMessage], at: int) -> None:
        """Drop the first message of type ``kind`` with the part number ``at``."""
        lost: list[PeerMessage] = []

        def loses(message: PeerMessage) -> bool:
            number = getattr(message, "part", getattr(message, "next_part", None))
            if isinstance(message, kind) and number == at and not lost:
                lost.append(message)
                return True
            return False

        self.loses = loses

    def assert_caught_up(self) -> None:
        self.assertEqual(self.b.till(), self.a.till())
        self.assertEqual(self.b.raft.applied_index, self.a.raft.applied_index)

    def corrupt(self, by: int) -> None:
        """Corrupt a row of replica a without updating its digest."""
        self.successResultOf(self.a.storage.flush())
        with closing(sqlite.connect(self.a.path, isolation_level=None)) as connection:
            connection.execute("UPDATE till SET sum = sum + ?", (by,))

    # --- lost messages ---------------------------------------------------------------

    def test_nothing_lost(self) -> None:
        """Without losses, every part is sent once."""
        self.connect("b")

        self.pass_time(SETTLED)

        self.assert_caught_up()
        self.assertGreater(len(self.parts), 1)
        self.assertEqual(self.parts, list(range(len(self.parts))))

    def test_lost_part(self) -> None:
        """A lost part is resent without restarting the snapshot."""
        self.lose_once(InstallSnapshot, 1)
        self.connect("b")

        self.pass_time(SETTLED)

        self.assert_caught_up()
        self.assertEqual(self.parts[:3], [0, 1, 1])

    def test_lost_answer(self) -> None:
        """A part whose reply was lost is acknowledged again, but stored only once."""
        self.lose_once(InstallSnapshotReply, 1)
        self.connect("b")

        self.pass_time(SETTLED)

        self.assert_caught_up()
        self.assertEqual(self.parts[:3], [0, 0, 1])

    def test_lost_final_reply(self) -> None:
        """If the final reply is lost, the leader resends the last part."""
        lost: list[PeerMessage] = []

        def loses(message: PeerMessage) -> bool:
            match message:
                case AppendEntriesReply(rejected_index=None) if not lost:
                    lost.append(message)
                    return True
            return False

        self.loses = loses
        self.connect("b")
        self.pass_time(1)
        self.assertEqual(len(lost), 1)
        self.a.driver.propose(msgspec.Raw(b"1"))

        self.pass_time(SETTLED)

        self.assert_caught_up()

    def test_restart_while_storing_a_part(self) -> None:
        """A snapshot that restarts while an earlier part is being stored still
        succeeds.
        """
        self.b.disk.held = True
        self.connect("b")
        self.pass_time(1)
        self.assertEqual(self.parts, [0])
        self.a.driver.propose(msgspec.Raw(b"1"))
        self.pass_time(1)
        self.report_connected("a", "b")
        self.pass_time(1)
        self.assertEqual(self.parts, [0, 0])
        self.b.disk.release()

        self.pass_time(SETTLED)

        self.assert_caught_up()

    def test_last_part_while_installing(self) -> None:
        """Repeats of the last part do not disturb a slow installation."""
        self.connect("b")
        last: list[int] = []

        def loses(message: PeerMessage) -> bool:
            if isinstance(message, InstallSnapshot) and message.done:
                self.b.disk.held = self.b.disk.held or not last
                last.append(message.part)
            return isinstance(message, InstallSnapshotReply) and bool(last)

        self.loses = loses
        self.pass_time(1)
        self.b.disk.waiting.popleft()()  # Store the last part, but hold later jobs.
        self.pass_time(3 * TICKS.election)
        self.assertEqual(len(last), 4)
        self.assertTrue(self.b.raft.installing)
        self.b.disk.release()

        self.pass_time(SETTLED)

        self.assert_caught_up()

    def test_long_installation(self) -> None:
        """During a very slow installation the leader waits, and keeps its log."""
        self.connect("b")

        def holds(message: PeerMessage) -> bool:
            self.b.disk.held |= isinstance(message, InstallSnapshot) and message.done
            return False

        self.loses = holds
        self.pass_time(1)
        self.b.disk.waiting.popleft()()  # Store the last part, but hold later jobs.
        for _ in range(3):
            self.a.driver.propose(msgspec.Raw(b"1"))
            self.pass_time(TIMEOUT_TICKS)
        self.assertTrue(self.b.raft.installing)
        self.loses = lambda message: False
        self.b.disk.release()

        self.pass_time(SETTLED)

        self.assert_caught_up()
        self.assertEqual(self.parts.count(0), 1)

    # --- failures --------------------------------------------------------------------

    def test_damaged(self) -> None:
        """A corrupt snapshot is dropped, and a later good one is installed."""
        self.corrupt(by=7)
        self.connect("b")

        self.pass_time(SETTLED)

        self.assertEqual(self.b.till(), (0, 0))
        self.assertEqual(self.parts.count(0), 1)
        (line,) = self.b.log_lines()
        self.assertIn("discarded the snapshot that a sent", line)
        self.assertIn("the tables of a may be damaged", line)
        self.corrupt(by=-7)
        self.pass_time(TIMEOUT_TICKS)
        self.assert_caught_up()

    def test_no_descriptors(self) -> None:
        """A leader that cannot open its file for a snapshot tries again later."""
        self.connect("b")

        with no_descriptors():
            self.pass_time(SETTLED)

        self.assertEqual(self.parts, [])
        (line,) = self.a.log_lines()
        self.assertIn(
            "could not make a snapshot for b, and will try again later: ", line
        )
        self.assertTrue(self.a.raft.may_serve)
        self.pass_time(TIMEOUT_TICKS)
        self.assert_caught_up()
