"""The ticker reports how many ticks have passed."""

from twisted.internet.task import Clock
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.replica.ticker import Ticker


class TickerTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.ticks: list[int] = []
        self.failures: list[Failure] = []
        self.ticker = Ticker(self.clock, 0.25, self.tick, self.failures.append)
        self.ticker.start()

    def tick(self, count: int) -> None:
        self.ticks.append(count)

    def test_each_tick_is_reported(self) -> None:
        """Each tick is reported at its end, until the ticker is stopped."""
        self.clock.pump([0.2, 0.05, 0.25, 0.25])
        self.assertEqual(self.ticks, [1, 1, 1])
        self.ticker.stop()
        self.clock.advance(5)
        self.assertEqual(self.ticks, [1, 1, 1])
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_missed_ticks_are_combined(self) -> None:
        """Missed ticks are reported together, and the next one is on time."""
        self.clock.advance(1.1)
        self.assertEqual(self.ticks, [4])
        self.clock.advance(0.1)
        self.assertEqual(self.ticks, [4])
        self.clock.advance(0.05)
        self.assertEqual(self.ticks, [4, 1])

    def test_callback_stops_and_raises(self) -> None:
        """A callback may stop the ticker or raise, and no further tick follows."""

        def stop(_: int) -> None:
            self.ticker.stop()
            raise ValueError

        self.patch(self.ticker, "_tick", stop)
        self.clock.advance(0.25)
        self.assertEqual([each.type for each in self.failures], [ValueError])
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_tickers_share_their_times(self) -> None:
        """A ticker that starts later ticks together with the first."""
        self.clock.advance(0.125)
        Ticker(self.clock, 0.25, self.tick, self.failures.append).start()
        self.clock.advance(0.125)
        self.assertEqual(self.ticks, [1, 1])
