"""Finds out how the shop has stored the products of a file.

A comparison first assumes that all products are new, and shows the survey each item
that it reads. If that assumption may have changed the result, it is repeated.
"""

from collections.abc import Iterator, Sequence
from enum import IntEnum
from typing import Any, Final
lazy from sqlite3 import Connection

from cartnet.importer.products.choices import Combination
from cartnet.importer.products.item_table import Entry, Match
from cartnet.importer.products.linked_options import is_handle, make_readable
from cartnet.importer.products.parsed_file import ParsedFile
from cartnet.importer.products.scratch import create_empty, pack, unpack
from cartnet.shop.catalogue.details import ID_SEPARATOR
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.catalogue.split_ids import id_stem, stem_of_variant

_LAST_CHARACTER: Final = "\U0010ffff"

_RECORD: Final = (
    "INSERT INTO product_states VALUES (?, ?)"
    " ON CONFLICT DO UPDATE SET state = max(state, excluded.state)"
)


class State(IntEnum):
    """The state of a file's product in the shop: the highest of its items' states.

    :cvar ABSENT: the shop has none of its items.
    :cvar UNCLEAR: an item does not show how it was imported, so it counts as old.
    :cvar CURRENT: an item has the options that a new one would get.
    :cvar OLD: an item would be renamed or split if it got those options.
    :cvar INDIVISIBLE: an item would be split, but has a stock or variants of its own.
    :cvar SPLIT: an earlier import has split one of its rows.
    """

    ABSENT = 0
    UNCLEAR = 1
    CURRENT = 2
    OLD = 3
    INDIVISIBLE = 4
    SPLIT = 5


