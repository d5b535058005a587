"""The items of a file, kept on disk with unique ids."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import count, groupby
from operator import itemgetter
from typing import Final, NamedTuple
lazy from sqlite3 import Connection

import msgspec

from cartnet.base.limits import ITEM_ID_CHARACTERS_MAX, LABEL_CHARACTERS_MAX
from cartnet.base.short_ids import short_hash, shorten_uniquely
from cartnet.importer.products.completion import ItemRow, derive_id
from cartnet.importer.products.option_readings import OptionReading
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.split_ids import STEM_CHARACTERS, id_stem

_COLUMNS: Final = (
    "item BLOB, source TEXT, token TEXT, former_id TEXT, inherited_fields TEXT,"
    " ignored_hash INTEGER, ignored_words TEXT, product TEXT, label TEXT, brand TEXT,"
    " reading BLOB, has_choices INTEGER"
)
_VALUES: Final = "VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"
_INSERT: Final = f"INSERT OR IGNORE INTO items {_VALUES}"
_BY_SIGNS: Final = "UPDATE repeats SET id = id_with_token(source, lower(source))"
"""SQL that gives different ids to names that differ only in punctuation.

An example is "S24" and "S24+", since a derived id normally drops the plus sign.
"""

_RENAMINGS: Final = (
    ("UPDATE repeats SET id = derived_id(source)", False),
    ("UPDATE repeats SET id = id_with_token(source, token)", False),
    (_BY_SIGNS, False),
    ("UPDATE repeats SET id = id_with_token(source, token || ignored_words)", True),
)
"""The SQL statements that replace duplicate ids, in the order they are tried.

Each has a flag that says whether its ids are likely to change with the next file.
"""

_COPY: Final = (
    "SELECT b.row FROM repeats a, repeats b"
    " WHERE a.row = ? AND b.row != a.row AND b.item = a.item"
)
_EXACT_COPY: Final = (
    f"{_COPY} AND b.token = a.token AND b.ignored_hash = a.ignored_hash"
)

_VARIANTS: Final = "FROM items WHERE product != '' AND item IS NOT NULL"
_HAS_REPEATED_OPTION: Final = "count(DISTINCT label) < count(*)"
_HAS_SEVERAL_BRANDS: Final = "count(DISTINCT nullif(brand, '')) > 1"

_PRODUCT: Final = "iif(product != '', 'g' || product, 'i' || id)"
"""SQL for the key that the rows of one product share.

It is ``g`` and the group for a variant, and ``i`` and the id for any other item.
"""

_ENTRIES: Final = f"SELECT row, id, item, {_PRODUCT}, reading FROM items"  # noqa: S608 (a constant)
_READING: Final = (
    f"SELECT reading FROM items WHERE {_PRODUCT} = ?"  # noqa: S608
    " AND (reading IS NULL) = 0 ORDER BY has_choices DESC LIMIT 1"
)
"""SQL for one reading of a product. Its test for NULL has the form in ``by_product``,
so that SQLite uses that index.
"""

# The hook encodes the subclasses of str, StoredNumber and CorrectedText.
_encode = msgspec.msgpack.Encoder(enc_hook=str).encode
_decode = msgspec.msgpack.Decoder(StagedItem).decode
_decode_reading = msgspec.msgpack.Decoder(OptionReading).decode


class InvalidItem(StagedItem, frozen=True):
    """A placeholder for the item of an invalid row. Only the item's id is known."""


class Entry(NamedTuple):
    """A row's position and item, the key of its product, and its further options."""

    row: int
    item: StagedItem
    product: str
    reading: OptionReading | None


class Match(NamedTuple):
    """The row that belongs to one of the shop's items.

    :ivar product: the key of the row's product, as ``_PRODUCT`` gives it.
    :ivar reading: the further options that the row gives, if any.
    :ivar label: the row's label in lower case, or None if the item has no row of its
        own, and another row of its group stands in.
    """

    product: str
    reading: OptionReading | None
    label: str | None


