"""Makes the replica with the lexically smallest address the preferred leader.

A replica's rank is its position when the voters are sorted by address. A higher rank
lengthens its election timeout, and a leader transfers leadership to a voter of lower
rank. This is only a policy: it does not change the voting rules, so it cannot affect
safety.

A replica whose database has not been checked for damage since its start ranks after all
replicas that have been checked.
"""

from collections import Counter, deque
from random import Random

from cartnet.replication.raft.progress import Progress
from cartnet.replication.raft.timing import Ticks


class Preference:
    """A replica's rank in the order of preferred leaders, and its election delays.

    :ivar order: the voters, most preferred first. A non-voter ranks last.
    :ivar is_verified: whether this replica's database has been checked for damage since
        its start.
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
        """:param lexical: whether the replica with the smallest address should lead. If
        false, any leader whose database has been checked for damage stays leader.
        """
        self._name = name
        self.order = order
        self._ticks = ticks
        self._random = random
        self._lexical = lexical
        self.is_verified = is_verified

    def rank(self, without: str | None = None) -> int:
        """Return how many voters are preferred to this replica as the leader.

        This rank staggers elections even when no leader is preferred.

        :param without: a voter to leave out of the count.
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
        """Return an election timeout, which is longer for less preferred replicas.

        The random jitter is too small to change which replica times out first.
        """
        ticks = self._ticks
        return ticks.election + self.rank() * ticks.rank + self._jitter()

    def start_ticks(self) -> int:
        """Return the first election timeout, which allows peers time to connect."""
        ticks = self._ticks
        return ticks.heartbeat + self.rank() * ticks.rank + self._jitter()

    def crash_ticks(self, without: str) -> int:
        """Return the delay before campaigning after the leader has crashed.

        :param without: the name of the crashed leader.
        """
        return self.rank(without) * self._ticks.crash_rank

    def pre_vote_ticks(self) -> int:
        """Return the time to wait for pre-votes before asking again."""
        return self._ticks.pre_vote + self.rank()

    def split_vote_ticks(self) -> int:
        """Return the delay before campaigning again after a split vote."""
        return self.pre_vote_ticks() + self._jitter()

    def _jitter(self) -> int:
        return self._random.randrange(self._ticks.rank)


class TransferPolicy:
    """Decides when a leader should transfer leadership to a preferred voter.

    The voter must have kept up with the log for ``ticks.caught_up``: at each heartbeat,
    it had the commit index of two heartbeats earlier. It must also be connected to
    every voter that the leader hears from, so that no voter is cut off. A voter whose
    database has not been checked for damage reports no connections, and so is never
    chosen.
    """

    def __init__(self, preference: Preference, ticks: Ticks) -> None:
        self._ticks = ticks
        self._preference = preference
        self._ticks_caught_up: Counter[str] = Counter()
        self._commits: deque[int] = deque(maxlen=3)

    def on_heartbeat(self, commit_index: int, progress: dict[str, Progress]) -> None:
        """Update how long each more preferred voter has kept up with the log."""
        self._commits.append(commit_index)
        for voter in self._preference.preferred:
            if (
                progress[voter].match_index >= self._commits[0]
                and progress[voter].silence.ticks < self._ticks.election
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
    """The pause between leadership transfers, doubled when they come too often."""

    def __init__(self, ticks: Ticks) -> None:
        self._min = ticks.transfer_backoff_min
        self._max = ticks.transfer_backoff_max
        self._pause = self._min
        self._ticks_since = self._max

    @property
    def has_elapsed(self) -> bool:
        return self._ticks_since >= self._pause

    def tick(self, count: int = 1) -> None:
        self._ticks_since += count
        if self._ticks_since > self._max:
            self._pause = self._min

    def on_transfer(self) -> None:
        soon = self._ticks_since <= self._max
        self._pause = min(self._pause * 2, self._max) if soon else self._min
        self._ticks_since = 0
