"""Stores chart samples and timeline events in files of bounded size.

The files are append-only JSON lines. A line truncated by a crash is skipped on reading.
"""

import heapq
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from itertools import groupby, takewhile
from pathlib import Path
from statistics import fmean
from typing import Final

import msgspec

from cartnet.base.logs.log_file import LogFile
from cartnet.web.report import ClusterReport, Event, HistoryReport, Sample

HISTORY_SAMPLE_SECONDS: Final = 60
"""The interval between the samples in a console's history."""

HISTORY_ITEMS_MAX: Final = 12
"""The most items whose stock is recorded in each sample of a console's history."""

HISTORY_SAMPLES_MAX: Final = 240
"""The most samples that ``get_history`` returns. Neighbouring samples are merged."""

HISTORY_EVENTS_MAX: Final = 2_000
"""The most events that ``get_history`` returns. Older ones are omitted."""

HISTORY_SAMPLES_BYTES_MAX: Final = 4 * 1024 * 1024
"""The size at which the file of a console's history samples is rotated."""

HISTORY_EVENTS_BYTES_MAX: Final = 256 * 1024
"""The size at which the file of a console's timeline events is rotated."""

TOTAL: Final = ""
"""The key under which a sample holds the total stock. No item has this id."""


class ConsoleHistory:
    """The chart samples and cluster events that one web server keeps on disk."""

    def __init__(
        self, folder: Path, name: str, stock: Callable[[], Mapping[str, int]]
    ) -> None:
        """:param name: distinguishes this console's files from others in the same
            folder.
        :param stock: returns the current stock by item id. If it leaves items out, it
            must include the total under the key ``TOTAL``.
        :raises OSError: a file cannot be opened.
        """
        self._samples = LogFile(
            folder / f"charts-{name}.jsonl", HISTORY_SAMPLES_BYTES_MAX, _leave_gap
        )
        self._events = LogFile(
            folder / f"timeline-{name}.jsonl", HISTORY_EVENTS_BYTES_MAX, _leave_gap
        )
        self._stock = stock
        self._closed = False
        self._pending_values: list[dict[str, float]] = []
        self._sample_started_at = self._last_report_at = float("-inf")

    def add_report(self, report: ClusterReport) -> None:
        """Record a cluster report. Each minute's reports are merged into one sample."""
        if not 0 <= report.at - self._last_report_at < HISTORY_SAMPLE_SECONDS:
            # This is the first report, or the clock jumped. Start a new sample.
            self._write_sample()
            self._sample_started_at = report.at
        self._last_report_at = report.at
        self._pending_values.append(_chart_values(report))
        if report.at - self._sample_started_at >= HISTORY_SAMPLE_SECONDS:
            self._write_sample()

    def add_event(self, event: Event) -> None:
        """Store an event. It supersedes any earlier record with the same id."""
        if not self._closed:  # An operator's action may finish after shutdown.
            _append(self._events, event)

    def close(self) -> None:
        """Write the unfinished sample and close the files."""
        self._write_sample()
        self._closed = True
        self._samples.close()
        self._events.close()

    def events(self) -> list[Event]:
        """Read the newest events, oldest first."""
        found: dict[int, Event] = {}
        for event in _newest_first(self._events, Event):
            found.setdefault(event.id, event)
            if len(found) == HISTORY_EVENTS_MAX:
                break
        return [found[each] for each in sorted(found)]

    def read(self, now: float, seconds: int) -> HistoryReport:
        """Read the history of the ``seconds`` before ``now``. This is thread-safe."""
        since, step = now - seconds, seconds / HISTORY_SAMPLES_MAX
        newest = _newest_first(self._samples, Sample)
        within = takewhile(lambda each: each.until > since, newest)
        found = sorted((s for s in within if s.at < now), key=lambda each: each.at)
        samples = []
        for _, group in groupby(found, lambda each: max(each.at - since, 0) // step):
            bucket = list(group)
            values = _merge(each.values for each in bucket)
            samples.append(
                Sample(bucket[0].at, bucket[-1].until, values, bucket[-1].stock)
            )
        return HistoryReport(
            samples, [each for each in self.events() if each.at >= since]
        )

    def _write_sample(self) -> None:
        if not self._pending_values:
            return
        stock = dict(self._stock())
        total = stock.pop(TOTAL, sum(stock.values()) if stock else None)
        lowest = heapq.nsmallest(
            HISTORY_ITEMS_MAX, stock, lambda id_: (stock[id_], id_)
        )
        kept = {item: stock[item] for item in lowest}
        if total is not None:
            kept[TOTAL] = total
        sample = Sample(
            self._sample_started_at,
            self._last_report_at,
            _merge(self._pending_values),
            kept,
        )
        _append(self._samples, sample)
        self._sample_started_at, self._pending_values = self._last_report_at, []


def _chart_values(report: ClusterReport) -> dict[str, float]:
    load = report.load
    values: dict[str, float | None] = {
        "requests": load.requests_per_second,
        "errors": load.errors_per_second,
        "p50": load.p50_ms,
        "p99": load.p99_ms,
    }
    for group in report.groups:
        lags = [each.lag for each in report.replicas if each.group == group.name]
        worst = max((lag for lag in lags if lag is not None), default=None)
        values[f"writes {group.name}"] = group.writes_per_second
        values[f"lag {group.name}"] = worst
    return {name: value for name, value in values.items() if value is not None}


def _merge(readings: Iterable[Mapping[str, float]]) -> dict[str, float]:
    """Average each series, except p99 latency and lag, which take the maximum."""
    seen = defaultdict(list)
    for reading in readings:
        for name, value in reading.items():
            seen[name].append(value)
    return {
        name: max(each) if name.startswith(("p99", "lag")) else round(fmean(each), 3)
        for name, each in seen.items()
    }


def _append(file: LogFile, record: msgspec.Struct) -> None:
    file.write(f"{msgspec.json.encode(record).decode()}\n")


def _leave_gap(count: int, first: str) -> str:
    """Write no note about lost records, because the charts show the gap."""
    return ""


def _newest_first[T](file: LogFile, kind: type[T]) -> Iterator[T]:
    decode = msgspec.json.Decoder(kind).decode
    for line in file.newest_first():
        with suppress(msgspec.MsgspecError, UnicodeDecodeError):
            yield decode(line)
