"""A cache of limited size that a flood of new keys cannot empty."""

from collections import OrderedDict
from typing import Final

_ENTRY_OVERHEAD_BYTES: Final = 256


class SegmentedLru[V]:
    """A segmented LRU cache, limited in bytes.

    A new entry is on probation, and is protected once it has been read. Entries on
    probation are evicted first. The protected ones take at most 3/4 of the capacity.
    """

    def __init__(self, bytes_max: int) -> None:
        self._bytes_max = bytes_max
        self._probation: OrderedDict[bytes, tuple[V, int]] = OrderedDict()
        self._protected: OrderedDict[bytes, tuple[V, int]] = OrderedDict()
        self._bytes = self._protected_bytes = 0

    def get(self, key: bytes) -> V | None:
        if entry := self._protected.get(key):
            self._protected.move_to_end(key)
        elif entry := self._probation.pop(key, None):
            self._protect(key, entry)
        return entry[0] if entry else None

    def put(self, key: bytes, value: V, size: int) -> None:
        """Add or replace an entry. A replaced entry keeps its protection."""
        entry = value, size + len(key) + _ENTRY_OVERHEAD_BYTES
        self._bytes += entry[1]
        if replaced := self._protected.pop(key, None):
            self._protected_bytes -= replaced[1]
            self._protect(key, entry)
        else:
            replaced = self._probation.pop(key, None)
            self._probation[key] = entry
        self._bytes -= replaced[1] if replaced else 0
        while self._bytes > self._bytes_max:
            self._bytes -= self._probation.popitem(last=False)[1][1]

    def _protect(self, key: bytes, entry: tuple[V, int]) -> None:
        self._protected[key] = entry
        self._protected_bytes += entry[1]
        while self._protected_bytes > self._bytes_max * 3 // 4:
            oldest, demoted = self._protected.popitem(last=False)
            self._protected_bytes -= demoted[1]
            self._probation[oldest] = demoted
