"""Adds options to a file's items, and makes variants or a text field of choices.

Products that are already in the shop may keep their options. See ``option_survey.py``.
"""

from collections.abc import Iterable, Iterator
from heapq import merge
from typing import Final
lazy from sqlite3 import Connection

from msgspec.structs import replace

from cartnet.importer.fields.notices import Remark, Sample
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.plan.findings import Findings
from cartnet.importer.plan.option_survey import OptionSurvey, State
from cartnet.importer.products.choices import (
    Combination,
    make_text_field,
    relabel,
    split_item,
)
from cartnet.importer.products.item_table import Entry, InvalidItem
from cartnet.importer.products.option_readings import OptionReading
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.importer.products.scratch import create_empty, pack, unpack
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import ID_SEPARATOR
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.split_ids import stem_of_variant

_UPDATE: Final = ("update_options", "true")

_SPLIT: Final = Note(
    "Choices in one cell became variants, which all have their row's price, for {items}"
)
_LISTED: Final = Note(
    "Where a variation stands for any value of an attribute, customers choose one from"
    " a list. All values share the row's price and stock, for {items}"
)
_REPEATED_CHOICES: Final = Note(
    "Other variations already stand for the same choices, so the import leaves out"
    " {items}, with the price and stock. If they are different goods, give each its own"
    " value in the old shop, and export again",
    is_warning=True,
)
_REPEATED_LIST: Final = Note(
    "Other variations already stand for the same choices as {items}. All of them stay"
    " on sale, each with its own price and stock. If they are the same goods, hide one",
    is_warning=True,
)
_READABLE: Final = Note(
    "The file has internal names instead of the values of some options. They were made"
    " readable, so check the options of {items}"
)
_NOT_SPLIT: Final = Note(
    "The file lists choices that customers cannot make, because products that are"
    " already in the shop get no variants unless you update their options. That applies"
    " to {items}",
    is_warning=True,
    option=_UPDATE,
)
_INDIVISIBLE: Final = Note(
    "The file lists choices for {items}, but the shop counts the stock or has variants"
    " of its own. Check that customers can choose, and add any missing variants",
    is_warning=True,
)
_BESIDE_INVALID_ROW: Final = Note(
    "The choices of {items} were left out, because another variant of the product has"
    " an error, and might otherwise get the wrong price",
    is_warning=True,
)
_NOT_UPDATED: Final = Note(
    "The file has sizes or colours that would improve the filters, but products that"
    " are already in the shop keep their options unless you update them. That applies"
    " to {items}",
    option=_UPDATE,
)
RETIRED: Final = Note(
    "Other variants take the place of {items}, which will be hidden. Check your sales"
    " and discount codes that name them",
    is_warning=True,
)
_APPLIED_TO_VARIANTS: Final = Note(
    "An earlier import has split {items} into variants, which all get the row's values,"
    " except for its name"
)
_STOCK_LEFT_OUT: Final = Note(
    "The stock of {items} was left out, because the shop has variants in their place."
    " Enter the stock of each variant",
    is_warning=True,
)
_LEFT_BESIDE: Final = Note(
    "The shop already has a product with the name of each of these, but with other ids."
    " Both will stay on sale, each with its own price and stock. If they are the same"
    " product, hide or remove the old one",
    is_warning=True,
)

_VARIANT_FIELDS: Final = (
    *("name", "title", "group", "option", "options", "gtin", "variant_position"),
)
"""The fields that a row does not pass on to the variants that were made from it."""


