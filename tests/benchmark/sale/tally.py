"""Records the times and errors of one phase of the sale, and derives its figures."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import pairwise
from time import perf_counter

from tests.benchmark.figures import Figure
from tests.benchmark.load import quantile


class Times:
    """The end and the duration of each operation of one kind, including its retries."""

    def __init__(self) -> None:
        self.ends: list[float] = []
        self.took: list[float] = []

    def add(self, began: float) -> None:
        self.ends.append(now := perf_counter())
        self.took.append(now - began)


class Tally:
    """The results of the current phase.

    :ivar checkouts: the checkouts that ended with an order or with "sold out".
    :ivar retried: the errors that the scripts handle by themselves, by step and code.
    :ivar shown: the errors that a guest sees, by step and code.
    """

    def __init__(self) -> None:
        self.begin_phase()

    def begin_phase(self) -> None:
        self.began = perf_counter()
        self.pages, self.checkouts = Times(), Times()
        self.orders = self.requests = 0
        self.retried: Counter[str] = Counter()
        self.shown: Counter[str] = Counter()

    def figures(self) -> Iterator[Figure]:
        """Yield the figures of the phase so far.

        A pause is a time in which no guest at all got a page, or a checkout's result.
        """
        now = perf_counter()
        seconds = now - self.began
        yield Figure("seconds", seconds)
        yield Figure("pages a second", len(self.pages.took) / seconds)
        yield Figure("orders a second", self.orders / seconds)
        yield Figure("HTTP requests a second", self.requests / seconds)
        for name, times in ("page", self.pages), ("checkout", self.checkouts):
            if times.took:
                yield Figure(f"{name}, p50 ms", quantile(times.took, 0.5))
                yield Figure(f"{name}, p99 ms", quantile(times.took, 0.99))
            pause = max(b - a for a, b in pairwise([self.began, *times.ends, now]))
            yield Figure(f"longest pause in {name}s, ms", 1e3 * pause)
        for name, errors in ("shown", self.shown), ("retried", self.retried):
            yield Figure(f"errors {name}", errors.total())
            for kind, count in sorted(errors.items()):
                yield Figure(f"{name}: {kind}", count)
