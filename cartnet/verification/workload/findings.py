"""Counters for checks, faults and operations, and the exceptions for failed checks."""

from collections import Counter
from dataclasses import dataclass, field


class GuaranteeViolation(Exception):
    """A guarantee was violated.

    :ivar check: the name of the failed check, as shown in the summary.
    """

    def __init__(self, check: str, details: str) -> None:
        super().__init__(check, details)
        self.check = check
        self.details = details

    def __str__(self) -> str:
        return f"{self.check}: {self.details}"


class LivenessTimeout(Exception):
    """A liveness property did not hold by its deadline after faults were healed."""


@dataclass
class Tally:
    """The counters of one run, or the sum of several runs.

    :ivar checks: the number of times that each check ran.
    :ivar faults: the number of times that each fault was injected.
    :ivar operations: the number of customer operations with each outcome.
    :ivar reached: the number of times that each rare code path was taken.
    """

    checks: Counter[str] = field(default_factory=Counter)
    faults: Counter[str] = field(default_factory=Counter)
    operations: Counter[str] = field(default_factory=Counter)
    reached: Counter[str] = field(default_factory=Counter)

    def add(self, other: Tally) -> None:
        for name in ("checks", "faults", "operations", "reached"):
            getattr(self, name).update(getattr(other, name))

    def require(self, check: str, holds: object, *details: object) -> None:
        """Count a check, and fail it unless ``holds`` is true.

        :param details: the parts of the failure message, which are formatted only on
            failure.
        :raises GuaranteeViolation: ``holds`` is false.
        """
        self.checks[check] += 1
        if not holds:
            raise GuaranteeViolation(check, "".join(map(str, details)))
