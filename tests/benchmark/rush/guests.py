"""The visits of regular guests, and of those who come for the item on sale."""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import closing, suppress
from random import Random
from typing import Final, NoReturn

from tests.benchmark.rush.browser import Browser, CallFailed, Site, TooEarly
from tests.benchmark.rush.shop import RUSH_ITEM, RUSH_PAGE
from tests.benchmark.storefront import Storefront

Plan = tuple[list[str], list[str]]
"""The paths of a visit's pages, and those among them whose item the guest buys."""

GUESTS_AT_ONCE: Final = 16
PAGES_PER_VISIT: Final = 10
LINES_PER_ORDER: Final = 3
EMAIL: Final = "ada@example.org"
ADDRESS: Final = {
    "name": "Ada Lindner",
    "line1": "Weg 1",
    "postcode": "10115",
    "city": "Berlin",
    "country": "DE",
}


def plan_visit(storefront: Storefront, random: Random, lines: int) -> Plan:
    """Choose the home page, two categories, a search, and item pages for the rest.

    A tenth of the items get about half of the views.
    """
    items = storefront.items
    paths = random.choices(storefront.categories, k=2)
    paths.append(random.choice(storefront.searches))
    while len(paths) < PAGES_PER_VISIT - 1:
        paths.append(f"/items/{items[int(len(items) * random.random() ** 3)]}")
    random.shuffle(paths)
    item_paths = [path for path in paths if path.startswith("/items/")]
    return ["/", *paths], random.sample(item_paths, lines)


async def view_every_page(site: Site, storefront: Storefront) -> None:
    items = [f"/items/{item}" for item in storefront.items]
    lists = ["/", *storefront.categories, *storefront.searches]
    await site.contents.discover([*lists, *items, RUSH_PAGE])


async def run_concurrently(visits: Iterator[Awaitable[None]]) -> None:
    """Run all visits, :data:`GUESTS_AT_ONCE` at a time."""

    async def run() -> None:
        for each in visits:
            await each

    await asyncio.gather(*(run() for _ in range(GUESTS_AT_ONCE)))


async def visit(site: Site, paths: list[str], wanted: list[str]) -> None:
    with closing(Browser(site)) as browser, suppress(CallFailed):
        for path in paths:
            await browser.view(path)
            if path in wanted:
                await browser.add_to_cart(path.removeprefix("/items/"))
        if wanted:
            await browser.view_order(await browser.buy(ADDRESS, EMAIL))


async def visit_repeatedly(site: Site, storefront: Storefront, seed: int) -> NoReturn:
    """Make one visit after the other without a pause. Half of them end in an order."""
    random = Random(seed)
    while True:
        lines = random.choice((0, LINES_PER_ORDER))
        await visit(site, *plan_visit(storefront, random, lines))


class Rush:
    """The guests who wait on the page of the item on sale, and each want one unit."""

    def __init__(self, site: Site, count: int) -> None:
        self._tally = site.tally
        self._browsers = [Browser(site) for _ in range(count)]

    async def arrive(self) -> None:
        await run_concurrently(each.view(RUSH_PAGE) for each in self._browsers)

    async def buy(self, seconds: float, on_order: Callable[[str], None]) -> None:
        """Let all start to buy within ``seconds``, and report each order's id.

        They go to the checkout even if the item is sold out, unlike real guests,
        whose pages would then be fetched again.
        """

        async def buy(number: int, browser: Browser) -> None:
            await self._wait_for_button(browser)
            await asyncio.sleep(seconds * number / len(self._browsers))
            with closing(browser), suppress(CallFailed):
                await browser.add_to_cart(RUSH_ITEM)
                try:
                    on_order(order := await browser.buy(ADDRESS, EMAIL))
                except TooEarly:
                    self._tally.shown["checkout, not_yet_available"] += 1
                else:
                    await browser.view_order(order)

        await asyncio.gather(*(buy(*each) for each in enumerate(self._browsers)))

    async def _wait_for_button(self, browser: Browser) -> None:
        """Wait until a guest's page lets her buy. Without a drop, it does at once."""
