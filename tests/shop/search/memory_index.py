"""An index in memory that is filled directly, without a shop."""

from collections.abc import Callable, Iterable
from typing import Any

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.search import updates
from cartnet.shop.search.schema import Sql, read_state, write_state
from cartnet.shop.search.sqlite_index import SqliteIndex
from tests.shop.search.memory_disk import INDEX_PATH, MemoryDisk


def store(sql: Sql, items: Iterable[DescribedItem]) -> None:
    state, by_id = read_state(sql), {each.id: each for each in items}
    descriptions = {key: each.description or "" for key, each in by_id.items()}
    updates.update(sql, state, by_id, descriptions)
    write_state(sql, state)


class MemoryIndex:
    def __init__(self, items: Iterable[DescribedItem]) -> None:
        self._index = SqliteIndex(MemoryDisk(), INDEX_PATH)
        _result(self._index.open())
        _result(self._index.write(lambda sql: store(sql, items)))

    def read[T](self, job: Callable[[Sql], T]) -> T:
        result: T = _result(self._index.read(job))
        return result


def _result(coroutine: Any) -> Any:
    results: list[Any] = []
    Deferred.fromCoroutine(coroutine).addBoth(results.append)
    if isinstance(results[0], Failure):
        results[0].raiseException()
    return results[0]
