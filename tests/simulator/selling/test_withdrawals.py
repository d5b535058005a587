"""Withdrawals are acknowledged under faults (W1)."""

from tests.simulator.assertions import assert_reached
from tests.simulator.profiles import BUSY_SHOP


def test_leaders_crash_and_hang_while_mail_fails() -> None:
    assert_reached(
        "crash leader",
        "pause",
        "mail server outage",
        "an acknowledgement bounced",
        sizes={"lb": 1, "s1": 3, "s2": 1, "it": 3},
        faults=("crash leader", "pause"),
        pause_seconds=1.0,
        **BUSY_SHOP,
    )
