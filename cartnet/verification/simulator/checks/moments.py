"""When entries took effect, in the order of customers' calls and returns."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from cartnet.verification.simulator.checks.truth import Truth
    from cartnet.verification.workload.history import History


class Moments:
    """Notes, after each step of a group's replicas, what is new.

    Nobody sees an entry's effect before it is committed, and everybody does who asks
    after somebody has applied it (R12).
    """

    def __init__(self, truth: Truth, history: History) -> None:
        self._truth = truth
        self._history = history
        self._committed: dict[int, int] = {}
        self._applied: dict[int, int] = {}

    def look(self) -> None:
        """A replica has done something."""
        committed, applied = len(self._committed), len(self._applied)
        while committed + 1 in self._truth.committed:
            committed += 1
            self._committed[committed] = self._history.moment()
        while applied < min(self._truth.applied_index, committed):
            applied += 1
            self._applied[applied] = self._history.moment()

    def of(self, index: int) -> tuple[int, int | None]:
        """Return between which moments an entry took effect."""
        return self._committed[index], self._applied.get(index)
