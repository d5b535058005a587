"""Compares a file with the catalogue, and splits the changes into batches."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final
from urllib.parse import urlsplit

import msgspec

from cartnet.base.limits import (
    IMPORT_PART_BYTES_MAX,
    IMPORT_PART_SIGNS_MAX,
    IMPORT_SHOWN_ITEMS_MAX,
    STAGED_ITEMS_MAX,
)
from cartnet.config.shop import rate_of
from cartnet.shop.catalogue.rules import INITIAL_ITEMS
from cartnet.shop.catalogue.spreadsheets.reader import Reading
from cartnet.shop.catalogue.spreadsheets.report import (
    Notice,
    Outcome,
    Report,
    abbreviate,
)
from cartnet.shop.machines.inventory_commands import StagedItem
from cartnet.shop.machines.results import DescribedItem, Imported
from cartnet.shop.pricing.currencies import written

_FIELDS: Final = tuple(name for name in StagedItem.__struct_fields__ if name != "item")
_SIGNS: Final = b'",[]{}'

_encode = msgspec.json.Encoder().encode


@dataclass
class Plan:
    """The changes that importing a file would make.

    :ivar items: the items to send, or none if the file has errors.
    :ivar outcomes: the first few new or changed items, for the report.
    :ivar unstocked: the ids of new items that get a stock of 0 because none was given.
    :ivar is_first: whether the catalogue still holds only the demo items. The file then
        replaces them.
    """

    reading: Reading
    items: list[StagedItem]
    outcomes: list[Outcome]
    unstocked: list[str]
    is_first: bool = False

    def parts(self) -> Iterator[tuple[StagedItem, ...]]:
        """Yield the items in batches that each fit within the limits of one request."""
        part: list[StagedItem] = []
        length = signs = 0
        for item in self.items:
            line = _encode(item)
            item_signs = sum(line.count(sign) for sign in _SIGNS)
            full = length + len(line) > IMPORT_PART_BYTES_MAX
            full |= signs + item_signs > IMPORT_PART_SIGNS_MAX
            if part and (full or len(part) == STAGED_ITEMS_MAX):
                yield tuple(part)
                part, length, signs = [], 0, 0
            part.append(item)
            length += len(line) + 1
            signs += item_signs + 1
        if part:
            yield tuple(part)

    def report(
        self, name: str, outcome: Imported | None = None, *, imported: bool = False
    ) -> Report:
        """Build the report for the file ``name``, after a real import or a dry run."""
        reading = self.reading
        notices = reading.notices
        if self.unstocked:
            notices = [*notices, _empty(self.unstocked)]
        hosts = {urlsplit(item.picture).netloc for item in self.items if item.picture}
        if hosts := hosts - {""}:
            notices = [*notices, _elsewhere(sorted(hosts))]
        report = Report(
            name,
            reading.table.format,
            reading.table.encoding,
            reading.head.source,
            reading.columns,
            reading.head.left_out,
            tuple(reading.left_out.first),
            reading.left_out.count,
            tuple(reading.errors.first),
            reading.errors.count,
            tuple(notices),
        )
        if outcome is None:
            return report
        return msgspec.structs.replace(
            report,
            items=tuple(self.outcomes),
            added=outcome.added,
            changed=outcome.changed,
            unchanged=outcome.unchanged,
            removed=outcome.removed,
            imported=imported,
        )


def plan(
    reading: Reading, known: Iterable[DescribedItem], stock: int | None, decimals: int
) -> Plan:
    """Compare a file with the existing items, adding any errors to ``parsed``.

    :param stock: the default stock for new items that have none in the file.
    """
    before = {item.id: item for item in known}
    planned = Plan(reading, [], [], [], _are_demo(before))
    for row, item in reading.items.items():
        old = before.get(item.item)
        if old is None:
            if not item.name or item.price is None:
                lacking = "price" if item.name else "name"
                new = f"{item.item} is new, and needs a {lacking}"
                reading.error(row, "item", new)
                continue
            if item.stock is None:
                item = msgspec.structs.replace(item, stock=stock or 0)
                if stock is None:
                    planned.unstocked.append(item.item)
        else:
            # Send only the fields that differ. The others, such as the stock, may
            # change before the import is applied, and must not be overwritten.
            changes = {name: getattr(item, name) for name in _differing(old, item)}
            item = StagedItem(item.item, **changes)
            if not changes:
                planned.items.append(item)  # Mention it, so that it is not removed.
                continue
        planned.items.append(item)
        if len(planned.outcomes) < IMPORT_SHOWN_ITEMS_MAX:
            planned.outcomes.append(_outcome(old, item, decimals))
    if reading.errors.count:
        planned.items.clear()
    planned.is_first &= all(item.item not in before for item in planned.items)
    return planned


def _are_demo(known: Mapping[str, DescribedItem]) -> bool:
    """Return whether these are exactly the demo items, ignoring their stock."""
    found = {(item.id, item.name, item.price) for item in known.values()}
    return found == {(item.id, item.name, item.price) for item in INITIAL_ITEMS}


def _differing(old: DescribedItem, new: StagedItem) -> Iterator[str]:
    """Yield the names of the fields that differ, treating empty as missing."""
    for name in _FIELDS:
        wanted, there = getattr(new, name), getattr(old, name)
        if wanted is None or (wanted or None) == (there or None):
            continue
        if (
            name != "tax"
            or not there
            or not wanted
            or rate_of(there) != rate_of(wanted)
        ):
            yield name


def _outcome(old: DescribedItem | None, new: StagedItem, decimals: int) -> Outcome:
    def now(name: str) -> object:
        given = getattr(new, name)
        return given if given is not None or old is None else getattr(old, name)

    price = now("price")
    assert isinstance(price, int), "a new one has a price"
    return Outcome(
        new.item,
        str(now("name")),
        written(price, decimals),
        int(str(now("stock"))),
        "changed" if old is not None else "added",
        hidden=bool(now("hidden")),
    )


def _elsewhere(hosts: list[str]) -> Notice:
    return Notice(
        f"pictures will be loaded from {', '.join(hosts)}, and go when that does:"
        " upload them to keep them"
    )


def _empty(items: list[str]) -> Notice:
    return Notice(
        f"new, and with a stock of 0, since the file names none: {abbreviate(items)}",
        {"stock": "N"},
    )