class OptionSurvey:
    """Finds the :class:`State` in the shop of each of a file's products.

    It also collects the variants into which earlier imports have split the file's rows.
    """

    def __init__(self, parsed: ParsedFile, scratch: Connection) -> None:
        self._parsed = parsed
        self._table = parsed.table
        self._execute = execute = scratch.execute
        self._is_complete = parsed.header.is_own_export
        self._kept_states: tuple[State, ...] = (State.INDIVISIBLE,)
        if not parsed.options.update_options:
            self._kept_states += (State.UNCLEAR, State.OLD)
        create_empty(scratch, "product_states", "product TEXT PRIMARY KEY, state")
        create_empty(scratch, "variants", "id PRIMARY KEY, origin, product, options")
        create_empty(scratch, "sought_variants", "last_id PRIMARY KEY")
        execute("CREATE INDEX IF NOT EXISTS by_origin ON variants (origin)")
        execute("CREATE INDEX IF NOT EXISTS by_parent ON variants (product)")

    def add_items(self, items: Sequence[DescribedItem]) -> None:
        """Record the states of the file's products that these stored items are in."""
        if self._is_complete:
            return
        for item in items:
            origin = self._origin(item)
            if not (origin or self._parsed.has_option_readings):
                continue
            match = self._table.match(origin or item.id, item.group)
            if match and (origin or self._table.has_readings(match.product)):
                self._record(item, origin, match)

    def _origin(self, item: DescribedItem) -> str | None:
        """Return the id of the file's row from which a variant was made, if any."""
        stem = stem_of_variant(item.id)
        is_variant = stem and item.options and self._table.row_of(item.id) is None
        return self._table.find_id(stem) if is_variant else None

    def _record(self, item: DescribedItem, origin: str | None, match: Match) -> None:
        """Record a stored item's state for its row and its product, and its options."""
        has_choices = match.reading is not None and bool(match.reading.choices)
        if origin or (has_choices and match.label is None and item.options):
            values = item.id, origin, match.product, pack(item.options)
            self._execute("REPLACE INTO variants VALUES (?, ?, ?, ?)", values)
        state = State.SPLIT if origin else _state_of(item, match)
        if has_choices and match.label is not None:
            self._execute(_RECORD, (_row_key(origin or item.id), state))
        state = State.OLD if state is State.INDIVISIBLE else state
        self._execute(_RECORD, (match.product, state))

    def add_row(self, item_id: str, old: DescribedItem | None) -> None:
        """Note a row's id, if the shop may have variants in place of that item."""
        if not self._is_complete and (old is None or old.hidden):
            last = id_stem(item_id) + ID_SEPARATOR + _LAST_CHARACTER
            self._execute("REPLACE INTO sought_variants VALUES (?)", (last,))

    def next_cursor(self, unread: str, *, has_new_ids: bool) -> str | None:
        """Return the cursor of the next page that may matter, from ``unread`` on."""
        if self._is_complete:
            return None
        if has_new_ids and self._parsed.has_option_readings:
            return unread  # The other items of a product can have any id.
        query = "SELECT min(last_id) FROM sought_variants WHERE last_id > ?"
        last: str | None = self._execute(query, (unread,)).fetchone()[0]
        return last and max(unread, last.removesuffix(_LAST_CHARACTER))

    def finish(self) -> bool:
        """End the survey. Return whether the comparison must be repeated."""
        if self._is_complete:
            return False
        self._is_complete = True
        query = "SELECT 1 FROM product_states WHERE state != ?"
        return self._execute(query, (State.CURRENT,)).fetchone() is not None

    def state_of(self, entry: Entry) -> State:
        """Return the state of a row's own items if it has choices, or its product's."""
        if not self._is_complete:
            return State.ABSENT
        query = "SELECT state FROM product_states WHERE product = ?"
        has_choices = entry.reading and entry.reading.choices
        keys = [_row_key(entry.item.item)] if has_choices else []
        for key in (*keys, entry.product):
            if found := self._execute(query, (key,)).fetchone():
                return State(found[0])
        return State.ABSENT

    def keeps_options(self, state: State) -> bool:
        """Return whether a product in this state keeps its old options."""
        return state in self._kept_states

    def split_ids(self) -> Iterator[str]:
        """Yield the ids of the file's rows that an earlier import has split."""
        query = "SELECT DISTINCT origin FROM variants WHERE origin IS NOT NULL"
        return (origin for (origin,) in self._select(query))

    def variants_of(self, item_id: str) -> dict[str, dict[str, str]]:
        """Return the options of the variants that were made from a row, by their id."""
        query = "SELECT id, options FROM variants WHERE origin = ?"
        return {each: unpack(options) for each, options in self._select(query, item_id)}

    def other_combinations(self, product: str) -> set[Combination]:
        """Return the options of a product's items that no row of the file gives."""
        query = "SELECT options FROM variants WHERE product = ? AND +origin IS NULL"
        found = self._select(query, product)
        return {frozenset(unpack(options).items()) for (options,) in found}

    def _select(self, query: str, *values: str) -> Iterator[tuple[Any, ...]]:
        """Run a query, which finds nothing until the survey is complete."""
        return self._execute(query, values) if self._is_complete else iter(())


def _row_key(item_id: str) -> str:
    """Return the key of one row's state. A product's key begins with g or i."""
    return f"r{item_id}"


def _state_of(item: DescribedItem, match: Match) -> State:
    """Compare an item with its own row, or with another row of its product."""
    product, reading, label = match
    if reading is None:
        return State.UNCLEAR
    if reading.prefers_field and item.text_field and item.text_field.choices:
        return State.CURRENT
    if reading.choices and label is not None:
        has_new_siblings = item.group and product.startswith("i")
        is_counted = item.track_stock and item.stock
        return State.INDIVISIBLE if is_counted or has_new_siblings else State.OLD
    options = item.options or {}
    linked = [options[name] for name in reading.linked if name in options]
    if any(value != make_readable(value) for value in linked):
        return State.OLD
    # The owner may have added an option of the same name, but the label then shows it.
    has_same_label = label in (None, (item.option or "").casefold())
    has_fixed = has_same_label and not options.keys().isdisjoint(reading.fixed)
    is_current = has_fixed or not all(map(is_handle, linked))
    return State.CURRENT if is_current else State.UNCLEAR
