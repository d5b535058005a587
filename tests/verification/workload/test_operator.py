"""Tests for the workload's operator, whose account other clients may share."""

from __future__ import annotations

from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.workload.caller import Means
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import History
from cartnet.verification.workload.load_profile import Demand
from cartnet.verification.workload.operator import Operator
from cartnet.verification.workload.scope import Share
from tests.replication.client.scripted import ScriptedGroup, error, ok


class OperatorTests(SynchronousTestCase):
    """Tests whether a change with an unknown outcome is retried."""

    def setUp(self) -> None:
        self.group = ScriptedGroup()
        self.group.lead(0)
        self.client = self.group.client()
        self.addCleanup(self.client.stop)

    def ending(self, share: Share) -> str:
        """Return the final outcome of a change whose first attempt times out."""
        seams = self.group.world.host("client").seams
        history = History()
        demand = Demand(1, 1.0, 100, "secret", 1.0, share)
        means = Means(
            {"lb": self.client}, seams, Random(1), history, Tally(), demand.share
        )
        operator = Operator(means, demand, None)
        change = history.begin("operator", "update_inventory", {}, "k1", operator.name)
        answers = iter([error("timeout")])

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            return next(answers, ok(revision=1, items=[]))

        self.group.members[0].answer = answer
        self.group.run(operator.repeat(change, once=True))
        self.group.run(operator.find_out())
        return change.ending

    def test_alone(self) -> None:
        """An operator alone in the shop knows that its key is still stored."""
        self.assertEqual(self.ending(Share()), "ok")

    def test_among_others(self) -> None:
        """Other clients' keys may have evicted this one, so a retry could apply it
        twice.
        """
        self.assertEqual(self.ending(Share.corner("check-", "")), "unknown")
