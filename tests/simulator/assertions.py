"""Assertions over complete simulator runs."""

from contextlib import ExitStack
from dataclasses import replace
from typing import Any

from cartnet.verification.simulator.options import draw
from cartnet.verification.simulator.run import RunResult, Simulation
from cartnet.verification.workload.findings import Tally
from tests.simulator.profiles import lift_login_limit, shorten_time_to_pay

MINUTES = 0.1
SEEDS_MAX = 20

SECONDS_TO_PAY_AFTER_FAULTS = 4
"""In a targeted run, a customer's time to pay is this much longer than the faults."""


def assert_clean(seed: int, minutes: float = MINUTES, **options: Any) -> RunResult:
    """Run a seed with some options overridden, and assert that no check fails."""
    if options:  # A targeted run has only the features that it asks for.
        features = dict.fromkeys(
            ("changes", "shard_changes", "settings", "offers", "books", "bulk_edits"),
            False,
        )
        features["reviews"] = features["visits"] = False
        options = {**features, "catalogue": None, "offsite": None, **options}
    with ExitStack() as patches:
        if options:
            patches.enter_context(lift_login_limit())
        if options and options.get("former") is None:
            seconds = round(60 * minutes) + SECONDS_TO_PAY_AFTER_FAULTS
            patches.enter_context(shorten_time_to_pay(seconds))
        outcome = Simulation(seed, replace(draw(seed), **options)).run(minutes)
    assert outcome.status == 0, f"seed {seed} with {options}: {outcome.error}"
    return outcome


def assert_reached(*situations: str, seeds_min: int = 1, **options: Any) -> Tally:
    """Run clean seeds until each situation has occurred; return their combined tally.

    :param situations: names of faults, or of rare moments, as a tally counts them.
    :param seeds_min: how many seeds to run in any case.
    """
    tally = Tally()
    for seed in range(1, SEEDS_MAX + 1):
        tally.add(assert_clean(seed, **options).tally)
        missing = {*situations} - {*(tally.faults + tally.reached)}
        if not missing and seed >= seeds_min:
            return tally
    raise AssertionError(f"{SEEDS_MAX} seeds did not reach {sorted(missing)}")
