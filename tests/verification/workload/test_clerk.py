"""Tests for invariant O2: two simultaneous corrections of an order both take effect."""

from random import Random
from typing import Any
from unittest.mock import AsyncMock, Mock

import msgspec
from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.clerks.clerk import Clerk
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import OperationHistory, OperationOutcome
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.scope import Scope

EVE = "eve@example.org"


class ConcurrentCorrectionTests(SynchronousTestCase):
    """The clerk corrects order a-1, and then reads another client's email address."""

    def setUp(self) -> None:
        self.history = OperationHistory()
        self.contact = {"email": EVE, "phone": "030 7"}
        self.order: dict[str, Any] = {"id": "a-1", "contact": self.contact}
        self.meanwhile: Any = lambda: None
        client = Mock(call=AsyncMock(side_effect=self.answer))
        context = ClientContext(
            {"lb": client}, Mock(), Random(0), self.history, Tally(), Scope()
        )
        self.clerk = Clerk(context, LoadProfile(1, 1.0, 100, "secret", 1.0, Scope()))

    def answer(self, call: str, args: dict[str, Any], **options: Any) -> bytes:
        if call == "get_order":
            self.meanwhile()
        return msgspec.json.encode(self.order)

    def other_client_corrects(
        self, order: str = "a-1", outcome: OperationOutcome = "ok"
    ) -> None:
        args = {"order": order, "contact": {"email": EVE}}
        begun = self.history.begin("operator", "correct_order", args, "k1", "keeper")
        self.history.end(begun, outcome)

    def check(self) -> None:
        correcting = self.clerk._correct_concurrently({"id": "a-1"}, 7)
        self.successResultOf(correcting)

    def assert_detected(self) -> None:
        correcting = self.clerk._correct_concurrently({"id": "a-1"}, 7)
        failure = self.failureResultOf(correcting, GuaranteeViolation)
        self.assertIn("O2 no correction undoes another", str(failure.value))

    def test_later_correction_may_win(self) -> None:
        self.meanwhile = self.other_client_corrects
        self.check()

    def test_correction_with_unknown_outcome_may_win(self) -> None:
        self.other_client_corrects(outcome="unknown")
        self.check()

    def test_correction_of_a_linked_order_may_win(self) -> None:
        self.order["added_to"] = "a-0"
        self.meanwhile = lambda: self.other_client_corrects("a-0")
        self.check()

    def test_earlier_correction_must_not_win(self) -> None:
        self.other_client_corrects()
        self.assert_detected()

    def test_refused_correction_must_not_win(self) -> None:
        self.meanwhile = lambda: self.other_client_corrects(outcome="refused")
        self.assert_detected()

    def test_correction_of_another_order_must_not_win(self) -> None:
        self.meanwhile = lambda: self.other_client_corrects("a-0")
        self.assert_detected()

    def test_other_field_is_still_checked(self) -> None:
        self.meanwhile = self.other_client_corrects
        del self.contact["phone"]
        self.assert_detected()

    def test_value_that_nobody_sent_is_detected(self) -> None:
        self.meanwhile = self.other_client_corrects
        self.contact["email"] = "old@example.org"
        self.assert_detected()
