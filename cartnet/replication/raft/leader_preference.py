"""Makes the replica with the lexically smallest address the preferred leader.

A higher rank lengthens a replica's election timeout, and a leader transfers leadership
to a voter of lower rank. This is only a policy: it does not change the voting rules, so
it cannot affect safety.

A replica whose tables have not been verified since its start ranks after all verified
ones.
"""

from __future__ import annotations

from collections import Counter, deque
from random import Random

from cartnet.replication.raft.progress import Progress
from cartnet.replication.raft.timing import Ticks


class Preference:
    """One replica's rank, and the delays that depend on it.

    :ivar order: the voters, most preferred first. A non-voter ranks last.
    :ivar is_verified: whether a scrub has verified this replica's tables since its
        start.
    """

    def __init__(
        self,
        name: str,
        order: tuple[str, ...],
        ticks: Ticks,
        random: Random,
        *,
        lexical: bool = True,
        is_verified: bool = True,
    ) -> None:
        """:param lexical: if false, any verified leader keeps its leadership."""
        self._name = name
        self.order = order
        self._ticks = ticks
        self._random = random
        self._lexical = lexical
        self.is_verified = is_verified

    def rank(self, without: str | None = None) -> int:
        """Return the number of voters, except ``without``, that rank before this one.

        Ranks stagger elections even when no leader is preferred.
        """
        order = [voter for voter in self.order if voter != without]
        before = [*order, self._name].index(self._name)
        return before + (0 if self.is_verified else len(order))

    @property
    def preferred(self) -> tuple[str, ...]:
        """The voters to which this replica would transfer its leadership."""
        if not self.is_verified:
            return tuple(voter for voter in self.order if voter != self._name)
        return self.order[: self.rank()] if self._lexical else ()

    def election_ticks(self) -> int:
        """Return an election timeout. Its jitter is smaller than the step per rank."""
        ticks = self._ticks
        return ticks.election + self.rank() * ticks.rank + self._jitter()

    def start_ticks(self) -> int:
        """Return the first election timeout, which allows peers time to connect."""
        ticks = self._ticks
        return ticks.heartbeat + self.rank() * ticks.rank + self._jitter()

    def crash_ticks(self, without: str) -> int:
        """Return the delay before campaigning after the leader ``without`` crashed."""
        return self.rank(without) * self._ticks.crash_rank

    def pre_vote_ticks(self) -> int:
        """Return the time to wait for pre-votes before asking again."""
        return self._ticks.pre_vote + self.rank()

    def _jitter(self) -> int:
        return self._random.randrange(self._ticks.rank)


class TransferPolicy:
    """Decides when a leader should transfer leadership to a preferred voter.

    The voter must have kept up for ``ticks.caught_up``: at each heartbeat, it had the
    commit index of two heartbeats earlier. It must also be connected to every voter
    that the leader hears from, so that no voter is cut off. An unverified voter reports
    no connections, and so is never chosen.
    """

    def __init__(self, preference: Preference, ticks: Ticks) -> None:
        self._ticks = ticks
        self._preference = preference
        self._ticks_caught_up: Counter[str] = Counter()
        self._commits: deque[int] = deque(maxlen=3)

    def on_heartbeat(self, commit_index: int, progress: dict[str, Progress]) -> None:
        """Update how long each preferred voter has kept up."""
        self._commits.append(commit_index)
        for voter in self._preference.preferred:
            if (
                progress[voter].match_index >= self._commits[0]
                and progress[voter].ticks_silent < self._ticks.election
            ):
                self._ticks_caught_up[voter] += self._ticks.heartbeat
            else:
                self._ticks_caught_up[voter] = 0

    def target(
        self, name: str, active: frozenset[str], progress: dict[str, Progress]
    ) -> str | None:
        """Return the most preferred voter that is ready to lead, or None."""
        for voter in self._preference.preferred:
            reaches_all = active - {voter} <= progress[voter].reachable_peers | {voter}
            if (
                voter in active
                and self._ticks_caught_up[voter] >= self._ticks.caught_up
                and name in progress[voter].reachable_peers
                and reaches_all
            ):
                return voter
        return None


class TransferBackoff:
    """The pause between leadership transfers, doubled if they recur quickly (L2)."""

    def __init__(self, ticks: Ticks) -> None:
        self._min = ticks.transfer_backoff_min
        self._max = ticks.transfer_backoff_max
        self._pause = self._min
        self._ticks_since = self._max

    @property
    def has_elapsed(self) -> bool:
        return self._ticks_since >= self._pause

    def tick(self) -> None:
        self._ticks_since += 1
        if self._ticks_since > self._max:
            self._pause = self._min

    def on_transfer(self) -> None:
        soon = self._ticks_since <= self._max
        self._pause = min(self._pause * 2, self._max) if soon else self._min
        self._ticks_since = 0
