"""Shrinks the catalogue's limits, so that a few items behave like a million."""

from dataclasses import dataclass
from random import Random
from typing import Any, Final

from twisted.python.monkey import MonkeyPatcher

from cartnet.verification.simulator.release_adapter import Importer

_ITEM_BYTES: Final = 200
"""A size in bytes that is just enough for one simulated item.

An item counts as 179 to 199 bytes, unless an owner adds fields to it. So a limit of n
times this size allows n items.
"""


@dataclass(frozen=True)
class CatalogueLimits:
    """The limits of a run in which the catalogue becomes large and imports run.

    :ivar small_items: the most items that a catalogue can have and still count as
        small.
    :ivar by_length: whether ``small_items`` is enforced through the limit on bytes, and
        not through the limit on the number of items.
    :ivar step_rows: the number of an import's rows that one log entry merges or
        discards.
    :ivar step_seconds: the shortest pause between two such entries.
    :ivar idle_seconds: the time after which an abandoned job is cancelled.
    :ivar cached_items: the most items of a large catalogue that a balancer caches.
    """

    small_items: int = 4
    by_length: bool = False
    step_rows: int = 1
    step_seconds: float = 0.1
    idle_seconds: int = 2
    cached_items: int = 2

    @classmethod
    def draw(cls, random: Random, *, has_owner: bool) -> CatalogueLimits:
        return cls(
            small_items=random.choice((4, 5)),
            by_length=random.random() < 0.4 and not has_owner,
            step_rows=random.choice((1, 1, 2, 3)),
            step_seconds=random.choice((0.0, 0.1, 0.4)),
            idle_seconds=random.choice((1, 3)),
            cached_items=random.choice((1, 3, 100)),
        )

    def add_to(self, patches: MonkeyPatcher, module: Importer) -> None:
        """Add the patches that put these limits into one release of cartnet."""
        cache, import_jobs, imports, merger, rules, size = (
            module(f"shop.catalogue.{name}")
            for name in ("cache", "import_jobs", "imports", "merger", "rules", "size")
        )
        if self.by_length:
            length = self.small_items * _ITEM_BYTES
            patches.addPatch(size, "SMALL_CATALOGUE_BYTES_MAX", length)
        else:
            for each in (size, rules, imports, cache):
                patches.addPatch(each, "SMALL_CATALOGUE_ITEMS_MAX", self.small_items)
        patches.addPatch(import_jobs, "IMPORT_STEP_ROWS", self.step_rows)
        patches.addPatch(import_jobs.rename_rules, "SCAN_STEP_ROWS", self.step_rows)
        patches.addPatch(import_jobs, "IMPORT_IDLE_SECONDS_MAX", self.idle_seconds)
        capacity = (self.cached_items,)
        patches.addPatch(cache.CatalogueCache.__init__, "__defaults__", capacity)
        poll = merger.ImportMerger._poll

        async def poll_slowly(instance: Any) -> float:
            return max(float(await poll(instance)), self.step_seconds)

        patches.addPatch(merger.ImportMerger, "_poll", poll_slowly)
