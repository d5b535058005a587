"""Records the injected faults and derives when each group may be unavailable."""

import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set
from contextlib import contextmanager
from dataclasses import dataclass
from operator import itemgetter
from typing import Final, NamedTuple

ELECTION_SECONDS_MAX: Final = 2.0
"""The longest election, as a client sees it, after the leader fails or a majority
returns. A follower campaigns after at most 0.9 s without a leader (the election
timeout, two ranks and jitter), a failed vote costs another round, and a balancer takes
up to 1 s to abandon a hung leader.
"""

SERVING_SECONDS_MAX: Final = 5.0
"""A group must accept writes within this time once a majority is running and reachable.
"""

RETURN_SECONDS_MAX: Final = SERVING_SECONDS_MAX - ELECTION_SECONDS_MAX
"""A healed replica with an intact file must vote within this time, and counts as back
afterwards even if it does not. A replica that lost its file has to be admitted first.
"""


class Window(NamedTuple):
    """A time interval, in seconds on the monotonic clock."""

    begin: float
    end: float


@dataclass
class Change:
    """One action of the fault injector.

    :ivar by: the change in the number of the group's faulty replicas.
    :ivar electing: whether the action may have caused an election.
    :ivar healed_at: for a replica that is back, when its fault was healed. None if
        something else may have delayed its return.
    """

    at: float
    group: str
    what: str
    by: int
    electing: bool
    healed_at: float | None = None

    def counts_at(self, cpu_clock: Callable[[float], float]) -> float:
        """Return the time at which the change takes effect, on ``cpu_clock``."""
        at = cpu_clock(self.at)
        if self.healed_at is None:
            return at
        return min(at, cpu_clock(self.healed_at) + RETURN_SECONDS_MAX)


