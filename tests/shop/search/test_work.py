"""The work for a page or a change does not grow with the catalogue.

SQLite counts the instructions that it runs, so these tests need no clock.
"""

from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop.catalogue.results import Item
from cartnet.shop.search import finder, updates
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.cursors import Cursor
from cartnet.shop.search.schema import Sql, read_state, write_state
from cartnet.shop.search.sqlite_index import SqliteIndex
from tests.shop.search.memory_disk import INDEX_PATH, MemoryDisk

LATE = Cursor("price", 0, 10**6 + 900, "").encode()


def item(number: int, stock: int = 5) -> Item:
    """A third of the items form one group, and a third a dear category."""
    name = f"Chair 椅子 {'qz' if number < 9 else ''}"
    if number in (2, 5, 8):
        return Item(f"i{number}", name, 1, stock, compare_at_price=2, position=number)
    if number % 3 == 0:
        return Item(f"i{number}", name, number, stock, group="Huge", option=str(number))
    if number % 3 == 1:
        return Item(f"i{number}", name, 10**6 + number, stock, "Dear > Chairs")
    options = {"Size": "XL" if number < 30 else "M"}
    return Item(f"i{number}", name, number, stock, options=options)


def store(sql: Sql, items: list[Item]) -> None:
    state = read_state(sql)
    updates.update(sql, state, {each.id: each for each in items}, {})
    write_state(sql, state)


class MeasuredIndex:
    def __init__(self, size: int, stock: int = 5) -> None:
        disk = MemoryDisk()
        self._index = SqliteIndex(disk, INDEX_PATH)
        Deferred.fromCoroutine(self._index.open())
        self._connection = disk.files[INDEX_PATH].connection
        items = [item(n, 5 if n < 9 else stock) for n in range(size)]
        self.instructions(lambda sql: store(sql, items))

    def instructions(self, job: Callable[[Sql], object]) -> int:
        ticks: list[None] = []
        done: list[object] = []
        self._connection.set_progress_handler(lambda: ticks.append(None), 20)
        Deferred.fromCoroutine(self._index.write(job)).addCallback(done.append)
        assert done, "the job failed"
        return 20 * len(ticks)


@pytest.fixture(scope="module")
def indexes() -> Iterator[tuple[MeasuredIndex, ...]]:
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(finder, "RESULTS_COUNTED_MAX", 20)
        patched.setattr(finder, "_TESTED_FIRST", 10)
        yield MeasuredIndex(1_000), MeasuredIndex(5_000)


@pytest.mark.parametrize(
    "args",
    [
        {},
        {"sort": "-price", "in_stock": True},
        {"sort": "price", "after": LATE},
        {"text": "chair", "sort": "price"},
        {"text": "椅子"},
        {"text": "hai"},
        {"text": "chairs", "forgiving": True},
        {"text": "qz"},
        {"text": "zq"},
        {"category": "Dear", "sort": "price"},
        {"category": "Dear", "text": "chair", "sort": "price"},
        {"featured": True},
        {"featured": True, "category": "Dear"},
        {"featured": True, "reduced": True},
        {"reduced": True, "ungrouped": True},
        {"options": ("Size:XL",), "in_stock": True},
        {"options": ("Size:XS", "Size:S")},
        {"options": ("Size:M",), "in_stock": True, "sort": "price"},
        {"options": ("Size:M",), "text": "chair", "sort": "-price"},
        {"group": "Huge"},
        {"ungrouped": True, "all": True},
        {"ungrouped": True, "all": True, "max_stock": 1},
        {"ungrouped": True, "all": True, "hidden": True},
    ],
    ids=str,
)
def test_a_page(indexes: tuple[MeasuredIndex, ...], args: dict[str, Any]) -> None:
    wanted = FindItemsArgs(limit=5, **args)
    small, large = (i.instructions(lambda s: finder.find(s, wanted)) for i in indexes)
    assert large < 1.5 * small + 500


def test_the_few_products_in_stock() -> None:
    indexes = MeasuredIndex(200, stock=0), MeasuredIndex(1_000, stock=0)
    searches: list[dict[str, Any]] = [
        {},
        {"sort": "-price"},
        {"category": "Dear"},
        {"text": "chair", "sort": "price"},
    ]
    for args in searches:
        job = partial(finder.find, args=FindItemsArgs(in_stock=True, **args))
        small, large = (index.instructions(job) for index in indexes)
        assert large < 1.5 * small + 500, args


@pytest.mark.parametrize("stock", [4, 0])
def test_a_sale(indexes: tuple[MeasuredIndex, ...], stock: int) -> None:
    sold = [item(number, stock) for number in (30, 31, 32)]
    small, large = (i.instructions(lambda sql: store(sql, sold)) for i in indexes)
    assert large < 1.5 * small + 500
