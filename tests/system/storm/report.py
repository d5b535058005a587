"""Formats the results of a storm."""

import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Final

from tests.system.storm.attempts import (
    ANSWERED,
    LOST,
    SLOW_SECONDS,
    Attempt,
    AttemptLog,
)
from tests.system.storm.cpu_meter import MachineCapacity
from tests.system.storm.outages import OutageLog, Window
from tests.system.storm.verdict import OUTAGE_CODES, AvailabilityChecker

AVAILABILITY: Final = "calls fail only without a majority or during an election"
"""The only guarantee that can fail merely because the machine is overloaded."""

SHOWN_MAX: Final = 20
"""The number of availability violations to list. The rest are only counted."""


@dataclass
class Findings:
    """The guarantees that were checked, and their results.

    :ivar kept: the guarantees that held.
    :ivar broken: a description of each guarantee that failed.
    :ivar machine: the CPU time that was available, or None if the cluster did not
        start.
    """

    kept: list[str] = field(default_factory=list)
    broken: list[str] = field(default_factory=list)
    machine: MachineCapacity | None = None

    @contextmanager
    def checking(self, guarantee: str) -> Iterator[None]:
        """Record whether the block's assertions pass, and continue in either case."""
        try:
            yield
        except Exception as failure:
            self.broken.append(f"{guarantee}: {type(failure).__name__}: {failure}")
        else:
            self.kept.append(guarantee)

    def lines(self) -> Iterator[str]:
        yield from (f"kept    {each}" for each in self.kept)
        yield from (f"BROKEN  {each}" for each in self.broken)


def faults_table(
    counts: Mapping[str, Counter[str]], outages: OutageLog, since: float
) -> Iterator[str]:
    """Tabulate each group's faults and its time without a majority."""
    groups = list(counts)
    kinds = sorted({kind for each in counts.values() for kind in each})
    yield _row("fault", groups)
    for kind in kinds:
        yield _row(kind, [str(counts[group][kind]) for group in groups])
    now = time.monotonic()
    for title, windows in (
        ("no majority, s", outages.without_majority),
        ("unavailable, s", outages.unavailable),
    ):
        seconds = [_seconds(windows, group, since, now) for group in groups]
        yield _row(title, [f"{each:.0f}" for each in seconds])


def _seconds(
    windows: Callable[[str], Iterable[Window]], group: str, since: float, until: float
) -> float:
    return sum(
        min(window.end, until) - max(window.begin, since) for window in windows(group)
    )


def calls_table(record: AttemptLog) -> Iterator[str]:
    """Tabulate the outcomes that clients saw, by call."""
    yield _row("call", [ANSWERED, *sorted(OUTAGE_CODES), LOST, "other", "slowest"])
    for call, outcomes in sorted(record.outcomes.items()):
        named = [outcomes[each] for each in (ANSWERED, *sorted(OUTAGE_CODES), LOST)]
        other = sum(outcomes.values()) - sum(named)
        slowest = f"{record.slowest[call]:.1f} s"
        yield _row(call, [*map(str, named), str(other), slowest])


def call_summary(verdict: AvailabilityChecker, record: AttemptLog) -> str:
    """Summarise how many calls were made and how they were classified."""
    total = sum(outcomes.total() for outcomes in record.outcomes.values())
    checked = [each for each in record.noted if not verdict.is_inconclusive(each)]
    excused = sum(verdict.excused_seconds(each) > 0 for each in checked)
    return (
        f"{total} calls: {total - len(record.noted)} answered in "
        f"{SLOW_SECONDS:g} s; of the others, {len(checked) - excused} outside "
        f"outages, {excused} during an outage, "
        f"{len(record.noted) - len(checked)} to a faulty balancer (not checked)"
    )


def availability(
    verdict: AvailabilityChecker, record: AttemptLog, outages: OutageLog
) -> Iterator[str]:
    """Describe each availability violation, with the faults that preceded it."""
    found = list(verdict.violations(record.noted))
    for attempt, reason in found[:SHOWN_MAX]:
        yield _violation(attempt, reason, outages)
    if len(found) > SHOWN_MAX:
        yield f"and {len(found) - SHOWN_MAX} more"


def _violation(attempt: Attempt, reason: str, outages: OutageLog) -> str:
    done = "; ".join(
        f"{attempt.sent - change.at:.1f} s after {change.what}"
        if change.at < attempt.sent
        else f"{change.at - attempt.sent:.1f} s before {change.what}"
        for change in outages.last_changes(attempt.groups, attempt.ended)
    )
    message = f" ({attempt.message})" if attempt.message else ""
    return (
        f"{_clock_time(attempt.sent)} {attempt.user} asked {attempt.balancer}:"
        f" {attempt.call} was {attempt.outcome}{message} after {attempt.seconds:.2f} s:"
        f" {reason}; {done}"
    )


def _clock_time(at: float) -> str:
    """Format a monotonic time as a UTC time like those in the log files."""
    passed = time.monotonic() - at
    instant = datetime.fromtimestamp(time.time() - passed, UTC)
    return instant.strftime("%H:%M:%S.%f")[:-3] + "Z"


def _row(title: str, cells: Sequence[str]) -> str:
    return f"{title:22}" + "".join(f"{cell:>12}" for cell in cells)