class OutageLog:
    """Tracks which replicas are faulty, according to the fault injector.

    A replica is faulty from just before its fault starts until it is seen to vote
    again, or should have been.

    :ivar changes: all actions, in order.
    :param groups: the replica names of each group.
    """

    def __init__(
        self,
        groups: Mapping[str, Sequence[str]],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.changes: list[Change] = []
        self._groups = groups
        self._group_of = {name: group for group in groups for name in groups[group]}
        self._clock = clock
        self._lock = threading.Lock()
        self._began: dict[str, float] = {}
        self._healed: dict[str, float] = {}
        self._fault_windows: dict[str, list[Window]] = {
            name: [] for name in self._group_of
        }
        self._partitions: list[tuple[frozenset[str], Window]] = []

    # --- Recording ---

    def begin(self, fault: str, name: str) -> Change:
        """Record the start of a fault, assuming that it causes an election."""
        with self._lock:
            self._began[name] = self._clock()
            return self._change(name, f"{fault} {name}", by=1, electing=True)

    def heal(self, name: str) -> None:
        """Record that a fault was healed and left the replica's file intact."""
        with self._lock:
            self._healed[name] = self._clock()

    def end(self, name: str) -> Change:
        """Record that a replica votes again."""
        with self._lock:
            window = Window(self._began.pop(name), self._clock())
            self._fault_windows[name].append(window)
            change = self._change(name, f"{name} is back", by=-1, electing=False)
            change.healed_at = self._healed.pop(name, None)
            return change

    def move(self, group: str, name: str) -> Change:
        """Record a leadership transfer. Call this both before and after it."""
        with self._lock:
            what = f"transfer {group} {name}"
            return self._change(name, what, by=0, electing=True)

    @contextmanager
    def partition_from_group(self, name: str, group: str) -> Iterator[None]:
        """Record a partition between a replica and another group.

        Calls that need both groups may have to wait while the context is active.
        """
        own_group = self._group_of[name]
        with self._lock:
            what = f"{name} is partitioned from {group}"
            self._change(name, what, by=0, electing=False)
            window = Window(self._clock(), float("inf"))
            self._partitions.append((frozenset({own_group, group}), window))
            at = len(self._partitions) - 1
        yield
        with self._lock:
            self._partitions[at] = (
                frozenset({own_group, group}),
                Window(window.begin, self._clock()),
            )
            what = f"{name} reaches {group} again"
            self._change(name, what, by=0, electing=False)

    def others(self, group: str) -> list[str]:
        """Return all groups except ``group``."""
        return [each for each in self._groups if each != group]

    def _change(self, name: str, what: str, *, by: int, electing: bool) -> Change:
        group = self._group_of[name]
        self.changes.append(Change(self._clock(), group, what, by, electing))
        return self.changes[-1]

    # --- Queries ---

    def is_faulty(self, name: str) -> bool:
        return name in self._began

    def was_faulty(self, name: str, begin: float, end: float) -> bool:
        """Return whether a replica was faulty at any time in an interval."""
        with self._lock:
            began = self._began.get(name, end)
            return began < end or any(
                window.begin < end and begin < window.end
                for window in self._fault_windows[name]
            )

    def was_any_faulty(self, groups: Iterable[str], begin: float, end: float) -> bool:
        """Return whether any replica of these groups was faulty in an interval."""
        return any(
            self.was_faulty(name, begin, end)
            for group in groups
            for name in self._groups[group]
        )

    def without_majority(
        self, group: str, cpu_clock: Callable[[float], float] = float
    ) -> list[Window]:
        """Return the intervals in which a group had no healthy majority.

        :param cpu_clock: the clock for the replicas' deadlines and the returned
            intervals.
        """
        size = len(self._groups[group])
        windows: list[Window] = []
        faulty_count = 0
        began: float | None = None
        for at, change in self._changes_of(group, cpu_clock):
            faulty_count += change.by
            lacking = size - faulty_count <= size // 2
            if lacking and began is None:
                began = at
            elif not lacking and began is not None:
                windows.append(Window(began, at))
                began = None
        if began is not None:
            windows.append(Window(began, cpu_clock(self._clock())))
        return windows

    def recovery_seconds(
        self, cpu_clock: Callable[[float], float] = float
    ) -> list[float]:
        """Return the seconds that each healed, intact replica took to vote."""
        with self._lock:
            return [
                cpu_clock(change.at) - cpu_clock(change.healed_at)
                for change in self.changes
                if change.healed_at is not None
            ]

    def unavailable(
        self, group: str, cpu_clock: Callable[[float], float] = float
    ) -> list[Window]:
        """Return the intervals in which a group may have had no leader.

        These are the times without a majority and the elections. Any action during an
        election may cause another one.

        :param cpu_clock: the clock for the elections' deadlines and the returned
            intervals.
        """
        windows = self.without_majority(group, cpu_clock)
        regained = {window.end for window in windows}
        elected = 0.0
        for at, change in self._changes_of(group, cpu_clock):
            if change.electing or at in regained or at < elected:
                elected = at + ELECTION_SECONDS_MAX
                windows.append(Window(at, elected))
        return merged(windows)

    def partitioned(
        self, groups: Set[str], cpu_clock: Callable[[float], float] = float
    ) -> list[Window]:
        """Return the intervals in which two of ``groups`` were partitioned.

        The balancers always count as one of the groups.
        """
        needed = groups | {"lb"}
        with self._lock:
            return [
                Window(
                    cpu_clock(window.begin),
                    cpu_clock(window.end) + ELECTION_SECONDS_MAX,
                )
                for both, window in self._partitions
                if both <= needed
            ]

    def last_changes(self, groups: Iterable[str], before: float) -> list[Change]:
        """Return the last action on each group before a given time."""
        latest = {change.group: change for change in self.changes if change.at < before}
        return [latest[group] for group in sorted(groups) if group in latest]

    def _changes_of(
        self, group: str, cpu_clock: Callable[[float], float]
    ) -> list[tuple[float, Change]]:
        """Return the actions on a group, sorted by when they take effect."""
        with self._lock:
            changes = [
                (change.counts_at(cpu_clock), change)
                for change in self.changes
                if change.group == group
            ]
        return sorted(changes, key=itemgetter(0))


def merged(windows: Iterable[Window]) -> list[Window]:
    """Merge overlapping or adjacent intervals, and sort them."""
    found: list[Window] = []
    for window in sorted(windows):
        if found and window.begin <= found[-1].end:
            last = found.pop()
            window = Window(last.begin, max(last.end, window.end))
        found.append(window)
    return found
