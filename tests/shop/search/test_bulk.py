"""Bulk builds in real files, one job at a time, with changes and faults in between."""

import shutil
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from random import Random
from typing import Any, cast

import msgspec
import pytest
from twisted.internet.defer import Deferred, execute
from twisted.internet.task import Clock
from twisted.logger import Logger, formatEvent
from twisted.python.failure import Failure

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.storage.local_files import LocalFiles
from cartnet.shop.catalogue import commands, rules, view
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.search import indexer
from cartnet.shop.search.schema import Sql, read_state
from cartnet.shop.search.sqlite_index import SqliteIndex, draft_path
from tests.shop.memory import MemoryLog
from tests.shop.search import model
from tests.shop.search.harness import new_inventory
from tests.shop.search.memory_index import MemoryIndex

pytestmark = pytest.mark.standard

READY = "the search index is ready"
CANNOT_BUILD = "cannot build a new search index, so the old one is updated"


class SteppedDisk(LocalFiles):
    """A disk whose jobs wait until the test runs them.

    :ivar fails: Returns whether a job on a file finds the disk full.
    :ivar capacity: The bytes that the files of a folder may take.
    """

    def __init__(self) -> None:
        self.jobs: list[Callable[[], object]] = []
        self.workers: list[SteppedWorker] = []
        self.renames = 0
        self.fails: Callable[[Path], bool] = lambda _: False
        self.capacity = 2**40

    def open(self, path: Path, *, read_only: bool) -> SteppedWorker:
        self.workers.append(SteppedWorker(self, path))
        return self.workers[-1]

    def open_scratch(self, path: Path) -> SteppedWorker:
        return self.open(path, read_only=False)

    def free_bytes(self, folder: Path) -> int:
        return self.capacity - sum(each.stat().st_size for each in folder.iterdir())

    def replace(self, source: Path, target: Path) -> None:
        assert target not in [each.path for each in self.workers]
        super().replace(source, target)
        self.renames += 1

    def yield_to_threads(self) -> None:
        """Do nothing, because there is only one thread."""


class SteppedWorker:
    def __init__(self, disk: SteppedDisk, path: Path) -> None:
        self._disk, self.path = disk, path
        self._connection = sqlite3.connect(path, isolation_level=None)
        self._connection.execute("PRAGMA synchronous = OFF")
        self._connection.execute("PRAGMA journal_mode = WAL")

    def run(self, job: Callable[[Any], Any]) -> Deferred[Any]:
        def run() -> Any:
            if self._disk.fails(self.path):
                raise sqlite3.OperationalError("database or disk is full")
            return job(self._connection)

        return self._queue(run)

    def interrupt(self) -> None:
        """Do nothing, because no statement can be running during this call."""

    def close(self) -> Deferred[None]:
        def close() -> None:
            self._connection.close()
            self._disk.workers.remove(self)

        return self._queue(close)

    def _queue(self, job: Callable[[], Any]) -> Deferred[Any]:
        done: Deferred[Any] = Deferred()
        self._disk.jobs.append(lambda: execute(job).chainDeferred(done))
        return done


class Replica:
    """An indexer for a store, with its own clock and disk."""

    def __init__(self, store: MemoryLog, folder: Path) -> None:
        folder.mkdir(exist_ok=True)
        self.store, self.path = store, folder / "it0.search.db"
        self.clock, self.disk = Clock(), SteppedDisk()
        self.log: list[str] = []
        observer: Any = lambda event: self.log.append(formatEvent(event))  # noqa: E731
        self.indexer = indexer.Indexer(
            SqliteIndex(self.disk, self.path),
            store,
            cast("Any", self.clock),
            Logger(observer=observer),
        )
        self.indexer.on_applied()

    def step(self) -> bool:
        """Run the next job or timer, and return whether there was one."""
        if self.disk.jobs:
            self.disk.jobs.pop(0)()
        elif timers := self.clock.getDelayedCalls():
            self.clock.advance(min(t.getTime() for t in timers) - self.clock.seconds())
        else:
            return False
        return True

    def steps(self) -> Iterator[int]:
        for number in range(5_000):
            if not self.step():
                return
            yield number
        raise AssertionError("the indexer never comes to rest")

    def settle(self) -> None:
        self.indexer.on_applied()
        list(self.steps())

    def start(self, coroutine: Any) -> list[Any]:
        """Start a coroutine, and return a list that will get its outcome."""
        outcome: list[Any] = []
        Deferred.fromCoroutine(coroutine).addBoth(outcome.append)
        return outcome

    def stop(self) -> None:
        self.indexer.stop()
        list(self.steps())
        assert not self.disk.workers

    def check_and_stop(self) -> None:
        """Check that the index ends up as if it had been written item by item."""
        self.settle()
        found = self.start(self.indexer.query(contents))
        current = self.start(self.indexer.catch_up(even_in_pass=True))
        self.stop()
        assert current == [True]
        assert found == [MemoryIndex(catalogue(self.store)).read(contents)]
        assert [each.name for each in self.path.parent.iterdir()] == [self.path.name]


