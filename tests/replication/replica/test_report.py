from random import Random
from types import SimpleNamespace
from typing import Any, cast

import msgspec
from twisted.internet.task import Clock
from twisted.logger import LogEvent, formatEvent
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.limits import TICK_SECONDS
from cartnet.replication.cluster.topology import Group, Member
from cartnet.replication.raft.messages import AppendEntriesReply, Dispute, Incarnation
from cartnet.replication.replica.bootstrap import Bootstrap
from cartnet.replication.replica.config import ReplicaConfig
from cartnet.replication.replica.driver import Driver
from cartnet.replication.replica.report import (
    LAG_WARNING_ENTRIES,
    QUORUM_LOST_WARNING_SECONDS,
    StatusReporter,
)
from cartnet.replication.replica.status import Heartbeat, Lag
from cartnet.replication.replica.version_upgrade import VersionUpgrader
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.storage.transaction import AppliedEntry
from tests.replication.raft.replicas import TICKS, Replica
from tests.replication.replica.listener_harness import logger

WARNING_TICKS = round(QUORUM_LOST_WARNING_SECONDS / TICK_SECONDS)
MEMBERS = (Member("a", "127.0.0.1:1"), Member("b", "127.0.0.1:2"))


class ReportTests(SynchronousTestCase):
    """The status and log lines of replica a, in a group with b."""

    def setUp(self) -> None:
        self.replica = Replica("a", ("a", "b"), Random(1))
        self.replica.start()
        self.raft = self.replica.raft
        self.raft.peer_connected("b")
        self.events: list[LogEvent] = []
        self.size_checks = 0
        nothing = cast("Any", None)
        self.clock: Any = Clock()
        storage = cast("Any", SimpleNamespace(read_cached=nothing))
        self.driver = Driver(self.raft, storage, self.clock, nothing, 3.0, 100, nothing)
        config = ReplicaConfig(
            cluster="c",
            group=Group("g", "shard", MEMBERS),
            name="a",
            secrets=(b"",),
            ticks=TICKS,
            lexical=True,
            request_timeout=3.0,
            log_kept=100,
        )
        founders = {"a": "a1", "b": "b1"}
        self.bootstrap = Bootstrap(
            "a", ("a", "b"), Incarnation("a1", 1, "now"), founders, {}
        )
        self.upgrader = VersionUpgrader(
            config,
            self.driver,
            self.bootstrap,
            versions.NEWEST,
            versions.OLDEST_SERVED,
            logger(self.events),
            nothing,
        )
        self.report = StatusReporter(
            config,
            self.driver,
            self.bootstrap,
            self.upgrader,
            SimpleNamespace(size_bytes=self.file_bytes, set_aside_log=lambda: None),
            None,
            lambda: 3,
            self.clock,
            logger(self.events),
        )

    def file_bytes(self) -> int:
        self.size_checks += 1
        return 4096

    def lead(self) -> None:
        self.raft.become_candidate(handed_over=True)
        self.write()
        self.raft.become_leader()
        self.write()
        self.acknowledge()

    def write(self) -> None:
        self.replica.take_messages()
        while self.replica.begin_write() is not None:
            self.replica.finish_write()
            self.replica.take_messages()

    def acknowledge(self) -> None:
        reply = AppendEntriesReply(self.raft.term, match_index=self.raft.log.last_index)
        self.raft.step("b", reply)
        self.write()

    @property
    def log_lines(self) -> list[str]:
        lines = [formatEvent(event) for event in self.events]
        self.events.clear()
        return lines

    def test_heartbeat_does_not_use_the_disk(self) -> None:
        """A heartbeat agrees with the status, but does not touch the file system."""
        self.lead()

        heartbeat = self.report.heartbeat()

        self.assertEqual(self.size_checks, 0)
        self.assertEqual(heartbeat, Heartbeat("a", self.raft.term, "leader", "a"))
        status = self.report.status()
        self.assertEqual(self.size_checks, 1)
        self.assertEqual(
            heartbeat,
            Heartbeat(status.name, status.term, status.role, status.leader),
        )
        self.assertEqual((status.database_bytes, status.connections), (4096, 3))

    def test_statistics_and_digest(self) -> None:
        """A status includes the uptime, the newest digest and write statistics."""
        self.clock.advance(90.04)
        fresh = self.report.status()
        self.assertEqual((fresh.digest, fresh.digest_index), (None, 0))
        self.assertEqual((fresh.uptime_seconds, fresh.writes), (90.0, 0))
        self.assertIsNone(fresh.write_p50_ms)

        self.lead()
        proposals = self.driver._proposals
        proposals.add(msgspec.Raw(b'"x"'))
        proposals.mark_proposed(7, 1)
        self.clock.advance(0.005)
        proposals.on_applied([AppliedEntry(7, 1, None)])
        self.raft.digests.record_own(7, "d7")

        status = self.report.status()
        self.assertEqual((status.digest, status.digest_index), ("d7", 7))
        self.assertEqual(status.writes, 1)
        self.assertEqual(status.speaks, versions.NEWEST)
        self.assertApproximates(status.write_p99_ms, 5, 0.2)

    def test_role_of_a_new_file(self) -> None:
        """A replica whose file is not admitted reports itself as a learner."""
        self.raft.admitted = False

        self.assertEqual(self.report.heartbeat().role, "learner")
        self.assertEqual(self.report.status().role, "learner")

    def test_lost_majority_is_logged_once(self) -> None:
        """A lost majority appears in the status, and is logged once if it persists."""
        for file in ("b2", "b1", "b2"):
            self.bootstrap.record_handshake(
                Identity("c", "b", "peer", file=file), is_outbound=True
            )
            self.report.log_lost_files(WARNING_TICKS - 1)
            self.assertEqual(self.log_lines, [])
        reason = "the database file of b is new or outdated"
        self.assertIn(reason, self.report.status().stopped or "")

        for _ in range(3):
            self.report.log_lost_files(WARNING_TICKS)
        (line,) = self.log_lines
        self.assertIn(f"the group has stopped: {reason}", line)
        self.assertIn("Repairing a stopped group", line)

        self.bootstrap.record_handshake(
            Identity("c", "b", "peer", file="b1"), is_outbound=True
        )
        self.report.log_lost_files(1)
        self.assertIsNone(self.report.status().stopped)

    def test_dispute_is_logged_once(self) -> None:
        """A digest dispute is shown in the status, and not logged repeatedly."""
        self.lead()
        two = Dispute(2, {"a": "0123456789abcdef" * 4, "b": "f" * 64})
        for dispute in (two, Dispute(3, two.digests)):
            self.raft.digests.dispute = dispute
            self.report.log_dispute(dispute)

        (line,) = self.log_lines
        for part in (
            "index 2,",
            "a has 0123456789abcdef...",
            "b has ffff",
            "repair.md",
        ):
            self.assertIn(part, line)
        stopped = self.report.status().stopped
        self.assertIn("b has ffff", stopped or "")
        self.assertEqual(self.report.heartbeat().role, "leader")
        self.assertFalse(self.raft.may_serve)

        more = Dispute(3, {**two.digests, "c": "0" * 64})
        self.report.log_dispute(more)
        self.assertIn("c has 0000", self.log_lines[0])

        self.raft.digests.dispute = None
        self.report.log_dispute(None)
        self.assertIn("the group resumes", self.log_lines[0])
        self.assertIsNone(self.report.status().stopped)

    def test_lag_is_logged_once(self) -> None:
        """A lagging follower is logged once, and again when it has caught up."""
        self.lead()
        self.report.log_lags()
        self.assertEqual(self.log_lines, [])

        self.raft.propose([msgspec.Raw(b'"x"')] * LAG_WARNING_ENTRIES)
        self.report.log_lags()
        self.report.log_lags()
        self.assertEqual(self.log_lines, [f"b is {LAG_WARNING_ENTRIES} entries behind"])
        last_index = self.raft.log.last_index
        (lag,) = self.report.status().peers
        self.assertEqual(
            lag, Lag("b", last_index - LAG_WARNING_ENTRIES, LAG_WARNING_ENTRIES)
        )

        self.write()
        self.acknowledge()
        self.report.log_lags()
        self.report.log_lags()
        self.assertEqual(self.log_lines, ["b has caught up"])
