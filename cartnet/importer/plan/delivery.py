"""Plans the units that a file adds to the stock. See ``shop/catalogue/deliveries``.

For the manual:

A delivery note has the supplier's names and prices, so they apply only to new products.
Its unknown items are left out, unless ``create_products`` makes them hidden products.

- A file with the column ``add_stock`` is a delivery note, and its ``stock`` too applies
  only to new products. In an export, that column counts only if a cell is filled.
- A list or a feed whose signed stock, such as ``+12``, you choose to add is a delivery
  note too. Its numbers without a sign still replace the stock.
- The names and prices of cartnet's own export always apply. Those of another platform's
  export apply unless it fills ``add_stock``.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from hashlib import sha256
from typing import Any, Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import IMPORT_PART_BYTES_MAX, IMPORT_SHOWN_ITEMS_MAX, STOCK_MAX
from cartnet.importer.fields.notices import Notice, Remark, abbreviate
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.changes import changed_fields
from cartnet.importer.plan.findings import Findings
from cartnet.importer.plan.report import Outcome
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.deliveries import (
    DELIVERY_ITEMS_MAX,
    DeliveredLine,
    DeliveredLines,
    units_to_add,
)
from cartnet.shop.catalogue.results import DescribedItem

_STOCK_IGNORED: Final = Note(
    "The file is a delivery, so its column of stock applies only to new products. The"
    " shop's own count is kept for {items}",
    is_warning=True,
)
_DETAILS_IGNORED: Final = Note(
    "The file is a delivery, so its names, prices and other details apply only to new"
    " products. To change existing ones, import it again without its column of"
    " quantities. The shop's details are kept for {items}",
    is_warning=True,
)
_UNKNOWN: Final = Note(
    "The shop does not have {items} of this delivery, so nothing is added for those"
    " rows. Correct their SKUs, or create them as hidden products",
    is_warning=True,
    option=("create_products", "true"),
)
_SPLIT: Final = Note(
    "Nothing is added to {items}, because one row stands for several variants. Give"
    " each variant a row with its own SKU",
    is_warning=True,
)
_UNTRACKED: Final = Note(
    "Nothing is added to {items} whose stock is not tracked", is_warning=True
)
_PREORDER: Final = Note(
    "Nothing is added to {items} on pre-order, because some units may belong to waiting"
    ' orders. Click "Goods have arrived" on the product\'s page',
    is_warning=True,
)
_TOO_FEW: Final = Note(
    "The file takes away more units than are in stock, which leaves 0 of {items}",
    is_warning=True,
)
_OMITTED: Final = Note(
    "Nothing more is added to {items}, because you have chosen that this is the same"
    " delivery",
    is_warning=True,
)
_CORRECTED: Final = Note("Only the difference is added to {items}")
_NOT_TAKEN_BACK: Final = Note(
    "Nothing is taken back from {items} with a 0, because the units came with another"
    " delivery",
    is_warning=True,
)

_FORGOTTEN: Final = (
    "the delivery to correct is not among the last day's deliveries of these items:"
    " check its id, or change the stock on the products' pages, because an older one"
    " cannot be corrected"
)
_IN_OTHER_DELIVERY: Final = (
    "this item has had a delivery within the last day, but not the one that this file"
    " corrects: move the row to a file of its own, and import both files"
)
_REMOVED: Final = (
    "this item was removed after its delivery, together with its stock: move the row to"
    " a file of its own, and import that as a new delivery"
)


class _Line(NamedTuple):
    """A row that adds stock.

    :ivar outcome: the item as the import leaves it, before the units are added.
    :ivar is_only_change: whether the row changes nothing else.
    :ivar earlier: the line that the row corrects.
    """

    row: int
    quantity: int
    outcome: Outcome
    is_only_change: bool
    earlier: DeliveredLine | None = None

    @property
    def units(self) -> int:
        return units_to_add(self.quantity, self.earlier)

    @property
    def stock_after(self) -> int:
        return min(max(self.outcome.stock + self.units, 0), STOCK_MAX)


class Additions(NamedTuple):
    """The arguments of ``add_delivery``, and their effect on the report's counts.

    :ivar changed: the number of items in which nothing but the stock changes.
    """

    batch: str
    quantities: dict[str, int]
    add_again: int = 0
    correct: bool = False
    changed: int = 0


class Delivery:
    """Collects a file's additions, and compares them with the shop's recent ones."""

    def __init__(self, parsed: ParsedFile) -> None:
        self.findings = Findings(parsed)
        self._parsed = parsed
        self._lines: dict[str, _Line] = {}
        self._zeros: list[_Line] = []
        self._encoded_bytes = 0
        self._first_excess_row: int | None = None
        self._unconfirmed = DeliveredLines()
        self._batch = ""
        self._is_correction = False
        self._is_retry = False
        self._refusal: Remark | None = None

    def keep_stock(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> StagedItem:
        """Drop the stock beside a column of additions, as it would undo later sales."""
        has_column = self._parsed.has_column_of_additions
        if not (has_column and old and old.track_stock) or item.stock is None:
            return item
        edits = self._parsed.edits.get(str(row))
        if item.stock != old.stock and (edits is None or "stock" in edits):
            self.findings.add(_STOCK_IGNORED, row, f"{old.stock}, not {item.stock}")
        return replace(item, stock=None)

    def is_note(self, row: int) -> bool:
        """Return whether a row belongs to a supplier's delivery note.

        Another platform's export has the owner's names and prices, so a stock such as
        +12 does not make it a delivery note.
        """
        parsed, header = self._parsed, self._parsed.header_at(row)
        is_signed = parsed.has_additions and not header.is_snapshot
        adds_stock = parsed.has_column_of_additions or is_signed
        return adds_stock and not header.is_own_export

    def admits_new_item(self, row: int) -> bool:
        """Return whether a row may create its item. Warn if it may not."""
        if self.is_note(row) and not self._parsed.options.create_products:
            self.findings.add(_UNKNOWN, row)
            return False
        return True

    def admits_changes(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> bool:
        """Return whether a row may change more than the stock, or else warn."""
        if not (old and self.is_note(row)):
            return True
        if changed_fields(old, item).keys() - {"stock"}:
            self.findings.add(_DETAILS_IGNORED, row)
        return False

    def quantity_of(self, row: int) -> int | None:
        """Return the number of units that a row adds, if it has one."""
        return self._parsed.additions.get(str(row))

    def add(
        self,
        row: int,
        old: DescribedItem | None,
        changes: Mapping[str, Any],
        outcome: Outcome,
    ) -> None:
        """Record a row that adds stock, with its other changes and their outcome."""
        outcome = replace(outcome, stock_before=old and old.stock)
        line = _Line(row, self.quantity_of(row) or 0, outcome, not changes)
        if obstacle := self._obstacle(line, old):
            if line.quantity:
                self.findings.add(obstacle, row)
        elif not line.quantity:
            if len(self._zeros) < DELIVERY_ITEMS_MAX:
                self._zeros.append(line)
        elif self._is_full:
            self._first_excess_row = self._first_excess_row or row
        else:
            self._keep(line)

    def _obstacle(self, line: _Line, old: DescribedItem | None) -> Note | None:
        if self._parsed.table.id_of(line.row) != line.outcome.id:
            return _SPLIT
        if line.outcome.stock == STOCK_MAX:
            return _UNTRACKED
        return _PREORDER if old and old.preorder_date else None

    def _keep(self, line: _Line) -> None:
        self._lines[line.outcome.id] = line
        encoded = msgspec.json.encode({line.outcome.id: line.quantity})
        self._encoded_bytes += len(encoded)

    @property
    def _is_full(self) -> bool:
        """Return whether a further item would not fit into one request."""
        is_too_long = self._encoded_bytes > IMPORT_PART_BYTES_MAX
        return is_too_long or len(self._lines) == DELIVERY_ITEMS_MAX

    def finish(self) -> list[str]:
        """Return the items whose recent deliveries :meth:`use` needs.

        A 0 matters only as a correction, so such rows get the room that is left.
        """
        while self._zeros and not self._is_full:
            self._keep(self._zeros.pop())
        return list(self._lines)

    @property
    def _quantities(self) -> dict[str, int]:
        return {item: line.quantity for item, line in self._lines.items()}

    def use(self, key: str, delivered: DeliveredLines) -> None:
        """Compare the file's additions with the shop's deliveries of the last day.

        :param key: a text that only a retry of this import has too.
        """
        identity = msgspec.json.encode([key, self._quantities])
        self._batch = sha256(identity).hexdigest()
        options = self._parsed.options
        self._is_retry = any(each.batch == self._batch for each in delivered.lines)
        if options.same_delivery:
            self._correct(options.same_delivery, delivered.lines)
        elif delivered.times > options.add_again and not self._is_retry:
            self._unconfirmed = delivered
            return
        for item, line in list(self._lines.items()):
            if not (line.quantity or line.earlier):
                del self._lines[item]
            elif line.outcome.stock + line.units < 0:
                self.findings.add(_TOO_FEW, line.row)

    def _correct(self, delivery_id: str, delivered: Sequence[DeliveredLine]) -> None:
        """Make the file a correction of the delivery that the user was asked about."""
        original = [each for each in delivered if _short_id(each.batch) == delivery_id]
        if not original:
            self._refuse(min(line.row for line in self._lines.values()), _FORGOTTEN)
            return
        for each in delivered:
            line = self._lines[each.item]
            if line.quantity and line.outcome.stock_before is None:
                self._refuse(line.row, _REMOVED)
        self._batch, self._is_correction = original[0].batch, True
        for each in original:
            line = self._lines[each.item]._replace(earlier=each)
            self._lines[each.item] = line
            if line.units:
                change = f"{line.quantity} instead of {each.quantity}"
                self.findings.add(_CORRECTED, line.row, change)
            else:
                self.findings.add(_OMITTED, line.row)
        # A part of the delivery may have been imported from a file of its own.
        for each in delivered:
            other = self._lines.get(each.item)
            if other and not other.earlier and other.quantity == each.quantity:
                self.findings.add(_OMITTED, self._lines.pop(each.item).row)
        # Only the user knows whether any other row corrects its item's delivery.
        for item in dict.fromkeys(each.item for each in delivered):
            other = self._lines.get(item)
            if other is None or other.earlier:
                continue
            if other.quantity:
                self._refuse(other.row, _IN_OTHER_DELIVERY)
            else:
                self.findings.add(_NOT_TAKEN_BACK, other.row)

    def _refuse(self, row: int, reason: str) -> None:
        self._refusal = self._refusal or self._parsed.remark(row, "add_stock", reason)

    def _most_similar(self, delivered: Sequence[DeliveredLine]) -> list[DeliveredLine]:
        """Return the lines of the earlier delivery that is most like the file.

        The one with the most equal quantities wins. Ties go to the one that shares the
        most items with the file, and then to the latest. An item for which the file has
        a 0 counts least, because a template lists every item.
        """
        batches: dict[str, list[DeliveredLine]] = defaultdict(list)
        for each in delivered:
            batches[each.batch].append(each)

        def similarity(lines: list[DeliveredLine]) -> tuple[int, ...]:
            equal = sum(self._lines[e.item].quantity == e.quantity for e in lines)
            filled = sum(self._lines[e.item].quantity != 0 for e in lines)
            return equal, filled, len(lines), -min(each.age for each in lines)

        return max(batches.values(), key=similarity)

    @property
    def _changing_lines(self) -> dict[str, _Line]:
        return {item: line for item, line in self._lines.items() if line.units}

    @property
    def units_added(self) -> int:
        """The change of the stock of all items together."""
        lines = self._lines.values()
        return sum(line.stock_after - line.outcome.stock for line in lines)

    def additions(self) -> Additions:
        return Additions(
            self._batch,
            {} if self._is_retry else self._quantities,
            self._parsed.options.add_again,
            self._is_correction,
            sum(line.is_only_change for line in self._changing_lines.values()),
        )

    def outcomes(self, others: Sequence[Outcome]) -> list[Outcome]:
        """Return the first outcomes for the report, with those of the delivery."""
        changing = self._changing_lines
        lines = sorted(changing.values(), key=lambda line: line.row)
        own = [replace(line.outcome, stock=line.stock_after) for line in lines]
        rest = [each for each in others if each.id not in changing]
        return [*own, *rest][:IMPORT_SHOWN_ITEMS_MAX]

    def question(self) -> tuple[Remark, list[Notice]] | None:
        """Return an error and its answers, if the delivery cannot simply be added."""
        parsed = self._parsed
        if self._first_excess_row is not None:
            reason = (
                f"one import adds stock to at most {DELIVERY_ITEMS_MAX} items, or fewer"
                " if their SKUs are very long: split the file into parts of at most"
                f" {len(self._lines)} items"
            )
            return parsed.remark(self._first_excess_row, "add_stock", reason), []
        if self._refusal:
            return self._refusal, []
        if not self._unconfirmed.lines:
            return None
        original = self._most_similar(self._unconfirmed.lines)
        rows = sorted((self._lines[each.item].row, each.quantity) for each in original)
        labels = (f"{quantity} of {parsed.label(row)}" for row, quantity in rows)
        count = len(self._lines)
        items = f"{len(rows)} of the {count} items" if count > 1 else "the item"
        repeated = (
            f"{_format_age(min(each.age for each in original))}, a delivery added to"
            f" {items} in this file: {abbreviate(labels, len(rows))}."
        )
        times, same = self._unconfirmed.times, _short_id(original[0].batch)
        reason = (
            "this item has had a delivery within the last day: choose whether this is a"
            f" new delivery (add_again={times}) or the same one (same_delivery={same})"
        )
        rest = "If it is the same delivery, you can add only the difference."
        return parsed.remark(rows[0][0], "add_stock", reason), [
            Notice(repeated, {"add_again": str(times)}),
            Notice(rest, {"same_delivery": same}),
        ]


def _short_id(batch: str) -> str:
    """Return a delivery's id in a form that is short enough to type."""
    return sha256(batch.encode()).hexdigest()[:12]


def _format_age(seconds: int) -> str:
    for unit, length in ("hours", 3600), ("minutes", 60):
        if seconds >= 2 * length:
            return f"{seconds // length} {unit} ago"
    return "A moment ago"
