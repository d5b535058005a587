"""Writes the feed to a temporary file, and collects the owner's report.

A variant takes missing details from the others, but the inventory lists items by id. A
temporary database therefore sorts them by group, which needs little memory at any size.
"""

import math
import sqlite3
import weakref
from collections.abc import Iterator
from contextlib import closing
from datetime import datetime
from itertools import groupby, islice
from tempfile import TemporaryFile
from typing import Final
from zoneinfo import ZoneInfo

import msgspec
from twisted.internet.interfaces import IReactorTime

from cartnet.base.timeouts import pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.calls import SCAN_ITEMS
from cartnet.shop.settings.model import Settings
from cartnet.web.feeds import google
from cartnet.web.files.shop_client import EXPORT_TIMEOUT_SECONDS
from cartnet.web.pages.catalogue import DisplayItem, DisplayItems
from cartnet.web.pages.identifiers import to_id
from cartnet.web.pages.item_page import VARIANTS_BY_OPTION_MAX, inherit

FEED_EXAMPLES_MAX: Final = 200
"""The most items that the product feed's report names for each problem."""

_READ_LAG_SECONDS: Final = 5
"""The longest delay before reads show a drop's opening, or a sale's start or end."""

_ITEMS_PER_TURN: Final = 50
_CHUNK_BYTES: Final = 64 * 1024
_SCHEMA: Final = """
    CREATE TABLE items (product TEXT, folded_id TEXT, item BLOB);
    CREATE INDEX by_product ON items (product);
    CREATE INDEX by_id ON items (folded_id);
"""
_BY_PRODUCT: Final = """
    SELECT product, item, EXISTS (
        SELECT 1 FROM items WHERE folded_id = own.folded_id AND rowid != own.rowid
    ) FROM items AS own ORDER BY product, rowid
"""


class FeedProblem(msgspec.Struct):
    """The items that have the same problem.

    :ivar examples: The names of the first 200, by id.
    """

    count: int
    examples: dict[str, str]


class FeedReport(msgspec.Struct):
    """The address of the product feed, and the problems of its items.

    :ivar problems: Google refuses items with ``no_picture``, ``picture_format``,
        ``no_price`` or ``same_id``, and may limit those with ``bad_gtin``,
        ``no_gtin`` or ``no_brand``. It cannot match those with ``spaced_sku`` to their
        pages, and needs a new fetch when a sale ends for ``price_after_sale``.
        ``preorder_date`` lists dates that have passed or are over a year away.
        ``pickup_only`` lists the items that the feed leaves out, because no delivery
        accepts their shipping class.
    """

    url: str
    items: int
    prices_include_tax: bool
    problems: dict[str, FeedProblem]

    def add_problem(self, reason: google.Reason, item: DisplayItem) -> None:
        problem = self.problems.setdefault(reason, FeedProblem(0, {}))
        problem.count += 1
        if problem.count <= FEED_EXAMPLES_MAX:
            problem.examples[item.id] = item.full_name


class Feed:
    """One edition of the feed. Its file lasts until its last download has ended.

    :ivar is_closed: Whether it describes a closed shop.
    :ivar changes_at: The Unix time at which a drop or a sale makes it outdated.
    """

    PATH: Final = "/feeds/google.xml"

    def __init__(self, shop: Settings, url: str) -> None:
        self.report = FeedReport(url + self.PATH, 0, shop.prices_include_tax, {})
        self.is_closed = shop.closed
        self.changes_at = math.inf
        self._shop = shop
        self._url = url
        self._file = TemporaryFile()  # noqa: SIM115 (the finaliser closes it)
        weakref.finalize(self, self._file.close)

    async def build(self, inventory: Client, clock: IReactorTime, now: float) -> None:
        """Write everything but the XML declaration, pausing for other requests."""
        today = datetime.fromtimestamp(now, ZoneInfo(self._shop.timezone)).date()
        self._file.write(google.format_header(self._shop, self._url))
        with closing(sqlite3.connect("")) as database:
            database.executescript(_SCHEMA)
            await _load(database, inventory, clock)
            for number, (item, shares_id) in enumerate(_read_by_product(database), 1):
                if number % _ITEMS_PER_TURN == 0:
                    await pause(clock, 0)
                if google.is_pickup_only(item, self._shop):
                    self.report.add_problem("pickup_only", item)
                    continue
                self._file.write(google.format_entry(item, self._shop, self._url))
                for reason in google.find_problems(item, today):
                    self.report.add_problem(reason, item)
                if shares_id:
                    self.report.add_problem("same_id", item)
                self.report.items += 1
                self.changes_at = min([self.changes_at, *_next_moments(item, now)])
        self._file.write(google.FOOTER)
        self._file.flush()

    def read(self, offset: int) -> bytes:
        """Return a chunk of the file, which is empty at its end."""
        self._file.seek(offset)
        return self._file.read(_CHUNK_BYTES)


def _next_moments(item: DisplayItem, now: float) -> Iterator[float]:
    """Yield the times at which an item's entry must be written again."""
    period = item.sale_period
    moments = [item.available_from, period.ends_at if period else None]
    if period and period.starts_at + _READ_LAG_SECONDS > now:
        moments.append(period.starts_at)
    for moment in filter(None, moments):
        yield moment if moment > now else now + _READ_LAG_SECONDS


async def _load(
    database: sqlite3.Connection, inventory: Client, clock: IReactorTime
) -> None:
    after = None
    while True:
        call = SCAN_ITEMS(after=after).decoded_as(DisplayItems)
        # Only a pass that has begun waits out an outage. Until then, clients get a 503.
        deadline = None if after is None else clock.seconds() + EXPORT_TIMEOUT_SECONDS
        page = await send(inventory.call, call, resend=True, deadline=deadline)
        rows = [
            (item.group, to_id(item.id).lower(), msgspec.json.encode(item))
            for item in page.items
        ]
        database.executemany("INSERT INTO items VALUES (?, ?, ?)", rows)
        if (after := page.next) is None:
            return


def _read_by_product(
    database: sqlite3.Connection,
) -> Iterator[tuple[DisplayItem, bool]]:
    """Yield each item, and whether another id differs from its own only in case."""
    for group, rows in groupby(database.execute(_BY_PRODUCT), lambda row: row[0]):
        models: list[DisplayItem] = []
        while batch := list(islice(rows, VARIANTS_BY_OPTION_MAX)):
            items = [msgspec.json.decode(row[1], type=DisplayItem) for row in batch]
            models = models or items
            for item, (*_, shares_id) in zip(items, batch, strict=True):
                yield (inherit(item, models) if group else item), bool(shares_id)
