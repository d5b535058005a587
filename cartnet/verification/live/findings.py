"""Collects the violations that a live check finds, without stopping the run."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any

from typing_extensions import override

from cartnet.base.limits import LIVE_VIOLATIONS_MAX
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation


@dataclass
class Violation:
    """A failed check.

    :ivar check: the check's name, which starts with the id of its guarantee.
    :ivar operations: the operations involved, if any.
    """

    check: str
    what: str
    operations: list[Operation] = field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.check}: {self.what}"


@dataclass
class Findings(Tally):
    """A tally that records failed checks instead of raising.

    :ivar violations: the first ``LIVE_VIOLATIONS_MAX`` violations.
    :ivar violation_count: the total number of violations.
    """

    violations: list[Violation] = field(default_factory=list)
    broken: int = 0

    @override
    def require(self, check: str, holds: object, *about: object) -> None:
        """Count a check, and record a violation unless ``holds`` is true."""
        self.checks[check] += 1
        if holds:
            return
        self.broken += 1
        if len(self.violations) < LIVE_VIOLATIONS_MAX:
            operations = [each for each in about if isinstance(each, Operation)]
            what = "".join(map(told, about))
            self.violations.append(Violation(check, what, operations))

    def made(self, *names: str) -> int:
        """Return how many checks ran whose name starts with one of ``prefixes``."""
        return sum(n for name, n in self.checks.items() if name.startswith(names))


def told(about: object) -> str:
    """Format one part of a violation's message."""
    if not isinstance(about, Operation) or about.refused is None:
        return str(about)
    if about.ending != "unknown":
        return str(about)
    # Omit the error's message: it may claim that nothing was done, which is only true
    # of the last attempt.
    sendings = "once" if about.sendings == 1 else f"{about.sendings} times"
    last = f"sent {sendings}, in the end {about.refused.code}"
    return f"{replace(about, refused=None)} {last}"


def shown(answer: Any) -> str:
    """Format an order for a message."""
    lines = ", ".join(f"{e['item']} {e['quantity']}" for e in answer["lines"])
    return f"order {answer['id']} ({lines})"