def read(store: MemoryLog, query: Callable[[Any], Any]) -> Any:
    return store.read(query).result


def catalogue(store: MemoryLog) -> list[DescribedItem]:
    items = read(store, lambda tables: rules.list_page(tables, None, 10**6)).items
    return msgspec.json.decode(msgspec.json.encode(items), type=list[DescribedItem])


def contents(sql: Sql) -> dict[str, Any]:
    """Return all of an index, with ids and keys in place of their arbitrary numbers."""
    ids = dict(sql.rows("SELECT number, id FROM search_items"))
    keys = dict(sql.rows("SELECT number, product_key FROM search_products"))
    sql.rows(
        "CREATE VIRTUAL TABLE temp.t USING fts5vocab(main, search_tokens, instance)"
    )
    tokens = sorted((ids[n], term) for n, term in sql.rows("SELECT doc, term FROM t"))
    sql.rows("DROP TABLE t")

    def table(name: str) -> list[Any]:
        return sql.rows(f"SELECT * FROM {name}")

    state = read_state(sql)
    assert state.last_number >= max([0, *ids, *keys])
    return {
        "totals": (
            state.items,
            state.products,
            state.hidden,
            state.units,
            state.sold_out,
        ),
        "items": sorted((keys[r[1]], *r[2:]) for r in table("search_items")),
        "texts": sorted((ids[r[0]], *r[1:]) for r in table("search_texts")),
        "products": sorted(
            (r[0], keys[r[1]], *r[2:]) for r in table("search_products")
        ),
        "sums": sorted((keys[r[0]], *r[1:]) for r in table("search_sums")),
        "categories": table("search_categories"),
        "tokens": tokens,
        "schema": sql.rows("SELECT name, sql FROM sqlite_master ORDER BY name"),
        "statistics": table("sqlite_stat1"),
        "integrity": sql.rows("PRAGMA integrity_check"),
    }


def import_items(store: MemoryLog, random: Random, count: int) -> None:
    batch = f"b{len(store.memory.entries)}"
    items = tuple(
        commands.StagedItem(f"SKU-{n}", **model.random_fields(random))
        for n in random.sample(range(90), count)
    )
    before = read(store, view.reloaded_at)
    store.require_version(versions.V7)
    store.propose(commands.ContinueImport())
    store.propose(commands.BeginImport(None, None, batch, True))
    store.propose(commands.AddImportItems(None, None, batch, 0, items))
    store.propose(commands.CommitImport(None, None, batch, count))
    assert read(store, view.reloaded_at) > before


def change_item(store: MemoryLog, random: Random) -> None:
    item = f"SKU-{random.randrange(90)}"
    choices = [
        commands.PutItem(None, None, item, **model.random_fields(random)),
        commands.ChangeItem(None, None, item, None, None, random.randrange(2)),
        commands.RemoveItem(None, None, item),
    ]
    store.propose(random.choice(choices))


@pytest.fixture(autouse=True)
def _small_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(indexer, "INDEX_PAGE_ITEMS_MAX", 7)
    monkeypatch.setattr(indexer, "INDEX_CHANGES_MAX", 12)
    monkeypatch.setattr(indexer, "INDEX_REWRITES_MAX", 5)


def before_rebuild(folder: Path, seed: int = 0, items: int = 16) -> Replica:
    """Return a replica with a complete index, just after a large import."""
    replica = Replica(new_inventory(), folder)
    replica.settle()
    import_items(replica.store, Random(seed), items)
    replica.indexer.on_applied()
    replica.disk.renames = 0
    return replica


def seeds(quick: int, full: int) -> list[Any]:
    marked = (pytest.param(n, marks=pytest.mark.full) for n in range(quick, full))
    return [*range(quick), *marked]


@pytest.mark.parametrize("seed", seeds(2, 20))
def test_bulk_tables_equal_incremental_ones(tmp_path, seed):
    """No pass follows these builds, so it cannot repair their mistakes."""
    random, replica = Random(seed), before_rebuild(tmp_path, seed, 70)
    for _ in replica.steps():
        if replica.disk.renames:
            break
        if seed and random.random() < 0.3:
            change_item(replica.store, random)
    with closing(sqlite3.connect(replica.path)) as file:
        (state,) = file.execute("SELECT state FROM search_state").fetchone()
    assert msgspec.json.decode(state)["pass_after"] is None
    replica.check_and_stop()
    assert (replica.disk.renames, replica.log) == (1, [READY])


