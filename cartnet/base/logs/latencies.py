"""Cheap rate and latency statistics over a sliding window."""

from collections import deque
from math import exp, log
from typing import Final

LATENCY_WINDOW_SECONDS: Final = 10
"""The length of the sliding window over which rates and latencies are measured."""


_SHORTEST: Final = 1e-5
_LONGEST: Final = 1e3
_BUCKETS_PER_E: Final = 20
"""Each bucket is 5% wider than the last, so quantiles are accurate to about 5%."""


class Latencies:
    """The durations recorded in the last ``LATENCY_WINDOW_SECONDS``.

    Memory is bounded, because only a histogram is kept for each second.
    """

    def __init__(self) -> None:
        self._second = -1
        self._counts: dict[int, int] = {}
        self._seconds: deque[tuple[int, dict[int, int]]] = deque(
            maxlen=LATENCY_WINDOW_SECONDS
        )

    def add(self, now: float, seconds: float) -> None:
        """Record an operation that took ``seconds`` and finished at ``now``."""
        second = int(now)
        if second != self._second:
            self._second = second
            self._counts = {}
            self._seconds.append((second, self._counts))
        bucket = int(log(max(seconds, _SHORTEST) / _SHORTEST) * _BUCKETS_PER_E)
        self._counts[bucket] = self._counts.get(bucket, 0) + 1

    def per_second(self, now: float) -> float:
        """Return the average number of operations per second."""
        since = int(now) - LATENCY_WINDOW_SECONDS + 1
        ended = sum(sum(counts.values()) for counts in self._since(since))
        return ended / (now - since) if ended else 0.0

    def quantile(self, now: float, share: float) -> float | None:
        """Return a quantile of the durations in seconds, or None if there are none.

        ``share`` selects the quantile: 0.5 is the median.
        """
        total: dict[int, int] = {}
        for counts in self._since(int(now) - LATENCY_WINDOW_SECONDS + 1):
            for bucket, count in counts.items():
                total[bucket] = total.get(bucket, 0) + count
        left = share * sum(total.values())
        for bucket in sorted(total):
            left -= total[bucket]
            if left <= 0:
                middle = _SHORTEST * exp((bucket + 0.5) / _BUCKETS_PER_E)
                return min(middle, _LONGEST)
        return None

    def _since(self, second: int) -> list[dict[int, int]]:
        return [counts for at, counts in self._seconds if at >= second]


def milliseconds(seconds: float | None) -> float | None:
    """Convert seconds to milliseconds, rounded to two decimals."""
    return None if seconds is None else round(seconds * 1000, 2)
