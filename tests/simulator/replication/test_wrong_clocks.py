"""Machines that boot with a wrong clock. The shop follows the majority's time."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.limits import KEY_SECONDS_MAX
from cartnet.shop.api.leader_tasks import CLOCK_SKEW_CHECK_SECONDS
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.world import EPOCH
from tests.simulator.shopper import Shopper

DAY = 86_400.0


class WrongClockTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.cluster = SimulatedCluster(5)

    def assert_near(self, time: float, expected: float, seconds: float) -> None:
        self.assertLess(abs(time - expected), seconds)

    @property
    def now(self) -> float:
        return EPOCH + self.cluster.world.clock.seconds()

    def start(self, *wrong: str) -> Shopper:
        """Start the cluster, with the named hosts' clocks two days ahead."""
        for name in wrong:
            self.cluster.world.hosts[name].wall_offset = 2 * DAY
        self.cluster.start()
        self.cluster.run_until_serving()
        client = self.cluster.client("lb")
        shopper = Shopper("ann", client, self.cluster.environment("client"))
        account = {"username": "ann", "password": "password1"}
        self.cluster.run_until_complete(
            shopper.call_with_retry("create_account", account)
        )
        self.cluster.run_until_complete(shopper.log_in())
        return shopper

    def order(self, shopper: Shopper) -> int:
        """Place an order, and return its ``placed_at``."""
        item = {"item": "A", "quantity": 1}
        self.cluster.run_until_complete(shopper.call_with_retry("add_to_cart", item))
        placed: int = self.cluster.run_until_complete(
            shopper.call_with_retry("checkout", {})
        )["placed_at"]
        return placed

    def log_time(self, group: str) -> int:
        cursor = self.cluster.plain_cursor(
            f"{group}r1" if "s" in group else f"{group}1"
        )
        time: int = cursor.execute("SELECT log_time FROM machine").fetchone()[0]
        return time

    def test_one_of_three(self) -> None:
        """Wrong clocks on the preferred leaders do not affect the groups' time."""
        shopper = self.start("lb0", "s1r0", "it0")

        self.assert_near(self.order(shopper), self.now, 2)
        self.cluster.run_for(1)
        for group in ("lb", "s1", "it"):
            self.assert_near(self.log_time(group), self.now, 30)

    def test_most_were_wrong(self) -> None:
        """After the clocks are fixed, dates are right and log time advances."""
        names = [name for name in self.cluster.topology.names if name[-1] in "01"]
        shopper = self.start(*names)
        self.order(shopper)
        for name in names:
            self.cluster.world.hosts[name].wall_offset = 0.0
        self.cluster.run_for(2 * CLOCK_SKEW_CHECK_SECONDS)

        self.assert_near(self.order(shopper), self.now, 2)
        self.cluster.run_for(1)
        before = self.log_time("it")
        self.assertGreater(before, self.now + KEY_SECONDS_MAX)
        # The status shows the skew to operators.
        leaders = [
            status
            for replica in self.cluster.replicas.values()
            if (status := replica.status()).role == "leader"
        ]
        self.assertEqual(
            {status.group for status in leaders if status.ahead_seconds > DAY},
            {"lb", "s1", "it"},
        )
        self.cluster.run_for(100)
        self.order(shopper)
        self.cluster.run_for(1)
        self.assert_near(self.log_time("it"), before + 100, 5)

    def test_version(self) -> None:
        """These tests run at the newest format version, which exchanges clocks."""
        self.start()
        self.assertEqual(
            {replica.version for replica in self.cluster.replicas.values()},
            {versions.NEWEST},
        )