@pytest.mark.parametrize("seed", seeds(1, 12))
def test_searches_are_answered_truthfully_throughout(tmp_path, seed):
    """Imports and bursts of changes look like an installed snapshot to the indexer."""
    random, replica = Random(seed), before_rebuild(tmp_path, seed, 40)
    store, searches, revisions = replica.store, [], []

    async def search() -> None:
        revision = read(store, view.revision)
        is_current = await replica.indexer.catch_up(even_in_pass=True)
        state = await replica.indexer.query(read_state)
        revisions.append(state.revision)
        if is_current:
            assert state.revision >= revision

    for number in replica.steps():
        if number < 400:
            if number % 2:
                continue
            draw = random.random()
            if draw < 0.01:
                import_items(store, random, 40)
            for _ in range(30 if draw > 0.98 else draw > 0.8):
                change_item(store, random)
            searches.append(replica.start(search()))
    assert all(each == [None] for each in searches)
    assert revisions == sorted(revisions)
    assert replica.disk.renames
    replica.check_and_stop()


def test_the_old_index_answers_at_every_step_and_follows_edits(tmp_path):
    replica = before_rebuild(tmp_path)
    while not draft_path(replica.path).exists():
        replica.step()
    replica.store.propose(commands.PutItem(None, None, "new", "New", 1, 1))
    current = replica.start(replica.indexer.catch_up(even_in_pass=True))
    while not current:
        replica.step()
    assert (current, replica.disk.renames) == ([False], 0)

    def find(sql: Sql) -> list[Any]:
        return sql.rows("SELECT id FROM search_items WHERE id = 'new'")

    searches = []
    while not replica.disk.renames or not all(searches):
        if not replica.disk.jobs:
            replica.step()
        searches.append(replica.start(replica.indexer.query(find)))
        for _ in range(len(replica.disk.jobs)):
            replica.step()
    assert all(each == [[("new",)]] for each in searches)
    replica.check_and_stop()


@pytest.mark.parametrize("stride", [41, pytest.param(1, marks=pytest.mark.full)])
def test_a_crash_at_any_step(tmp_path, stride):
    replica = before_rebuild(tmp_path / "running")
    for number in replica.steps():
        if number % stride == 0:
            copy = shutil.copytree(replica.path.parent, tmp_path / str(number))
            restarted = Replica(replica.store, copy)
            restarted.check_and_stop()
            assert restarted.log == []
    replica.stop()
    assert replica.disk.renames == 1


@pytest.mark.parametrize("fault", ["stop", "full disk"])
@pytest.mark.parametrize("stride", [67, pytest.param(1, marks=pytest.mark.full)])
def test_a_fault_at_any_step(tmp_path, fault, stride):
    for steps in range(0, 1_000, stride):
        replica = before_rebuild(tmp_path / str(steps))
        is_over = not all(replica.step() for _ in range(steps))
        if fault == "stop":
            replica.stop()
            assert replica.log == [READY]
            replica = Replica(replica.store, replica.path.parent)
        else:
            replica.disk.fails = lambda _: True
            replica.step()
            replica.disk.fails = lambda _: False
        replica.check_and_stop()
        if is_over:
            return
    raise AssertionError("the build never ends")


def test_without_room_for_a_second_file_the_index_is_updated_in_place(tmp_path):
    replica = before_rebuild(tmp_path)
    replica.disk.fails = draft_path(replica.path).__eq__
    replica.check_and_stop()
    assert replica.disk.renames == 0
    assert replica.log[1:] == [f"{CANNOT_BUILD}: database or disk is full"]


def search_until_settled(replica: Replica) -> list[Any]:
    """Search all the time, and return the failures."""
    searches = []
    for _ in replica.steps():
        searches.append(replica.start(replica.indexer.query(read_state)))
        for _ in range(len(replica.disk.jobs)):
            replica.step()
    return [outcome for (outcome,) in searches if isinstance(outcome, Failure)]


def test_a_build_leaves_free_space_for_the_replica(tmp_path):
    replica = before_rebuild(tmp_path, items=70)
    disk, draft = replica.disk, draft_path(replica.path)
    disk.capacity -= disk.free_bytes(tmp_path) - 200_000  # A draft would fit.
    while not draft.exists():
        replica.step()
    while draft.exists():
        assert draft.stat().st_size <= 100_000
        replica.step()
    replica.check_and_stop()
    assert replica.log[1:] == [f"{CANNOT_BUILD}: database or disk is full"]


