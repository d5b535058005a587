"""Counts the messages that tell many watchers of one item about its stock."""

import asyncio
import re
from contextlib import ExitStack, closing
from time import perf_counter
from typing import Final

from tests.benchmark.figures import Figure
from tests.benchmark.rush.browser import Browser, LiveUpdates, Site
from tests.benchmark.rush.shop import RUSH_ITEM, set_stock
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

CHANGES: Final = 40
SECONDS: Final = 5
STOCK: Final = re.compile(rb'"stock":(\d+)')


class Watcher(LiveUpdates):
    """A WebSocket that records each stock that it receives."""

    def __init__(self, site: Site) -> None:
        super().__init__(Browser(site), site)
        self.stocks: list[int] = []
        self.watch_items("view", [RUSH_ITEM])

    def _on_message(self, payload: bytes) -> None:
        super()._on_message(payload)
        self.stocks += map(int, STOCK.findall(payload))


async def count_messages(
    site: Site, operator: RetryingClient, count: int
) -> list[Figure]:
    """Count the stock down to 1. First values and keep-alives are not counted."""
    watchers = [Watcher(site) for _ in range(count)]

    async def wait_for_stock(stock: int) -> None:
        def is_known() -> bool:
            return all(each.stocks[-1:] == [stock] for each in watchers)

        await asyncio.to_thread(eventually, is_known, f"all see a stock of {stock}")

    set_stock(operator, CHANGES + 1)
    with ExitStack() as stack:
        for watcher in watchers:
            await stack.enter_context(closing(watcher)).open()
        await wait_for_stock(CHANGES + 1)
        for watcher in watchers:
            watcher.stocks.clear()
        began = perf_counter()
        for done in range(CHANGES):
            await asyncio.sleep(began + SECONDS * (done + 1) / CHANGES - perf_counter())
            await asyncio.to_thread(set_stock, operator, CHANGES - done)
        ended = perf_counter()
        await wait_for_stock(1)
        messages = sum(len(each.stocks) for each in watchers)
        return [
            Figure("messages", messages, f"<= {12 * count:,}"),
            Figure("s for the changes", ended - began),
            Figure("s until all see the last", perf_counter() - ended, "<= 1"),
        ]
