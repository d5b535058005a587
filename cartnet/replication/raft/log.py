"""The in-memory part of the Raft log: all terms, and the most recent entries."""

from bisect import bisect_right
from collections.abc import Sequence

from cartnet.base.limits import CACHE_BYTES_MAX, CACHE_ENTRIES_MAX
from cartnet.replication.raft.messages import Entry

ENTRY_BYTES: int = 64
"""The approximate overhead of an entry on the wire and in memory."""


def entries_size(entries: Sequence[Entry]) -> int:
    """Return the approximate size of ``entries`` in bytes."""
    return ENTRY_BYTES * len(entries) + sum([len(each.command) for each in entries])


class Log:
    """The terms of all log entries, and a cache of the most recent entries.

    Indexes start at 1. Terms are stored as runs of equal terms. Entries before
    :attr:`cached_from` exist only on disk.

    :ivar base_index: the last compacted index. The tables contain the effects of all
        entries up to it (Raft dissertation, 5.1).
    :ivar base_term: the term of the entry at ``base_index``.
    :ivar cache_bytes: the size of the cached entries.
    """

    def __init__(
        self,
        runs: Sequence[tuple[int, int]] = (),
        last_index: int = 0,
        tail: Sequence[Entry] = (),
        base_index: int = 0,
        base_term: int = 0,
    ) -> None:
        """Initialise the log from the state on disk.

        :param runs: ``(first index, term)`` of each run of equal terms, ascending.
        :param last_index: the last entry's index, or ``base_index`` if the log is
            empty.
        :param tail: the most recent entries, contiguous up to ``last_index``.
        """
        self.base_index = base_index
        self.base_term = base_term
        self._run_starts = [first for first, _ in runs]
        self._run_terms = [term for _, term in runs]
        self.last_index = last_index
        self._cache: list[Entry] = list(tail)
        self.cache_bytes = entries_size(tail)
        assert self._run_terms == sorted(self._run_terms), "terms never decrease"
        assert (last_index > base_index) == bool(self._run_starts)
        assert not runs or runs[0][0] == base_index + 1
        assert not tail or tail[-1].index == last_index
        assert self.cached_from > base_index

    @property
    def cached_from(self) -> int:
        """The first index whose entry is in memory."""
        return self.last_index - len(self._cache) + 1

    @property
    def last_term(self) -> int:
        return self._run_terms[-1] if self._run_terms else self.base_term

    @property
    def term_runs(self) -> tuple[tuple[int, int], ...]:
        """``(first index, term)`` of each run of equal terms, ascending."""
        return tuple(zip(self._run_starts, self._run_terms, strict=True))

    def term(self, index: int) -> int | None:
        """Return the term of entry ``index``, or None outside the retained log."""
        assert index >= 0
        if index == self.base_index:
            return self.base_term
        if not self.base_index < index <= self.last_index:
            return None
        return self._run_terms[bisect_right(self._run_starts, index) - 1]

    def first_index_of_run(self, index: int) -> int:
        """Return the first index that has the same term as ``index``."""
        assert self.base_index < index <= self.last_index
        return self._run_starts[bisect_right(self._run_starts, index) - 1]

    def last_index_of_term(self, term: int) -> int | None:
        """Return the last index with ``term``, or None if there is none."""
        after = bisect_right(self._run_terms, term)
        if after == 0 or self._run_terms[after - 1] != term:
            return self.base_index if 0 < term == self.base_term else None
        return self._run_end(after - 1)

    def _run_end(self, run: int) -> int:
        """Return the last log index in the ``run``-th sequence of same-term entries."""
        if run + 1 == len(self._run_starts):
            return self.last_index
        return self._run_starts[run + 1] - 1

    def is_up_to_date(self, last_index: int, last_term: int) -> bool:
        """Return whether the given log is at least as up to date as ours.

        See the Raft dissertation, 3.6.1.
        """
        return (last_term, last_index) >= (self.last_term, self.last_index)

    def holds(self, index: int, term: int) -> bool:
        """Return whether the log has, or may have compacted, the given entry.

        For a compacted index, only the rule that terms never decrease can be checked.
        """
        if index < self.base_index:
            return term <= self.base_term
        return self.term(index) == term

    def lacks(self, index: int, term: int) -> bool:
        """Return whether this entry is neither in the log nor compacted."""
        return index > self.base_index and self.term(index) != term

    def append(self, *entries: Entry) -> None:
        terms = self._run_terms
        for entry in entries:
            assert entry.index == self.last_index + 1
            if not terms or entry.term != terms[-1]:
                assert entry.term >= self.last_term
                self._run_starts.append(entry.index)
                terms.append(entry.term)
            self.last_index = entry.index
        self._cache += entries
        self.cache_bytes += entries_size(entries)

    def truncate_after(self, index: int) -> None:
        """Drop the entries after ``index``, which conflict with the leader's.

        See the Raft dissertation, 3.5.
        """
        assert self.base_index <= index <= self.last_index
        keep = max(0, index - self.cached_from + 1)
        self.cache_bytes -= entries_size(self._cache[keep:])
        del self._cache[keep:]
        while self._run_starts and self._run_starts[-1] > index:
            self._run_starts.pop()
            self._run_terms.pop()
        self.last_index = index

    def slice(
        self, first: int, entries_max: int, bytes_max: int
    ) -> tuple[Entry, ...] | None:
        """Return the entries from index ``first`` on, up to the given limits.

        The first entry is returned even if it exceeds them. Return None if it is no
        longer cached.
        """
        assert first > self.base_index
        start = first - self.cached_from
        if start < 0:
            return None
        wanted = self._cache[start : start + entries_max]
        if self.cache_bytes <= bytes_max or entries_size(wanted) <= bytes_max:
            return tuple(wanted)
        taken: list[Entry] = []
        room = bytes_max
        for entry in wanted:
            room -= entries_size([entry])
            if room < 0 and taken:
                break
            taken.append(entry)
        return tuple(taken)

    def compact(self, through: int) -> None:
        """Discard the entries up to index ``through``, which are already applied."""
        assert self.base_index <= through <= self.last_index
        term = self.term(through)
        assert term is not None
        gone = through - self.cached_from + 1
        if gone > 0:
            self.cache_bytes -= entries_size(self._cache[:gone])
            del self._cache[:gone]
        # Drop the runs that end by ``through``, and shorten the one that spans it.
        while self._run_starts and self._run_end(0) <= through:
            del self._run_starts[0], self._run_terms[0]
        if self._run_starts:
            self._run_starts[0] = max(self._run_starts[0], through + 1)
        self.base_index, self.base_term = through, term

    def replace(self, base_index: int, base_term: int) -> None:
        """Empty the log, so that it continues after a snapshot."""
        self._cache.clear()
        self.cache_bytes = 0
        self._run_starts.clear()
        self._run_terms.clear()
        self.base_index = self.last_index = base_index
        self.base_term = base_term

    def evict(self, through: int) -> None:
        """Evict old entries, up to index ``through``, if the cache is too large.

        Up to half the cache is evicted at once, because each eviction has to move the
        remaining entries.
        """
        entries = len(self._cache)
        if entries <= CACHE_ENTRIES_MAX and self.cache_bytes <= CACHE_BYTES_MAX:
            return
        allowed = min(through - self.cached_from + 1, entries // 2)
        if allowed > 0:
            self.cache_bytes -= entries_size(self._cache[:allowed])
            del self._cache[:allowed]
