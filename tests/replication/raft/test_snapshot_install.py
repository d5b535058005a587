"""Tests of a follower that receives and installs a snapshot."""

from random import Random

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import (
    AppendEntries,
    AppendEntriesReply,
    HardState,
    Heartbeat,
    InstallSnapshot,
    PeerMessage,
)
from tests.replication.raft.replicas import Contents, Replica, deliver, entries, settle


class SnapshotInstallTests(SynchronousTestCase):
    """A follower with an empty log, whose leader has ten entries."""

    def setUp(self) -> None:
        self.replica = Replica("b", ("a", "b", "c"), Random(1))
        self.replica.written = Contents(HardState(1))
        self.replica.start()
        self.raft = self.replica.raft

    def deliver(self, message: PeerMessage) -> list[PeerMessage]:
        """Deliver a message from a, and return the replies."""
        return [message for _, message in deliver(self.replica, "a", message)]

    def test_needed_part_is_passed_to_the_driver(self) -> None:
        part = InstallSnapshot(1, 5, 1, part=0, rows=msgspec.Raw(b"[]"))

        self.assertEqual(self.deliver(part), [])

        self.assertEqual(self.raft.output.snapshot_parts, [("a", part)])
        self.assertEqual(self.raft.leader, "a")

    def test_snapshot_covered_by_the_log_only_commits(self) -> None:
        self.deliver(AppendEntries(1, 0, 0, 0, entries(1, 1, 1, 1, 1, 1)))
        part = InstallSnapshot(1, 5, 1, part=0, rows=msgspec.Raw(b"[]"))

        self.assertEqual(self.deliver(part), [AppendEntriesReply(1, match_index=5)])

        self.assertEqual(self.raft.output.snapshot_parts, [])
        self.assertEqual((self.raft.log.last_index, self.raft.commit_index), (6, 5))

    def test_entries_are_ignored_during_an_installation(self) -> None:
        """Otherwise the installation would discard acknowledged entries."""
        raft = self.raft
        self.assertTrue(raft.begin_install(5, 1))
        self.deliver(AppendEntries(1, 0, 0, 10, entries(*[1] * 10)))
        self.deliver(Heartbeat(1, 10, 1))
        self.assertEqual((raft.log.last_index, raft.commit_index), (0, 0))

        raft.finish_install("a", 5, 1)

        ready = raft.ready()
        assert ready is not None
        acks = [m for _, m in ready.messages if isinstance(m, AppendEntriesReply)]
        self.assertEqual([ack.match_index for ack in acks], [5])
        raft.step("a", AppendEntries(1, 5, 1, 10, entries(*[1] * 5, first=6)))
        self.assertEqual((raft.log.last_index, raft.commit_index), (10, 10))

    def test_installation_is_skipped_if_the_log_has_caught_up(self) -> None:
        raft = self.raft
        raft.step("a", AppendEntries(1, 0, 0, 0, entries(*[1] * 10)))

        self.assertFalse(raft.begin_install(5, 1))

        self.assertEqual((raft.log.last_index, raft.commit_index), (10, 5))
        settle(self.replica)
        self.assertEqual(len(self.replica.written.log), 10)
