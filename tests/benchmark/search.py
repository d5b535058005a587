"""Measure the slowest forgiving searches: ``python -m tests.benchmark.search``.

The synthetic items of the catalogue benchmark are written straight to an index, and the
searches run on it one at a time, without the rest of a shop. Their words are common,
rare and unknown ones. All are made of 70 syllables, so far more of them resemble each
other than in a real language.
"""

import argparse
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any, Final

from twisted.internet.task import react
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.config.shop import Terms
from cartnet.postgres.search_index import DatabaseIndex
from cartnet.replication.storage.database import ThreadedDisk
from cartnet.server.system_environment import Uptime
from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.forgiving import search
from cartnet.shop.search.schema import Index
from cartnet.shop.search.sqlite_index import SqliteIndex
from tests.benchmark import processes
from tests.benchmark.catalogue import WORDS, category, words
from tests.benchmark.figures import Figure, Table
from tests.benchmark.load import quantile
from tests.postgres import server as postgresql
from tests.postgres.shop import DatabaseShop
from tests.shop.search.memory_index import store

SYSTEMS: Final = ("replicas", "PostgreSQL", "without pg_trgm")
RANKS: Final = (0, 1, 2, 9, 10, 11, 99, 100, 101, 3000, 3001, 3002)
"""The ranks of the words to search for. Neighbours have 4, 6 and 8 letters."""

BATCH: Final = 5_000


def mistype(word: str, random: Random) -> str:
    at = random.randrange(len(word) - 1)
    head, a, b, tail = word[:at], word[at], word[at + 1], word[at + 2 :]
    return head + random.choice([b + a, "r" + b, a + a + b, b]) + tail


def texts() -> dict[str, list[str]]:
    """Return the search texts of each kind."""
    random = Random(1)
    chosen = [WORDS[rank] for rank in RANKS]
    pairs = [(word, WORDS[random.randrange(12)]) for word in chosen]

    def nonsense(length: int) -> str:
        return "".join(random.choices("aeioubdklmnrst", k=length))

    return {
        "exact word": chosen,
        "part of a word": [word[1 : 2 + at % 4] for at, word in enumerate(chosen)],
        "plural": [f"{word}s" for word in chosen],
        "typing error": [mistype(word, random) for word in chosen * 2],
        "two words joined": [a + b for a, b in pairs],
        "two typing errors": [" ".join(mistype(w, random) for w in p) for p in pairs],
        "nonsense": [nonsense(length) for length in range(5, 17)],
        "the longest text": [
            " ".join([*chosen[:5], *(f"{nonsense(22)}es" for _ in range(3))])
        ],
    }


def batches(count: int) -> Iterator[list[DescribedItem]]:
    random = Random(count)
    for start in range(0, count, BATCH):
        yield [
            DescribedItem(
                f"i{number}",
                words(random, 4).title(),
                random.randrange(100, 50_000),
                5,
                category(random),
                description=words(random, 15),
            )
            for number in range(start, min(count, start + BATCH))
        ]


async def fill(index: Index, count: int) -> None:
    await index.open()
    for items in batches(count):
        await index.write(partial(store, items=items))


async def measure(
    index: Index, table: Table, system: str, clock: Callable[[], float]
) -> None:
    for kind, searches in texts().items():
        took, rewritten, stopped = [], 0, 0
        for text in searches:
            args = FindItemsArgs(text, limit=24, forgiving=True)
            began = clock()
            try:
                _, rewrite = await index.read(partial(search, args=args))
                rewritten += rewrite is not None
            except ApiError as error:
                if error.code != "too_large":
                    raise
                stopped += 1
            took.append(clock() - began)
        figures = [
            Figure("p50 ms", quantile(took, 0.5)),
            Figure("slowest ms", quantile(took, 1)),
            Figure(f"rewritten, of {len(searches)}", rewritten),
            Figure("stopped at the limit", stopped, "0"),
        ]
        table.add(kind, system, figures)


async def on_postgresql(options: argparse.Namespace, table: Table) -> None:
    with postgresql.running() as server:
        shop = DatabaseShop(server.database("shop"), Terms(payment_seconds=3_600))
        await shop.open()
        index = DatabaseIndex(shop.pool, "it", Uptime(), Logger())
        await fill(index, options.items)
        server.sql("VACUUM ANALYZE", "shop")
        await measure(index, table, SYSTEMS[1], time.perf_counter)
        server.sql("DROP EXTENSION pg_trgm CASCADE", "shop")
        await measure(index, table, SYSTEMS[2], time.perf_counter)
        shop.pool.stop()


async def run(reactor: Any, options: argparse.Namespace) -> None:
    print(f"{processes.describe_machine()}\n{options.items:,} items", flush=True)
    table = Table(SYSTEMS if options.on_postgresql else SYSTEMS[:1])
    clock = time.process_time if options.cpu_time else time.perf_counter
    with TemporaryDirectory() as folder:
        index = SqliteIndex(ThreadedDisk(reactor), Path(folder, "it0.search.db"))
        await fill(index, options.items)
        await measure(index, table, SYSTEMS[0], clock)
        await index.discard()
    if options.on_postgresql:
        await on_postgresql(options, table)
    print(f"\n{table.markdown()}")


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.search", description=__doc__
    )
    option = parser.add_argument
    option("--items", type=int, default=100_000)
    option("--on-postgresql", action="store_true", help="also measure on PostgreSQL")
    option("--cpu-time", action="store_true", help="for replicas, on a busy machine")
    react(run, [parser.parse_args()])


if __name__ == "__main__":
    main()
