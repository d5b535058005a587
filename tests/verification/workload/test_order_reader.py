"""Tests for invariant F1: reading an order event again gives the same order."""

from random import Random
from typing import Any
from unittest.mock import Mock

import pytest

from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.findings import GuaranteeViolation, Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.order_reader import OrderFeedReader
from cartnet.verification.workload.scope import Scope

type Versions = tuple[dict[str, Any], ...]

EUR, CHF, SELLER = {"currency": "EUR"}, {"currency": "CHF"}, {"seller": {"name": "S"}}


def read_repeatedly(*versions: dict[str, Any]) -> None:
    """Give a reader the same event several times, each with other order fields."""
    context = ClientContext(
        {"lb": Mock()}, Mock(), Random(1), OperationHistory(), Tally(), Scope()
    )
    reader = OrderFeedReader(context, LoadProfile(1, 1.0, 100, "secret", 1.0, Scope()))
    for fields in versions:
        reader.offset = 0
        order = {"id": "a-1", "user": "ann", "total": 200, "decimals": 2, **fields}
        reader._record({"cursor": "feed-1", "order": order})


@pytest.mark.parametrize("versions", [({}, EUR), (EUR, {}, EUR)], ids=["new", "stale"])
def test_order_gets_the_first_currency_that_the_shop_names(versions: Versions) -> None:
    read_repeatedly(*versions)


@pytest.mark.parametrize(
    "versions",
    [
        (EUR, CHF),
        ({}, EUR, CHF),
        (EUR, {}, CHF),
        ({}, EUR | {"decimals": 0}),
        ({}, EUR | {"total": 201}),
        (SELLER, SELLER | EUR),
        (SELLER | EUR, SELLER),
    ],
)
def test_other_changes_are_detected(versions: Versions) -> None:
    with pytest.raises(GuaranteeViolation, match="F1 an order event is the same"):
        read_repeatedly(*versions)


def late_payment(matched_by: str, status: str, amount: int = 200) -> dict[str, Any]:
    payment = {"matched_by": matched_by, "refund": status, "amount": amount}
    return {"payment": payment, "refunds": [{"id": "cancellation", "status": status}]}


def test_a_late_payment_may_not_change() -> None:
    due = late_payment("reference", "due")
    read_repeatedly(due, due)
    for versions in [
        (due, late_payment("reference", "done")),
        (due, late_payment("reference", "due", amount=201)),
    ]:
        with pytest.raises(GuaranteeViolation, match="F1 an order event is the same"):
            read_repeatedly(*versions)