class ItemTable:
    """Holds an item for each row, or only the id if the row is invalid."""

    def __init__(self, scratch: Connection) -> None:
        self._execute = execute = scratch.execute
        execute(
            f"CREATE TABLE items (row INTEGER PRIMARY KEY, id TEXT UNIQUE, {_COLUMNS})"
        )
        execute(f"CREATE TABLE repeats (row INTEGER PRIMARY KEY, id TEXT, {_COLUMNS})")
        execute("CREATE INDEX copies ON repeats (item, token, ignored_hash)")
        scratch.create_function("derived_id", 1, derive_id)
        scratch.create_function("id_stem", 1, id_stem, deterministic=True)
        scratch.create_function("id_with_token", 2, _id_with_token)

    def clear(self) -> None:
        self._execute("DELETE FROM items")
        self._execute("DELETE FROM repeats")

    def ids_between(self, start: int, end: int) -> Iterator[str]:
        """Yield the ids that first occur in the rows from ``start`` before ``end``."""
        query = "SELECT id FROM items WHERE row >= ? AND row < ?"
        return (item_id for (item_id,) in self._execute(query, (start, end)))

    def lacks(self, ids: Sequence[str]) -> list[str]:
        """Return those of the given ids that no row has."""
        query = (
            "SELECT value FROM json_each(?) WHERE value NOT IN (SELECT id FROM items)"
        )
        found = self._execute(query, (msgspec.json.encode(ids).decode(),))
        return [item_id for (item_id,) in found]

    def add(
        self, row: ItemRow, item: StagedItem | None, reading: OptionReading | None
    ) -> int | None:
        """Store an item. If an earlier row has its id, return that row's number."""
        encoded = None if item is None else _encode(item)
        values = (
            *(row.row.row, row.id, encoded, row.id_source, row.token, row.former_id),
            " ".join(row.row.inherited_fields),
            *(row.row.ignored_hash, row.row.ignored_words),
            *(row.group if row.label else "", row.label.casefold()),
            # If the file names the group itself, ignore the brand: such a group may
            # have several brands and still be one product.
            "" if row.row.text("group") else row.row.text("brand").casefold(),
            *(reading and _encode(reading), bool(reading and reading.choices)),
        )
        if self._execute(_INSERT, values).rowcount:
            return None
        self._execute(f"INSERT INTO repeats {_VALUES}", values)
        return self.row_of(row.id)

    def invalidate(self, row: int) -> None:
        """Mark a row as invalid: discard its item, but keep its id."""
        update = "UPDATE items SET item = NULL, reading = NULL WHERE row = ?"
        self._execute(update, (row,))
        self._execute("DELETE FROM repeats WHERE row = ?", (row,))

    def namesakes(self) -> Iterator[int]:
        """Yield the rows that share their name and options, but not their id."""
        # The condition skips rows without a name, whose ``source`` is empty or starts
        # with a hyphen.
        for (row,) in self._execute(
            "SELECT row FROM items WHERE source"
            " IN (SELECT source FROM items WHERE source GLOB '[^-]*' GROUP BY source"
            " HAVING count(*) > 1)"
        ):
            yield row

    def rename_repeats(self, *, by_signs: bool) -> Iterator[tuple[int, bool]]:
        """Give a new id to every row that has the same id as another row.

        No row keeps the shared id, so that the result does not depend on their order.
        Yield each row's number, and whether its new id is unstable. That is so if the
        row differs from another only in its position or in ignored cells.

        :param by_signs: whether the punctuation of the names may tell them apart.
        """
        execute, holders = (
            self._execute,
            "FROM items WHERE id IN (SELECT id FROM repeats)",
        )
        execute(f"INSERT INTO repeats SELECT * {holders}")
        execute(f"DELETE {holders}")
        for update, is_unstable in _RENAMINGS:
            if update is _BY_SIGNS and not by_signs:
                continue
            execute(update)
            execute(
                "INSERT INTO items SELECT * FROM repeats WHERE id != '' AND id NOT IN"
                " (SELECT id FROM items) GROUP BY id HAVING count(*) = 1"
            )
            moved = "FROM repeats WHERE row IN (SELECT row FROM items)"
            for (row,) in execute(f"SELECT row {moved}"):
                yield row, is_unstable
            execute(f"DELETE {moved}")
        rest = execute("SELECT * FROM repeats ORDER BY id, row")
        for shared, rows in groupby(rest, itemgetter(1)):
            ids = (
                shorten_uniquely(f"{shared}-{n}", ITEM_ID_CHARACTERS_MAX)
                for n in count(1)
            )
            for row, _, *values in rows:
                while not execute(_INSERT, (row, next(ids), *values)).rowcount:
                    pass
                yield row, True

    def separate_products(self) -> Iterator[int]:
        """Split the groups that hold several products, and yield their rows.

        A group is split by the brand and category of its rows. If two rows of a
        resulting group still have the same option, it is unknown which rows belong
        together. Each row of that group then becomes a product of its own.
        """
        is_mixed = f"{_HAS_REPEATED_OPTION} OR {_HAS_SEVERAL_BRANDS}"
        for row, item in self._variants(is_mixed):
            if origin := ", ".join(filter(None, (item.brand, item.category))):
                key = shorten_uniquely(f"{item.group} ({origin})", LABEL_CHARACTERS_MAX)
                self._regroup(row, item, key, item.title or item.group)
            yield row
        for row, item in self._variants(_HAS_REPEATED_OPTION):
            self._regroup(row, item, "", "")

    def _variants(self, condition: str) -> Iterator[tuple[int, StagedItem]]:
        """Yield the rows and items of the groups that meet an SQL condition."""
        groups = f"SELECT product {_VARIANTS} GROUP BY product HAVING {condition}"
        # ORDER BY makes SQLite read all rows before it returns the first, so the caller
        # may change them while it iterates.
        query = f"SELECT row, item {_VARIANTS} AND product IN ({groups}) ORDER BY label"
        return ((row, _decode(data)) for row, data in self._execute(query))

    def _regroup(
        self, row: int, item: StagedItem, group: str, title: str | None
    ) -> None:
        data = _encode(msgspec.structs.replace(item, group=group, title=title))
        query = "UPDATE items SET item = ?, product = ? WHERE row = ?"
        self._execute(query, (data, group, row))

    def adopt_former_ids(self, names: Mapping[str, str]) -> bool:
        """Use the item ids that an earlier release derived, if the shop has those ids.

        :param names: the names of some of the shop's items, by id.
        """
        votes = 0
        query = "SELECT id, former_id, item FROM items WHERE former_id != ''"
        for item_id, former_id, item in self._execute(query):
            if item_id in names:
                votes -= 1
            elif former_id in names and item is not None:
                votes += _decode(item).name == names[former_id]
        if votes > 0:
            self._execute(
                "UPDATE OR IGNORE items SET id = former_id, former_id = ''"
                " WHERE former_id != ''"
            )
        return votes > 0

    def item_at(self, row: int) -> tuple[StagedItem | None, str, int]:
        """Return a row's item (None if it is invalid), ``token`` and ``ignored_hash``.

        The row must be the first in the file that has its id.
        """
        query = "SELECT item, token, ignored_hash FROM items WHERE row = ?"
        data, token, ignored_hash = self._execute(query, (row,)).fetchone()
        return None if data is None else _decode(data), token, ignored_hash

    def earlier_copy(self, row: int, *, is_exact: bool) -> int | None:
        """Among the rows with repeated ids, find another that gives the same item.

        :param is_exact: whether their headings and ignored cells must agree too.
        """
        query = _EXACT_COPY if is_exact else _COPY
        found = self._execute(query, (row,)).fetchone()
        return None if found is None else int(found[0])

    def inherited_fields(self, row: int) -> list[str]:
        """Return the fields that a row with an id takes from the row above it."""
        query = "SELECT inherited_fields FROM items WHERE row = ?"
        return str(self._execute(query, (row,)).fetchone()[0]).split()

    def id_of(self, row: int) -> str | None:
        found = self._execute("SELECT id FROM items WHERE row = ?", (row,)).fetchone()
        return None if found is None else str(found[0])

    def row_of(self, item_id: str) -> int | None:
        query = "SELECT row FROM items WHERE id = ?"
        found = self._execute(query, (item_id,)).fetchone()
        return None if found is None else int(found[0])

    def find_id(self, stem: str) -> str | None:
        """Return the id that has this :func:`id_stem`, if any row has one."""
        if self.row_of(stem) is not None:
            return stem
        if len(stem) < STEM_CHARACTERS:
            return None
        self._execute("CREATE INDEX IF NOT EXISTS by_stem ON items (id_stem(id))")
        query = "SELECT id FROM items WHERE id_stem(id) = ?"
        found = self._execute(query, (stem,)).fetchone()
        return None if found is None else str(found[0])

    def find(self, item_id: str) -> StagedItem | None:
        """Return the item with this id, or None if it is missing or invalid."""
        query = "SELECT item FROM items WHERE id = ? AND item IS NOT NULL"
        found = self._execute(query, (item_id,)).fetchone()
        return None if found is None else _decode(found[0])

    def name_behind_id(self, row: int) -> str | None:
        """Return the name of a row's item, if its id was derived from that name."""
        query = "SELECT id, source, item FROM items WHERE row = ?"
        for item_id, source, data in self._execute(query, (row,)):
            # Compare only the beginning, because a long id ends in a hash that changes
            # when the row gets a new id.
            stem = derive_id(source)[: ITEM_ID_CHARACTERS_MAX // 2]
            if stem and item_id.startswith(stem):
                return str(source) if data is None else _decode(data).name
        return None

    def items(self) -> Iterator[tuple[int, StagedItem]]:
        """Yield each row's number and item, sorted by id."""
        for row, item_id, data in self._execute(
            "SELECT row, id, item FROM items ORDER BY id"
        ):
            yield row, _to_item(item_id, data)

    def entries(self) -> Iterator[Entry]:
        """Yield the entry of each row, sorted by id."""
        return self._entries("ORDER BY id")

    def entry(self, item_id: str) -> Entry:
        return next(self._entries("WHERE id = ?", item_id))

    def entries_of(self, product: str) -> list[Entry]:
        return list(self._entries(f"WHERE {_PRODUCT} = ? ORDER BY row", product))

    def _entries(self, clauses: str, *values: str) -> Iterator[Entry]:
        found = self._execute(f"{_ENTRIES} {clauses}", values)
        for row, item_id, data, product, reading in found:
            reading = reading and _decode_reading(reading)
            yield Entry(row, _to_item(item_id, data), product, reading)

    def index_products(self) -> None:
        """Prepare the table for finding rows by their product."""
        columns = f"{_PRODUCT}, reading IS NULL, has_choices DESC"
        self._execute(f"CREATE INDEX IF NOT EXISTS by_product ON items ({columns})")

    def products_with_choices(self) -> list[str]:
        query = f"SELECT DISTINCT {_PRODUCT} FROM items WHERE has_choices"  # noqa: S608
        return [product for (product,) in self._execute(query)]

    def match(self, item_id: str, group: str | None) -> Match | None:
        """Find the file's row to compare with one of the shop's items.

        That is the row with the item's id. If the file has none, another row of the
        item's group stands in, provided that it has an :class:`OptionReading`.
        """
        query = f"SELECT {_PRODUCT}, reading, label FROM items WHERE id = ?"  # noqa: S608
        if own_row := self._execute(query, (item_id,)).fetchone():
            product, data, label = own_row
            return Match(product, _decode_reading(data) if data else None, label)
        if group and (data := self._find_reading(_group_key(group))):
            return Match(_group_key(group), _decode_reading(data), label=None)
        return None

    def _find_reading(self, product: str) -> bytes | None:
        """Return the encoded reading of a product's row, preferably with choices."""
        found = self._execute(_READING, (product,)).fetchone()
        return None if found is None else bytes(found[0])

    def first_row_of_group(self, group: str) -> int | None:
        """Return the position of a group's first variant, if the file has any."""
        self.index_products()
        query = f"SELECT min(row) FROM items WHERE {_PRODUCT} = ?"  # noqa: S608
        row: int | None = self._execute(query, (_group_key(group),)).fetchone()[0]
        return row

    def has_readings(self, product: str) -> bool:
        """Return whether any row of a product has an :class:`OptionReading`."""
        return self._find_reading(product) is not None

    def has_valid_item(self) -> bool:
        query = "SELECT 1 FROM items WHERE item IS NOT NULL LIMIT 1"
        return self._execute(query).fetchone() is not None

    def __len__(self) -> int:
        return int(self._execute("SELECT count(*) FROM items").fetchone()[0])


def _to_item(item_id: str, data: bytes | None) -> StagedItem:
    item = InvalidItem(item_id) if data is None else _decode(data)
    return item if item.item == item_id else msgspec.structs.replace(item, item=item_id)


def _id_with_token(source: str, token: str) -> str:
    return derive_id(f"{source}-{short_hash(token)}" if token else source)


def _group_key(group: str) -> str:
    """Return the value that ``_PRODUCT`` has for the variants of a group."""
    return f"g{group}"
