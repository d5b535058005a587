"""Records when log entries took effect, on the logical clock used for client calls."""

from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.workload.history import OperationHistory


class EffectTimes:
    """Records when each of a group's entries was first committed and first applied.

    An entry takes effect between these two times. No client sees the entry before it is
    committed, and every request made after it was applied sees it (invariant R12).
    """

    def __init__(self, committed_log: CommittedLog, history: OperationHistory) -> None:
        self._committed_log = committed_log
        self._history = history
        self._committed: dict[int, int] = {}
        self._applied: dict[int, int] = {}

    def update(self) -> None:
        """Record the entries that were committed or applied since the last step."""
        committed, applied = len(self._committed), len(self._applied)
        while committed + 1 in self._committed_log.committed:
            committed += 1
            self._committed[committed] = self._history.tick()
        while applied < min(self._committed_log.applied_index, committed):
            applied += 1
            self._applied[applied] = self._history.tick()

    def interval(self, index: int) -> tuple[int, int | None]:
        """Return the earliest and latest time at which an entry took effect."""
        return self._committed[index], self._applied.get(index)
