"""Tests of how replicas resolve different digests at the same index (S4)."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.raft.digests import DigestTracker
from cartnet.replication.raft.messages import Dispute

TIMEOUT_TICKS = 3


class DigestsTests(SynchronousTestCase):
    """The digests known to a, the leader of a, b and c."""

    def setUp(self) -> None:
        self.digests = DigestTracker("a", ("a", "b", "c"))
        self.digests.record_own(7, "x")

    def tick(self, *awaited: str) -> Dispute | None:
        self.digests.tick(awaited, TIMEOUT_TICKS)
        return self.digests.dispute

    def test_majority_settles_a_disagreement(self) -> None:
        self.assertIsNone(self.digests.record_peer(7, "b", "y"))
        self.assertTrue(self.digests.in_doubt)
        self.assertIsNone(self.tick("b", "c"))
        self.assertEqual(self.digests.record_peer(7, "c", "x"), "x")

        self.assertFalse(self.digests.in_doubt)
        self.assertEqual(self.digests.differing(7, "x"), ["b"])
        self.assertIsNone(self.tick("b", "c"))

    def test_dispute_starts_at_once_if_no_voter_is_awaited(self) -> None:
        self.digests.record_peer(7, "b", "y")

        self.assertEqual(self.tick("b"), Dispute(7, {"a": "x", "b": "y"}))

    def test_dispute_starts_after_a_timeout(self) -> None:
        self.digests.record_peer(7, "b", "y")

        self.assertEqual(
            [self.tick("b", "c") for _ in range(TIMEOUT_TICKS - 1)], [None] * 2
        )
        self.assertEqual(self.tick("b", "c"), Dispute(7, {"a": "x", "b": "y"}))

    def test_newer_index_does_not_reset_the_timeout(self) -> None:
        self.digests.record_peer(7, "b", "y")
        self.tick("b", "c")
        self.tick("b", "c")

        self.digests.record_own(8, "xx")
        self.digests.record_peer(8, "b", "yy")

        self.assertEqual(self.tick("b", "c"), Dispute(8, {"a": "xx", "b": "yy"}))

    def test_leader_waits_for_its_own_digest(self) -> None:
        self.digests.record_peer(8, "b", "y")
        self.digests.record_peer(8, "c", "z")
        self.assertIsNone(self.tick("b", "c"))

        self.digests.record_own(8, "y")

        self.assertFalse(self.digests.in_doubt)

    def test_only_agreement_at_or_after_its_index_ends_a_dispute(self) -> None:
        self.digests.record_peer(7, "b", "y")
        self.tick("b")
        self.digests.record_own(5, "w")
        self.assertEqual(self.digests.record_peer(5, "c", "w"), "w")
        self.assertTrue(self.digests.in_doubt)

        self.assertEqual(self.digests.record_peer(7, "c", "y"), "y")

        self.assertFalse(self.digests.in_doubt)
        self.assertEqual(self.digests.differing(7, "y"), ["a"])

    def test_disagreement_before_an_agreed_index_is_ignored(self) -> None:
        self.digests.record_own(9, "z")
        self.digests.record_peer(9, "c", "z")
        self.digests.record_peer(7, "b", "y")

        self.assertFalse(self.digests.in_doubt)

    def test_digest_of_replaced_storage_is_forgotten(self) -> None:
        self.digests.record_peer(7, "b", "y")
        self.digests.forget("b")

        self.assertIsNone(self.tick("c"))
        self.assertFalse(self.digests.in_doubt)

    def test_dispute_moves_to_a_new_index_once_all_have_reported(self) -> None:
        self.digests.record_peer(7, "b", "y")
        self.digests.record_peer(7, "c", "z")
        dispute = self.tick("b", "c")
        self.assertEqual(dispute, Dispute(7, {"a": "x", "b": "y", "c": "z"}))

        self.digests.record_own(8, "xx")
        self.digests.record_peer(8, "b", "yy")
        self.assertEqual(self.tick("b"), dispute)
        self.digests.record_peer(8, "c", "zz")

        new = Dispute(8, {"a": "xx", "b": "yy", "c": "zz"})
        self.assertEqual(self.tick("b", "c"), new)
