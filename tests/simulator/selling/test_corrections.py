"""Corrections, staff notes and further parcels under faults."""

from tests.simulator.assertions import assert_reached
from tests.simulator.profiles import BUSY_SHOP


def test_leaders_crash() -> None:
    """No correction is lost or applied twice, and none changes a document."""
    assert_reached(
        "crash leader",
        "an order was corrected twice at once",
        "an order was put on hold",
        "an order had several parcels",
        sizes={"lb": 1, "s1": 3, "it": 1},
        faults=("crash leader",),
        pause_seconds=1.0,
        books=True,
        **{**BUSY_SHOP, "users": 2, "think_seconds": 0.1},
    )
