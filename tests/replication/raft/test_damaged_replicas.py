"""Tests of replicas whose database is new, rolled back or diverged."""

from random import Random

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.leader import Leader
from cartnet.replication.raft.messages import (
    AppendEntriesReply,
    Dispute,
    DivergenceNotice,
    HardState,
    Heartbeat,
    HeartbeatReply,
    InstallSnapshot,
    LostEntryNotice,
)
from tests.replication.raft.replicas import (
    TICKS,
    Contents,
    Replica,
    deliver,
    entries,
    leader,
    settle,
)


class LeaderTests(SynchronousTestCase):
    """The leader a, whose eleven entries b and c have acknowledged."""

    def setUp(self) -> None:
        self.replica = leader("b", "c")
        self.raft = self.replica.raft
        settle(self.replica)
        for voter in "bc":
            deliver(self.replica, voter, AppendEntriesReply(2, match_index=11))
        self.raft.digests.record_own(11, "x")

    def report_digest(self, voter: str, digest: str) -> list[object]:
        """Deliver ``voter``'s digest at index 11, and return the leader's replies."""
        return [*deliver(self.replica, voter, HeartbeatReply(2, 0, (), 11, digest))]

    def test_follower_that_lost_an_entry_is_notified(self) -> None:
        self.raft.peer_connected("c")
        settle(self.replica)
        rejection = AppendEntriesReply(2, rejected_index=11, conflict_index=5)

        replies = deliver(self.replica, "c", rejection)

        self.assertEqual(replies, [("c", LostEntryNotice(2, 11, 2))])

    def test_diverged_follower_is_notified_once(self) -> None:
        self.assertEqual(self.report_digest("c", "y"), [])
        self.assertEqual(
            self.report_digest("b", "x"), [("c", DivergenceNotice(2, 11, "x"))]
        )

        self.assertEqual(self.report_digest("b", "x"), [])
        self.assertFalse(self.raft.has_diverged)

    def test_leader_detects_its_own_divergence(self) -> None:
        self.report_digest("b", "y")
        self.report_digest("c", "y")

        self.assertTrue(self.raft.has_diverged)

    def test_digest_of_an_uncounted_voter_is_ignored(self) -> None:
        self.raft.set_counted("c", counts=False)
        self.report_digest("b", "y")
        self.report_digest("c", "y")
        self.assertFalse(self.raft.has_diverged)

        self.raft.set_counted("c", counts=True)
        self.report_digest("c", "y")

        self.assertTrue(self.raft.has_diverged)

    def test_no_snapshot_is_sent_while_digests_are_in_doubt(self) -> None:
        self.raft.compact(11)
        self.report_digest("b", "y")
        self.raft.on_storage_replaced("c")
        settle(self.replica)
        rejection = AppendEntriesReply(2, rejected_index=11, conflict_index=1)

        deliver(self.replica, "c", rejection)
        self.raft.send_snapshot_part(
            "c", InstallSnapshot(2, 11, 2, part=0, rows=msgspec.Raw(b"[]"))
        )
        self.assertEqual(settle(self.replica), [])
        self.assertEqual(self.raft.output.snapshots, [])
        self.report_digest("b", "x")

        self.assertEqual(self.raft.output.snapshots, ["c"])

    def test_leader_does_not_serve_during_a_dispute(self) -> None:
        self.assertTrue(self.raft.may_serve)
        for _ in range(TICKS.election):
            self.report_digest("b", "y")
            self.raft.tick()

        self.assertFalse(self.raft.may_serve)

    def test_replaced_storage_resets_the_match_index(self) -> None:
        role = self.raft.role
        assert isinstance(role, Leader)
        self.assertEqual(role.progress["c"].match_index, 11)

        self.raft.on_storage_replaced("c")

        self.assertEqual(role.progress["c"].match_index, 0)


class FollowerTests(SynchronousTestCase):
    """The follower b in term 3, which has applied entries of terms 1, 1, 2, 2."""

    def setUp(self) -> None:
        self.replica = Replica("b", ("a", "b", "c"), Random(1))
        self.replica.written = Contents(HardState(3), entries(1, 1, 2, 2), 4, 4)
        self.replica.start()
        self.raft = self.replica.raft
        self.raft.digests.record_own(4, "x")

    def test_only_a_missing_entry_counts_as_lost(self) -> None:
        deliver(self.replica, "a", LostEntryNotice(3, 4, 2))
        self.assertFalse(self.raft.has_lost_entries)

        deliver(self.replica, "a", LostEntryNotice(3, 5, 3))

        self.assertTrue(self.raft.has_lost_entries)

    def test_compacted_entry_does_not_count_as_lost(self) -> None:
        self.raft.compact(4)

        deliver(self.replica, "a", LostEntryNotice(3, 3, 3))

        self.assertFalse(self.raft.has_lost_entries)

    def test_only_another_digest_at_the_same_index_is_divergence(self) -> None:
        deliver(self.replica, "a", DivergenceNotice(3, 4, "x"))
        deliver(self.replica, "a", DivergenceNotice(3, 2, "y"))
        self.assertFalse(self.raft.has_diverged)

        deliver(self.replica, "a", DivergenceNotice(3, 4, "y"))

        self.assertTrue(self.raft.has_diverged)

    def test_follower_learns_of_a_dispute_from_heartbeats(self) -> None:
        dispute = Dispute(4, {"a": "x", "c": "y"})

        deliver(self.replica, "a", Heartbeat(3, 4, 1, dispute))

        self.assertTrue(self.raft.digests.in_doubt)
