"""The time that a leader stamps its commands with: that of its group's clocks."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from cartnet.base.limits import KEY_SECONDS_MAX
from cartnet.replication.raft.quorum import majority

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.base.environment import Stopwatch

STRAY_SECONDS_MAX: Final = 60.0
"""A wall clock that strays further from the group's is told of in the log."""

JUMP_SECONDS_MAX: Final = KEY_SECONDS_MAX / 2
"""A wall clock that jumps further ahead is not believed until the next start.

All replicas of one machine have the same clock: one wrong year would end every session
and forget every key. A machine that was paused may have missed some hours, though.
"""


class LogTime:
    """Unix time, carried on by the monotonic clock.

    A leader takes the median of its members' wall clocks, once it has heard a
    majority's, and tells its followers. So one wrong clock moves nobody's time. Who has
    heard nobody goes by its own wall clock.
    """

    def __init__(
        self,
        members: int,
        clock: Stopwatch,
        wall: Callable[[], float],
        logger: Logger,
    ) -> None:
        """
        :param members: of the group, this one included.
        """
        self._majority = majority(members)
        self._clock = clock
        self._wall = wall
        self._logger = logger
        self._own = self._latest = self._offset = wall() - clock.seconds()
        self._offsets: dict[str, float] = {}
        self._agreed = False
        self._stray = False

    def regroup(self, voters: tuple[str, ...]) -> None:
        """Only the clocks of these count from now on."""
        self._majority = majority(len(voters))
        self._offsets = {v: self._offsets[v] for v in voters if v in self._offsets}

    def now(self) -> int:
        """Unix seconds."""
        return int(self._seconds())

    @property
    def now_ms(self) -> int:
        """The same in milliseconds, for the followers."""
        return int(self._seconds() * 1000)

    @property
    def wall_ms(self) -> int:
        """What this machine's own clock says, unless it has jumped, for the leader."""
        return int((self._clock.seconds() + self._own_offset) * 1000)

    def heard(self, member: str, wall_ms: int) -> None:
        """A follower has said what its clock says."""
        self._offsets[member] = wall_ms / 1000 - self._clock.seconds()
        offsets = sorted([self._own_offset, *self._offsets.values()])
        if len(offsets) >= self._majority:
            # Of two in the middle the earlier: log time cannot go back.
            self._agree(offsets[(len(offsets) - 1) // 2])

    def told(self, now_ms: int) -> None:
        """The leader has said what the time is."""
        self._agree(now_ms / 1000 - self._clock.seconds())

    @property
    def _own_offset(self) -> float:
        """Seconds from the monotonic clock to the wall clock, as far as believed."""
        offset = self._wall() - self._clock.seconds()
        if offset <= self._latest + JUMP_SECONDS_MAX:
            self._own = offset
            self._latest = max(self._latest, offset)
        return self._own

    def _agree(self, offset: float) -> None:
        self._agreed = True
        self._offset = offset
        self._note("the group's clocks")

    def _seconds(self) -> float:
        if not self._agreed:
            self._offset = self._own_offset
            self._note("what it was")
        return self._clock.seconds() + self._offset

    def _note(self, than: str) -> None:
        """Log that this machine's clock is not believed, or is again."""
        strays = self._wall() - self._clock.seconds() - self._offset
        stray = abs(strays) > STRAY_SECONDS_MAX
        if stray and not self._stray:
            self._logger.warn(
                "this machine's clock is {seconds} s {where} {than}, and is not"
                " believed",
                seconds=round(abs(strays)),
                where="ahead of" if strays > 0 else "behind",
                than=than,
            )
        self._stray = stray
