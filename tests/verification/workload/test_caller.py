"""Tests for the base workload client."""

from random import Random
from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.versions import OLDEST_SERVED
from cartnet.shop.assembly.definitions import CALLS
from cartnet.verification.workload.caller import ClientContext, WorkloadClient
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.scope import Scope
from tests.replication.client.scripted import ScriptedGroup, error, ok


class WorkloadClientTests(SynchronousTestCase):
    """Tests how the client records and checks calls that are sent more than once."""

    def setUp(self) -> None:
        self.group = ScriptedGroup()
        self.group.lead(0)
        client = self.group.client()
        self.addCleanup(client.stop)
        environment = self.group.world.host("client").environment
        self.history = OperationHistory()
        context = ClientContext(
            {"lb": client}, environment, Random(1), self.history, Tally(), Scope()
        )
        self.caller = WorkloadClient("ada", context)
        self.caller.retry_probability = 0.0

    def answer(self, *answers: dict[str, Any]) -> None:
        """Make the server return these responses in order, then repeat the last one."""
        left = iter(answers)
        self.group.members[0].answer = lambda request: next(left, answers[-1])

    def run_add_to_cart(self, *answers: dict[str, Any]) -> Operation:
        """Run an ``add_to_cart`` operation that gets these responses."""
        self.answer(*answers)
        args = {"item": "A", "quantity": 2}
        operation = self.history.begin("ada", "add_to_cart", args, "k1", "ada")
        self.group.run(self.caller.send_with_retries(operation))
        return operation

    def add(self, *, duplicate: bool) -> str:
        operation = self.history.begin(
            "ada", "add_to_cart", {}, self.caller.new_key(), "ada"
        )
        if duplicate:
            self.caller.send_duplicate(operation)
        self.group.run(self.caller.send_with_retries(operation))
        return operation.outcome

    def test_duplicate_makes_outcome_unknown(self) -> None:
        """With a duplicate in flight, a failed attempt leaves the outcome unknown."""
        answers = iter([ok(version=1)])

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            return next(answers, error("unavailable"))

        self.group.members[0].answer = answer
        self.assertEqual(self.add(duplicate=True), "unknown")
        self.assertEqual(self.add(duplicate=False), "nothing")

    def test_rate_limit_is_remembered_after_a_retry(self) -> None:
        self.caller.retry_probability = 1.0
        limited = self.run_add_to_cart(error("rate_limited"), ok(version=1))
        self.assertEqual((limited.outcome, limited.rate_limited), ("ok", True))
        delayed = self.run_add_to_cart(error("unavailable"), ok(version=2))
        self.assertFalse(delayed.rate_limited)

    def test_blocked_upgrade(self) -> None:
        """Only a new feature is abandoned, and only if the upgrade cannot finish."""
        self.caller.retry_probability = 1.0
        self.patch(CALLS["create_token"], "since", OLDEST_SERVED + 1)
        token = "create_token", {"name": "app", "rights": ["orders"]}
        item = "change_item", {"item": "A", "price": 1}
        for is_blocked, (name, args), outcome in (
            (True, token, "unknown"),
            (True, item, "ok"),
            (False, token, "ok"),
        ):
            self.caller.is_upgrade_blocked = is_blocked
            self.answer(error("timeout"))
            self.group.world.clock.callLater(5, self.answer, ok())
            call = self.caller.call("operator", name, args, key="k1")
            self.assertEqual(self.group.run(call).outcome, outcome)
            self.group.run(self.caller.pause(5))

    def test_log_out(self) -> None:
        """Logging out closes every session of the client, even if one is already
        closed.
        """
        ended: list[str] = []

        def answer(request: dict[str, Any]) -> dict[str, Any]:
            if request["call"] == "login":
                return ok(session=f"s1.{request['args']['username']}")
            ended.append(request["session"])
            return error("unauthenticated") if len(ended) == 1 else ok()

        self.group.members[0].answer = answer
        for user in ("ada", "bob"):
            login = self.caller.call(user, "login", {"username": user}, anonymous=True)
            self.group.run(login)
        self.caller.session = "s1.eve"
        self.group.run(self.caller.log_out())
        self.assertEqual(ended, ["s1.ada", "s1.bob", "s1.eve"])
        self.assertIsNone(self.caller.session)

    def test_repeated(self) -> None:
        """A repeated call may return a newer cart, but must have the same outcome."""
        operation = self.run_add_to_cart(ok(version=1))
        self.answer(ok(version=2))
        repeated = self.group.run(self.caller.repeat_call(operation))

        self.assertTrue(repeated.is_repeat)
        self.assertEqual((repeated.key, repeated.args), (operation.key, operation.args))
        self.answer(error("not_found"))
        with self.assertRaisesRegex(
            GuaranteeViolation, "K3 a repeated call has the same"
        ):
            self.group.run(self.caller.repeat_call(operation))

    def test_repeated_refusal(self) -> None:
        """A repeated rejection must have the same code and details."""
        refused = self.run_add_to_cart(error("out_of_stock", shortages=[1]))
        self.answer(error("out_of_stock", shortages=[1]))
        self.group.run(self.caller.repeat_call(refused))
        self.answer(error("out_of_stock", shortages=[2]))
        with self.assertRaisesRegex(
            GuaranteeViolation, "K3 a repeated call has the same"
        ):
            self.group.run(self.caller.repeat_call(refused))

    def test_misused_key(self) -> None:
        """Reusing a key with different arguments must fail with ``conflict``."""
        operation = self.run_add_to_cart(ok(version=1))
        self.answer(error("conflict"))
        self.group.run(self.caller.misuse_key(operation))

        other = self.history.operations[-1]
        self.assertEqual(other.key, operation.key)
        self.assertNotEqual(other.args, operation.args)
        for wrong in (ok(version=1), error("not_found")):
            self.answer(wrong)
            with self.assertRaisesRegex(
                GuaranteeViolation, "different arguments is rejected"
            ):
                self.group.run(self.caller.misuse_key(operation))

    def test_misused_key_with_another_item(self) -> None:
        """Changing only the item keeps the call valid, so only the key can conflict."""
        args = {"item": "A", "price": 100}
        operation = self.history.begin("ada", "change_item", args, "k1", "ada")
        self.answer(ok(revision=2))
        self.group.run(self.caller.send_with_retries(operation))
        self.answer(error("conflict"))
        self.group.run(self.caller.misuse_key(operation))

        self.assertEqual(self.history.operations[-1].args, {"item": "B", "price": 100})

    def test_closed_session(self) -> None:
        """A session counts as closed once the shop confirms it, and must then be
        rejected.
        """
        for session, answer in (("s1.a", ok()), ("s1.b", error("unauthenticated"))):
            self.answer(answer)
            self.group.run(self.caller.close_session("ada", session))
        self.answer(error("unavailable"))
        self.group.run(self.caller.close_session("ada", "s1.c"))

        self.assertEqual(self.caller.closed_sessions, ["s1.a", "s1.b"])
        self.answer(error("unauthenticated"))
        self.group.run(self.caller.use_closed_session("ada", "get_cart", {}, None))
        for wrong in (ok(version=1, items=[]), error("empty_cart")):
            self.answer(wrong)
            with self.assertRaisesRegex(
                GuaranteeViolation, "closed session is rejected"
            ):
                self.group.run(
                    self.caller.use_closed_session("ada", "get_cart", {}, None)
                )
