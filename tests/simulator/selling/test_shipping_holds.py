"""Orders are shipped amid withdrawals, refunds and exchanges (O7, O8)."""

import pytest

from tests.simulator.assertions import assert_reached
from tests.simulator.eager_clerks import EagerShipper, employ
from tests.simulator.profiles import BUSY_SHOP


def test_leaders_crash_while_orders_are_held_and_shipped(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    employ(monkeypatch, EagerShipper)
    assert_reached(
        "crash leader",
        "ship_order was accepted",
        "ship_order met the hold refunded",
        "ship_order met the hold withdrawal",
        "an order was held for its withdrawal",
        sizes={"lb": 1, "s1": 3, "s2": 1, "it": 1},
        faults=("crash leader",),
        pause_seconds=1.5,
        books=True,
        starved=False,
        minutes=0.15,
        **{**BUSY_SHOP, "users": 0, "think_seconds": 0.2},
    )
