"""``python -m tests.simulator.mutants``: search for mutants, or measure the plans."""

import argparse
import sys
from collections.abc import Callable
from functools import partial

from cartnet.tools.simulate import in_processes
from tests.released import LATEST, source
from tests.simulator.mutants.plans import PLANS
from tests.simulator.mutants.search import Result, measure, search


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.simulator.mutants",
        description="Run each mutant under its fault profile until a check catches it."
        " The exit status is 1 if a mutant is not caught within its budget.",
    )
    parser.add_argument("--mutant", nargs="+", choices=PLANS, metavar="NAME")
    parser.add_argument("--first-seed", type=int, default=1, metavar="SEED")
    parser.add_argument(
        "--measure",
        type=int,
        metavar="N",
        help="run exactly N seeds for each mutant, and count those that catch it",
    )
    parser.add_argument("--jobs", type=int, default=2, help="number of processes")
    parsed = parser.parse_args()
    work: Callable[[str], Result]
    if parsed.measure is None:
        work = partial(search, former=source(LATEST), first_seed=parsed.first_seed)
    else:
        seeds = range(parsed.first_seed, parsed.first_seed + parsed.measure)
        work = partial(measure, former=source(LATEST), seeds=seeds)
    results = []
    for result in in_processes(work, parsed.mutant or PLANS, parsed.jobs):
        print(result, flush=True)
        results.append(result)
    missed = [result.name for result in results if not result.caught]
    seeds_run = [result.seeds for result in results]
    print(
        f"\n{len(results)} mutants, {sum(seeds_run)} runs, at most {max(seeds_run)}"
        f" for one mutant; missed: {', '.join(missed) or 'none'}"
    )
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