class OptionItems:
    """The items to compare with the shop. Several of them may come from one row.

    :ivar left_out: the valid rows that give no item.
    """

    def __init__(
        self, parsed: ParsedFile, survey: OptionSurvey, scratch: Connection
    ) -> None:
        self.findings = Findings(parsed)
        self.left_out = Sample[Remark]()
        self._parsed = parsed
        self._survey = survey
        self._execute = scratch.execute
        self._duplicate_rows: set[int] = set()
        create_empty(scratch, "split_rows", "row INTEGER PRIMARY KEY")
        create_empty(scratch, "left_out_rows", "row INTEGER PRIMARY KEY")
        create_empty(scratch, "row_items", "id TEXT UNIQUE, row, item BLOB")

    def __iter__(self) -> Iterator[tuple[int, StagedItem]]:
        """Yield each item with its row's position, sorted by id."""
        table = self._parsed.table
        if not (self._parsed.has_option_readings or any(self._survey.split_ids())):
            yield from table.items()
            return
        for product in table.products_with_choices():
            self._split_product(product)
        for item_id in self._survey.split_ids():
            self._update_earlier_variants(table.entry(item_id))
        stored = self._execute("SELECT row, item FROM row_items ORDER BY id")
        variants = ((row, unpack(data)) for row, data in stored)
        yield from merge(self._whole_rows(), variants, key=lambda each: each[1].item)

    def leave_out(self, row: int, reason: str) -> None:
        """List a row as left out. It is listed once, even if it has several items."""
        insert = "INSERT OR IGNORE INTO left_out_rows VALUES (?)"
        if self._execute(insert, (row,)).rowcount:
            self.left_out.add(row, self._parsed.remark(row, None, reason))

    def place_in_row(self, item_id: str) -> int:
        """Return a number that sorts the variants of one row as their choices are."""
        query = "SELECT rowid FROM row_items WHERE id = ?"
        found = ID_SEPARATOR in item_id and self._execute(query, (item_id,)).fetchone()
        return found[0] if found else 0

    def warn_of_duplicate(self, unlisted: DescribedItem) -> None:
        """Warn if variant rows make a second product beside an item of the shop.

        Wix writes such rows only once a product's variants differ in price or stock.
        They have other ids than the product's own row, which was imported before.
        """
        table, stem = self._parsed.table, stem_of_variant(unlisted.id)
        if unlisted.hidden or self._parsed.header.platform.structure != "position":
            return
        if stem and table.find_id(stem):
            return  # The file still has the row from which this variant was made.
        name = unlisted.title if stem else unlisted.name
        row = table.first_row_of_group(name) if name else None
        if row is not None and row not in self._duplicate_rows:
            self._duplicate_rows.add(row)
            self.findings.add(_LEFT_BESIDE, row, name or "")

    def _whole_rows(self) -> Iterator[tuple[int, StagedItem]]:
        """Yield the items of the rows that are not split."""
        query = "SELECT 1 FROM split_rows WHERE row = ?"
        for entry in self._parsed.table.entries():
            if not self._execute(query, (entry.row,)).fetchone():
                yield entry.row, self._with_options(entry)

    def _with_options(self, entry: Entry) -> StagedItem:
        """Return a row's item with its further options, if its product may get them."""
        row, item, _, reading = entry
        if reading is None:
            return item
        state = self._survey.state_of(entry)
        if self._survey.keeps_options(state):
            note = _INDIVISIBLE if state is State.INDIVISIBLE else _NOT_SPLIT
            if reading.can_split or not reading.choices:
                self.findings.add(note if reading.choices else _NOT_UPDATED, row)
            return item
        completed = reading.apply(item)
        label = completed.option or ""
        is_reworded = label.lower() != (item.option or "").lower()
        if is_reworded and state is not State.CURRENT:
            self.findings.add(_READABLE, row, label)
        return completed

    def _split_product(self, product: str) -> None:
        """Give each of a product's rows that has choices its variants or its field."""
        entries = self._parsed.table.entries_of(product)
        has_invalid_row = any(isinstance(each.item, InvalidItem) for each in entries)
        # In WooCommerce, "Red in any size" may stand beside "Red in XL", which wins.
        taken = self._survey.other_combinations(product)
        taken |= {frozenset((each.item.options or {}).items()) for each in entries}
        for entry in sorted(entries, key=_count_open_options):
            row, item, _, reading = entry
            state = self._survey.state_of(entry)
            if not (reading and reading.choices):
                continue
            existing = self._survey.variants_of(item.item)
            was_split = existing or (reading.can_split and state is State.SPLIT)
            is_listed = reading.prefers_field and not was_split
            is_split = reading.can_split and not self._survey.keeps_options(state)
            if not (is_listed or is_split):
                continue
            if has_invalid_row:
                self.findings.add(_BESIDE_INVALID_ROW, row)
                if reading.can_split:  # Otherwise the row's stock is still imported.
                    self._replace_row(row, map(InvalidItem, (item.item, *existing)))
                continue
            item = replace(item, **reading.descriptions)
            if is_listed:
                self._list_choices(row, item, reading, state, taken, len(entries))
                continue
            made = [*split_item(item, reading.choices, reading.fixed, taken, existing)]
            dropped = sorted(existing.keys() - {each.item for each in made})
            if not made:
                self._leave_out_repeated(row)
            elif state is not State.SPLIT:
                self.findings.add(_SPLIT, row, f"{len(made)} variants")
            if state in (State.OLD, State.SPLIT):
                dropped.append(item.item)
            retired = (RetiredItem(each, hidden=True, handle="") for each in dropped)
            self._replace_row(row, (*made, *retired))

    def _list_choices(
        self,
        row: int,
        item: StagedItem,
        reading: OptionReading,
        state: State,
        taken: set[Combination],
        row_count: int,
    ) -> None:
        """Give a row's item a text field. Options with only one value stay options.

        :param row_count: the number of the product's rows.
        """
        # A row that cannot be split stays, even if it repeats this one's choices.
        has_siblings = any(taken) or (row_count > 1 and not reading.can_split)
        field = make_text_field(reading.choices, reading.fixed, taken)
        if not field.choices and reading.can_split:
            if not self._survey.keeps_options(state):
                self._leave_out_repeated(row)
                self._replace_row(row, ())
            return
        if not field.choices:
            # Leaving the row out would lose its stock.
            self.findings.add(_REPEATED_LIST, row)
            field = make_text_field(reading.choices, reading.fixed, set())
        elif not item.options:
            # The row's label is only the variation's number in WooCommerce.
            item = relabel(item, ", ".join(field.choices) if has_siblings else "")
        fixed = {
            name: values[0]
            for name, values in reading.choices.items()
            if len(values) == 1 and name not in (item.options or ())
        }
        if fixed := fixed | reading.fixed:
            item = OptionReading(fixed).apply(item)
        self.findings.add(_LISTED, row, field.label)
        self._replace_row(row, [replace(item, text_field=field)])

    def _leave_out_repeated(self, row: int) -> None:
        self.findings.add(_REPEATED_CHOICES, row)
        self.leave_out(row, "other variations stand for the same choices")

    def _update_earlier_variants(self, entry: Entry) -> None:
        """Apply a row without choices to the variants that it was once split into.

        For example, an import has split the row CAP into the sizes S and M. If a price
        list now has a row CAP, both sizes get its price, and no item CAP is added.
        """
        row, item, _, reading = entry
        if reading and reading.can_split:
            return  # _split_product handles such rows.
        variant_ids = self._survey.variants_of(item.item)
        if isinstance(item, InvalidItem):
            # The placeholders keep an import with ``replace`` from removing them.
            self._replace_row(row, map(InvalidItem, variant_ids))
            return
        self.findings.add(_APPLIED_TO_VARIANTS, row)
        # A field that is None leaves the variant's own value as it is.
        shared = replace(item, **dict.fromkeys(_VARIANT_FIELDS))
        if self._parsed.header.is_platform_export:
            # The row's description would list the choices again.
            shared = replace(shared, description=None, description_markdown=None)
        if shared.stock:
            # Giving each variant the row's stock would multiply it.
            self.findings.add(_STOCK_LEFT_OUT, row)
            shared = replace(shared, stock=None, track_stock=None)
        self._replace_row(row, (replace(shared, item=each) for each in variant_ids))

    def _replace_row(self, row: int, items: Iterable[StagedItem]) -> None:
        """Store the items that take the place of a row's own item."""
        self._execute("INSERT INTO split_rows VALUES (?)", (row,))
        for item in items:
            # A variant's own row takes precedence.
            if self._parsed.table.row_of(item.item) in (None, row):
                values = item.item, row, pack(item)
                self._execute(
                    "INSERT OR IGNORE INTO row_items VALUES (?, ?, ?)", values
                )


class RetiredItem(StagedItem, frozen=True):
    """Hides an item, if the shop has it, because other variants take its place."""


def _count_open_options(entry: Entry) -> int:
    choices = entry.reading.choices if entry.reading else {}
    return sum(len(values) > 1 for values in choices.values())
