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

from cartnet.limits import OBJECTS_KEPT_MAX, STATEMENT_ROWS
from cartnet.shop.layout import LAYOUTS, Layout, Row, Table
from cartnet.shop.rows import Changes, differences
from cartnet.shop.state import Cart

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from cartnet.seams import Cursor

S = TypeVar("S", bound=msgspec.Struct)
T = TypeVar("T")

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
    :ivar held: how many lines of objects, and notes, are in memory; about.
    :ivar generation: counts how often all was forgotten.
    """

    def __init__(self, cursor: Cursor) -> None:
        self.cursor = cursor
        self.change = 0
        self.notes: dict[Any, Any] = {}
        self._known: dict[Row, Any] = {}
        self.held = self.generation = 0
        self._before: dict[Row, Any] = {}
        self._widths: dict[str, int] = {}
        # What an attempt has assigned, with what was there before.
        self._undo: list[tuple[dict[Any, Any], Any, Any]] | None = None

    def get(self, kind: type[S], *key: Any) -> S | None:
        """Return the object of a key, or ``None``."""
        found: S | None
        try:
            found = self._known[kind.__name__, *key]
        except KeyError:
            found = self._read((kind.__name__, *key))
        return found

    def put(self, new: msgspec.Struct) -> None:
        """Keep an object, in place of any of its key."""
        self._change(LAYOUTS[type(new).__name__].address(new), new)

    def add(self, new: msgspec.Struct) -> None:
        """Keep an object whose key is known to have none."""
        address = LAYOUTS[type(new).__name__].address(new)
        self._known.setdefault(address, None)
        self._change(address, new)

    def know(self, found: msgspec.Struct) -> None:
        """Take an object that somebody else has read."""
        self._known[LAYOUTS[type(found).__name__].address(found)] = found

    def know_none(self, kind: type[msgspec.Struct], *key: Any) -> None:
        """Take it from somebody else that a key has no object."""
        self._known[(kind.__name__, *key)] = None

    def remove(self, old: msgspec.Struct) -> None:
        """Drop the object of this one's key."""
        self._change(LAYOUTS[type(old).__name__].address(old), None)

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
        layout = LAYOUTS[kind.__name__]
        self.cursor.execute(
            f"SELECT * FROM {layout.table.name} WHERE {condition}", parameters
        )
        return [self._made(layout, row) for row in self.cursor.fetchall()]

    @property
    def unwritten(self) -> int:
        """How many objects have changed since the last flush."""
        return len(self._before)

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
        changes: Changes = defaultdict(list)
        known, before, self._before = self._known, self._before, {}
        for address, old in before.items():
            layout, new = LAYOUTS[address[0]], known[address]
            if new is not old:
                changes[address[0]].append((old, new))
            kept = layout.kept
            if kept is not True and (kept is False or not kept(new)):
                new = None
                del known[address]
            if layout.lines is not None:
                self.held += len(new.lines) if new is not None else 0
                self.held -= len(old.lines) if old is not None else 0
        if len(self._known) + self.held > OBJECTS_KEPT_MAX:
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
        for address, found in read._known.items():
            if len(self._known) + self.held >= OBJECTS_KEPT_MAX // 2:
                return
            if found is None and address[0] != Cart.__name__:
                continue  # Anybody can make up sessions and items, but not users.
            if LAYOUTS[address[0]].kept is True and address not in self._known:
                self._known[address] = found
                self.held += len(getattr(found, "lines", ()))

    def forget(self) -> None:
        """Read all anew from now on: somebody else has changed the tables, perhaps."""
        assert not self._before, "flushed first"
        self.generation += 1
        self._known.clear()
        self.held = 0
        self._widths.clear()
        self.notes.clear()

    def _change(self, address: Row, new: Any) -> None:
        known = self._known
        try:
            old = known[address]
        except KeyError:
            old = self._read(address)
        if self._undo is not None:
            self._undo.append((known, address, old))
        self._before.setdefault(address, old)
        known[address] = new

    def _read(self, address: Row) -> Any:
        layout = LAYOUTS[address[0]]
        self.cursor.execute(layout.find, address[1:])
        row = self.cursor.fetchone()
        if row is None:
            self._known[address] = None
            return None
        return self._made(layout, row)

    def _made(self, layout: Layout, row: Row) -> Any:
        made = layout.kind(*row)
        address = layout.address(made)
        known = self._known.get(address)
        if known is not None:
            return known
        if layout.lines is not None:
            self.cursor.execute(layout.find_lines, address[1:])
            lines = tuple([layout.line(*line) for line in self.cursor.fetchall()])
            made = msgspec.structs.replace(made, lines=lines)
            self.held += len(lines)
        self._known[address] = made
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

    def __getattr__(self, name: str) -> NoReturn:
        raise NotInMemory(name)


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
