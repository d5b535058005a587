from typing import Any

from msgspec import Raw
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.base.limits import PROPOSALS_WAITING_MAX
from cartnet.replication.replica.pending_requests import PendingProposals
from cartnet.replication.storage.transaction import AppliedEntry

TIMEOUT = 3.0


class ProposalsTests(SynchronousTestCase):
    """The results that proposals get (S10)."""

    def setUp(self) -> None:
        self.clock: Any = Clock()
        self.proposals = PendingProposals(self.clock, TIMEOUT)

    def propose(self, index: int, term: int) -> Deferred[Any]:
        deferred = self.proposals.add(Raw(b"{}"))
        self.assertEqual(len(self.proposals.payloads()), 1)
        self.proposals.mark_proposed(index, term)
        return deferred

    def code(self, deferred: Deferred[Any]) -> str:
        error = self.failureResultOf(deferred, ApiError).value
        assert isinstance(error, ApiError)
        return error.code

    def test_applied(self) -> None:
        """A command gets the result of its own entry, and not that of another index."""
        deferred = self.propose(7, term=2)
        self.proposals.on_applied([AppliedEntry(6, 2, "another")])
        self.assertNoResult(deferred)

        self.proposals.on_applied([AppliedEntry(7, 2, "its own")])

        self.assertEqual(self.successResultOf(deferred), "its own")
        self.assertEqual(len(self.proposals), 0)

    def test_counted(self) -> None:
        """Completed commands are counted, with their latency from submission."""
        self.propose(7, term=2)
        self.propose(8, term=2)
        lost = self.propose(9, term=2)
        self.clock.advance(0.02)

        self.proposals.on_applied([AppliedEntry(7, 2, None)])
        self.proposals.on_applied([AppliedEntry(8, 2, None)])
        self.proposals.on_applied([AppliedEntry(9, 3, None)])

        self.assertEqual(self.code(lost), "unavailable")
        self.assertEqual(self.proposals.completed_count, 2)
        latencies = self.proposals.latencies
        median = latencies.quantile(self.clock.seconds(), 0.5)
        self.assertApproximates(median, 0.02, 0.001)

    def test_overwritten(self) -> None:
        """A logged proposal fails only once another entry takes its index."""
        deferred = self.propose(7, term=2)
        self.proposals.fail_queued(lambda: ApiError("not_leader", "elsewhere"))
        self.assertNoResult(deferred)

        self.proposals.on_applied([AppliedEntry(7, 3, None)])

        self.assertEqual(self.code(deferred), "unavailable")

    def test_overwritten_proposal_may_commit(self) -> None:
        """An overwritten proposal still succeeds if another leader commits it."""
        first = self.propose(7, term=2)
        second = self.propose(7, term=4)

        self.proposals.on_applied([AppliedEntry(7, 2, "the first")])

        self.assertEqual(self.successResultOf(first), "the first")
        self.assertEqual(self.code(second), "unavailable")
        self.assertEqual(len(self.proposals), 0)

    def test_overwritten_by_this_replica(self) -> None:
        """Of two proposals at one index, the one that is not applied fails."""
        first = self.propose(7, term=2)
        second = self.propose(7, term=4)

        self.proposals.on_applied([AppliedEntry(7, 4, "the second")])

        self.assertEqual(self.code(first), "unavailable")
        self.assertEqual(self.successResultOf(second), "the second")

    def test_covered_by_a_snapshot(self) -> None:
        """Proposals that a snapshot covers have an unknown outcome."""
        covered = [self.propose(7, term=2), self.propose(7, term=4)]
        after = self.propose(8, term=4)

        self.proposals.fail_as_unknown(7)

        self.assertEqual([self.code(deferred) for deferred in covered], ["timeout"] * 2)
        self.assertNoResult(after)
        self.proposals.on_applied([AppliedEntry(8, 4, "applied")])
        self.assertEqual(self.successResultOf(after), "applied")

    def test_timeout(self) -> None:
        """An overdue proposal gets ``timeout``, and its late result is dropped."""
        deferred = self.propose(7, term=2)
        self.clock.advance(TIMEOUT)

        self.proposals.expire()

        self.assertEqual(self.code(deferred), "timeout")
        self.proposals.on_applied([AppliedEntry(7, 2, "too late")])

    def test_queued_at_step_down(self) -> None:
        """A queued proposal fails with ``not_leader`` when leadership is lost."""
        deferred = self.proposals.add(Raw(b"{}"))

        self.proposals.fail_queued(lambda: ApiError("not_leader", "elsewhere"))

        self.assertEqual(self.code(deferred), "not_leader")
        self.assertEqual(self.proposals.payloads(), [])

    def test_timeout_in_the_queue(self) -> None:
        """A proposal that times out in the queue is never proposed."""
        deferred = self.proposals.add(Raw(b"{}"))
        self.clock.advance(TIMEOUT)

        self.proposals.expire()

        self.assertEqual(self.code(deferred), "timeout")
        self.assertEqual(self.proposals.payloads(), [])

    def test_pending_limit(self) -> None:
        """The limit on pending proposals includes those already in the log."""
        for _ in range(PROPOSALS_WAITING_MAX):
            self.proposals.add(Raw(b"{}"))
        self.proposals.mark_proposed(1, 2)

        with self.assertRaises(ApiError) as raised:
            self.proposals.add(Raw(b"{}"))

        self.assertEqual(raised.exception.code, "overloaded")
