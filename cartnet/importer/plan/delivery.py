"""Plans the units that a file adds to the stock. See ``shop/catalogue/deliveries``."""

from __future__ import annotations

from datetime import datetime
from hashlib import sha256
from typing import TYPE_CHECKING, Any, Final, NamedTuple
from zoneinfo import ZoneInfo

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import IMPORT_PART_BYTES_MAX, IMPORT_SHOWN_ITEMS_MAX, STOCK_MAX
from cartnet.importer.fields.notices import Notice, Remark, abbreviate
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.findings import Findings
from cartnet.shop.catalogue.deliveries import DELIVERY_ITEMS_MAX

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from cartnet.importer.plan.report import Outcome
    from cartnet.importer.products.parsed_file import ParsedFile
    from cartnet.shop.catalogue.commands import StagedItem
    from cartnet.shop.catalogue.deliveries import DeliveredLine
    from cartnet.shop.catalogue.results import DescribedItem

_STOCK_IGNORED: Final = Note(
    "The file adds stock, so its column of stock applies only to new products. The"
    " shop's own count is kept for {items}",
    is_warning=True,
)
_UPGRADING: Final = Note(
    "Deliveries are left out until the shop's upgrade has finished. Import the file"
    " again then, to add the stock of {items}",
    is_warning=True,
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


class _Line(NamedTuple):
    """A row that adds stock.

    :ivar outcome: the item as the import leaves it, with the units added.
    :ivar is_only_change: whether the row changes nothing else.
    """

    row: int
    quantity: int
    outcome: Outcome
    is_only_change: bool


class Additions(NamedTuple):
    """The arguments of ``add_delivery``, and their effect on the report's counts.

    :ivar changed: the number of items in which nothing but the stock changes.
    """

    batch: str
    quantities: dict[str, int]
    add_again: int
    changed: int


class Delivery:
    """Collects a file's additions, and compares them with the shop's recent ones.

    :param is_upgraded: whether the shop can add a delivery.
    """

    def __init__(self, parsed: ParsedFile, *, is_upgraded: bool) -> None:
        self.findings = Findings(parsed)
        self._parsed = parsed
        self._is_upgraded = is_upgraded
        self._lines: dict[str, _Line] = {}
        self._encoded_bytes = 0
        self._first_excess_row: int | None = None
        self._unconfirmed: list[DeliveredLine] = []
        self._batch = ""

    def keep_stock(
        self, row: int, old: DescribedItem | None, item: StagedItem
    ) -> StagedItem:
        """Drop the stock beside a column of additions, as it would undo later sales."""
        is_counted = old is not None and old.track_stock and item.stock is not None
        if not (
            old
            and is_counted
            and self._parsed.has_column_of_additions
            and self._is_upgraded
        ):
            return item
        edits = self._parsed.edits.get(str(row))
        if item.stock != old.stock and (edits is None or "stock" in edits):
            self.findings.add(_STOCK_IGNORED, row, f"{old.stock}, not {item.stock}")
        return replace(item, stock=None)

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
        """Take a row that adds stock, with its other changes and their outcome."""
        quantity = self.quantity_of(row) or 0
        if not self._is_upgraded:
            self.findings.add(_UPGRADING, row)
        elif self._parsed.table.id_of(row) != outcome.id:
            self.findings.add(_SPLIT, row)
        elif outcome.stock == STOCK_MAX:
            self.findings.add(_UNTRACKED, row)
        elif old and old.preorder_date:
            self.findings.add(_PREORDER, row)
        elif self._is_full:
            self._first_excess_row = self._first_excess_row or row
        else:
            if outcome.stock + quantity < 0:
                self.findings.add(_TOO_FEW, row)
            stock = min(max(outcome.stock + quantity, 0), STOCK_MAX)
            outcome = replace(outcome, stock=stock, stock_before=old and old.stock)
            self._lines[outcome.id] = _Line(row, quantity, outcome, not changes)
            self._encoded_bytes += len(msgspec.json.encode({outcome.id: quantity}))

    @property
    def _is_full(self) -> bool:
        """Whether one request to the shop has no room for a further item."""
        is_too_long = self._encoded_bytes > IMPORT_PART_BYTES_MAX
        return is_too_long or len(self._lines) == DELIVERY_ITEMS_MAX

    @property
    def quantities(self) -> dict[str, int]:
        return {item: line.quantity for item, line in self._lines.items()}

    def use(self, key: str, delivered: Sequence[DeliveredLine]) -> None:
        """Take the lines that the shop has added within the last day.

        :param key: a text that only a retry of this import has too.
        """
        identity = msgspec.json.encode([key, self.quantities])
        self._batch = sha256(identity).hexdigest()
        options = self._parsed.options
        for each in (each for each in delivered if each.batch != self._batch):
            if options.omit_added:
                self.findings.add(_OMITTED, self._lines.pop(each.item).row)
            elif each.times > options.add_again:
                self._unconfirmed.append(each)

    def additions(self) -> Additions:
        changed = sum(line.is_only_change for line in self._lines.values())
        add_again = self._parsed.options.add_again
        return Additions(self._batch, self.quantities, add_again, changed)

    def outcomes(self, others: Sequence[Outcome]) -> list[Outcome]:
        """Return the first outcomes for the report, with those of the delivery."""
        lines = sorted(self._lines.values(), key=lambda line: line.row)
        rest = [each for each in others if each.id not in self._lines]
        return [*(line.outcome for line in lines), *rest][:IMPORT_SHOWN_ITEMS_MAX]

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
        if not self._unconfirmed:
            return None
        rows = sorted(self._lines[each.item].row for each in self._unconfirmed)
        latest = max(each.added_at for each in self._unconfirmed)
        time = datetime.fromtimestamp(latest, ZoneInfo(parsed.options.timezone))
        times = max(each.times for each in self._unconfirmed)
        names = abbreviate(map(parsed.label, rows), len(rows))
        repeated = (
            f"The same quantity was already added to {len(rows)} of the"
            f" {len(self._lines)} items in this file: {names}. That was last done on"
            f" {time:%Y-%m-%d at %H:%M}."
        )
        reason = (
            "the same quantity was added within the last day: choose whether this is a"
            f" new delivery (add_again={times}) or the same one (omit_added=true)"
        )
        rest = "If it is the same delivery, you can add only the rest of the file."
        return parsed.remark(rows[0], "add_stock", reason), [
            Notice(repeated, {"add_again": str(times)}),
            Notice(rest, {"omit_added": "true"}),
        ]
