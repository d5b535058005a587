"""Many customers compete for little stock while leaders crash (W4)."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.shop import Terms
from tests.simulator.assertions import assert_reached


class SaleTests(SynchronousTestCase):
    """A flash sale that runs until the item is sold out."""

    def test_leaders_crash(self) -> None:
        """All the stock is sold, and not one unit more."""
        tally = assert_reached(
            "crash leader",
            "a batch of allocations",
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
