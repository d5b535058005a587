"""Measures the available CPU time by timing small pieces of work in a process.

Run as a script, it does the work. For each piece it prints when it was due, when it
finished, and how long a following fsync took.
"""

import os
import subprocess
import sys
import time
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from statistics import fmean
from typing import Final, NamedTuple

WORK_SECONDS: Final = 0.02
"""The CPU time that one piece of work needs."""

PAUSE_SECONDS: Final = 0.25

SLOWNESS_USUAL: Final = 2.0
"""The normal slowdown of the work when only the storm runs on the machine."""

SMOOTHED: Final = 5
"""The number of pieces in the moving average of the slowdown."""

ENOUGH_SHARE: Final = 0.8
"""The share of CPU time needed for meaningful results. With less, pauses of several
seconds can fall between measurements.
"""

ENOUGH_SYNC_SECONDS: Final = 1.0
"""The slowest fsync that allows meaningful results: half of the time allowed for a
call, and half of a leader's disk timeout.
"""


class MachineCapacity(NamedTuple):
    """The resources that were available during a storm.

    :ivar given: the elapsed seconds, scaled by the available CPU time.
    :ivar passed: the elapsed seconds on the real clock.
    :ivar sync_seconds: the duration of the slowest fsync.
    """

    given: float
    passed: float
    sync_seconds: float

    @property
    def was_fast_enough(self) -> bool:
        """Whether the machine was fast enough that it cannot explain late calls."""
        share = self.given / self.passed
        return share >= ENOUGH_SHARE and self.sync_seconds <= ENOUGH_SYNC_SECONDS

    def __str__(self) -> str:
        return (
            f"CPU time available: {self.given:.0f} s of {self.passed:.0f}; "
            f"slowest fsync: {self.sync_seconds:.2f} s"
        )


class CpuMeter:
    """A context manager that runs the measuring process.

    :param path: the file for the results. The disk that holds it is measured.
    """

    def __init__(self, path: Path) -> None:
        self._path = path
        self._process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> CpuMeter:
        with self._path.open("wb") as out:
            self._process = subprocess.Popen(
                [sys.executable, __file__, f"{self._path}.synced"], stdout=out
            )
        while not self._pieces():  # The time before the first piece is not scaled.
            assert self._process.poll() is None, "the CPU meter has failed"
            time.sleep(WORK_SECONDS)
        return self

    def __exit__(self, *_: object) -> None:
        assert self._process is not None
        self._process.kill()
        self._process.wait()

    def cpu_clock(self) -> CpuClock:
        """Return the monotonic clock, scaled by the available CPU time."""
        return CpuClock([(due, done) for due, done, _ in self._pieces()])

    def seconds(self, begin: float, end: float) -> float:
        """Return the length of an interval, scaled by the available CPU time."""
        cpu_clock = self.cpu_clock()
        return cpu_clock(end) - cpu_clock(begin)

    def machine(self, begin: float, end: float) -> MachineCapacity:
        """Return the resources that were available in an interval."""
        synced = [took for due, _, took in self._pieces() if begin <= due < end]
        longest = max(synced, default=0.0)
        return MachineCapacity(self.seconds(begin, end), end - begin, longest)

    def _pieces(self) -> list[tuple[float, float, float]]:
        lines = self._path.read_text().splitlines(keepends=True)
        whole = [map(float, line.split()) for line in lines if line.endswith("\n")]
        return [(due, done, took) for due, done, took in whole]


class CpuClock:
    """A clock that runs slower while the machine is overloaded.

    If work takes six times as long instead of the usual twice, a second counts as a
    third of a second. Elections and calls slow down by the same factor through no fault
    of their own.

    :param pieces: the due and finish times of each piece of work. If it is empty, the
        clock runs at normal speed.
    """

    def __init__(self, pieces: Sequence[tuple[float, float]] = ()) -> None:
        slowness = [(done - due) / WORK_SECONDS for due, done in pieces]
        self._begins = [due for due, _ in pieces]
        self._speeds = [
            min(
                1.0,
                SLOWNESS_USUAL / fmean(slowness[max(0, at - SMOOTHED + 1) : at + 1]),
            )
            for at in range(len(pieces))
        ]
        self._given = self._begins[:1]
        for (begin, end), speed in zip(
            pairwise(self._begins), self._speeds, strict=False
        ):
            self._given.append(self._given[-1] + (end - begin) * speed)

    def __call__(self, at: float) -> float:
        """Convert a time on the monotonic clock to this clock."""
        piece = bisect_right(self._begins, at) - 1
        if piece < 0:
            return at
        return self._given[piece] + (at - self._begins[piece]) * self._speeds[piece]


@contextmanager
def time_limit(seconds: float, folder: Path) -> Iterator[None]:
    """Fail if the block takes longer than ``seconds`` of available CPU time.

    Use it only where the limit is what the test is about.

    :param folder: the folder for the meter's files.
    """
    with CpuMeter(folder / "cpu-meter") as meter:
        began = time.monotonic()
        yield
        took = meter.seconds(began, time.monotonic())
    assert took < seconds, f"that took {took:.1f} s of available CPU time"


def measure(path: str) -> None:
    """Repeatedly work, print the timings and pause, until killed.

    Work is due at the end of the pause, so scheduling delays count as slowdown.
    """
    due = time.monotonic()
    with open(path, "wb", buffering=0) as file:
        while True:
            enough = time.thread_time() + WORK_SECONDS
            while time.thread_time() < enough:
                pass
            done = time.monotonic()
            file.write(b".")
            os.fsync(file.fileno())
            synced = time.monotonic()
            print(due, done, synced - done, flush=True)
            due = synced + PAUSE_SECONDS
            time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    measure(sys.argv[1])
