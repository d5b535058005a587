"""Shards are added, closed and reopened under faults (S11, L6)."""

from typing import Any

import pytest

from cartnet.config.shop import Terms
from cartnet.verification.simulator.options import draw
from tests.released import LATEST, source
from tests.simulator.assertions import assert_reached

GROWING_SHOP: dict[str, Any] = {
    "shard_changes": True,
    "terms": Terms(payment_seconds=2),
    "sale": 0,
    "stock": 1_000,
    "users": 1,
    "think_seconds": 0.1,
    "pause_seconds": 0.3,
    "target": None,
}
SHOPPER = "an added shard got a shopper"


def test_leaders_crash() -> None:
    """Every guarantee holds, also for card payments on the added shards."""
    assert_reached(
        SHOPPER,
        "close shard",
        "open shard",
        "crash leader",
        seeds_min=2,
        sizes={"lb": 3, "s1": 1, "it": 3},
        faults=("crash leader",),
        settings=True,
        **GROWING_SHOP,
    )


def test_members_change() -> None:
    """Hosts find an added shard while its replicas are being replaced."""
    assert_reached(
        SHOPPER,
        "remove replica",
        sizes={"lb": 1, "s1": 1, "it": 1},
        faults=("crash",),
        changes=True,
        **GROWING_SHOP,
    )


def test_upgrade() -> None:
    """A shard is added while both releases run."""
    assert_reached(
        SHOPPER,
        former=source(LATEST),
        sizes={"lb": 3, "s1": 1, "it": 1},
        faults=(),
        **GROWING_SHOP,
    )


@pytest.mark.standard
def test_ordinary_runs_change_shards() -> None:
    assert 50 < sum(draw(seed).shard_changes for seed in range(200)) < 90
