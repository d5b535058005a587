"""Simulated time."""

from twisted.internet.task import LoopingCall
from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.clock import HostClock, SimulatedClock
from cartnet.verification.simulator.process import SimulatedProcess


class SimulatedClockTests(SynchronousTestCase):
    """Calls run when they are due, one after another."""

    def setUp(self) -> None:
        self.clock = SimulatedClock()
        self.ran: list[tuple[float, str]] = []

    def note(self, label: str) -> None:
        self.ran.append((self.clock.seconds(), label))

    def test_order(self) -> None:
        """Calls run by time, and those of one time in the order of scheduling."""
        for delay, label in ((2, "c"), (1, "a"), (1, "b"), (3, "d")):
            self.clock.callLater(delay, self.note, label)

        self.clock.run_until(2.5)

        self.assertEqual(self.ran, [(1, "a"), (1, "b"), (2, "c")])
        self.assertEqual(self.clock.seconds(), 2.5)

    def test_looping_call(self) -> None:
        """A looping call fires at every interval."""
        loop = LoopingCall(self.note, "tick")
        loop.clock = self.clock
        loop.start(0.5)

        self.clock.run_for(10)

        self.assertEqual(len(self.ran), 21)
        self.assertEqual(self.ran[-1], (10.0, "tick"))
        loop.stop()

    def test_endless_instant(self) -> None:
        """Endless calls with zero delay raise an error instead of hanging."""

        def again() -> None:
            self.clock.callLater(0, again)

        again()

        with self.assertRaisesRegex(AssertionError, "rescheduled endlessly"):
            self.clock.run_for(1)

    def test_cancelled(self) -> None:
        """A cancelled call does not run and is not pending."""
        self.clock.callLater(1, self.note, "no").cancel()

        self.assertEqual(self.clock.getDelayedCalls(), ())
        self.assertFalse(self.clock.step())
        self.assertEqual(self.ran, [])

    def test_moved(self) -> None:
        """A call that is rescheduled several times runs once, at its final time."""
        call = self.clock.callLater(5, self.note, "moved")
        call.delay(5)
        self.clock.run_until(7)
        call.reset(2)
        self.assertEqual(self.clock.getDelayedCalls(), (call,))

        self.clock.run_until(20)

        self.assertEqual(self.ran, [(9, "moved")])

    def test_moved_to_earlier(self) -> None:
        """A call that is moved to an earlier time runs then, and not again."""
        self.clock.callLater(5, self.note, "moved").reset(1)

        self.clock.run_until(20)

        self.assertEqual(self.ran, [(1, "moved")])

    def test_run_while(self) -> None:
        """``run_while`` stops when its condition is false, or at the time limit."""
        loop = LoopingCall(self.note, "tick")
        loop.clock = self.clock
        loop.start(1)

        ended = self.clock.run_while(lambda: len(self.ran) < 4, seconds_max=60)
        timed_out = self.clock.run_while(lambda: True, seconds_max=10.5)

        self.assertTrue(ended)
        self.assertFalse(timed_out)
        self.assertEqual(self.clock.seconds(), 13.5)

    def test_error_goes_through(self) -> None:
        """An exception in a call ends the run, so that no bug goes unnoticed."""
        self.clock.callLater(1, [].pop)

        self.assertRaises(IndexError, self.clock.run_until, 2)

    def test_host_drift(self) -> None:
        """A fast clock fires early in true time, but never early by its own time."""
        host = HostClock(self.clock, SimulatedProcess(), rate=1.01)
        called: list[tuple[float, float]] = []
        for delay in (1.01, 101.0):
            host.callLater(
                delay, lambda: called.append((host.seconds(), self.clock.seconds()))
            )

        self.clock.run_until(200)

        for (own, true), due in zip(called, (1.01, 101.0), strict=True):
            self.assertGreaterEqual(own, due)
            self.assertAlmostEqual(true, due / 1.01)

    def test_host_crash(self) -> None:
        """A crashed host's calls never run; others' do."""
        process = SimulatedProcess()
        host = HostClock(self.clock, process)
        host.callLater(1, self.note, "host")
        self.clock.callLater(1, self.note, "world")
        self.assertEqual(len(host.getDelayedCalls()), 1)

        process.end()
        self.clock.run_until(2)

        self.assertEqual(self.ran, [(1, "world")])
        self.assertEqual(host.getDelayedCalls(), ())
