"""Runs a mutant's profile with one seed after another, until a check catches it."""

import gc
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path

from cartnet.verification.simulator.run import RunResult
from tests.simulator.mutants import (
    books,
    catalogue,
    consensus,
    copies,
    members,
    money,
    offers,
    offsite,
    orders,
    preorders,
    product_reviews,
    products,
    restores,
    service,
    shards,
    shipping_holds,
    shop,
    staff_orders,
    storage,
    swaps,
    upgrades,
    visits,
    withdrawals,
)
from tests.simulator.mutants.mutant import MUTANTS
from tests.simulator.mutants.plans import PLANS, PROFILES

__all__ = ["MUTANTS", "Result", "measure", "run", "search"]

DEFINED_IN = (
    consensus,
    members,
    shards,
    storage,
    swaps,
    shop,
    catalogue,
    orders,
    preorders,
    money,
    offers,
    books,
    staff_orders,
    copies,
    visits,
    withdrawals,
    product_reviews,
    products,
    shipping_holds,
    offsite,
    restores,
    service,
    upgrades,
)


@dataclass
class Result:
    """The outcomes of the seeds that were run with one mutant.

    :ivar caught: the expected checks that failed, with the number of seeds for each.
    :ivar unexpected: other failures. They do not count, because a bug in the product,
        a script or the mutant itself could cause them.
    """

    name: str
    seeds: int = 0
    caught: Counter[str] = field(default_factory=Counter)
    unexpected: Counter[str] = field(default_factory=Counter)

    def add(self, outcome: RunResult) -> None:
        self.seeds += 1
        if outcome.status:
            check = _failed_check(outcome)
            expected = _is_expected(self.name, check)
            (self.caught if expected else self.unexpected)[check] += 1

    def __str__(self) -> str:
        checks = [*self.caught, *(f"unexpected: {each}" for each in self.unexpected)]
        return (
            f"{self.name} ({PLANS[self.name].profile}): caught by"
            f" {self.caught.total()} of {self.seeds} seeds; {'; '.join(checks)}"
        )


def run(name: str, seed: int, former: Path) -> RunResult:
    """Run a mutant's profile with one seed, with the mutant applied.

    :param former: the source of the release that upgrades start from.
    """
    profile = PROFILES[PLANS[name].profile]
    with MUTANTS[name].applied():
        outcome = profile.run(seed, former)
        if outcome.status and not _is_expected(name, _failed_check(outcome)):
            # An early check may have ended the run before the expected check failed.
            outcome = replace(profile, early_checks=False).run(seed, former)
    gc.collect()  # Unhandled errors of this run must not be logged during another.
    return outcome


def search(name: str, former: Path, first_seed: int = 1) -> Result:
    """Run seeds until the mutant is caught or its budget is used up."""
    result = Result(name)
    while not result.caught and result.seeds < PLANS[name].budget:
        result.add(run(name, first_seed + result.seeds, former))
    return result


def measure(name: str, former: Path, seeds: Iterable[int]) -> Result:
    """Run all of these seeds, to see how many of them catch the mutant."""
    result = Result(name)
    for seed in seeds:
        result.add(run(name, seed, former))
    return result


def _is_expected(name: str, check: str) -> bool:
    """Return whether a mutant's plan names this check."""
    return not {*PLANS[name].checks.split()}.isdisjoint(check.split())


def _failed_check(outcome: RunResult) -> str:
    """Return the name of the check that failed, or the last line of a traceback."""
    if outcome.status == 127:
        return f"crash: {outcome.error.splitlines()[-1]}"
    return outcome.error.partition(": ")[0]
