"""Keeps the progress of searches that ran out of time, so that retries continue."""

from collections.abc import Hashable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Final

_SEARCHES_MAX: Final = 8

_IDLE_SECONDS_MAX: Final = 60

_SEARCH_SECONDS_MAX: Final = 600
"""This limits how long a search can miss a change that has no order event."""


@dataclass
class _Entry[T]:
    search: T
    started_at: float
    used_at: float


class InterruptedSearches[T]:
    """A shard's latest searches whose first attempt failed.

    A search stays here after it has finished, because its caller repeats it until the
    other shards have finished too.
    """

    def __init__(self) -> None:
        self._searches: dict[Hashable, _Entry[T]] = {}

    @contextmanager
    def resume(self, criteria: Hashable, new: T, now: float) -> Iterator[T]:
        """Provide the earlier search, or else ``new``. Keep it if the block fails."""
        self._searches = {
            key: entry
            for key, entry in self._searches.items()
            if now < entry.used_at + _IDLE_SECONDS_MAX
            and now < entry.started_at + _SEARCH_SECONDS_MAX
        }
        entry = self._searches.get(criteria, _Entry(new, now, now))
        entry.used_at = now
        try:
            yield entry.search
        except Exception:
            self._searches.setdefault(criteria, entry)
            if len(self._searches) > _SEARCHES_MAX:
                del self._searches[next(iter(self._searches))]
            raise
