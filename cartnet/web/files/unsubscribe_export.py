"""Lists a period's unsubscribes as a CSV file, for the owner's mailing tool.

For the manual:

The file has a row for each address that unsubscribed, or that staff unsubscribed,
newest first. An address stays in it after a new consent, so compare the times with
those of the marketing consents. Erasing a guest's data removes the row.

:column Email: The address, in lower case.
:column Time: The time of unsubscribing, in the shop's time zone, with its UTC offset.
    Unsubscribing again can update it.
"""

import math
from collections.abc import AsyncGenerator, Mapping
from datetime import datetime
from typing import Final
from zoneinfo import ZoneInfo

from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.unsubscribes.calls import LIST_UNSUBSCRIBES
from cartnet.shop.unsubscribes.results import Unsubscribe
from cartnet.web.files.csv_format import CsvFormat, escape_cell
from cartnet.web.files.order_export import search_arguments
from cartnet.web.files.shop_client import ShopClient

UNSUBSCRIBES: Final = "/api/v1/unsubscribes.csv"

COLUMNS: Final = ("Email", "Time")


async def read_unsubscribes(shop: ShopClient) -> dict[str, Unsubscribe]:
    """Return all unsubscribes by their folded addresses."""
    found: dict[str, Unsubscribe] = {}
    page = await shop.send_once(LIST_UNSUBSCRIBES(), first=True)
    while True:
        found |= {each.email: each for each in page.unsubscribes}
        if page.next is None:
            return found
        page = await shop.send(LIST_UNSUBSCRIBES(after=page.next))


async def generate_unsubscribes(
    shop: ShopClient, query: Mapping[str, str], csv: CsvFormat
) -> AsyncGenerator[bytes]:
    """Yield the unsubscribes as CSV."""
    await shop.require_right("customers")
    info = await shop.send_once(GET_SHOP().decoded_as(ShopLocale), first=True)
    zone = ZoneInfo(info.timezone)
    period = search_arguments(query, zone)
    since, until = period.get("since", 0), period.get("until", math.inf)
    unsubscribes = (await read_unsubscribes(shop)).values()
    rows = [
        [escape_cell(each.email), datetime.fromtimestamp(each.at, zone).isoformat()]
        for each in sorted(unsubscribes, key=lambda each: -each.at)
        if since <= each.at < until
    ]
    yield csv.encode(rows, COLUMNS)
