"""Mutants of import jobs, untracked stock and the catalogue's size."""

from typing import Any

from msgspec.structs import replace as changed

from cartnet.shop.catalogue import bulk_changes, import_jobs, rules, size, view
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.tables import ItemRow, ReloadRow
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M150", "a write during a merge leaves no marker, so the merge undoes it")
def _(replace: Replace) -> None:
    def write(tables: Any, old: Any, item: ItemRow, *, only_stock: bool = True) -> None:
        tables.put(item)
        view.note_change(tables, old, item, only_stock=only_stock)

    replace(rules, "_write", write)


@mutant("M151", "a sale during a merge takes its units from the stored row")
def _(replace: Replace) -> None:
    def sell(tables: Any, index: int, lines: Any) -> None:
        for item, quantity in lines:
            stored = tables.get(ItemRow, item)
            if stored is None or stored == view.get(tables, item):
                original(tables, index, [(item, quantity)])
            else:
                left = stored.stock - quantity
                rules._write(
                    tables, stored, changed(stored, stock=left, revision=index)
                )

    original = replace(rules, "sell", sell)


@mutant("M152", "a commit asks nobody to reload the catalogue")
def _(replace: Replace) -> None:
    def commit(tables: Any, index: int, job: Any) -> Any:
        before = view.reloaded_at(tables)
        committed = original(tables, index, job)
        tables.put(ReloadRow(1, before))
        return committed

    original = replace(import_jobs, "_commit", commit)


@mutant("M153", "a job's totals ignore what staff change while it is staged")
def _(replace: Replace) -> None:
    replace(size, "_recount_in_job", lambda *_: None)


@mutant("M154", "the merge of a replacing job keeps the items that it has removed")
def _(replace: Replace) -> None:
    def next_ids(*args: Any, stored: bool) -> list[str]:
        return list(original(*args, stored=stored and not args[1].replaces))

    original = replace(view, "next_ids", next_ids)


@mutant("M155", "a sale reduces stock that is not tracked")
def _(replace: Replace) -> None:
    def sell(tables: Any, index: int, lines: Any) -> None:
        for item, quantity in lines:
            old = rules._existing_row(tables, item)
            left = old.stock - quantity
            rules._write(tables, old, changed(old, stock=left, revision=index))

    replace(rules, "sell", sell)


@mutant("M156", "a balancer keeps its cached items after a reload")
def _(replace: Replace) -> None:
    def reset(cache: CatalogueCache, event: Any) -> None:
        if event.full:
            original(cache, event)
        cache.complete = event.full

    original = replace(CatalogueCache, "_reset", reset)


@mutant("M157", "the rows of a cancelled job are never deleted")
def _(replace: Replace) -> None:
    def discard(tables: Any) -> None:
        tables.put(changed(size.stored(tables), discard_until=None))

    replace(import_jobs, "_discard_rows", discard)


@mutant("M346", "a bulk edit applies its first change, although a later one is refused")
def _(replace: Replace) -> None:
    def apply(tables: Any, index: int, command: Any) -> Any:
        original(tables, index, changed(command, items=command.items[:1]))
        return original(tables, index, command)

    original = replace(bulk_changes, "apply", apply)
