"""Tests for the simulator's check that an order keeps its marketing consent (O13)."""

from typing import Any
from unittest.mock import Mock

import pytest

from cartnet.verification.simulator.product_reviews import SimulatedReviews
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import OperationHistory, OperationOutcome
from cartnet.verification.workload.reviewer import SUBSCRIBERS

pytestmark = pytest.mark.standard

NEW_EMAIL = {"order": "a-1", "contact": {"email": "new@example.org"}}


def check_lost_consent(correction: dict[str, Any], outcome: OperationOutcome) -> None:
    """Check a shop whose order a-1 has lost its consent, and was corrected once."""
    history = OperationHistory()
    args = {"contact": {"email": SUBSCRIBERS[0]}, "marketing_consent": "Yes."}
    checkout = history.begin("ann", "checkout", args, "k1", "reviewer")
    history.end(checkout, "ok")
    checkout.response = {"id": "a-1", "number": 1}
    call = history.begin("operator", "correct_order", correction, "k2", "clerk")
    history.end(call, outcome)
    inventory = Mock(**{"execute.return_value.fetchall.return_value": []})
    reviews = SimulatedReviews(Mock(), history, Tally())
    vars(reviews).update(
        unswept=lambda: None, _find_consenting=set, _inventory=lambda: inventory
    )
    reviews._check_unsubscribes()


@pytest.mark.parametrize("outcome", ["ok", "unknown"])
def test_a_new_email_address_may_end_the_consent(outcome: OperationOutcome) -> None:
    check_lost_consent(NEW_EMAIL, outcome)


@pytest.mark.parametrize(
    ("correction", "outcome"),
    [
        (NEW_EMAIL, "refused"),
        (NEW_EMAIL | {"order": "a-2"}, "ok"),
        ({"order": "a-1", "contact": {"phone": "030 7"}}, "ok"),
    ],
)
def test_other_corrections_must_keep_the_consent(
    correction: dict[str, Any], outcome: OperationOutcome
) -> None:
    with pytest.raises(GuaranteeViolation, match="O13 a later consent stays"):
        check_lost_consent(correction, outcome)
