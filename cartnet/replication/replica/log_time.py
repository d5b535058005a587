"""The clock with which a leader timestamps commands, agreed within its group."""

from collections.abc import Callable
from typing import Final

from twisted.logger import Logger

from cartnet.base.environment import Stopwatch
from cartnet.base.limits import KEY_SECONDS_MAX
from cartnet.replication.raft.quorum import majority

SKEW_SECONDS_MAX: Final = 60.0
"""Log a warning if the local wall clock differs from the group's by more than this."""

JUMP_SECONDS_MAX: Final = KEY_SECONDS_MAX / 2
"""If the wall clock jumps ahead by more than this, ignore the jump until a restart.

Replicas on one machine share a clock, so a wrong year could expire every session and
idempotency key. Jumps of some hours are accepted, as after a suspended machine resumes.
"""


class LogTime:
    """Unix time, kept as an offset from the monotonic clock.

    Once the leader knows the wall clocks of a majority, it takes their median and sends
    it to its followers. A single wrong clock therefore has no effect. Until then a
    replica uses its own wall clock.
    """

    def __init__(
        self,
        members: int,
        clock: Stopwatch,
        wall: Callable[[], float],
        logger: Logger,
    ) -> None:
        """
        :param members: the size of the group, including this replica.
        """
        self._majority = majority(members)
        self._clock = clock
        self._wall = wall
        self._logger = logger
        self._local_offset = self._largest_offset = self._offset = (
            wall() - clock.seconds()
        )
        self._offsets: dict[str, float] = {}
        self._agreed = False
        self._is_skewed = False

    def set_voters(self, voters: tuple[str, ...]) -> None:
        """Use only the clocks of these voters from now on."""
        self._majority = majority(len(voters))
        self._offsets = {v: self._offsets[v] for v in voters if v in self._offsets}

    def now(self) -> int:
        """Return the group's time in Unix seconds."""
        return int(self._seconds())

    @property
    def now_ms(self) -> int:
        """The group's time in Unix milliseconds, which a leader sends to followers."""
        return int(self._seconds() * 1000)

    @property
    def wall_ms(self) -> int:
        """The wall-clock time to report to the leader, ignoring implausible jumps."""
        return int((self._clock.seconds() + self._plausible_offset) * 1000)

    def on_follower_clock(self, member: str, wall_ms: int) -> None:
        """Record a follower's wall clock, and update the median."""
        self._offsets[member] = wall_ms / 1000 - self._clock.seconds()
        offsets = sorted([self._plausible_offset, *self._offsets.values()])
        if len(offsets) >= self._majority:
            # Take the lower median, because time in the log can never be set back.
            self._adopt(offsets[(len(offsets) - 1) // 2])

    def on_leader_clock(self, now_ms: int) -> None:
        """Adopt the time that the leader sent."""
        self._adopt(now_ms / 1000 - self._clock.seconds())

    @property
    def _plausible_offset(self) -> float:
        """The wall clock minus the monotonic clock, ignoring implausible jumps."""
        offset = self._wall() - self._clock.seconds()
        if offset <= self._largest_offset + JUMP_SECONDS_MAX:
            self._local_offset = offset
            self._largest_offset = max(self._largest_offset, offset)
        return self._local_offset

    def _adopt(self, offset: float) -> None:
        self._agreed = True
        self._offset = offset
        self._warn_if_skewed("the other replicas' clocks")

    def _seconds(self) -> float:
        if not self._agreed:
            self._offset = self._plausible_offset
            self._warn_if_skewed("the time expected from its earlier readings")
        return self._clock.seconds() + self._offset

    def _warn_if_skewed(self, reference: str) -> None:
        """Warn once each time that the local wall clock strays from ``reference``."""
        skew = self._wall() - self._clock.seconds() - self._offset
        is_skewed = abs(skew) > SKEW_SECONDS_MAX
        if is_skewed and not self._is_skewed:
            self._logger.warn(
                "this machine's clock is {seconds} s {direction} {reference}, "
                "and is ignored for log timestamps",
                seconds=round(abs(skew)),
                direction="ahead of" if skew > 0 else "behind",
                reference=reference,
            )
        self._is_skewed = is_skewed
