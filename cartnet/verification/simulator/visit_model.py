"""A reference model of the counts of visits, written without production code."""

from collections import Counter
from datetime import date
from typing import Any, Final

from cartnet.verification.workload.findings import Tally

SIMULATED_SOURCES: Final = 4
"""The lowered limit on a day's sources, so that short runs exceed it."""

_OTHER: Final = ("other", "", "")


class VisitModel:
    """The expected rows of ``visit_counts`` and ``visit_writers``.

    No run is long enough for a row to expire.

    :ivar by_writer: the visits that each writer's batches have added.
    :ivar event: describes the effect of the last entry, if that was a batch.
    """

    def __init__(self) -> None:
        self.by_writer: Counter[str] = Counter()
        self.event: str | None = None
        self._counts: Counter[tuple[str, ...]] = Counter()
        self._limited: set[tuple[str, ...]] = set()
        self._writers: dict[str, tuple[int, str]] = {}

    def record(
        self, now: int, writer: str, sequence: int, day: str, counts: list[list[Any]]
    ) -> None:
        """Apply a batch at the wall-clock time ``now``."""
        days_ahead = (date.fromisoformat(day) - date(1970, 1, 1)).days - now // 86_400
        last_sequence, last_day = self._writers.get(writer, (0, ""))
        if not -2 <= days_ahead <= 1:
            self.event = "visits of a closed day were ignored"
            return
        if sequence <= last_sequence:
            self.event = "a repeated batch of visits was ignored"
            return
        self.event = "visits were counted"
        self._writers[writer] = sequence, max(day, last_day)
        for *source, visits, is_built_in in counts:
            key = (day, *source)
            if not is_built_in and key not in self._limited:
                if sum(each[0] == day for each in self._limited) < SIMULATED_SOURCES:
                    self._limited.add(key)
                else:
                    key, self.event = (day, *_OTHER), "a day had too many sources"
            self._counts[key] += visits
            self.by_writer[writer] += visits

    def check_entry(self, cursor: Any, index: int, tally: Tally) -> None:
        """Compare both tables with the model, if the last entry was a batch."""
        if self.event is None:
            return
        tally.reached[self.event] += 1
        self.event = None
        found = (
            sorted(cursor.execute("SELECT * FROM visit_counts")),
            sorted(cursor.execute("SELECT * FROM visit_writers")),
        )
        expected = (
            sorted(
                (*key, visits, int(key not in self._limited))
                for key, visits in self._counts.items()
            ),
            sorted((writer, *latest) for writer, latest in self._writers.items()),
        )
        tally.require(
            "V1 the counts of visits match the model, at every index",
            found == expected,
            *("after ", index, ": ", found, " != ", expected),
        )
