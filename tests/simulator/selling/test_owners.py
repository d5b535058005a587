"""Orders pass to accounts, on their own shard and on another, while leaders crash."""

import pytest

from tests.simulator.assertions import assert_reached
from tests.simulator.eager_clerks import EagerKeeper, employ
from tests.simulator.profiles import BUSY_SHOP


def test_keeper_amid_faults(monkeypatch: pytest.MonkeyPatch) -> None:
    employ(monkeypatch, EagerKeeper)
    assert_reached(
        "a staff order went to an account",
        "an order joined on another shard",
        "an order was kept by its link",
        "a deletion erased an order on another shard",
        "a deletion overtook a join",
        "crash leader",
        minutes=0.1,
        sizes={"lb": 1, "s1": 3, "s2": 3, "it": 1},
        faults=("crash leader", "reset"),
        pause_seconds=1.0,
        books=True,
        **{**BUSY_SHOP, "users": 1},
    )
