"""Compares a file with the catalogue, and splits the changes into batches."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final
from urllib.parse import urlsplit

import msgspec

from cartnet.base.currencies import format_amount
from cartnet.base.limits import (
    IMPORT_PART_BYTES_MAX,
    IMPORT_PART_DELIMITERS_MAX,
    IMPORT_SHOWN_ITEMS_MAX,
    STAGED_ITEMS_MAX,
)
from cartnet.config.shop import parse_tax_rate
from cartnet.shop.catalogue.commands import ITEM_SHIPPING_AND_TAX_FIELDS, StagedItem
from cartnet.shop.catalogue.results import DescribedItem, Imported
from cartnet.shop.catalogue.rules import INITIAL_ITEMS
from cartnet.shop.catalogue.spreadsheets.reader import ParsedFile
from cartnet.shop.catalogue.spreadsheets.report import (
    Notice,
    Outcome,
    Report,
    abbreviate,
)
from cartnet.shop.settings.model import STANDARD_CLASS

_FIELDS: Final = tuple(name for name in StagedItem.__struct_fields__ if name != "item")
_JSON_PUNCTUATION: Final = b'",[]{}'

_encode = msgspec.json.Encoder().encode


@dataclass
class ImportPlan:
    """The changes that importing a file would make.

    :ivar items: the items to send, or none if the file has errors.
    :ivar outcomes: the first few new or changed items, for the report.
    :ivar unstocked: the ids of new items that get a stock of 0 because none was given.
    :ivar is_first: whether the catalogue still holds only the demo items. The file then
        replaces them.
    """

    parsed: ParsedFile
    items: list[StagedItem]
    outcomes: list[Outcome]
    unstocked: list[str]
    is_first: bool = False

    def batches(self, *, check: bool = False) -> Iterator[tuple[StagedItem, ...]]:
        """Yield the items in batches that each fit within the limits of one request.

        :param check: leave out the shipping and tax fields, because staging them shuts
            out older releases for good. :meth:`correct_counts` makes up for that.
        """
        batch: list[StagedItem] = []
        length = punctuation = 0
        for item in map(_without_shipping_and_tax, self.items) if check else self.items:
            line = _encode(item)
            item_punctuation = sum(line.count(sign) for sign in _JSON_PUNCTUATION)
            full = length + len(line) > IMPORT_PART_BYTES_MAX
            full |= punctuation + item_punctuation > IMPORT_PART_DELIMITERS_MAX
            if batch and (full or len(batch) == STAGED_ITEMS_MAX):
                yield tuple(batch)
                batch, length, punctuation = [], 0, 0
            batch.append(item)
            length += len(line) + 1
            punctuation += item_punctuation + 1
        if batch:
            yield tuple(batch)

    def correct_counts(self, checked: Imported) -> Imported:
        """Add the changes that the batches of a check left out to its result."""
        missed = sum(
            item != _without_shipping_and_tax(item) == StagedItem(item.item)
            for item in self.items
        )
        return msgspec.structs.replace(
            checked,
            changed=checked.changed + missed,
            unchanged=checked.unchanged - missed,
        )

    @property
    def sets_shipping_or_tax_fields(self) -> bool:
        return any(
            getattr(item, name) is not None
            for item in self.items
            for name in ITEM_SHIPPING_AND_TAX_FIELDS
        )

    def drop_shipping_and_tax_fields(self) -> None:
        """Leave out the fields that a shop cannot store until it has been upgraded."""
        self.items = [_without_shipping_and_tax(item) for item in self.items]
        self.parsed.notices.append(
            Notice(
                "Weights, tax classes and whether items need shipping were left out,"
                " because the shop is still being upgraded. Import the file again"
                " when that has finished."
            )
        )

    def report(
        self, name: str, outcome: Imported | None = None, *, imported: bool = False
    ) -> Report:
        """Build the report for the file ``name``, after a real import or a dry run."""
        parsed = self.parsed
        notices = parsed.notices
        if self.unstocked:
            notices = [*notices, _no_stock_notice(self.unstocked)]
        hosts = {urlsplit(item.picture).netloc for item in self.items if item.picture}
        if hosts := hosts - {""}:
            notices = [*notices, _external_pictures_notice(sorted(hosts))]
        report = Report(
            name,
            parsed.sheet.format,
            parsed.sheet.encoding,
            parsed.header.source,
            parsed.columns,
            parsed.header.left_out,
            tuple(parsed.left_out.first),
            parsed.left_out.count,
            tuple(parsed.errors.first),
            parsed.errors.count,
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


def plan_import(
    parsed: ParsedFile,
    existing: Iterable[DescribedItem],
    stock: int | None,
    decimals: int,
) -> ImportPlan:
    """Compare a file with the existing items, adding any errors to ``parsed``.

    :param stock: the default stock for new items that have none in the file.
    """
    before = {item.id: item for item in existing}
    planned = ImportPlan(parsed, [], [], [], _are_demo(before))
    for row, item in parsed.items.items():
        old = before.get(item.item)
        if old is None:
            if not item.name or item.price is None:
                missing = "price" if item.name else "name"
                new = f"{item.item} is a new item, so it needs a {missing}"
                parsed.add_error(row, "item", new)
                continue
            item = _without_defaults(item)
            if item.stock is None:
                item = msgspec.structs.replace(item, stock=stock or 0)
                if stock is None:
                    planned.unstocked.append(item.item)
        else:
            # Send only the fields that differ. The others, such as the stock, may
            # change before the import is applied, and must not be overwritten.
            changes = {name: getattr(item, name) for name in _changed_fields(old, item)}
            item = StagedItem(item.item, **changes)
            if not changes:
                planned.items.append(item)  # Mention it, so that it is not removed.
                continue
        planned.items.append(item)
        if len(planned.outcomes) < IMPORT_SHOWN_ITEMS_MAX:
            planned.outcomes.append(_outcome(old, item, decimals))
    if parsed.errors.count:
        planned.items.clear()
    planned.is_first &= all(item.item not in before for item in planned.items)
    return planned


def _without_shipping_and_tax(item: StagedItem) -> StagedItem:
    return msgspec.structs.replace(item, **dict.fromkeys(ITEM_SHIPPING_AND_TAX_FIELDS))


def _without_defaults(item: StagedItem) -> StagedItem:
    """Drop a new item's shipping and tax fields where they have their default value.

    Such a file then needs nothing of format version 7.
    """
    blank = DescribedItem(item.item, "", 0, 0)
    defaults = {*ITEM_SHIPPING_AND_TAX_FIELDS} - {*_changed_fields(blank, item)}
    return msgspec.structs.replace(item, **dict.fromkeys(defaults))


def _are_demo(existing: Mapping[str, DescribedItem]) -> bool:
    """Return whether these are exactly the demo items, ignoring their stock."""
    found = {(item.id, item.name, item.price) for item in existing.values()}
    return found == {(item.id, item.name, item.price) for item in INITIAL_ITEMS}


def _changed_fields(old: DescribedItem, new: StagedItem) -> Iterator[str]:
    """Yield the names of the fields that differ, treating empty as missing."""
    for name in _FIELDS:
        wanted, current = getattr(new, name), getattr(old, name)
        if name == "tax_class" and wanted == STANDARD_CLASS:
            wanted = ""
        if wanted is None or (wanted or None) == (current or None):
            continue
        if (
            name != "tax"
            or not current
            or not wanted
            or parse_tax_rate(current) != parse_tax_rate(wanted)
        ):
            yield name


def _outcome(old: DescribedItem | None, new: StagedItem, decimals: int) -> Outcome:
    def final_value(name: str) -> object:
        given = getattr(new, name)
        return given if given is not None or old is None else getattr(old, name)

    price = final_value("price")
    assert isinstance(price, int), "a new item always has a price"
    return Outcome(
        new.item,
        str(final_value("name")),
        format_amount(price, decimals),
        int(str(final_value("stock"))),
        "changed" if old is not None else "added",
        hidden=bool(final_value("hidden")),
    )


def _external_pictures_notice(hosts: list[str]) -> Notice:
    return Notice(
        f"Pictures will be loaded from {', '.join(hosts)}, and will disappear "
        "if they are removed there. Upload them to keep them."
    )


def _no_stock_notice(items: list[str]) -> Notice:
    return Notice(
        "The file gives no stock for these new items, so they start with 0: "
        f"{abbreviate(items)}",
        {"stock": "N"},
    )
