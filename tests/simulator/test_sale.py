"""W4: many want the same item, and there is little of it, while leaders crash."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.shop import Terms
from tests.simulator.running import assert_reached


class SaleTests(SynchronousTestCase):
    """A flash sale, from its first customer to the last one who gets nothing."""

    def test_leaders_crash(self) -> None:
        """All that there is gets sold, and not one piece more."""
        tally = assert_reached(
            "crash leader",
            sizes={"lb": 3, "s1": 3, "it": 3},
            target=None,
            faults=("crash leader",),
            pause_seconds=0.3,
            users=15,
            think_seconds=0.05,
            sale=20,
            terms=Terms(payment_seconds=0),
        )

        self.assertGreater(tally.checks["W4 a flash sale ends with nothing left"], 0)
