"""A single wrong clock does not affect the timestamps of commands."""

from twisted.internet.task import Clock
from twisted.logger import LogEvent, formatEvent
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.replica.log_time import JUMP_SECONDS_MAX, LogTime
from tests.replication.replica.listener_harness import logger

NOW = 1_700_000_000
DAY = 86_400


class Machine:
    """A replica with a monotonic clock, and a wall clock that may be wrong."""

    def __init__(self, members: int, wrong_by: float = 0) -> None:
        self.wrong_by = wrong_by
        self.clock = Clock()
        self.events: list[LogEvent] = []
        self.time = LogTime(members, self.clock, self.wall, logger(self.events))

    def wall(self) -> float:
        return NOW + self.clock.seconds() + self.wrong_by

    def receive_clock(self, member: str, wrong_by: float) -> None:
        right = NOW + self.clock.seconds()
        self.time.on_follower_clock(member, int(1000 * (right + wrong_by)))

    def log_lines(self) -> list[str]:
        return [str(formatEvent(event)) for event in self.events]


class LogTimeTests(SynchronousTestCase):
    def test_wrong_leader_clock(self) -> None:
        """A leader with a wrong clock uses the median once it knows a majority's."""
        for members, others in ((3, (0.2, -0.3)), (3, (0.2,)), (5, (0.1, 0.2))):
            leader = Machine(members, wrong_by=DAY)
            for number, wrong_by in enumerate(others):
                leader.receive_clock(f"m{number}", wrong_by)

            leader.clock.advance(100)

            self.assertLess(abs(leader.time.now() - NOW - 100), 2)
            (line,) = leader.log_lines()
            self.assertIn("is 86400 s ahead of the other replicas' clocks", line)

    def test_wrong_follower_clock(self) -> None:
        """One follower's wrong clock, fast or slow, does not move the group's time."""
        leader = Machine(3)
        leader.receive_clock("c", 0.4)
        for wrong_by in (-DAY, DAY):
            leader.receive_clock("b", wrong_by)
            self.assertLess(abs(leader.time.now() - NOW), 2)
        self.assertEqual(leader.log_lines(), [])

    def test_follower_adopts_leader_time(self) -> None:
        """A follower adopts its leader's time, but reports its own wall clock."""
        follower = Machine(3, wrong_by=DAY)
        follower.time.on_leader_clock(1000 * NOW)
        follower.clock.advance(7)

        self.assertEqual(follower.time.now(), NOW + 7)
        self.assertEqual(follower.time.wall_ms, 1000 * (NOW + 7 + DAY))

    def test_jumping_follower(self) -> None:
        """A forward jump that would expire idempotency keys is not reported."""
        follower = Machine(3)
        year = 365 * DAY
        for wrong_by, passed_on in ((60, 60), (year, 60), (-year, -year), (7, 7)):
            follower.wrong_by = wrong_by
            self.assertEqual(follower.time.wall_ms, 1000 * (NOW + passed_on))

    def test_single_replica(self) -> None:
        """A single replica accepts small clock corrections, but not a large jump."""
        alone = Machine(1)
        for corrections in range(1, 4):
            alone.wrong_by = 0.9 * JUMP_SECONDS_MAX * corrections
            self.assertEqual(alone.time.now(), NOW + int(alone.wrong_by))
        before = alone.time.now()

        alone.wrong_by += DAY

        self.assertEqual(alone.time.now(), before)
        alone.time.now()
        (line,) = alone.log_lines()
        self.assertIn("from its earlier readings, and is ignored", line)
        alone.wrong_by -= DAY
        self.assertEqual(alone.time.now(), before)
