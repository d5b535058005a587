"""Majority arithmetic."""

from collections.abc import Iterable


def majority(voters: int) -> int:
    """Return the size of a quorum among this many voters."""
    assert voters > 0
    return voters // 2 + 1


def reached_by_majority(values: Iterable[int]) -> int:
    """Given one value per voter, return the highest that a majority has reached."""
    descending = sorted(values, reverse=True)
    return descending[majority(len(descending)) - 1]
