"""Records the times and errors of one phase of the sale, and derives its figures."""

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from time import perf_counter

from tests.benchmark.figures import Figure
from tests.benchmark.load import quantile


class Times:
    """The duration of each operation of one kind, including its retries."""

    def __init__(self) -> None:
        self._waiting = 0
        self.begin_phase()

    def begin_phase(self) -> None:
        self.took: list[float] = []
        self._pause, self._since = 0.0, perf_counter()

    @property
    def longest_pause(self) -> float:
        """The longest time in which guests were waiting and none got a result."""
        return max(self._pause, perf_counter() - self._since if self._waiting else 0)

    @contextmanager
    def measure(self) -> Iterator[None]:
        """Time one operation. It has no result if it raises an exception."""
        began = perf_counter()
        if not self._waiting:
            self._since = began
        self._waiting += 1
        try:
            yield
        finally:
            self._pause = self.longest_pause
            self._waiting -= 1
        self._since = perf_counter()
        self.took.append(self._since - began)


class Tally:
    """The results of the current phase.

    :ivar checkouts: the checkouts that ended with an order or with "sold out".
    :ivar stale_pages: the pages that fell back on old responses, as during an outage.
    :ivar retried: the errors that the scripts handle by themselves, by step and code.
    :ivar shown: the errors that a guest sees, by step and code.
    """

    def __init__(self) -> None:
        self.pages, self.checkouts = Times(), Times()
        self.begin_phase()

    def begin_phase(self) -> None:
        self.began = perf_counter()
        self.pages.begin_phase()
        self.checkouts.begin_phase()
        self.orders = self.requests = self.stale_pages = 0
        self.retried: Counter[str] = Counter()
        self.shown: Counter[str] = Counter()

    def figures(self) -> Iterator[Figure]:
        """Yield the figures of the phase so far."""
        seconds = perf_counter() - self.began
        yield Figure("seconds", seconds)
        yield Figure("pages a second", len(self.pages.took) / seconds)
        yield Figure("orders a second", self.orders / seconds)
        yield Figure("HTTP requests a second", self.requests / seconds)
        for name, times in ("page", self.pages), ("checkout", self.checkouts):
            if times.took:
                yield Figure(f"{name}, p50 ms", quantile(times.took, 0.5))
                yield Figure(f"{name}, p99 ms", quantile(times.took, 0.99))
            yield Figure(f"longest pause in {name}s, ms", 1e3 * times.longest_pause)
        yield Figure("pages marked as stale", self.stale_pages)
        for name, errors in ("shown", self.shown), ("retried", self.retried):
            yield Figure(f"errors {name}", errors.total())
            for kind, count in sorted(errors.items()):
                yield Figure(f"{name}: {kind}", count)
