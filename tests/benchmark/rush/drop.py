"""Makes the rush a drop: the guests wait until their page reports the opening."""

import asyncio
import math
import time
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from typing import Final

from msgspec import json

from tests.benchmark.figures import Figure
from tests.benchmark.load import quantile
from tests.benchmark.rush.browser import Browser, CallFailed, Site, TooEarly
from tests.benchmark.rush.guests import ADDRESS, EMAIL, Rush
from tests.benchmark.rush.shop import RUSH_ITEM, RUSH_PAGE, set_opening
from tests.system.clusters import ProcessCluster

DISTANT_SECONDS: Final = 24 * 3600
"""The item waits this long at first, because nobody knows when all will have arrived.
"""

NOTICE_SECONDS: Final = 3
"""The least time from the arrival of the last guest to the opening."""

EARLY_SECONDS: Final = 1
EARLY_PAUSE_SECONDS: Final = 0.1
"""An impatient guest begins this long before the opening, and tries at this interval.
"""


class WaitingPage:
    """Follows the item's ``available_from`` in the events of one guest's WebSocket.

    :ivar opened_at: the Unix time at which the button would have been enabled.
    """

    def __init__(self) -> None:
        self.is_waiting, self.is_open = asyncio.Event(), asyncio.Event()
        self.opened_at = math.inf

    def on_message(self, payload: bytes) -> None:
        if self.is_open.is_set():
            return
        for item in json.decode(payload).get("event", {}).get("items", ()):
            if item["id"] != RUSH_ITEM:
                continue
            if "available_from" in item:
                self.is_waiting.set()
            elif self.is_waiting.is_set():
                self.opened_at = time.time()
                self.is_open.set()


class Drop(Rush):
    """A rush whose item opens at a set time, and some guests who do not wait for it.

    :ivar opening: that time, in Unix seconds.
    """

    def __init__(
        self, cluster: ProcessCluster, site: Site, count: int, impatient: int
    ) -> None:
        super().__init__(site, count)
        self._cluster = cluster
        self._impatient = [Browser(site) for _ in range(impatient)]
        self._pages = {browser: WaitingPage() for browser in self._browsers}
        for browser, page in self._pages.items():
            browser.live.on_message = page.on_message
        self._refusals = 0
        self.opening = int(time.time()) + DISTANT_SECONDS

    async def arrive(self) -> None:
        await asyncio.to_thread(set_opening, self._cluster, self.opening)
        await super().arrive()
        for page in self._pages.values():
            await page.is_waiting.wait()
        for browser in self._impatient:
            await browser.view(RUSH_PAGE)
            await browser.add_to_cart(RUSH_ITEM)
        self.opening = math.ceil(time.time()) + NOTICE_SECONDS
        await asyncio.to_thread(set_opening, self._cluster, self.opening)
        await asyncio.sleep(self.opening - EARLY_SECONDS - time.time())

    async def buy(self, seconds: float, on_order: Callable[[str], None]) -> None:
        early = (self._buy_impatiently(each, on_order) for each in self._impatient)
        await asyncio.gather(super().buy(seconds, on_order), *early)

    async def _wait_for_button(self, browser: Browser) -> None:
        await self._pages[browser].is_open.wait()

    async def _buy_impatiently(
        self, browser: Browser, on_order: Callable[[str], None]
    ) -> None:
        with closing(browser), suppress(CallFailed):
            while True:
                with suppress(TooEarly):
                    return on_order(await browser.buy(ADDRESS, EMAIL))
                self._refusals += 1
                await asyncio.sleep(EARLY_PAUSE_SECONDS)

    def figures(self) -> Iterator[Figure]:
        """Yield the figures of the opening, after the rush."""
        delays = [page.opened_at - self.opening for page in self._pages.values()]
        on_time = sum(0 <= delay <= 1 for delay in delays)
        yield Figure("% of pages live within 1 s", 100 * on_time / len(delays), ">= 99")
        yield Figure("until a page is live, least ms", 1e3 * min(delays), ">= 0")
        yield Figure("until a page is live, p50 ms", quantile(delays, 0.5))
        yield Figure("until a page is live, p99 ms", quantile(delays, 0.99))
        yield Figure("until a page is live, most ms", 1e3 * max(delays))
        yield Figure("early checkouts refused", self._refusals)
