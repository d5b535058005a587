"""Raft's timeouts and intervals, converted to ticks."""

from dataclasses import dataclass
from typing import Final

STALL_TICKS: Final = 2
"""The ticks for which a process counts as running each time that it wakes from a stall.
If it is late by no more than this, it has not stalled.
"""

CAUGHT_UP_SECONDS: Final = 2.0
"""The time a preferred replica must keep up with the log before it is made leader."""

DISK_STALL_SECONDS: Final = 2.0
"""A leader transfers its leadership if one disk transaction takes longer than this.

See guarantee L3.
"""

TRANSFER_BACKOFF_SECONDS_MIN: Final = 3.0
TRANSFER_BACKOFF_SECONDS_MAX: Final = 60.0
"""The longest delay in the exponential backoff between a replica's leadership
transfers.
"""

RANK_SECONDS: Final = 0.1
"""The time added to a replica's election timeout for each replica that is preferred to
it as the leader. The random jitter is smaller than this.
"""

CRASH_RANK_SECONDS: Final = 0.03
"""After a leader crash, a replica delays its first pre-vote by this long for each
replica that is preferred to it as the leader.
"""

PRE_VOTE_SECONDS: Final = 0.05
"""The interval between unsuccessful rounds of pre-votes."""

DEFER_SECONDS: Final = 0.1
"""The longest that a leader holds back entries from a follower that is not needed for a
majority. If the heartbeat interval is shorter, that interval is used instead.
"""


@dataclass(frozen=True)
class Ticks:
    """Durations in ticks.

    :ivar heartbeat: the interval between a leader's heartbeats.
    :ivar election: the minimum election timeout. It is also the length of a follower's
        lease, and the time after which a leader without a quorum steps down (Raft
        dissertation, 6.2).
    :ivar grace: the time that a silent peer gets after this process has stalled.
        It is two heartbeat intervals, after the ticks that the stall itself adds.
    :ivar rank: the time added to a replica's election timeout for each replica that is
        preferred to it as the leader.
    """

    heartbeat: int
    election: int
    grace: int
    rank: int
    crash_rank: int
    pre_vote: int
    defer: int
    caught_up: int
    disk_stall: int
    transfer_backoff_min: int
    transfer_backoff_max: int

    @classmethod
    def of(cls, heartbeat: float, election_timeout: float, tick: float) -> Ticks:
        """Convert the configured durations to ticks of ``tick`` seconds."""

        def ticks(seconds: float) -> int:
            return max(1, round(seconds / tick))

        durations = cls(
            heartbeat=ticks(heartbeat),
            election=ticks(election_timeout),
            grace=2 * ticks(heartbeat) + STALL_TICKS,
            rank=ticks(RANK_SECONDS),
            crash_rank=ticks(CRASH_RANK_SECONDS),
            pre_vote=ticks(PRE_VOTE_SECONDS),
            defer=ticks(min(DEFER_SECONDS, heartbeat)),
            caught_up=ticks(CAUGHT_UP_SECONDS),
            disk_stall=ticks(DISK_STALL_SECONDS),
            transfer_backoff_min=ticks(TRANSFER_BACKOFF_SECONDS_MIN),
            transfer_backoff_max=ticks(TRANSFER_BACKOFF_SECONDS_MAX),
        )
        assert durations.election > durations.heartbeat, (
            "the election timeout must exceed the heartbeat interval"
        )
        return durations
