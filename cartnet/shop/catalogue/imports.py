"""Catalogue imports: parts are staged, then one log entry applies them all."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import Imported, Staged
from cartnet.shop.catalogue.tables import StagedItemsRow

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.catalogue.commands import ImportItems, StageItems

STAGED_SECONDS_MAX: Final = 3600
"""A staged catalogue import is discarded if it is not committed within this time."""


PARTS_MISSING: Final = CommandRejected(
    "not_found",
    "Some parts of this import are missing: upload them again, then repeat this call.",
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
    items = _items_of(staged)
    outcome = _dry_run(tables, items, replaces=command.replace)
    if isinstance(outcome, CommandRejected) or command.check:
        return outcome
    outcome = msgspec.structs.replace(outcome, revision=index)
    given = {item.item for item in items}
    if command.replace:
        for each in catalogue.items(tables).items:
            if each.id not in given:
                catalogue.remove(tables, index, each.id)
    for item in items:
        catalogue.put(tables, index, item, skip_size_check=True)
    for part in staged:
        tables.remove(part)
    done = _encode(outcome).decode()
    tables.put(StagedItemsRow(command.batch, _RESULT_PART, now, done))
    return outcome


def _items_of(staged: list[StagedItemsRow]) -> list[StagedItem]:
    return [item for part in staged for item in _ITEMS.decode(part.items)]


def _dry_run(
    tables: Tables, items: list[StagedItem], *, replaces: bool
) -> Imported | CommandRejected:
    """Validate an import and count its changes, without changing anything."""
    size = catalogue.CatalogueSize() if replaces else catalogue.size(tables)
    seen: set[str] = set()
    added = unchanged = 0
    for item in items:
        if item.item in seen:
            return CommandRejected(
                "conflict", f"The item {item.item} appears twice in the import."
            )
        seen.add(item.item)
        old, new = catalogue.before_and_after(tables, 0, item)
        if old is None and (not item.name or item.price is None):
            return CommandRejected(
                "not_found",
                f"There is no item {item.item}: a new one needs a name and a price.",
            )
        size = size.with_change(None if replaces else old, new)
        added += old is None
        unchanged += old is not None and not catalogue.differs(tables, old, new, item)
    if size.rejection is not None:
        return size.rejection
    removed = 0
    if replaces:
        present = catalogue.items(tables).items
        removed = sum(each.id not in seen for each in present)
    changed = len(items) - added - unchanged
    return Imported(catalogue.revision(tables), added, changed, unchanged, removed)
