"""Tests for the workload's operator, whose account other clients may share."""

from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.operator import InventoryOperator
from cartnet.verification.workload.scope import Scope
from tests.replication.client.scripted import ScriptedGroup, error, ok


class OperatorTests(SynchronousTestCase):
    """Tests whether a change with an unknown outcome is retried."""

    def setUp(self) -> None:
        self.group = ScriptedGroup()
        self.group.lead(0)
        self.client = self.group.client()
        self.addCleanup(self.client.stop)

    def outcome(self, scope: Scope) -> str:
        """Return the final outcome of a change whose first attempt times out."""
        environment = self.group.world.host("client").environment
        history = OperationHistory()
        profile = LoadProfile(1, 1.0, 100, "secret", 1.0, scope)
        context = ClientContext(
            {"lb": self.client}, environment, Random(1), history, Tally(), profile.scope
        )
        operator = InventoryOperator(context, profile, None)
        change = history.begin("operator", "update_inventory", {}, "k1", operator.name)
        answers = iter([error("timeout")])

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            return next(answers, ok(revision=1, items=[]))

        self.group.members[0].answer = answer
        self.group.run(operator.send_with_retries(change, once=True))
        self.group.run(operator.resolve_unknown())
        return change.outcome

    def test_exclusive_operator_retries(self) -> None:
        """An operator alone in the shop knows that its key is still stored."""
        self.assertEqual(self.outcome(Scope()), "ok")

    def test_shared_operator_does_not_retry(self) -> None:
        """Other clients' keys may have evicted this one, so a retry could apply it
        twice.
        """
        self.assertEqual(self.outcome(Scope.in_shared_shop("check-", "")), "unknown")
