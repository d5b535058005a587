"""Simulations in which import jobs run and the catalogue crosses its limits."""

import pytest

from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.options import draw
from tests.released import LATEST, source
from tests.simulator.assertions import assert_reached

BUSY = {
    "sizes": {"lb": 1, "s1": 1, "it": 3},
    "target": "it",
    "sale": 0,
    "users": 2,
    "think_seconds": 0.05,
    "stock": 1_000,
    "pause_seconds": 1.0,
}


def test_catalogue_crosses_its_limit() -> None:
    assert_reached(
        "the catalogue became large",
        "the catalogue became small again",
        "a sale during a merge",
        catalogue=CatalogueLimits(),
        faults=("crash leader",),
        **BUSY,
    )


def test_every_ending_of_a_job_under_faults() -> None:
    """The limit is on bytes here, and followers catch up by snapshot."""
    assert_reached(
        "an import was committed",
        "an import was cancelled",
        "an abandoned import expired",
        "a large catalogue was reset",
        "a sale of untracked stock",
        "a snapshot was installed",
        catalogue=CatalogueLimits(by_length=True, step_rows=2, idle_seconds=1),
        faults=("crash leader", "power cut", "partition", "wiped disk"),
        log_kept=5,
        **BUSY,
    )


def test_bulk_edits_are_atomic_beside_import_jobs() -> None:
    assert_reached(
        "a bulk edit was applied",
        "a bulk edit was refused",
        "a delivery was added",
        "an import was committed",
        bulk_edits=True,
        catalogue=CatalogueLimits(),
        faults=("crash leader", "power cut"),
        **BUSY,
    )


def test_import_during_an_upgrade() -> None:
    assert_reached(
        "an import was committed",
        former=source(LATEST),
        catalogue=CatalogueLimits(),
        faults=(),
        seeds_min=2,
        **BUSY,
    )


@pytest.mark.standard
def test_many_seeds_have_imports() -> None:
    drawn = [draw(seed).catalogue for seed in range(200)]

    assert 70 < sum(each is not None for each in drawn) < 130
    assert {each.by_length for each in drawn if each} == {False, True}
