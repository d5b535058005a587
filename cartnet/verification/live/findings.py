"""Collects the violations that a live check finds, without stopping the run."""

from dataclasses import dataclass, field, replace
from typing import Any, Final, override

from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation

LIVE_VIOLATIONS_MAX: Final = 1_000
"""The most violations that a live check stores. Further ones are only counted."""


@dataclass
class Violation:
    """A failed check.

    :ivar check: the check's name, which starts with the id of its guarantee.
    :ivar operations: the operations involved, if any.
    """

    check: str
    details: str
    operations: list[Operation] = field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.check}: {self.details}"


@dataclass
class Findings(Tally):
    """Counts checks, and records the failed ones instead of raising an exception.

    :ivar violations: the first ``LIVE_VIOLATIONS_MAX`` violations.
    :ivar violation_count: the total number of violations.
    """

    violations: list[Violation] = field(default_factory=list)
    violation_count: int = 0

    @override
    def require(self, check: str, holds: object, *details: object) -> None:
        """Count a check, and record a violation unless ``holds`` is true."""
        self.checks[check] += 1
        if holds:
            return
        self.violation_count += 1
        if len(self.violations) < LIVE_VIOLATIONS_MAX:
            operations = [each for each in details if isinstance(each, Operation)]
            message = "".join(map(describe, details))
            self.violations.append(Violation(check, message, operations))

    def check_count(self, *prefixes: str) -> int:
        """Return how many checks ran whose name starts with one of ``prefixes``."""
        return sum(n for name, n in self.checks.items() if name.startswith(prefixes))


def describe(detail: object) -> str:
    """Format one part of a violation's message."""
    if not isinstance(detail, Operation) or detail.error is None:
        return str(detail)
    if detail.outcome != "unknown":
        return str(detail)
    # Omit the error's message: it may claim that nothing was done, which is only true
    # of the last attempt.
    attempts = "once" if detail.attempts == 1 else f"{detail.attempts} times"
    last = f"sent {attempts}, last error {detail.error.code}"
    return f"{replace(detail, error=None)} {last}"


def describe_order(order: Any) -> str:
    """Format an order for a message."""
    lines = ", ".join(f"{e['item']} {e['quantity']}" for e in order["lines"])
    return f"order {order['id']} ({lines})"
