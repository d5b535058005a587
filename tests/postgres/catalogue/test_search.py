"""The search index in PostgreSQL."""

from random import Random

import pytest
from twisted.internet import reactor
from twisted.internet.defer import Deferred, gatherResults
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import CATEGORY_CHARACTERS_MAX
from cartnet.config.shop import Terms
from cartnet.postgres import search_index
from cartnet.postgres.older_releases import VERSION_SETTING
from cartnet.postgres.search_index import DatabaseIndex
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.details import EXTRA_CATEGORIES_BYTES_MAX
from cartnet.shop.search import options
from cartnet.shop.search.schema import Sql, read_state, write_state
from tests.postgres.server import Server
from tests.postgres.shop import DatabaseShop
from tests.shop.search import model
from tests.shop.search.harness import ModelCase, Searcher

TRIGRAM_INDEXES = "SELECT count(*) FROM pg_indexes WHERE indexdef LIKE '%trgm%'"


class DatabaseIndexTests(ModelCase):
    @pytest.fixture(autouse=True)
    def _database(self, server: Server, engine: str) -> None:
        self.server, self.engine = server, engine

    def sql(self, text: str) -> str:
        return self.server.sql(text, self.engine.rpartition("/")[2]).strip()

    async def start(self) -> Searcher:
        """Start another process."""
        shop = DatabaseShop(self.engine, Terms(payment_seconds=3_600))
        self.addCleanup(shop.pool.stop)
        await shop.open()
        searcher = Searcher(
            shop.groups["it"], DatabaseIndex(shop.pool, "it", reactor, Logger())
        )
        self.addCleanup(searcher.indexer.stop)
        return searcher

    async def test_answers_match_the_model(self) -> None:
        await self.run_model(await self.start(), seed=3, rounds=4)
        self.assertEqual(self.sql(TRIGRAM_INDEXES), "2")

    async def test_answers_match_the_model_without_the_extension(self) -> None:
        """The role owns the inventory's schema, but may not create an extension."""
        await self.start()
        self.sql(
            "CREATE ROLE searcher LOGIN;"
            " GRANT ALL ON SCHEMA it, lb, s1, s2 TO searcher;"
            " GRANT ALL ON ALL TABLES IN SCHEMA it, lb, s1, s2 TO searcher;"
            " GRANT ALL ON ALL SEQUENCES IN SCHEMA it, lb, s1, s2 TO searcher"
        )
        self.engine = self.engine.replace("postgres@", "searcher@")
        await self.run_model(await self.start(), seed=4, rounds=7)
        self.assertEqual(self.sql(TRIGRAM_INDEXES), "0")
        await self.run_forgiving_model(await self.start(), seed=4)

    async def test_sale_prices_are_indexed(self) -> None:
        await self.check_sale_prices(await self.start(), 60)

    async def test_the_longest_categories_fit_in_an_index_row(self) -> None:
        """Random text cannot be compressed, and each character takes four bytes."""
        searcher, random = await self.start(), Random(1)
        lengths = [EXTRA_CATEGORIES_BYTES_MAX // 4 - 8 * 40, *[40] * 8]
        main, *extra = (
            "".join(map(chr, random.choices(range(0x20000, 0x2A000), k=length)))
            for length in (CATEGORY_CHARACTERS_MAX, *lengths)
        )
        await searcher.put("x", "X", category=main, extra_categories=tuple(extra))
        await searcher.settle()
        self.assertEqual(await searcher.ids(category=extra[-1]), ["x"])

    async def test_forgiving_searches_match_the_model(self) -> None:
        await self.run_forgiving_model(await self.start(), seed=3)

    async def test_a_process_that_is_shut_out_cannot_update_the_index(self) -> None:
        """It would leave out the fields that it does not know."""
        searcher = await self.start()
        await searcher.settle()

        def update_as_older_release(sql: Sql) -> None:
            sql.rows(f"SET LOCAL {VERSION_SETTING} = {versions.V7}")
            write_state(sql, read_state(sql))

        with pytest.raises(Exception, match="uses features of format version"):
            await searcher.index.write(update_as_older_release)
        self.sql(
            f"SET {VERSION_SETTING} = {versions.NEWEST};"
            f" UPDATE it.machine SET minimum_version = {versions.V7}"
        )
        await searcher.index.write(update_as_older_release)

    async def test_rows_of_an_older_release_are_corrected_in_place(self) -> None:
        searcher = await self.start()
        for size in ("X-Large", "X-Small"):
            await searcher.put(size, "Cap", group="Cap", option=size)
        await searcher.settle()
        self.sql(
            f"SET {VERSION_SETTING} = {versions.NEWEST};"
            " UPDATE it.search_items SET option_key = 'w' || lower(id);"
            " UPDATE it.search_state SET state = state::jsonb - 'text_version'"
        )
        self.assertEqual(await searcher.ids(group="Cap"), ["X-Large", "X-Small"])
        searcher = await self.start()
        await searcher.settle()
        self.assertEqual(await searcher.ids(group="Cap"), ["X-Small", "X-Large"])
        self.assertEqual(searcher.log, [])
        self.assertFalse(await searcher.index.open())

    async def test_the_index_of_release_0_8_0_gains_its_reductions(self) -> None:
        searcher = await self.start()
        await searcher.put("cap", "Cap", compare_at_price=9)
        await searcher.settle()
        searcher.indexer.stop()
        self.sql(
            f"SET {VERSION_SETTING} = {versions.NEWEST};"
            " ALTER TABLE it.search_items DROP position, DROP reduced,"
            " DROP options, DROP option_labels;"
            " UPDATE it.search_state SET state = state::jsonb - 'has_reductions'"
        )
        searcher = await self.start()
        await searcher.settle()
        self.assertEqual(await searcher.ids(reduced=True), ["cap"])
        self.assertEqual(searcher.log, [])
        self.assertFalse(await searcher.index.open())

    async def test_merged_and_rare_options(self) -> None:
        self.patch(options, "OPTION_VARIANTS_MAX", 1)
        searcher = await self.start()
        for item in "abc":
            await searcher.put(item, "Cap", options={"Size": "M"})
        await searcher.put("x", "Hat", options={"Color": "Gray"})
        await searcher.put("y", "Hat", options={"Colour": "Grey"})
        await searcher.settle()
        aliases = [
            {"spelling": "Color", "shown_as": "Colour"},
            {"spelling": "Gray", "shown_as": "Grey", "option": "Color"},
        ]
        found = await searcher.ids(options=["Color:Grey"], aliases=aliases)
        self.assertEqual(found, ["x", "y"])
        page = await searcher.ask(
            "find_items", with_options=True, option_names=["Color"], aliases=aliases
        )
        self.assertEqual(
            page["option_values"], [{"name": "Colour", "values": ["Grey"]}]
        )

    async def test_a_product_lists_its_variants_options(self) -> None:
        searcher = await self.start()
        for size in "MS":
            await searcher.put(size, "Cap", group="Cap", options={"Size": size})
        await searcher.settle()
        page = await searcher.ask("find_items", with_variant_options=True)
        self.assertEqual(page["items"][0]["variant_options"], {"Size": ["S", "M"]})

    async def test_a_name_with_a_colon_that_0_12_0_left_out_is_restored(self) -> None:
        searcher = await self.start()
        await searcher.put("cap", "Cap", options={"Size:": "M"})
        await searcher.settle()
        searcher.indexer.stop()
        self.sql(
            f"SET {VERSION_SETTING} = {versions.NEWEST};"
            " UPDATE it.search_items SET options = '', option_labels = '';"
            " UPDATE it.search_state SET state = state::jsonb - 'has_text_version_2'"
        )

        searcher = await self.start()
        await searcher.settle()

        self.assertEqual(await searcher.ids(options=["Size:M"]), ["cap"])

    async def test_processes_take_turns(self) -> None:
        self.shrink_limits()
        random = Random(5)
        searchers = [await self.start() for _ in range(3)]
        staged = [StagedItem(f"i{n}", **model.random_fields(random)) for n in range(90)]
        await searchers[0].import_items(staged, replace=True)
        await gatherResults([Deferred.fromCoroutine(s.settle()) for s in searchers])
        await self.compare(searchers[1], random)
        lines = {line for each in searchers for line in each.log}
        self.assertEqual(lines, {"the search index is ready"})

    async def test_dropped_tables_are_rebuilt(self) -> None:
        searcher = await self.start()
        for table in ("search_state", "search_products"):
            await searcher.settle()
            self.sql(f"DROP TABLE it.{table}")
            await searcher.settle()
            self.assertEqual(await searcher.ids(text="item"), ["A", "B", "C"])

    async def test_a_slow_query_is_refused(self) -> None:
        searcher = await self.start()
        await searcher.settle()
        limit = self.patch(search_index, "SEARCH_SECONDS_MAX", 0.3)
        with pytest.raises(ApiError) as refusal:  # The queries share the limit.
            await searcher.index.read(
                lambda sql: [sql.rows("SELECT pg_sleep(0.1)::text") for _ in range(9)]
            )
        self.assertEqual(refusal.value.code, "too_large")
        await searcher.index.write(lambda sql: sql.rows("SELECT pg_sleep(0.4)::text"))
        limit.restore()
        self.assertEqual(await searcher.ids(text="item"), ["A", "B", "C"])
