"""The search handlers on a store and an index of either engine, on the real reactor."""

from collections.abc import Awaitable, Callable
from functools import partial
from random import Random
from types import SimpleNamespace
from typing import Any, cast

import msgspec
from twisted.internet import reactor
from twisted.internet.task import Clock, deferLater
from twisted.logger import Logger, formatEvent
from twisted.trial.unittest import TestCase

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.postgres.gateway.local_client import LocalClient
from cartnet.replication.objects.commands import Command, CommandRejected, InitGroup
from cartnet.replication.objects.store import Store
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.catalogue import rules, view
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    ChangeItem,
    CommitImport,
    ContinueImport,
    PutItem,
    RemoveItem,
    StagedItem,
)
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.sales.commands import PutSale, RemoveSale
from cartnet.shop.search import finder, indexer, listings, samples
from cartnet.shop.search.forgiving import rewrite
from cartnet.shop.search.handlers import SearchHandlers
from cartnet.shop.search.schema import Index, IndexDamaged, read_state
from cartnet.shop.search.text import search_words
from tests.shop.memory import MemoryGroup, MemoryLog
from tests.shop.search import forgiving_model, model
from tests.shop.search.memory_index import MemoryIndex

CLOCK = cast("Any", reactor)


async def until(condition: Callable[[], Awaitable[object]]) -> None:
    """Wait for a condition. The test's own timeout ends a wait that is in vain."""
    while not await condition():
        await deferLater(CLOCK, 0.005)


class Searcher:
    """One process's search handlers.

    :ivar log: The lines that they have logged.
    """

    def __init__(self, store: Store, index: Index) -> None:
        self.store, self.index = store, index
        self.log: list[str] = []
        observer: Any = lambda event: self.log.append(formatEvent(event))  # noqa: E731
        environment: Any = SimpleNamespace(clock=CLOCK, real_clock=CLOCK)
        dispatcher = Dispatcher(
            store, environment, 30, Logger(observer=observer), print
        )
        self.indexer = SearchHandlers(dispatcher, index).indexer
        calls: Any = SimpleNamespace(call=dispatcher.dispatch)
        self._client = LocalClient(store.group, calls, CLOCK)

    async def ask(self, call: str, **args: Any) -> Any:
        if args.get("sort") == "featured":  # As a balancer does.
            args |= {"sort": "name", "featured": True}
        return msgspec.json.decode(await self._client.call(call, args, resend=True))

    async def pages(self, call: str, **args: Any) -> list[Any]:
        pages = [await self.ask(call, **args)]
        while after := pages[-1]["next"]:
            pages.append(await self.ask(call, after=after, **args))
        return pages

    async def ids(self, **args: Any) -> list[str]:
        pages = await self.pages("find_items", **args)
        return [item["id"] for page in pages for item in page["items"]]

    async def catalogue(self) -> Any:
        page = await self.store.read(lambda t: rules.list_page(t, None, 10**6))
        return msgspec.json.decode(msgspec.json.encode(page.items))

    async def propose(self, command: Command) -> None:
        result = await self.store.propose(command)
        assert not isinstance(result, CommandRejected), result

    async def put(self, item: str, name: str, **fields: Any) -> None:
        fields = {"price": 1, "stock": 1, **fields}
        await self.propose(PutItem(None, None, item, name, **fields))

    async def import_items(self, items: list[StagedItem], *, replace: bool) -> None:
        """Commit an import job, without merging it."""
        batch = f"b{await self.store.read(view.revision)}"
        await self.store.require_version(versions.V7)
        await self.propose(BeginImport(None, None, batch, replace))
        await self.propose(AddImportItems(None, None, batch, 0, tuple(items)))
        await self.propose(CommitImport(None, None, batch, len(items)))

    async def settle(self) -> None:
        """Wait until the index is complete and up to date."""

        async def is_settled() -> bool:
            try:
                await self.ask("find_items")
                state = await self.index.read(read_state)
            except ApiError, IndexDamaged:
                return False
            revision = await self.store.read(view.revision)
            return state.pass_after is None and state.revision == revision

        await until(is_settled)


