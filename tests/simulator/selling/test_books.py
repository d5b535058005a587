"""Invoices, credit notes and their ledger under faults (B1 to B4)."""

import pytest

from cartnet.verification.workload import merchant
from tests.simulator.assertions import assert_reached
from tests.simulator.profiles import BUSY_SHOP


def test_leaders_crash_and_hang(monkeypatch: pytest.MonkeyPatch) -> None:
    """Numbers stay consecutive, although a leader that hangs goes on with its job."""
    # With its usual searches, the merchant needs many seeds to refund with a fee.
    searches = ({"status": "unpaid"}, *[{"status": "placed"}] * 3)
    monkeypatch.setattr(merchant, "SEARCHES", searches)
    assert_reached(
        "crash leader",
        "pause",
        "an invoice was replaced",
        "a refund kept back a return fee",
        "an invoice series was started",
        seeds_min=3,
        sizes={"lb": 1, "s1": 3, "s2": 1, "it": 3},
        faults=("crash leader", "pause"),
        pause_seconds=1.0,
        books=True,
        **BUSY_SHOP,
    )
