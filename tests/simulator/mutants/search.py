"""Seeds, one after the other, until a mutant is caught."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from cartnet.simulator.options import Options, draw
from cartnet.simulator.run import Outcome, Run
from cartnet.tools.simulate import in_processes
from tests.released import source
from tests.simulator.mutants import (
    consensus,
    members,
    orders,
    service,
    shop,
    storage,
    upgrades,
)
from tests.simulator.mutants.mutant import MUTANTS, Mutant

__all__ = ["MUTANTS", "Found", "Mutant", "check_of", "run", "search", "search_all"]

DEFINED_IN = (consensus, members, storage, shop, orders, service, upgrades)


@dataclass(frozen=True)
class Found:
    """What a search has come to.

    :ivar seeds: how many were run.
    :ivar outcome: of the last one; None where every seed passed.
    """

    name: str
    seeds: int
    outcome: Outcome | None


def run(
    mutant: Mutant, seed: int, minutes: float, options: Options, former: Path
) -> Outcome:
    """Run a seed with a mutant alive.

    :param former: the release before, with which clusters begin that are upgraded.
    """
    if mutant.upgraded:
        options = replace(options, former=former)
    with mutant.alive():
        return Run(seed, options).run(minutes)


def search(name: str, seeds: Iterable[int], minutes: float, former: Path) -> Found:
    """Run seeds until the mutant is caught."""
    count = 0
    for seed in seeds:
        count += 1
        outcome = run(MUTANTS[name], seed, minutes, draw(seed), former)
        if outcome.status:
            return Found(name, count, outcome)
    return Found(name, count, None)


def search_all(
    names: Sequence[str], seeds: range, minutes: float, jobs: int
) -> Iterator[Found]:
    """Search for each mutant; yield what was found as it comes."""
    work = partial(search, seeds=seeds, minutes=minutes, former=source())
    return in_processes(work, names, jobs)


def check_of(outcome: Outcome) -> str:
    """Which check has caught it: its name, or the last line of a crash."""
    if outcome.status == 127:
        return f"crash: {outcome.told.splitlines()[-1]}"
    return outcome.told.partition(": ")[0]
