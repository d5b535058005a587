"""Tests of a leader whose follower needs uncached or compacted entries."""

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.messages import (
    AppendEntries,
    AppendEntriesReply,
    InstallSnapshot,
    InstallSnapshotReply,
    PeerMessage,
    PreVoteReply,
)
from tests.replication.raft.replicas import deliver, entries, leader, settle


class SnapshotTests(SynchronousTestCase):
    """The leader a has compacted its eleven entries. b has them all, and c has ten."""

    def setUp(self) -> None:
        self.replica = leader("b", "c")
        self.raft = self.replica.raft
        settle(self.replica)
        deliver(self.replica, "b", AppendEntriesReply(2, match_index=11))
        deliver(self.replica, "c", AppendEntriesReply(2, match_index=10))
        self.raft.peer_connected("c")
        settle(self.replica)
        self.raft.compact(11)

    def reject(self) -> None:
        rejection = AppendEntriesReply(2, rejected_index=10, conflict_index=1)
        deliver(self.replica, "c", rejection)

    def part(self, term: int) -> InstallSnapshot:
        return InstallSnapshot(term, 11, 2, part=0, rows=msgspec.Raw(b"[]"))

    def test_follower_that_lost_a_compacted_entry_gets_a_snapshot(self) -> None:
        self.reject()

        self.assertEqual(self.raft.output.snapshots, ["c"])

    def test_parts_are_sent_only_in_their_term(self) -> None:
        """The follower's reply is passed on to the driver."""
        self.reject()
        self.raft.send_snapshot_part("c", self.part(term=1))
        self.raft.send_snapshot_part("c", self.part(term=2))

        sent = settle(self.replica)
        reply = InstallSnapshotReply(2, 11, next_part=1)
        deliver(self.replica, "c", reply)

        self.assertEqual(sent, [("c", self.part(term=2))])
        self.assertEqual(self.raft.output.snapshot_replies, [("c", reply)])

    def test_former_leader_sends_no_parts(self) -> None:
        self.reject()
        self.raft.step("b", PreVoteReply(3, granted=False))
        settle(self.replica)

        self.raft.send_snapshot_part("c", self.part(term=2))

        self.assertFalse(self.raft.is_leader)
        self.assertEqual(settle(self.replica), [])


class FetchTests(SynchronousTestCase):
    """The leader a has ten entries, of which it caches two. b has one."""

    def setUp(self) -> None:
        self.replica = leader("b", tail_entries_max=2)
        self.log = entries(*[1] * 10)
        self.raft = self.replica.raft
        self.settle()
        self.raft.step("b", AppendEntriesReply(2, rejected_index=10, conflict_index=2))

    def settle(self) -> list[PeerMessage]:
        return [message for _, message in settle(self.replica)]

    def test_uncached_entries_are_fetched_once(self) -> None:
        self.assertEqual(self.settle(), [])
        self.assertEqual(self.raft.output.fetches, [("b", 2)])

        self.settle()

        self.assertEqual(self.raft.output.fetches, [("b", 2)])

    def test_fetched_entries_are_sent(self) -> None:
        self.settle()

        self.raft.on_entries_fetched("b", self.log[1:5])

        self.assertEqual(self.settle(), [AppendEntries(2, 1, 1, 10, self.log[1:5])])

    def test_compaction_during_a_fetch_triggers_a_snapshot(self) -> None:
        self.settle()
        self.raft.compact(2)

        self.raft.on_entries_fetched("b", self.log[1:5])

        self.assertEqual(self.settle(), [])
        self.assertEqual(self.raft.output.snapshots, ["b"])

    def test_entries_fetched_for_another_index_are_not_sent(self) -> None:
        self.settle()
        self.raft.output.fetches.clear()

        self.raft.on_entries_fetched("b", self.log[3:5])

        self.assertEqual(self.settle(), [])
        self.assertEqual(self.raft.output.fetches, [("b", 2)])

    def test_reconnection_during_a_fetch_repeats_it(self) -> None:
        self.settle()
        self.raft.peer_connected("b")

        self.raft.on_entries_fetched("b", self.log[1:5])

        self.assertEqual(self.settle(), [])
        self.assertEqual(self.raft.output.fetches, [("b", 2), ("b", 2)])

    def test_overwritten_entries_are_not_sent(self) -> None:
        """Entries that were read in an earlier term and since replaced are dropped."""
        self.settle()

        self.raft.on_entries_fetched("b", (*self.log[1:4], *entries(2, first=5)))

        self.assertEqual(self.settle(), [])
