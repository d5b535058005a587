"""A machine's objects in memory, and the tables that follow them.

A machine gets objects, which never change, and puts others in their place. What has
changed is written together, one statement a table, so that a machine needs SQL for
searches alone.
"""

from __future__ import annotations

from collections import defaultdict
from itertools import chain
from typing import TYPE_CHECKING, Any, Final, NoReturn, TypeVar, cast

import msgspec

from cartnet.base.limits import OBJECTS_KEPT_MAX, STATEMENT_ROWS
from cartnet.replication.objects.layout import LAYOUTS, Layout, Row, Table, interned
from cartnet.replication.objects.rows import Changes, differences
from cartnet.shop.machines.state import Cart

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from cartnet.base.environment import Cursor

S = TypeVar("S", bound=msgspec.Struct)
T = TypeVar("T")

_ByKind = dict[type, dict[Any, Any]]
"""Objects by kind and key; None where a key is known to have none."""

_MISSING: Final = object()


class NotInMemory(Exception):
    """More is needed than the objects that are in memory."""


class Tables:
    """The objects that one connection's tables hold, changed ones included.

    A writer's stay in memory from one transaction to the next, as far as their kind is
    ``kept``; nobody else may write to the tables meanwhile.

    :ivar cursor: for searches; it sees what has been flushed.
    :ivar change: of the digest, by all that has been flushed.
    :ivar notes: what a machine has worked out of its tables, by whatever key; forgotten
        along with the objects. Change them by :meth:`note`.
    :ivar keys_used: the notes of :mod:`~cartnet.shop.machines.idempotency`, by
        username.
    :ivar held: how many lines of objects, and notes, are in memory; about.
    :ivar generation: counts how often all was forgotten.
    """

    def __init__(self, cursor: Cursor) -> None:
        self.cursor = cursor
        self.change = 0
        self.notes: dict[Any, Any] = {}
        self.keys_used: dict[str, tuple[int, bytes]] = {}
        self._known: _ByKind = {kind: {} for kind in LAYOUTS}
        self.held = self.generation = 0
        self._before: _ByKind = defaultdict(dict)
        self._widths: dict[str, int] = {}
        # What an attempt has assigned, with what was there before.
        self._undo: list[tuple[dict[Any, Any], Any, Any]] | None = None

    def get(self, kind: type[S], key: Any) -> S | None:
        """Return the object of a key, or ``None``; several fields come as a tuple."""
        found: S | None
        try:
            found = self._known[kind][key]
        except KeyError:
            found = self._read(kind, key)
        return found

    def put(self, new: msgspec.Struct) -> None:
        """Keep an object, in place of any of its key."""
        kind = type(new)
        known, key = self._known[kind], LAYOUTS[kind].key(new)
        old = known[key] if key in known else self._read(kind, key)
        if self._undo is not None:
            self._undo.append((known, key, old))
        self._before[kind].setdefault(key, old)
        known[key] = new

    def add(self, new: msgspec.Struct) -> None:
        """Keep an object whose key is known to have none."""
        kind = type(new)
        known, key = self._known[kind], LAYOUTS[kind].key(new)
        old = known.get(key)
        if self._undo is not None:
            self._undo.append((known, key, old))
        self._before[kind].setdefault(key, old)
        known[key] = new

    def remove(self, old: msgspec.Struct) -> None:
        """Drop the object of this one's key."""
        self.put(old)
        self.know_none(type(old), LAYOUTS[type(old)].key(old))

    def know(self, found: msgspec.Struct) -> None:
        """Take an object that somebody else has read."""
        self._known[type(found)][LAYOUTS[type(found)].key(found)] = found

    def know_none(self, kind: type[msgspec.Struct], key: Any) -> None:
        """Take it from somebody else that a key has no object."""
        self._known[kind][key] = None

    def note(self, key: Any, value: Any, among: dict[Any, Any] | None = None) -> None:
        """Put something into the notes, or into a dict that is one of them."""
        where = self.notes if among is None else among
        if self._undo is not None:
            self._undo.append((where, key, where.get(key, _MISSING)))
        where[key] = value

    def attempt(self, act: Callable[..., T], *arguments: Any) -> T:
        """Do ``act(self, *arguments)`` with what is in memory, or nothing at all.

        :raises NotInMemory: that is not enough: all is as it was.
        """
        self.cursor = _NO_CURSOR
        undo: list[tuple[dict[Any, Any], Any, Any]] = []
        self._undo = undo
        try:
            return act(self, *arguments)
        except NotInMemory:
            for where, key, former in reversed(undo):
                if former is _MISSING:
                    del where[key]
                else:
                    where[key] = former
            raise
        finally:
            self._undo = None

    def select(self, kind: type[S], condition: str, *parameters: Any) -> list[S]:
        """Search for objects by SQL: what follows ``WHERE``."""
        self.flush()
        return self.search(kind, condition, *parameters)

    def search(self, kind: type[S], condition: str, *parameters: Any) -> list[S]:
        """Do as :meth:`select` where nothing that it could find has changed since the
        last flush: that costs no writing."""
        layout = LAYOUTS[kind]
        self.cursor.execute(
            f"SELECT * FROM {layout.table.name} WHERE {condition}", parameters
        )
        return [self._made(layout, row) for row in self.cursor.fetchall()]

    @property
    def unwritten(self) -> int:
        """How many objects have changed since the last flush."""
        return _count(self._before)

    def flush(self) -> None:
        """Write what has changed since the last time."""
        if self._before:
            if self._undo is not None:
                raise NotInMemory
            self.write(self.cursor, self.take())

    def take(self) -> Changes:
        """Hand over what has changed since the last time, for :meth:`write`.

        Until that is done, nobody may read these tables.
        """
        changes: Changes = {}
        before, self._before = self._before, defaultdict(dict)
        for kind, former in before.items():
            layout, known = LAYOUTS[kind], self._known[kind]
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
                self.held += _lines(map(known.get, former)) - _lines(former.values())
        if _count(self._known) + self.held > OBJECTS_KEPT_MAX:
            self.forget()
        return changes

    def write(self, cursor: Cursor, changes: Changes) -> None:
        """Write what was handed over. Another thread may use the objects meanwhile."""
        for rows in differences(changes):
            table = rows.table
            self.change += rows.digest()
            for size, keys in _batches(list(map(table.key_of, rows.removed))):
                cursor.execute(table.delete(size), keys)
            written, width = rows.updated + rows.added, self._width(cursor, table)
            if width < table.width:
                written = [row[:width] for row in written]
            for size, values in _batches(written):
                cursor.execute(table.upsert(width, size), values)

    def adopt(self, read: Tables) -> None:
        """Keep the objects that a reader has found, as far as there is room.

        It must have seen all that was flushed when :attr:`generation` became what it
        is. Whatever has changed since is in memory, and stays as it is there.
        """
        room = OBJECTS_KEPT_MAX // 2 - _count(self._known)
        for kind, objects in read._known.items():
            known = self._known[kind]
            if LAYOUTS[kind].kept is not True:
                continue
            for key, found in objects.items():
                if self.held >= room:
                    return
                # Anybody can make up sessions and items, but not users.
                if key not in known and (found is not None or kind is Cart):
                    known[key] = found
                    room -= 1
                    self.held += len(getattr(found, "lines", ()))

    def forget(self) -> None:
        """Read all anew from now on: somebody else has changed the tables, perhaps."""
        assert not self._before, "flushed first"
        self.generation += 1
        for known in self._known.values():
            known.clear()
        self.held = 0
        self._widths.clear()
        self.notes.clear()
        self.keys_used.clear()

    def _read(self, kind: type, key: Any) -> Any:
        layout = LAYOUTS[kind]
        self.cursor.execute(layout.find, layout.key_columns(key))
        row = self.cursor.fetchone()
        if row is None:
            self._known[kind][key] = None
            return None
        return self._made(layout, row)

    def _made(self, layout: Layout, row: Row) -> Any:
        made = layout.kind(*row)
        known, key = self._known[layout.kind], layout.key(made)
        if known.get(key) is not None:
            return known[key]
        if layout.lines is not None:
            self.cursor.execute(layout.find_lines, layout.key_columns(key))
            rows = self.cursor.fetchall()
            lines = tuple([layout.line(interned(ln[0]), *ln[1:]) for ln in rows])
            made = msgspec.structs.replace(made, lines=lines)
            self.held += len(lines)
        known[key] = made
        return made

    def _width(self, cursor: Cursor, table: Table) -> int:
        """How many columns a table has here by now."""
        width = self._widths.get(table.name)
        if width is None:
            cursor.execute(f"PRAGMA table_info({table.name})")
            width = self._widths[table.name] = len(cursor.fetchall())
        return width


