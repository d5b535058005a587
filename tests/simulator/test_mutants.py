"""The simulator's checks catch every mutant, and pass the unchanged product."""

from inspect import getfullargspec, isfunction
from typing import Any

import pytest

from tests.released import LATEST, source
from tests.simulator.mutants.plans import PLANS, PROFILES
from tests.simulator.mutants.search import MUTANTS, run, search
from tests.simulator.profiles import NotReached, ScriptedRun, scripted

STANDARD = {"M1"}
"""Enough to show that the simulator can still catch a mutant."""


@pytest.mark.quick
def test_every_mutant_has_a_plan() -> None:
    assert MUTANTS.keys() == PLANS.keys()
    assert {plan.profile for plan in PLANS.values()} == PROFILES.keys()


@pytest.mark.quick
def test_every_mutant_finds_what_it_replaces() -> None:
    for each in MUTANTS.values():
        with each.applied():
            pass


@pytest.mark.quick
def test_every_replacement_takes_the_arguments_of_its_original() -> None:
    """A mutant that crashes instead of misbehaving is caught by no check."""
    outdated = []

    def compare(owner: Any, attribute: str, replacement: Any) -> Any:
        original = vars(owner)[attribute]
        if isfunction(original) and isfunction(replacement):
            old, new = getfullargspec(original), getfullargspec(replacement)
            required = len(old.args) - len(old.defaults or ())
            if len(new.args) < required and not (new.varargs or new.varkw):
                outdated.append((each.name, attribute))
        return original

    for each in MUTANTS.values():
        each.install(compare)
    assert outdated == []


@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=pytest.mark.standard if name in STANDARD else ())
        for name in PLANS
    ],
)
def test_caught(name: str) -> None:
    """An expected check catches the mutant within its budget."""
    result = search(name, source(LATEST))

    assert result.caught, str(result)


@pytest.mark.parametrize("name", PROFILES)
def test_profile_passes_without_mutant(name: str) -> None:
    """A script reaches its situation, and no check fails without a mutant."""
    outcome = PROFILES[name].run(1, source(LATEST))

    assert outcome.status == 0, outcome.error


def test_script_that_misses_its_situation_fails() -> None:
    def script(run: ScriptedRun) -> None:
        run.wait("a replica runs", lambda: run.cluster.replicas)

    outcome = scripted(script).run(1)

    assert outcome.error.endswith(f"{NotReached.__name__}: a replica runs\n")


def test_a_failure_replays() -> None:
    """A mutant's failing seed fails again in the same way, to the last byte."""
    seed = search("M9", source(LATEST)).seeds
    one, other = (run("M9", seed, source(LATEST)) for _ in range(2))

    assert one.status == 129
    assert (one.error, one.digest) == (other.error, other.digest)


def test_nothing_stays_broken() -> None:
    """Once a mutant is removed, the seed that caught it passes."""
    result = search("M1", source(LATEST))
    outcome = PROFILES[PLANS["M1"].profile].run(result.seeds)

    assert result.caught
    assert outcome.status == 0, outcome.error
