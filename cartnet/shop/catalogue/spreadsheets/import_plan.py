"""What a file changes in a catalogue, and the parts in which it is sent there."""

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
    """A file, held against the catalogue.

    :ivar items: what is to be sent; none where something is wrong.
    :ivar outcomes: the first that are new or changed.
    :ivar unstocked: new ones that come in with a stock of 0, since nothing says more.
    :ivar is_first: whether there are but the demo's items so far, which then have to
        go: the file is to replace the catalogue.
    """

    reading: Reading
    items: list[StagedItem]
    outcomes: list[Outcome]
    unstocked: list[str]
    is_first: bool = False

    def parts(self) -> Iterator[tuple[StagedItem, ...]]:
        """Return the items in parts, each of which is a request that is taken."""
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
        """Sum up what was made of the file ``name``, and what came of it or would."""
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
    """Hold a file against all items there are; what is wrong joins its errors.

    :param stock: of new items for which the file has none.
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
            # What is as it was may be sold, or changed by others, until this counts.
            changes = {name: getattr(item, name) for name in _differing(old, item)}
            item = StagedItem(item.item, **changes)
            if not changes:
                planned.items.append(item)  # That it is there has to be said.
                continue
        planned.items.append(item)
        if len(planned.outcomes) < IMPORT_SHOWN_ITEMS_MAX:
            planned.outcomes.append(_outcome(old, item, decimals))
    if reading.errors.count:
        planned.items.clear()
    planned.is_first &= all(item.item not in before for item in planned.items)
    return planned


def _are_demo(known: Mapping[str, DescribedItem]) -> bool:
    """Whether nobody has made any of these items; some may have been sold."""
    found = {(item.id, item.name, item.price) for item in known.values()}
    return found == {(item.id, item.name, item.price) for item in INITIAL_ITEMS}


def _differing(old: DescribedItem, new: StagedItem) -> Iterator[str]:
    """Give the fields that say another thing than before; what is empty is none."""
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
