"""Records the stored prices that apps have seen, by the dates that apps have seen.

The catalogue's own history cannot serve: it keeps only the lowest prices to pay.
"""

from typing import Final, NamedTuple

import msgspec

from cartnet.shop.catalogue.results import DescribedItem
from cartnet.shop.product_ids.tables import ProductIdRow

DATED_PRICES_MAX: Final = 16
"""The number of an item's latest prices that an app's outdated copy cannot restore."""


class DatedPrices(NamedTuple):
    """An item's prices from the time ``since``. Without a reduction, ``sale`` is 0."""

    since: int
    regular: int
    sale: int


def prices_of(row: ProductIdRow) -> list[DatedPrices]:
    """Return an item's latest prices, oldest first."""
    return msgspec.json.decode(row.prices or "[]", type=list[DatedPrices])


def regular_and_sale(item: DescribedItem) -> tuple[int, int | None]:
    """Return the two prices that apps see. The sale price may not apply yet."""
    regular = max(item.price, item.compare_at_price or 0)
    sale = item.price
    if item.scheduled_sale:
        sale = min(sale, item.scheduled_sale.price)
    return regular, sale if sale < regular else None


def with_current(
    row: ProductIdRow, item: DescribedItem, price_to_pay: int, time: int
) -> str:
    """Return the new value of a row's column ``prices``."""
    regular, sale = regular_and_sale(item)
    current = DatedPrices(time, regular, sale or 0)
    listed = prices_of(row)
    if not listed and row.checksum and row.price != price_to_pay:
        # Release 0.8.0 indexed only the price to pay.
        listed = [DatedPrices(0, row.price, 0)]
    if not listed:
        listed = [current._replace(since=0)]
    elif listed[-1][1:] != current[1:]:
        listed.append(current)
    return msgspec.json.encode(listed[-DATED_PRICES_MAX:]).decode()
