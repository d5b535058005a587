"""A write-back cache of a state machine's objects over its SQL tables.

Objects are immutable: a state machine gets one and puts a replacement. Changes are
flushed in batches, so a state machine needs SQL only for searches.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import chain, islice
from typing import Any, Final, NoReturn, cast

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.base.limits import OBJECTS_CACHED_MAX
from cartnet.replication.objects.layout import LAYOUTS, Layout, Row, Table
from cartnet.replication.objects.rows import ObjectChanges, table_diffs

STATEMENT_ROWS: Final = (128, 16, 4, 1)
"""The batch sizes, in rows, of the statements that flush objects. The largest that fits
is used first.
"""

_LOAD_KEYS_MAX: Final = 500

_MERGED_OBJECTS_MAX: Final = 256
"""If a read loads more than this many objects of one type, it counts as a scan, and
those objects are not cached. This applies only to types that have their own cache
limit.
"""


_ByKind = dict[type, dict[Any, Any]]
"""Objects by struct type and key. None records that a key has no object."""

_MISSING: Final = sentinel("_MISSING")


class NotInMemory(Exception):
    """The operation needs data that is not cached."""


class Tables:
    """The objects in one connection's tables, including unflushed changes.

    On the connection that writes, objects stay cached between transactions if their
    type has ``Layout.kept`` set. Nothing else may therefore write to the tables.

    :ivar cursor: the cursor for searches. It sees only flushed changes.
    :ivar digest_delta: the amount by which flushes have changed the tables' digest
        since it was last saved.
    :ivar notes: values that a state machine derives from its tables. They are cleared
        with the cache. Set them with :meth:`note`.
    :ivar keys_used: a cached summary of each user's idempotency keys, by username.
    :ivar extra_size: the approximate number of cached child rows (such as a cart's
        lines) plus the size, in rows, of the summaries in ``keys_used``.
    :ivar generation: the number of times that objects have been evicted.
    :ivar is_long_lived: whether later commands use this cache, so that preloading pays.
    :ivar is_shared: whether other processes, perhaps older ones, write to the tables.
    """

    is_long_lived = True
    is_shared = False

    def __init__(self, cursor: Cursor) -> None:
        self.cursor = cursor
        self.digest_delta = 0
        self.notes: dict[Any, Any] = {}
        self.keys_used: dict[str, tuple[int, bytes]] = {}
        # Types are added as they are first used. Copying them from LAYOUTS would make
        # their order depend on the order of imports.
        self._cache: _ByKind = defaultdict(dict)
        self.extra_size = self.generation = 0
        self._originals: _ByKind = defaultdict(dict)
        self._widths: dict[str, int] = {}
        # The undo log of `run_in_memory`: (dict, key, previous value).
        self._undo: list[tuple[dict[Any, Any], Any, Any]] | None = None

    def get[S: msgspec.Struct](self, kind: type[S], key: Any) -> S | None:
        """Return the object with ``key``, or None. A composite key is a tuple."""
        found: S | None
        try:
            found = self._cache[kind][key]
        except KeyError:
            found = self._read(kind, key)
        return found

    def load(self, kind: type[msgspec.Struct], keys: Sequence[Any]) -> None:
        """Cache several objects with few queries, so that :meth:`get` needs none.

        Composite keys may only differ in their last part.
        """
        layout, known = LAYOUTS[kind], self._cache[kind]
        missing = [key for key in keys if key not in known]
        if not missing:
            return
        *shared, last = layout.table.key
        for start in range(0, len(missing), _LOAD_KEYS_MAX):
            chunk = padded(missing[start : start + _LOAD_KEYS_MAX])
            columns = [layout.key_columns(key) for key in chunk]
            terms = [f"{name} = ?" for name in shared]
            terms.append(f"{last} IN ({', '.join('?' * len(chunk))})")
            values = (*columns[0][:-1], *[each[-1] for each in columns])
            # An object that is not cached has no pending changes.
            self.select_flushed(kind, " AND ".join(terms), *values)
            for key in chunk:
                known.setdefault(key, None)

    def expect(self, *objects: tuple[type[msgspec.Struct], Any]) -> None:
        """Announce the kinds and keys of objects that are about to be read.

        This does nothing here. A remote database fetches them in one round trip.
        """

    def put(self, new: msgspec.Struct) -> None:
        """Insert an object, or replace the one with the same key."""
        kind = type(new)
        known, key = self._cache[kind], LAYOUTS[kind].key(new)
        old = known[key] if key in known else self._read(kind, key)
        if self._undo is not None:
            self._undo.append((known, key, old))
        self._originals[kind].setdefault(key, old)
        known[key] = new

    def add(self, new: msgspec.Struct) -> None:
        """Insert an object whose key is known to be unused, without a lookup."""
        kind = type(new)
        known, key = self._cache[kind], LAYOUTS[kind].key(new)
        old = known.get(key)
        if self._undo is not None:
            self._undo.append((known, key, old))
        self._originals[kind].setdefault(key, old)
        known[key] = new

    def remove(self, old: msgspec.Struct) -> None:
        """Delete the object that has the same key as ``old``."""
        self.put(old)
        self.cache_absent(type(old), LAYOUTS[type(old)].key(old))

    def cache(self, found: msgspec.Struct) -> None:
        """Cache an object that the caller has already read."""
        self._cache[type(found)][LAYOUTS[type(found)].key(found)] = found

    def cache_absent(self, kind: type[msgspec.Struct], key: Any) -> None:
        """Cache the fact that no object has ``key``."""
        self._cache[kind][key] = None

    def note(self, key: Any, value: Any, among: dict[Any, Any] | None = None) -> None:
        """Cache a derived value in :attr:`notes`, or in the dict passed as ``among``.

        The change is undone if :meth:`run_in_memory` has a cache miss.
        """
        target = self.notes if among is None else among
        if self._undo is not None:
            self._undo.append((target, key, target.get(key, _MISSING)))
        target[key] = value

    def run_in_memory[T](self, function: Callable[..., T], *arguments: Any) -> T:
        """Call ``function(self, *arguments)`` using only the cache.

        :raises NotInMemory: on a cache miss, after undoing the function's changes.
        """
        self.cursor = _NO_CURSOR
        undo: list[tuple[dict[Any, Any], Any, Any]] = []
        self._undo = undo
        try:
            return function(self, *arguments)
        except NotInMemory:
            for target, key, former in reversed(undo):
                if former is _MISSING:
                    del target[key]
                else:
                    target[key] = former
            raise
        finally:
            self._undo = None

    def select[S: msgspec.Struct](
        self, kind: type[S], condition: str, *parameters: Any
    ) -> list[S]:
        """Flush, then return the objects that match an SQL ``WHERE`` condition."""
        self.flush()
        return self.select_flushed(kind, condition, *parameters)

    def select_flushed[S: msgspec.Struct](
        self, kind: type[S], condition: str, *parameters: Any
    ) -> list[S]:
        """Query like :meth:`select`, but without flushing first.

        The caller must know that no unflushed change affects the result.
        """
        layout = LAYOUTS[kind]
        self.cursor.execute(
            f"SELECT * FROM {layout.table.name} WHERE {condition}", parameters
        )
        return [self._load(layout, row) for row in self.cursor.fetchall()]

    @property
    def dirty_count(self) -> int:
        """The number of objects changed since the last flush."""
        return _count(self._originals)

    def flush(self) -> None:
        """Write all pending changes to the tables."""
        if self._originals:
            if self._undo is not None:
                raise NotInMemory
            self.write(self.cursor, self.take_changes())

    def take_changes(self) -> ObjectChanges:
        """Remove and return the pending changes, for :meth:`write`.

        The tables must not be read until those changes are written.
        """
        changes: ObjectChanges = {}
        before, self._originals = self._originals, defaultdict(dict)
        for kind, former in before.items():
            layout, known = LAYOUTS[kind], self._cache[kind]
            kept = layout.kept
            present = map(known.get if kept else known.pop, former)
            pairs = list(zip(former.values(), present, strict=True))
            if changed := [pair for pair in pairs if pair[0] is not pair[1]]:
                changes[kind] = changed
            if callable(kept):
                for key in former:
                    if not kept(known[key]):
                        del known[key]
            if layout.lines is not None:
                self.extra_size += _lines(map(known.get, former)) - _lines(
                    former.values()
                )
        if _count(self._cache) + self.extra_size > OBJECTS_CACHED_MAX:
            self.clear_cache()
        self._evict()
        return changes

    def _evict(self) -> None:
        """Drop the oldest objects of each type that has reached its own limit."""
        for kind, known in self._cache.items():
            limit = LAYOUTS[kind].cached_max
            if limit is not None and len(known) >= limit:
                self.generation += 1
                for key in list(islice(known, len(known) - limit * 7 // 8)):
                    del known[key]

    def write(self, cursor: Cursor, changes: ObjectChanges) -> None:
        """Write changes from :meth:`take_changes` to the tables.

        Another thread may use the cache meanwhile.
        """
        for rows in table_diffs(changes):
            table = rows.table
            self.digest_delta += rows.digest()
            for size, keys in _batches(list(map(table.key_of, rows.removed))):
                cursor.execute(table.delete(size), keys)
            written, width = rows.updated + rows.added, self._width(cursor, table)
            if width < table.width:
                written = [row[:width] for row in written]
            for size, values in _batches(written):
                cursor.execute(table.upsert(width, size), values)

    def merge_cache(self, reader: Tables) -> None:
        """Copy the objects that ``reader`` has cached into this cache, if they fit.

        ``reader`` must have seen everything that was flushed before this cache last
        evicted objects. Objects that changed since then are already cached, and are not
        overwritten.
        """
        room = OBJECTS_CACHED_MAX // 2 - _count(self._cache)
        for kind, objects in reader._cache.items():
            known, layout = self._cache[kind], LAYOUTS[kind]
            if layout.kept is not True:
                continue
            if layout.cached_max is not None and (
                len(objects) > _MERGED_OBJECTS_MAX or len(known) >= layout.cached_max
            ):
                continue
            for key, found in objects.items():
                if self.extra_size >= room:
                    return
                if key not in known and (found is not None or layout.caches_absence):
                    known[key] = found
                    room -= 1
                    self.extra_size += len(getattr(found, "lines", ()))

    def clear_cache(self) -> None:
        """Clear the cache, for example because the tables were changed directly."""
        assert not self._originals, "flush before clearing the cache"
        self.generation += 1
        for known in self._cache.values():
            known.clear()
        self.extra_size = 0
        self._widths.clear()
        self.notes.clear()
        self.keys_used.clear()

    def _read(self, kind: type, key: Any) -> Any:
        layout = LAYOUTS[kind]
        self.cursor.execute(layout.find, layout.key_columns(key))
        row = self.cursor.fetchone()
        if row is None:
            self._cache[kind][key] = None
            return None
        return self._load(layout, row)

    def _load(self, layout: Layout, row: Row) -> Any:
        loaded = layout.kind(*row)
        known, key = self._cache[layout.kind], layout.key(loaded)
        if known.get(key) is not None:
            return known[key]
        if layout.lines is not None:
            self.cursor.execute(layout.find_lines, layout.key_columns(key))
            lines = layout.to_lines(self.cursor.fetchall())
            loaded = msgspec.structs.replace(loaded, lines=lines)
            self.extra_size += len(lines)
        known[key] = loaded
        return loaded

    def _width(self, cursor: Cursor, table: Table) -> int:
        """Return the number of columns that a table currently has."""
        width = self._widths.get(table.name)
        if width is None:
            cursor.execute(f"PRAGMA table_info({table.name})")
            width = self._widths[table.name] = len(cursor.fetchall())
        return width


class _NoCursor:
    """A stand-in cursor that raises :class:`NotInMemory` on any use."""

    def __getattr__(self, name: str) -> NoReturn:
        raise NotInMemory(name)


_NO_CURSOR: Final = cast("Cursor", _NoCursor())


class CacheView(Tables):
    """A read-only view of the writer's cache, for use by another thread.

    A cache miss or an attempt to write raises :class:`NotInMemory`.
    """

    def __init__(self, tables: Tables) -> None:
        self._cache = tables._cache
        self.notes = tables.notes
        self.keys_used = tables.keys_used

    def __getattr__(self, name: str) -> NoReturn:
        raise NotInMemory(name)


def padded(keys: Sequence[Any]) -> list[Any]:
    """Pad an ``IN`` list by repeating its last key, to a power-of-two length.

    Each length needs its own prepared statement, and a connection caches only a limited
    number of those.
    """
    length = 1 << (len(keys) - 1).bit_length()
    return [*keys, *[keys[-1]] * (length - len(keys))]


def among(column: str, values: Sequence[Any]) -> tuple[str, list[Any]]:
    """Return the SQL and the parameters for a column that has one of some values."""
    parameters = padded(values) if values else [None]
    return f"{column} IN ({', '.join('?' * len(parameters))})", parameters


def _count(objects: _ByKind) -> int:
    return sum(map(len, objects.values()))


def _lines(objects: Iterable[Any]) -> int:
    return sum([len(each.lines) for each in objects if each is not None])


def _batches(rows: list[Row]) -> Iterator[tuple[int, list[Any]]]:
    """Yield the size and the flattened values of each batch of rows.

    Each statement releases and reacquires the GIL, and ``executemany`` would do so for
    every row. Only a few batch sizes are used, so that their statements stay prepared.
    """
    at = 0
    for size in STATEMENT_ROWS:
        while at + size <= len(rows):
            yield size, list(chain.from_iterable(rows[at : at + size]))
            at += size
