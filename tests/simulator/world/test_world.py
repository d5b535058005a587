"""The simulated world is deterministic, and independent of the real one."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.simulator.world import EPOCH, World
from tests.simulator import echoes
from tests.simulator.processes import output_of


class HistoryTests(SynchronousTestCase):
    """A run depends only on its seed."""

    def test_same_seed(self) -> None:
        """The same seed gives the same history, and another seed a different one."""
        self.assertEqual(echoes.digest(1), echoes.digest(1))
        self.assertNotEqual(echoes.digest(1), echoes.digest(2))

    def test_other_process(self) -> None:
        """A history does not depend on the process, hash seed or global reactor."""
        digests = {
            output_of("tests.simulator.echoes", 1, hash_seed=hash_seed)
            for hash_seed in (0, 77)
        }

        self.assertEqual(digests, {echoes.digest(1)})

    def test_random_streams_are_independent(self) -> None:
        """An extra draw from one random stream does not affect the others."""
        one, other = World(5), World(5)
        one.host("a").environment.random.random()

        self.assertEqual(
            one.host("b").environment.random.random(),
            other.host("b").environment.random.random(),
        )
        self.assertEqual(
            one.host("a").environment.token_bytes(16),
            other.host("a").environment.token_bytes(16),
        )


class HostTests(SynchronousTestCase):
    """The environment of a simulated process."""

    def setUp(self) -> None:
        self.world = World(1)
        self.host = self.world.host("a")

    def test_wall_clock(self) -> None:
        """The wall clock follows simulated time, plus the host's offset."""
        self.world.clock.run_until(10)
        self.host.wall_offset = -3600.0

        self.assertEqual(self.host.environment.wall(), EPOCH + 10 - 3600)

    def test_in_thread(self) -> None:
        """``in_thread`` delivers its result or failure after a simulated delay."""
        result = self.host.environment.in_thread(pow, 2, 10)
        failure = self.host.environment.in_thread(int, "x")
        self.assertNoResult(result)

        self.world.clock.run_for(1)

        self.assertEqual(self.successResultOf(result), 1024)
        self.failureResultOf(failure, ValueError)

    def test_new_process(self) -> None:
        """After a crash, old callbacks never fire, and new tokens differ."""
        old = self.host.environment
        result = old.in_thread(pow, 2, 10)

        self.host.crash()
        self.world.clock.run_for(1)

        self.assertNoResult(result)
        self.assertNotEqual(old.token_bytes(16), self.host.environment.token_bytes(16))

    def test_pause(self) -> None:
        """Timers that fall due during a pause fire in order afterwards, unless
        cancelled.
        """
        happened: list[str] = []
        clock = self.host.environment.clock
        late = clock.callLater(2, happened.append, "late")
        clock.callLater(1, late.cancel)
        clock.callLater(3, happened.append, "later")
        clock.callLater(20, happened.append, "last")
        self.host.pause()
        self.world.clock.run_for(10)
        self.assertEqual(happened, [])

        self.host.resume()
        self.world.clock.run_for(1)
        self.assertEqual(happened, ["later"])
        self.world.clock.run_for(10)
        self.assertEqual(happened, ["later", "last"])

    def test_crash_of_a_paused_process(self) -> None:
        """Timers of a process that is killed while paused never fire."""
        happened: list[str] = []
        self.host.environment.clock.callLater(1, happened.append, "never")
        self.host.pause()
        self.world.clock.run_for(2)
        self.host.crash()
        self.host.resume()
        self.world.clock.run_for(2)

        self.assertEqual(happened, [])
