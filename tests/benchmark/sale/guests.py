"""The visits of regular guests, and of those who come for the item on sale."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import closing, suppress
from random import Random
from typing import Final, NoReturn

from tests.benchmark.sale.browser import Browser, CallFailed, Site
from tests.benchmark.storefront import Storefront

SALE_ITEM: Final = "sale"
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


def choose_pages(storefront: Storefront, random: Random) -> list[str]:
    """Return the home page, two categories, a search, and item pages for the rest.

    A tenth of the items get about half of the views.
    """
    items = storefront.items
    paths = random.choices(storefront.categories, k=2)
    paths.append(random.choice(storefront.searches))
    while len(paths) < PAGES_PER_VISIT - 1:
        paths.append(f"/items/{items[int(len(items) * random.random() ** 3)]}")
    random.shuffle(paths)
    return ["/", *paths]


async def view_every_page(site: Site, storefront: Storefront) -> None:
    """Fill the web server's cache of pages."""
    items = [f"/items/{item}" for item in storefront.items]
    paths = iter([*storefront.categories, *storefront.searches, *items])

    async def view_pages() -> None:
        for path in paths:
            await site.proxy.exchange(Browser(site).encode(path))

    await asyncio.gather(*(view_pages() for _ in range(8)))


async def visit_repeatedly(site: Site, storefront: Storefront, seed: int) -> NoReturn:
    """Make one visit after the other without a pause. Half of them end in an order."""
    random = Random(seed)
    while True:
        paths = choose_pages(storefront, random)
        item_paths = [path for path in paths if path.startswith("/items/")]
        wanted = random.sample(item_paths, random.choice((0, LINES_PER_ORDER)))
        with closing(Browser(site)) as browser, suppress(CallFailed):
            for path in paths:
                await browser.view(path)
                if path in wanted:
                    await browser.add_to_cart(path.removeprefix("/items/"))
            if wanted:
                await browser.view_order(await browser.buy(ADDRESS, EMAIL))


async def visit_sale(site: Site, delay: float, on_order: Callable[[str], None]) -> None:
    """Arrive after ``delay``, try to buy one unit, and report the id of the order.

    The guest goes to the checkout even if the page says that the item is sold out.
    """
    await asyncio.sleep(delay)
    with closing(Browser(site)) as browser, suppress(CallFailed):
        await browser.view(f"/items/{SALE_ITEM}")
        await browser.add_to_cart(SALE_ITEM)
        on_order(order := await browser.buy(ADDRESS, EMAIL))
        await browser.view_order(order)
