"""Tests of the object cache and its tables."""

from typing import Any

import msgspec
from hypothesis import given, settings
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.objects import tables as module
from cartnet.replication.objects.layout import TABLES, create, stored
from cartnet.replication.objects.tables import Tables
from tests.databases import empty_database


class Book(msgspec.Struct, frozen=True):
    title: str
    place: int
    pages: int | None = None


@stored("shelves", "room", "number", lines="books", ordered_by="place", kept=True)
class Shelf(msgspec.Struct, frozen=True):
    room: str
    number: int
    colour: str | None = None
    lines: tuple[Book, ...] = ()


@stored("notices", "notice", unique=("text",))
class Notice(msgspec.Struct, frozen=True):
    notice: int
    text: str


BOOKS = st.lists(
    st.builds(Book, st.sampled_from("abc"), st.just(0), st.none() | st.integers(0, 9)),
    max_size=3,
    unique_by=lambda book: book.title,
)
SHELVES = st.builds(
    lambda room, number, colour, books: Shelf(
        room,
        number,
        colour,
        tuple(msgspec.structs.replace(b, place=n) for n, b in enumerate(books)),
    ),
    st.sampled_from("xy"),
    st.integers(0, 1),
    st.none() | st.text("pq", max_size=1),
    BOOKS,
)
STEPS = st.one_of(
    st.tuples(st.just("put"), SHELVES),
    st.tuples(st.just("remove"), SHELVES),
    st.tuples(st.just("get"), SHELVES),
    st.tuples(st.just("select"), SHELVES),
    st.tuples(st.just("flush"), SHELVES),
    st.tuples(st.just("forget"), SHELVES),
)


class TablesCase(SynchronousTestCase):
    def setUp(self) -> None:
        self.open()

    def open(self) -> None:
        connection = empty_database()
        self.cursor: Any = connection.cursor()
        create(self.cursor, (Shelf, Notice))
        self.tables = Tables(self.cursor)

    def digest(self) -> int:
        """Compute the sum of all row hashes."""
        total = 0
        for name in ("shelves", "books", "notices"):
            self.cursor.execute(f"SELECT * FROM {name}")
            total += sum(TABLES[name].hash(row) for row in self.cursor.fetchall())
        return total


class ModelTests(TablesCase):
    @given(st.lists(STEPS, max_size=20))
    @settings(deadline=None)
    def test_behaves_like_a_dict(self, steps: list[tuple[str, Shelf]]) -> None:
        """After any operations, the cache, tables and digest agree with a dict."""
        self.open()
        expected: dict[tuple[str, int], Shelf] = {}
        for step, shelf in steps:
            key = shelf.room, shelf.number
            match step:
                case "put":
                    self.tables.put(shelf)
                    expected[key] = shelf
                case "remove":
                    self.tables.remove(shelf)
                    expected.pop(key, None)
                case "get":
                    self.assertEqual(self.tables.get(Shelf, key), expected.get(key))
                case "select":
                    found = self.tables.select(Shelf, "room = ?", shelf.room)
                    there = [s for s in expected.values() if s.room == shelf.room]
                    self.assertCountEqual(found, there)
                case "flush":
                    self.tables.flush()
                    self.assertEqual(self.tables.digest_delta, self.digest())
                case "forget":
                    self.tables.flush()
                    self.tables.clear_cache()
        self.tables.flush()
        self.assertEqual(self.tables.digest_delta, self.digest())
        found = Tables(self.cursor).select(Shelf, "TRUE")
        self.assertCountEqual(found, expected.values())


class UnitTests(TablesCase):
    def test_changes_stay_in_memory_until_flushed(self) -> None:
        self.tables.put(Notice(1, "closed"))

        self.assertEqual(self.tables.dirty_count, 1)
        self.assertIsNone(Tables(self.cursor).get(Notice, 1))
        self.tables.flush()
        self.assertEqual(self.tables.dirty_count, 0)
        self.assertEqual(Tables(self.cursor).get(Notice, 1), Notice(1, "closed"))

    def test_unique_value_can_move_between_rows_in_one_flush(self) -> None:
        self.tables.put(Notice(1, "closed"))
        self.tables.flush()

        self.tables.put(Notice(2, "closed"))
        self.tables.remove(Notice(1, "closed"))
        self.tables.flush()

        self.assertEqual(self.tables.select(Notice, "TRUE"), [Notice(2, "closed")])

    def test_cache_is_cleared_when_over_its_limit(self) -> None:
        self.patch(module, "OBJECTS_CACHED_MAX", 2)
        for number in range(4):
            self.tables.put(Shelf("x", number))
        self.tables.notes["worked out"] = 4

        self.tables.flush()

        self.assertEqual(self.tables.notes, {})
        self.assertEqual(self.tables.get(Shelf, ("x", 3)), Shelf("x", 3))

    def test_lines_count_towards_the_cache_limit(self) -> None:
        self.patch(module, "OBJECTS_CACHED_MAX", 3)
        books = tuple(Book(title, place) for place, title in enumerate("abc"))
        for lines, is_kept in ((books, False), (books[:2], True), (books[:1], True)):
            self.tables.put(Shelf("x", 1, lines=lines))
            self.tables.notes["worked out"] = 1
            self.tables.flush()
            self.assertEqual("worked out" in self.tables.notes, is_kept, lines)