class ModelCase(TestCase):
    """Compares an engine with the model, under limits that tiny catalogues cross."""

    def shrink_limits(self) -> None:
        self.patch(finder, "RESULTS_COUNTED_MAX", 6)
        self.patch(finder, "_TESTED_FIRST", 4)
        self.patch(finder, "_TESTED_MAX", 12)
        self.patch(indexer, "INDEX_PAGE_ITEMS_MAX", 7)
        self.patch(indexer, "INDEX_CHANGES_MAX", 12)
        self.patch(indexer, "INDEX_REWRITES_MAX", 20)
        self.patch(listings, "IDS_PER_PART", 10)
        self.patch(listings, "IDS_PER_PAGE_MAX", 4)

    async def run_model(self, searcher: Searcher, seed: int, rounds: int) -> None:
        """Change the catalogue in every way, and compare after each round."""
        self.shrink_limits()
        random = Random(seed)
        for number in range(rounds):
            is_import = number % 3 == 0
            if is_import:
                ids = random.sample(range(90), 70 if number % 2 == 0 else 15)
                staged = [
                    StagedItem(f"SKU-{n}", **model.random_fields(random)) for n in ids
                ]
                await searcher.import_items(staged, replace=number != 6)
            for _ in range(0 if is_import else random.choice([3, 10, 30])):
                await self._change(searcher, random)
            await searcher.settle()
            await self.compare(searcher, random)
            if is_import:
                await searcher.propose(ContinueImport())
        self.assertEqual(searcher.log, ["the search index is ready"])

    async def _change(self, searcher: Searcher, random: Random) -> None:
        item, fields = f"SKU-{random.randrange(90)}", model.random_fields(random)
        name = random.choice(["stock"] * 5 + list(fields))
        one = {"name": None, "price": None, "stock": None, name: fields[name]}
        commands = [
            PutItem(None, None, item, **fields),
            RemoveItem(None, None, item),
            *[ChangeItem(None, None, item, **one)] * 4,
        ]
        await searcher.store.propose(random.choice(commands))

    async def run_forgiving_model(self, searcher: Searcher, seed: int) -> None:
        """Search for damaged names, and compare with the model and with SQLite."""
        self.shrink_limits()
        self.patch(samples, "_TESTED_FIRST", 20)
        self.patch(samples, "_SAMPLE_ITEMS_MAX", 4)
        random = Random(seed)
        fields = forgiving_model.random_catalogue(random)
        staged = [StagedItem(f"SKU-{n}", **each) for n, each in enumerate(fields)]
        await searcher.import_items(staged, replace=True)
        await searcher.settle()
        items = await searcher.catalogue()
        # This index numbers the items in the opposite order.
        other = MemoryIndex(msgspec.convert(items[::-1], list[DescribedItem]))
        for _ in range(100):
            typed, meant = forgiving_model.random_text(random, items)
            args = model.random_search(random) | {"text": typed}
            pages = await searcher.pages(
                "find_items", forgiving=True, language="de", limit=10, **args
            )
            (instead,) = {each.get("searched_for") for each in pages}
            found = [item for each in pages for item in each["items"]]
            forgiving_model.check(items, args, meant, instead, found)
            if instead:
                job = partial(rewrite, text=typed, tag="de", is_found=False)
                expected = other.read(job)
                self.assertEqual(search_words(instead), expected and expected.words)

    async def check_sale_prices(self, searcher: Searcher, count: int) -> None:
        """Sort ``count`` reduced items and another one, in a sale and after it."""
        self.shrink_limits()
        ids = [f"shirt{n:02}" for n in range(count)]
        shirts = [
            StagedItem(i, "Shirt", 100, 1, extra_categories=("Men",)) for i in ids
        ]
        cap = StagedItem("cap", "Cap", 70, 1)
        await searcher.import_items([cap, *shirts], replace=True)
        await searcher.settle()
        for command, expected in (
            (PutSale(None, None, "half", "50", categories=("Men",)), [*ids, "cap"]),
            (RemoveSale(None, None, "half"), ["cap", *ids]),
        ):
            await searcher.propose(command)
            await searcher.settle()
            self.assertEqual(await searcher.ids(sort="price"), expected)

    async def compare(self, searcher: Searcher, random: Random) -> None:
        items = await searcher.catalogue()
        searches = [model.random_search(random) for _ in range(25)]
        filtered = [model.random_filtered_search(random) for _ in range(12)]
        for args in filtered[:4]:
            page = await searcher.ask("find_items", with_options=True, **args)
            pairs = [
                model.fold_pair(option["name"], value)
                for option in page.get("option_values", ())
                for value in option["values"]
            ]
            self.assertEqual(sorted(pairs), model.option_values(items, args), args)
        for args in searches + filtered:
            expected = model.find(items, args)
            limit = random.choice([2, 3, 100])
            pages = await searcher.pages("find_items", limit=limit, **args)
            self.assertEqual(
                [i for each in pages for i in each["items"]], expected, args
            )
            self.assertEqual(len(pages), max(1, -(-len(expected) // limit)), args)
            total = pages[-1]["total"], pages[-1].get("total_capped", False)
            self.assertEqual(total, (min(len(expected), 6), len(expected) > 6), args)
            has_positions = any("position" in each for each in items)
            self.assertEqual(pages[0].get("featured", False), has_positions)

        for hidden in (False, True):
            pages = await searcher.pages("list_categories", all=hidden, limit=3)
            listed = [category for each in pages for category in each["categories"]]
            self.assertEqual(
                {each["path"]: (each["products"], each["children"]) for each in listed},
                model.categories(items, hidden=hidden),
            )
        for each in (await searcher.ask("list_categories", pictures=True))[
            "categories"
        ]:
            picture = model.category_picture(items, each["path"])
            self.assertEqual(each.get("picture"), picture, each)
        summary = await searcher.ask("get_stock_summary", threshold=1)
        self.assertEqual(summary, model.stock_summary(items, 1))

        ids = []
        for part in range((await searcher.ask("list_item_ids", part=0))["parts"] + 1):
            for each in await searcher.pages("list_item_ids", part=part):
                ids += each["ids"]
        self.assertEqual(sorted(ids), [i["id"] for i in items if not i.get("hidden")])


def new_inventory(group_id: str = "shop", **options: Any) -> MemoryLog:
    group = MemoryGroup("it", "inventory", Clock(), 1, **options)
    group.elect("it0")
    group.members["it0"].propose(InitGroup(group_id))
    return group.members["it0"]