class _NoCursor:
    """Stands where only memory may be used."""

    def __getattr__(self, name: str) -> NoReturn:
        raise NotInMemory(name)


_NO_CURSOR: Final = cast("Cursor", _NoCursor())


class Memory(Tables):
    """What a writer's tables have in memory, for another thread to get.

    All else raises :class:`NotInMemory`: it has no cursor, and nothing can be changed.
    """

    def __init__(self, tables: Tables) -> None:
        self._known = tables._known
        self.notes = tables.notes
        self.keys_used = tables.keys_used

    def __getattr__(self, name: str) -> NoReturn:
        raise NotInMemory(name)


def _count(objects: _ByKind) -> int:
    return sum(map(len, objects.values()))


def _lines(objects: Iterable[Any]) -> int:
    return sum([len(each.lines) for each in objects if each is not None])


def _batches(rows: list[Row]) -> Iterator[tuple[int, list[Any]]]:
    """Cut rows into batches; give the size of each, and the values of all its rows.

    Each statement gives the interpreter up and has to get it back, and so would each
    row of an ``executemany``. The sizes are few, so that statements stay prepared.
    """
    at = 0
    for size in STATEMENT_ROWS:
        while at + size <= len(rows):
            yield size, list(chain.from_iterable(rows[at : at + size]))
            at += size
