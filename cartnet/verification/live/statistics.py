"""The call counts and latencies of a live check."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from cartnet.verification.workload.history import Operation

OUTCOMES: Final = ("ok", "refused", "nothing", "unknown")


@dataclass(frozen=True)
class CallStatistics:
    """The outcomes and latencies of all operations of one API call, such as ``login``.

    :ivar seconds: the latencies of the operations that got a final response, ascending.
    """

    call: str
    outcomes: Counter[str]
    seconds: tuple[float, ...]

    def quantile(self, q: float) -> float | None:
        """Return the latency at quantile ``q`` in seconds, or None without samples."""
        if not self.seconds:
            return None
        return self.seconds[min(int(q * len(self.seconds)), len(self.seconds) - 1)]


def rows(operations: Sequence[Operation]) -> list[CallStatistics]:
    """Return the statistics for each call name, followed by the total."""
    kinds: dict[str, list[Operation]] = defaultdict(list)
    for each in operations:
        kinds[each.call].append(each)
    found = [_row(call, kinds[call]) for call in sorted(kinds)]
    return [*found, _row("all", operations)]


def _row(call: str, operations: Sequence[Operation]) -> CallStatistics:
    latencies = sorted(
        each.ended - each.called
        for each in operations
        if each.ended is not None and each.outcome in ("ok", "refused")
    )
    return CallStatistics(
        call, Counter(each.outcome for each in operations), tuple(latencies)
    )
