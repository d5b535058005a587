"""The index in a real file: its answers, and how it survives the loss of that file."""

import sqlite3
import threading
from base64 import urlsafe_b64encode
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from twisted.internet.defer import Deferred, succeed

from cartnet.base.errors import ApiError
from cartnet.replication.storage.database import ThreadedDisk
from cartnet.shop.search import sqlite_index
from cartnet.shop.search.builder import Builder
from cartnet.shop.search.schema import TEXT_VERSION, DiskFull, Sql, read_state
from cartnet.shop.search.sqlite_index import SqliteIndex, index_path
from tests.shop.memory import MemoryLog
from tests.shop.search.harness import CLOCK, ModelCase, Searcher, new_inventory, until

pytestmark = pytest.mark.standard


class SqliteIndexTests(ModelCase):
    def setUp(self) -> None:
        folder = Path(self.mktemp()).absolute()
        folder.mkdir()
        self.path = index_path(folder / "it0.db")
        self.searcher: Searcher | None = None

    async def tearDown(self) -> None:  # type: ignore[override]
        await self.stop()

    async def stop(self) -> None:
        def is_closed() -> bool:
            return not any(self.path.as_uri() in t.name for t in threading.enumerate())

        if self.searcher is not None:
            self.searcher.indexer.stop()
            self.searcher = None
        await until(lambda: succeed(is_closed()))

    async def start(self, store: MemoryLog) -> Searcher:
        await self.stop()
        self.searcher = Searcher(store, SqliteIndex(ThreadedDisk(CLOCK), self.path))
        return self.searcher

    async def start_with_chair(self, store: MemoryLog) -> Searcher:
        searcher = await self.start(store)
        await searcher.put("chair", "Gartenstuhl")
        await searcher.settle()
        return searcher

    async def assert_rebuilt(self, searcher: Searcher, reason: str) -> None:
        await searcher.settle()
        self.assertEqual(await searcher.ids(text="stuhl"), ["chair"])
        self.assertRegex(
            " ".join(searcher.log), f"rebuilding the search index: {reason}"
        )

    async def test_answers_match_the_model(self) -> None:
        await self.run_model(await self.start(new_inventory()), seed=1, rounds=9)

    @pytest.mark.full
    async def test_answers_match_the_model_in_a_long_run(self) -> None:
        await self.run_model(await self.start(new_inventory()), seed=2, rounds=60)

    @pytest.mark.full
    async def test_forgiving_searches_match_the_model(self) -> None:
        await self.run_forgiving_model(await self.start(new_inventory()), seed=1)

    async def test_sale_prices_are_indexed_in_place(self) -> None:
        await self.check_sale_prices(await self.start(new_inventory()), 3)

    async def test_sale_prices_are_indexed_in_bulk(self) -> None:
        await self.check_sale_prices(await self.start(new_inventory()), 60)

    async def test_a_build_does_not_sort_in_memory(self) -> None:
        """Some SQLite libraries ignore the setting for that."""
        index = SqliteIndex(ThreadedDisk(CLOCK), self.path)
        await index.open()
        await index.draft.create()

        def find_mode(sql: Sql) -> Any:
            sql.rows("CREATE TEMP TABLE sorted (a)")
            return sql.rows("PRAGMA temp.journal_mode")

        mode = await index.draft.write(find_mode)
        await index.discard()
        self.assertNotEqual(mode, [("memory",)])

    async def start_on_older_index(self) -> Searcher:
        """Start on an index like release 0.7.0's, without tokens for whole words."""
        store = new_inventory()
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(sqlite_index, "_whole_word_tokens", lambda _: [])
            patch.setattr(sqlite_index, "_RUNS", sqlite_index._Runs())
            searcher = await self.start(store)
            for name in ("Earring", "Gold ring", "Tin ring"):
                await searcher.put(name[:3], name)
            await searcher.settle()
        older = "UPDATE search_state SET state = json_remove(state, '$.text_version')"
        await searcher.index.write(lambda sql: sql.rows(older))
        return await self.start(store)

    async def test_an_older_index_answers_until_it_is_replaced(self) -> None:
        searcher = await self.start_on_older_index()
        is_building: Deferred[None] = Deferred()

        async def never_finish(_: Builder) -> bool:
            if not is_building.called:
                is_building.callback(None)
            return False

        patch = self.patch(Builder, "step", never_finish)
        await searcher.put("Gol", "Gold chain")
        searcher.indexer.on_applied()
        await is_building
        self.assertEqual(await searcher.ids(text="ring"), ["Tin", "Ear"])

        patch.restore()
        await searcher.settle()
        state = await searcher.index.read(read_state)
        self.assertEqual((state.text_version, searcher.log), (TEXT_VERSION, []))
        self.assertEqual(await searcher.ids(text="tin rings", forgiving=True), ["Tin"])

    async def test_an_older_index_is_kept_if_the_build_fails(self) -> None:
        async def fail(_: Builder) -> bool:
            raise DiskFull

        searcher = await self.start_on_older_index()
        self.patch(Builder, "step", fail)
        await searcher.put("new", "Cup")
        await searcher.settle()
        self.assertEqual((await searcher.index.read(read_state)).text_version, 0)
        self.assertEqual(
            await searcher.ids(text="rings", forgiving=True), ["Gol", "Tin", "Ear"]
        )

    async def test_a_list_with_coarse_ranks_keeps_its_order(self) -> None:
        searcher = await self.start(new_inventory())
        for name in ("Bowstring", "Earring", "Ring", "Tin ring"):
            await searcher.put(name[:3], name)
        await searcher.settle()
        after = urlsafe_b64encode(b'["relevance",1,"bowstring","iBow",null]').decode()
        found = []
        while after:
            page = await searcher.ask("find_items", text="ring", limit=1, after=after)
            found += [item["id"] for item in page["items"]]
            after = page["next"]
        self.assertEqual(found, ["Ear", "Rin", "Tin"])

    async def test_a_restart_rewrites_nothing(self) -> None:
        store = new_inventory()
        query = "SELECT number, id FROM search_items"
        searcher = await self.start_with_chair(store)
        before = await searcher.index.read(lambda sql: sql.rows(query))
        searcher = await self.start(store)
        await searcher.settle()
        self.assertEqual(await searcher.index.read(lambda sql: sql.rows(query)), before)
        self.assertEqual(searcher.log, [])

    async def test_damage_at_any_place_while_stopped(self) -> None:
        store = new_inventory()
        await self.start_with_chair(store)
        await self.stop()
        image = self.path.read_bytes()
        for start in range(0, len(image), 4096):
            await self.stop()
            self.path.write_bytes(
                image[:start] + b"\xee" * 4096 + image[start + 4096 :]
            )
            searcher = await self.start(store)
            await searcher.put("new", f"Stuhl {start}")
            await searcher.settle()
            self.assertEqual(await searcher.ids(text="stuhl"), ["new", "chair"], start)

    async def test_deleted_while_running(self) -> None:
        searcher = await self.start_with_chair(new_inventory())
        self.path.unlink()
        await searcher.put("table", "Table")
        await self.assert_rebuilt(searcher, "its file was deleted")
        self.assertTrue(self.path.exists())

    async def test_stopping_during_a_rebuild_leaves_nothing_open(self) -> None:
        searcher = await self.start_with_chair(new_inventory())
        self.path.unlink()
        await searcher.put("table", "Table")
        discard = searcher.index.discard
        discarded: Deferred[None] = Deferred()

        async def discard_slowly() -> None:
            await discard()
            CLOCK.callLater(0, discarded.callback, None)
            # Like the closing of a file, this ends normally even if it is cancelled.
            await Deferred(lambda cancelled: cancelled.callback(None))

        self.patch(searcher.index, "discard", discard_slowly)
        searcher.indexer.on_applied()
        await discarded
        await self.stop()
        self.assertFalse(self.path.exists())

    async def test_damage_that_only_a_search_meets(self) -> None:
        searcher = await self.start_with_chair(new_inventory())

        def damage(sql: Sql) -> None:
            sql.rows("DROP TABLE search_sums")
            sql.rows("DROP TABLE search_texts")

        await searcher.index.write(damage)
        with pytest.raises(ApiError, match="being built"):
            await searcher.ids(text="stuhl")
        await self.assert_rebuilt(searcher, "no such table")

    async def test_a_file_of_another_program_or_release(self) -> None:
        store = new_inventory()
        with closing(sqlite3.connect(self.path)) as connection:
            connection.execute("CREATE TABLE other (a)")
        searcher = await self.start_with_chair(store)
        await self.assert_rebuilt(searcher, "no such table")

        await searcher.index.write(
            lambda sql: sql.rows("""UPDATE search_state SET state = '{"layout":0}'""")
        )
        await self.assert_rebuilt(searcher, "it was written by another release")

    async def test_another_shops_index(self) -> None:
        other = await self.start(new_inventory("other"))
        await other.put("stool", "Stuhl")
        await other.settle()
        searcher = await self.start_with_chair(new_inventory())
        await self.assert_rebuilt(searcher, "it belongs to another shop")

    async def test_another_history_at_the_same_revision(self) -> None:
        """A restored shop has its old id, and may reach the index's revision again."""
        lost = await self.start(new_inventory())
        await lost.put("stool", "Stuhl", category="Lost")
        await lost.settle()
        searcher = await self.start_with_chair(new_inventory())
        self.assertEqual(await searcher.ids(text="stuhl"), ["chair"])
        self.assertEqual((await searcher.ask("list_categories"))["categories"], [])
