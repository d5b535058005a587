"""Simulations in which import jobs run and the catalogue crosses its limits."""

from typing import override

import pytest

from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.options import draw
from cartnet.verification.workload import workload
from cartnet.verification.workload.importer import EXTRA_ITEMS, Importer
from cartnet.verification.workload.operator import NAME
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

ABANDONED_SECONDS = 2.0
"""Longer than a job may be idle, by a replicated clock that counts whole seconds."""


def test_catalogue_crosses_its_limit() -> None:
    assert_reached(
        "the catalogue became large",
        "the catalogue became small again",
        "a sale during a merge",
        catalogue=CatalogueLimits(),
        faults=("crash leader",),
        **BUSY,
    )


class EagerImporter(Importer):
    """Brings about each rare ending of a job in turn, between its usual steps."""

    @override
    async def _random_operation(self) -> None:
        endings = self._cancel, self._reset_large, self._abandon
        for ending in self.random.sample(endings, len(endings)):
            for step in (super()._random_operation, self._run_job, ending):
                if not self.stopping:
                    await step()

    async def _begin(self) -> str:
        batch = self.new_key()
        await self._call_job("begin_import", batch, replace=False)
        await self._stage(batch, [*map(self._random_change, self.scope.items)])
        return batch

    async def _cancel(self) -> None:
        await self._call_job("cancel_import", await self._begin())

    async def _abandon(self) -> None:
        """Leave a job open, and let shoppers buy untracked stock meanwhile."""
        await self._begin()
        for item in self.random.sample(self.scope.items, 2):
            await self._change("change_item", {"item": item, "track_stock": False})
        await self.pause(ABANDONED_SECONDS)

    async def _reset_large(self) -> None:
        for item in EXTRA_ITEMS:
            await self.put(item, self._stock)
        await self.call(NAME, "reset_inventory", key=self.new_key())


def test_every_ending_of_a_job_under_faults(monkeypatch: pytest.MonkeyPatch) -> None:
    """The limit is on bytes here, and followers catch up by snapshot."""
    monkeypatch.setattr(workload, "Importer", EagerImporter)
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
