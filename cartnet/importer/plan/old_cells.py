"""Keeps an export from undoing sales and the owner's prices.

The shop remembers each item's price and stock in the last export of another platform.
A price or stock that has not changed since that file changes nothing in the shop. If
the earlier stock is unknown, the file can lower the stock of an item that has been
sold, but cannot raise it. That also holds for cartnet's own export without a digest.
The option ``all_cells`` turns both rules off. They do not apply to price lists and
product feeds.
"""

from collections.abc import Iterator, Sequence
from hashlib import blake2s
from typing import Final
lazy from sqlite3 import Connection

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import STOCK_MAX
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.changes import changed_fields
from cartnet.importer.plan.findings import Findings, list_fields
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.importer.products.scratch import DiskList
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.last_imports import LastImport, LastImports
from cartnet.shop.catalogue.results import DescribedItem

_KEPT: Final = Note(
    "The file's price or stock is the same as in the last import, so what has changed"
    " in the shop since then is kept for {items}",
    option=("all_cells", "true"),
)
_NOT_RAISED: Final = Note(
    "The file may still count units that you have sold here, so it does not raise the"
    " stock of {items}",
    is_warning=True,
    option=("all_cells", "true"),
)

_REDUCTION_FIELDS: Final = ("compare_at_price", "scheduled_sale")
_STOCK_FIELDS: Final = ("stock", "track_stock")


class OldCells:
    """Drops the prices and stock that a file repeats, and collects its new ones."""

    def __init__(self, parsed: ParsedFile, scratch: Connection) -> None:
        self.findings = Findings(parsed)
        self._parsed = parsed
        self._last: dict[str, LastImport] = {}
        self._sold: set[str] = set()
        self._records = DiskList[LastImport](scratch, "last_imports")

    def use(self, responses: Sequence[LastImports]) -> None:
        """Store the last imported values of the items that are compared next."""
        self._last = {each.item: each for part in responses for each in part.items}
        self._sold = {each for part in responses for each in part.sold}

    def drop(self, row: int, old: DescribedItem | None, item: StagedItem) -> StagedItem:
        """Return a row's item without the values that the shop must not take over."""
        if not self._parsed.header_at(row).is_snapshot:
            return item
        last = self._last.get(item.item) if old else None
        last = last or LastImport(item.item)
        given = _values_of(item)
        if item.price is not None and (terms := self._parsed.dated_terms.get(str(row))):
            given = replace(given, reduction=_checksum(terms.encode()))
            if given.reduction == last.reduction and not self._parsed.options.all_cells:
                # The same cells give another price once their sale has started.
                given = replace(given, price=last.price)
        record = LastImport(
            item.item,
            last.price if given.price is None else given.price,
            given.reduction or last.reduction,
            last.stock if given.stock is None else given.stock,
        )
        if record != last:
            self._records.append(record)
        if old is None or self._parsed.options.all_cells:
            return item
        repeated: list[str] = []
        if given.price in (None, last.price):
            repeated.append("price")
            repeated += _REDUCTION_FIELDS if given.reduction == last.reduction else ()
        if given.stock is not None and given.stock == last.stock:
            repeated += _STOCK_FIELDS
        if kept := [name for name in changed_fields(old, item) if name in repeated]:
            self.findings.add(_KEPT, row, list_fields(kept))
        if last.stock is None:
            item = self.keep_sold_units(row, old, item)
        return replace(item, **dict.fromkeys(repeated))

    def keep_sold_units(
        self, row: int, old: DescribedItem, item: StagedItem
    ) -> StagedItem:
        """Drop a row's stock if it would raise that of an item that has been sold."""
        stock = _stock_of(item) or 0
        if stock <= old.stock or item.item not in self._sold:
            return item
        units = "unlimited" if stock == STOCK_MAX else stock
        self.findings.add(_NOT_RAISED, row, f"{old.stock}, not {units}")
        return replace(item, **dict.fromkeys(_STOCK_FIELDS))

    def records(self) -> Iterator[bytes]:
        """Yield the JSON of the values to record after the import."""
        return map(msgspec.json.encode, self._records)


def _values_of(item: StagedItem) -> LastImport:
    values = [getattr(item, name) for name in _REDUCTION_FIELDS]
    reduction = None
    if any(each is not None for each in values):
        reduction = _checksum(msgspec.json.encode([each or None for each in values]))
    return LastImport(item.item, item.price, reduction, _stock_of(item))


def _stock_of(item: StagedItem) -> int | None:
    return STOCK_MAX if item.track_stock is False else item.stock


def _checksum(data: bytes) -> str:
    return blake2s(data, digest_size=8).hexdigest()
