"""Settings, codes, refunds and card payments under faults (O3, P1 to P7)."""

from typing import Any, override

import pytest

from cartnet.verification.simulator import stripe, stripe_disputes
from cartnet.verification.workload import device, workload
from cartnet.verification.workload.history import Operation
from cartnet.verification.workload.owner import Owner
from tests.released import LATEST, source
from tests.simulator.assertions import SEEDS_MAX, assert_reached
from tests.simulator.mutants.plans import PROFILES
from tests.simulator.profiles import BUSY_SHOP


class DebitOwner(Owner):
    """Always offers the dashboard's methods, which are cards and direct debits."""

    @override
    async def call(
        self, user: str, call: str, args: dict[str, Any] | None = None, **options: Any
    ) -> Operation:
        if call == "change_settings":
            args = {**args, "stripe_methods": "dashboard"}
        return await super().call(user, call, args, **options)


def test_leaders_crash(monkeypatch: pytest.MonkeyPatch) -> None:
    """Every guarantee holds through each of Stripe's faults while leaders crash."""
    # The usual run has so few payments that it needs many seeds.
    monkeypatch.setattr(workload, "Owner", DebitOwner)
    monkeypatch.setattr(device, "PURCHASE_FRACTION", 0.8)
    monkeypatch.setattr(stripe, "FAULT_PROBABILITY", 0.35)
    monkeypatch.setattr(stripe_disputes, "CHARGEBACK_PROBABILITY", 0.4)
    assert_reached(
        "crash leader",
        "Stripe outage",
        "Stripe webhook lost",
        "Stripe webhook repeated",
        "Stripe refund fails later",
        "Stripe server error",
        "Stripe dispute won",
        "Stripe dispute lost",
        "Stripe debit fails",
        "a debit cleared at Stripe",
        sizes={"lb": 1, "s1": 3, "it": 3},
        faults=("crash leader",),
        pause_seconds=1.0,
        **BUSY_SHOP,
    )


def test_many_debits_and_disputes() -> None:
    """The guarantees hold if inquiries escalate while their refunds are pending."""
    escalations = 0
    for seed in range(2, SEEDS_MAX):
        outcome = PROFILES["many payments"].run(seed)
        assert outcome.status == 0, outcome.error
        escalations += outcome.tally.reached["an inquiry escalated during its refund"]
        if seed >= 4 and escalations >= 3:
            break

    assert escalations >= 3


def test_upgrade() -> None:
    """Cards are taken while both releases run."""
    assert_reached(
        "a shopper paid at Stripe",
        former=source(LATEST),
        sizes={"lb": 1, "s1": 1, "it": 3},
        faults=(),
        pause_seconds=0.3,
        **BUSY_SHOP,
    )