def test_the_old_index_outlives_a_draft_that_fills_the_disk(tmp_path):
    replica = before_rebuild(tmp_path)
    draft = draft_path(replica.path)
    while not draft.exists():
        replica.step()
    write = SqliteIndex.write

    async def write_unless_full(index: SqliteIndex, job: Any) -> Any:
        def fail(_: Sql) -> None:
            raise sqlite3.OperationalError("database or disk is full")

        return await write(index, fail if draft.exists() else job)

    replica.store.propose(commands.PutItem(None, None, "new", "New", 1, 1))
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(SqliteIndex, "write", write_unless_full)
        assert search_until_settled(replica) == []
    replica.check_and_stop()
    assert replica.log[1:] == [f"{CANNOT_BUILD}: database or disk is full"]


def test_the_old_index_answers_throughout_a_failed_rename(tmp_path, monkeypatch):
    def fail(*_: Path) -> None:
        raise OSError("no rename")

    replica = before_rebuild(tmp_path)
    monkeypatch.setattr(replica.disk, "replace", fail)
    assert search_until_settled(replica) == []
    replica.check_and_stop()
    assert replica.log[1:] == [f"{CANNOT_BUILD}: no rename"]


def test_a_draft_that_cannot_be_deleted_does_not_stop_searches(tmp_path):
    replica = before_rebuild(tmp_path)
    replica.stop()
    draft_path(replica.path).mkdir()
    replica = Replica(replica.store, tmp_path)
    replica.settle()
    draft_path(replica.path).rmdir()
    replica.check_and_stop()
    assert replica.log == [f"{CANNOT_BUILD}: unable to open database file"]


def test_another_program_holds_the_old_file_and_its_wal(tmp_path):
    replica = before_rebuild(tmp_path)
    with closing(sqlite3.connect(replica.path, isolation_level=None)) as other:
        other.execute("BEGIN")
        count = partial(other.execute, "SELECT count(*) FROM search_items")
        before = count().fetchall()
        replica.settle()
        assert count().fetchall() == before
    replica.check_and_stop()
    assert (replica.disk.renames, replica.log) == (1, [READY])


def test_a_leftover_draft_is_deleted(tmp_path):
    for suffix in ("", "-wal", "-shm"):
        (tmp_path / f"it0.new.search.db{suffix}").write_bytes(b"damaged" * 1_000)
    replica = Replica(new_inventory(), tmp_path)
    replica.check_and_stop()
    assert replica.log == [READY]


def test_a_pass_gives_way_to_a_build_only_if_many_items_differ(tmp_path):
    replica = before_rebuild(tmp_path, items=40)
    replica.settle()
    import_items(replica.store, Random(0), 40)  # The same items again.
    replica.settle()
    assert replica.disk.renames == 1
    import_items(replica.store, Random(1), 40)
    replica.check_and_stop()
    assert replica.disk.renames == 2


def test_after_a_start_searches_need_not_wait_for_a_step(tmp_path, monkeypatch):
    replica = before_rebuild(tmp_path)
    replica.check_and_stop()
    replica = Replica(replica.store, tmp_path)
    monkeypatch.setattr(SqliteIndex, "write", lambda *_: Deferred())  # A busy disk.

    async def search() -> int:
        assert not await replica.indexer.catch_up(even_in_pass=False)
        return (await replica.indexer.query(read_state)).items

    found = replica.start(search())
    list(replica.steps())
    replica.stop()
    assert found == [16]


def test_another_shops_index_never_answers(tmp_path):
    before_rebuild(tmp_path).check_and_stop()
    replica = Replica(new_inventory("other"), tmp_path)
    searches = []
    for number in replica.steps():
        if number < 60 and number % 3 == 0:
            searches.append(replica.start(replica.indexer.query(read_state)))
    for (outcome,) in searches:
        is_refused = isinstance(getattr(outcome, "value", None), ApiError)
        assert is_refused or outcome.origin == "other"
    replica.check_and_stop()


def test_a_pass_pauses_for_a_running_search(tmp_path):
    replica = before_rebuild(tmp_path)
    replica.check_and_stop()
    replica = Replica(replica.store, tmp_path)
    replica.step()
    while replica.disk.jobs:
        replica.step()
    replica.step()  # The second step of the pass begins.
    found = replica.start(replica.indexer.query(read_state))
    slow_search = replica.disk.jobs.pop()
    replica.clock.advance(0.1)
    while replica.disk.jobs:
        replica.step()
    replica.clock.advance(0)
    assert not replica.disk.jobs
    slow_search()
    assert found[0].pass_after
    replica.check_and_stop()
