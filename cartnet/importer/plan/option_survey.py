"""Finds out how the shop has stored the products of a file.

A comparison first assumes that every product gets its ``OptionReading``, and shows the
survey each item that it reads. If the assumption was wrong, it is repeated.
"""

from __future__ import annotations

from enum import IntEnum
from typing import TYPE_CHECKING, Final

from cartnet.importer.products.choices import ID_SEPARATOR, id_stem
from cartnet.importer.products.linked_options import is_handle, make_readable
from cartnet.importer.products.scratch import create_empty

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from sqlite3 import Connection

    from cartnet.importer.products.item_table import Entry
    from cartnet.importer.products.option_readings import OptionReading
    from cartnet.importer.products.parsed_file import ParsedFile
    from cartnet.shop.catalogue.results import DescribedItem

_LAST_CHARACTER: Final = "\U0010ffff"

_RECORD: Final = (
    "INSERT INTO product_states VALUES (?, ?)"
    " ON CONFLICT DO UPDATE SET state = max(state, excluded.state)"
)
_FORMER_ROWS: Final = (
    "FROM split_variants v JOIN possibly_split p USING (item_id)"
    " WHERE coalesce(p.item_group, v.item_group) = v.item_group"
)


class State(IntEnum):
    """The state of a file's product in the shop: the highest of its items' states.

    :cvar ABSENT: the shop has none of its items.
    :cvar PLAIN: an item shows no sign of the reading.
    :cvar READ: an item has the reading's options.
    :cvar UNREAD: the reading would rename or split an item.
    :cvar COUNTED: the reading would split an item that has units in stock.
    :cvar SPLIT: an earlier import has split one of its rows.
    """

    ABSENT = 0
    PLAIN = 1
    READ = 2
    UNREAD = 3
    COUNTED = 4
    SPLIT = 5


class OptionSurvey:
    """Collects the state of each product, and the variants of split rows."""

    def __init__(self, parsed: ParsedFile, scratch: Connection) -> None:
        self._parsed = parsed
        self._table = parsed.table
        self._execute = scratch.execute
        self._is_complete = parsed.header.is_own_export
        self._kept_states: tuple[State, ...] = (State.COUNTED,)
        if not parsed.options.update_options:
            self._kept_states += (State.PLAIN, State.UNREAD)
        create_empty(scratch, "product_states", "product TEXT PRIMARY KEY, state")
        create_empty(scratch, "split_variants", "id PRIMARY KEY, item_id, item_group")
        create_empty(scratch, "possibly_split", "item_id PRIMARY KEY, item_group, last")
        self._execute("CREATE INDEX IF NOT EXISTS by_last ON possibly_split (last)")

    def add_items(self, items: Sequence[DescribedItem]) -> None:
        """Look at some of the shop's items."""
        if self._is_complete:
            return
        for item in items:
            origin = self._origin(item) if ID_SEPARATOR in item.id else None
            if origin:
                values = item.id, origin, item.group
                self._execute("REPLACE INTO split_variants VALUES (?, ?, ?)", values)
            if not self._parsed.has_option_readings:
                continue
            if found := self._table.find_reading(origin or item.id, item.group):
                product, reading, is_own = found
                state = State.SPLIT if origin else _state_of(item, reading, is_own)
                if reading and reading.choices and is_own:
                    self._execute(_RECORD, (_row_key(origin or item.id), state))
                state = State.UNREAD if state is State.COUNTED else state
                self._execute(_RECORD, (product, state))

    def _origin(self, item: DescribedItem) -> str | None:
        """Return the id of the file's row from which a variant was made, if any."""
        stem, _, suffix = item.id.rpartition(ID_SEPARATOR)
        is_variant = item.group and suffix and suffix == suffix.casefold()
        return self._table.find_id(stem) if is_variant else None

    def add_row(self, item_id: str, old: DescribedItem | None) -> None:
        """Note a row's id, if the shop may have variants in place of that item.

        An item that ``update_options`` has split is hidden, in its variants' group.
        """
        if not self._is_complete and (old is None or (old.hidden and old.group)):
            last = id_stem(item_id) + ID_SEPARATOR + _LAST_CHARACTER
            values = item_id, old and old.group, last
            self._execute("INSERT INTO possibly_split VALUES (?, ?, ?)", values)

    def next_cursor(self, unread: str, *, has_new_ids: bool) -> str | None:
        """Return the cursor of the next page that may matter, from ``unread`` on."""
        if self._is_complete:
            return None
        if has_new_ids and self._parsed.has_option_readings:
            return unread  # The other items of a product can have any id.
        query = "SELECT min(last) FROM possibly_split WHERE last > ?"
        last: str | None = self._execute(query, (unread,)).fetchone()[0]
        return last and max(unread, last.removesuffix(_LAST_CHARACTER))

    def finish(self) -> bool:
        """End the survey. Return whether the comparison must be repeated."""
        if self._is_complete:
            return False
        self._is_complete = True
        states = self._execute("SELECT DISTINCT state FROM product_states")
        surprises = (State.PLAIN, State.UNREAD, State.COUNTED)
        is_wrong = any(state in surprises for (state,) in states.fetchall())
        return is_wrong or any(self.former_rows())

    def state_of(self, entry: Entry) -> State:
        """Return the state of a row's own items if it has choices, or its product's."""
        query = "SELECT state FROM product_states WHERE product = ?"
        has_choices = entry.reading and entry.reading.choices
        keys = [_row_key(entry.item.item)] if has_choices else []
        for key in (*keys, entry.product) if self._is_complete else ():
            if found := self._execute(query, (key,)).fetchone():
                return State(found[0])
        return State.ABSENT

    def keeps(self, state: State) -> bool:
        """Return whether a product in this state stays without its reading."""
        return state in self._kept_states

    def former_rows(self) -> Iterator[tuple[str, str]]:
        """Yield each id that now stands for variants, once with each variant's id."""
        if self._is_complete:
            yield from self._execute(f"SELECT item_id, id {_FORMER_ROWS} ORDER BY 1")


def _row_key(item_id: str) -> str:
    return f"r{item_id}"


def _state_of(
    item: DescribedItem, reading: OptionReading | None, is_own: bool
) -> State:
    """Compare an item with the reading of its own row, or of another in its product."""
    if reading is None:
        return State.PLAIN
    if reading.choices and is_own:
        return State.COUNTED if item.track_stock and item.stock else State.UNREAD
    options = item.options or {}
    linked = [options[name] for name in reading.linked if name in options]
    if any(value != make_readable(value) for value in linked):
        return State.UNREAD
    is_plain = all(map(is_handle, linked)) and options.keys().isdisjoint(reading.fixed)
    return State.PLAIN if is_plain else State.READ
