"""Small catalogue imports: parts are staged, then one log entry applies them all."""

from collections.abc import Sequence
from typing import Final

import msgspec

from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import (
    drops,
    expected_prices,
    fields,
    import_jobs,
    sale_prices,
    size,
    succession,
    view,
)
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import ImportItems, StagedItem, StageItems
from cartnet.shop.catalogue.inheritance.plan import plan_edit
from cartnet.shop.catalogue.results import Imported, Staged
from cartnet.shop.catalogue.tables import ItemRow, StagedItemsRow
from cartnet.shop.machines.results import NEEDS_VERSION

STAGED_SECONDS_MAX: Final = 3600
"""A staged catalogue import is discarded if it is not committed within this time."""


PARTS_MISSING: Final = CommandRejected(
    "not_found",
    "Some parts of this import are missing: upload them again, then repeat this call.",
)

NEEDS_JOB: Final = CommandRejected(
    "too_large",
    f"import_items takes at most {SMALL_CATALOGUE_ITEMS_MAX} items, and cannot replace"
    " a large catalogue: use begin_import.",
)

_RESULT_PART: Final = -1
"""The part number of the row that stores a finished import's result, for retries."""

_encode = msgspec.json.Encoder().encode
_ITEMS = msgspec.json.Decoder(tuple[StagedItem, ...])
_IMPORTED = msgspec.json.Decoder(Imported)


def stage(tables: Tables, now: int, command: StageItems) -> Staged:
    """Store one part of an import, and delete the staged parts that have expired."""
    oldest = now - STAGED_SECONDS_MAX
    for old in tables.select(StagedItemsRow, "staged_at < ?", oldest):
        tables.remove(old)
    items = _encode(command.items).decode()
    tables.put(StagedItemsRow(command.batch, command.part, now, items))
    return Staged(command.batch, command.part)


def apply(
    tables: Tables, index: int, now: int, command: ImportItems
) -> Imported | CommandRejected:
    """Apply all parts of an import, or reject it. A retry returns the stored result."""
    staged = tables.select(StagedItemsRow, "batch = ? ORDER BY part", command.batch)
    if staged and staged[0].part == _RESULT_PART:
        return _IMPORTED.decode(staged[0].items)
    if [each.part for each in staged] != list(range(command.parts)):
        return PARTS_MISSING
    sent = _items_of(staged)
    if len(sent) > SMALL_CATALOGUE_ITEMS_MAX or (
        command.replace and not size.is_small(tables)
    ):
        return NEEDS_JOB
    existing = {row.item: row for row in view.get_many(tables, [i.item for i in sent])}
    resolved = [sale_prices.resolve(tables, existing.get(i.item), i) for i in sent]
    items = drops.inherit(tables, existing, resolved)
    outcome = _dry_run(tables, items, existing, command)
    if isinstance(outcome, CommandRejected) or command.check:
        return outcome
    given = {item.item for item in items}
    removed = []
    if command.replace:
        present = view.page(tables, "", SMALL_CATALOGUE_ITEMS_MAX)
        removed = [each for each in present if each.item not in given]
    inheritance = plan_edit(tables, items, removed, with_details=False)
    if isinstance(inheritance, CommandRejected):
        return inheritance
    sale_prices.report_ignored(tables, existing, sent)
    with inheritance.writing(tables, index):
        for each in removed:
            catalogue.remove(tables, index, each.item)
        for item in items:
            catalogue.put(tables, index, item, skip_size_check=True)
    succession.record_changes(tables, [*existing.values(), *removed])
    revision = view.revision_after_command(tables) if tables.is_shared else index
    outcome = msgspec.structs.replace(outcome, revision=revision)
    for part in staged:
        tables.remove(part)
    done = _encode(outcome).decode()
    tables.put(StagedItemsRow(command.batch, _RESULT_PART, now, done))
    return outcome


def _items_of(staged: list[StagedItemsRow]) -> list[StagedItem]:
    return [item for part in staged for item in _ITEMS.decode(part.items)]


def _dry_run(
    tables: Tables,
    items: Sequence[StagedItem],
    existing: dict[str, ItemRow],
    command: ImportItems,
) -> Imported | CommandRejected:
    """Validate an import and count its changes, without changing anything."""
    new_size = size.CatalogueSize() if command.replace else size.current(tables)
    seen: set[str] = set()
    unchanged = 0
    for item in items:
        if item.item in seen:
            return import_jobs.duplicate(item.item)
        seen.add(item.item)
        old = existing.get(item.item)
        if fields.is_incomplete(old, item):
            return import_jobs.incomplete(item.item)
        new = fields.updated(old, item, 0)
        new_size = new_size.with_change(None if command.replace else old, new)
        unchanged += catalogue.is_unchanged(tables, old, item)
    rejection = expected_prices.check(existing, items) or size.check(tables, new_size)
    # A dry run ignores a rejection that only asks for a newer format version, because
    # the caller would then require that version, and older releases could no longer
    # run.
    if rejection and not (command.check and NEEDS_VERSION in rejection.details):
        return rejection
    matched = len(existing)
    removed = size.current(tables).items - matched if command.replace else 0
    added, changed = len(items) - matched, matched - unchanged
    return Imported(view.revision(tables), added, changed, unchanged, removed)
