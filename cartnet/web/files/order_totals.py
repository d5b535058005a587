"""Adds up a period's paid orders by product or by buyer, as CSV files.

For the manual:

Both files add up a period's paid orders and their refunds, with the highest sales
first. Cancelled orders, free exchanges, test orders and test payments do not
count.

:column SKU, Name: The product's SKU, and the product's or buyer's name.
:column Email, Username, Phone, Address, Country: The buyer's latest details. Orders are
    combined by email address, and erased buyers are left out.
:column Orders, Units, Refunded units: The numbers of orders, of units sold and of units
    refunded.
:column Sales, Refunded, Sales less refunds: The amounts, with tax. The products' file
    leaves out shipping, return fees and refunds of an extra amount, because these
    belong to no product.
:column Currency: Each currency gets a row of its own.
:column First order, Last order: The dates of the first and last order in the period.
"""

from collections.abc import AsyncGenerator, Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final, NamedTuple
from zoneinfo import ZoneInfo

from cartnet.base.contact import Contact
from cartnet.base.currencies import Currency, format_amount
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.orders.calls import FIND_ORDERS
from cartnet.shop.orders.results import Order
from cartnet.shop.overview.sold import is_sale
from cartnet.shop.sessions.users import is_guest
from cartnet.web.files.csv_format import CsvFormat, escape_cell
from cartnet.web.files.order_export import ORDERS_PER_EXPORT_PAGE, search_arguments
from cartnet.web.files.shop_client import ShopClient

_FIGURES: Final = (
    *("Orders", "Units", "Refunded units", "Sales", "Refunded", "Sales less refunds"),
    *("Currency", "First order", "Last order"),
)


@dataclass(slots=True)
class _Total:
    """One row of a file, or one order's share of it. Amounts include tax."""

    labels: tuple[str | None, ...]
    units: int
    refunded_units: int
    sales: int
    refunded: int
    orders: int = 1
    first_at: int = 0
    last_at: int = 0

    def add(self, older: _Total) -> None:
        pairs = zip(self.labels, older.labels, strict=True)
        self.labels = tuple(own or earlier for own, earlier in pairs)
        self.units += older.units
        self.refunded_units += older.refunded_units
        self.sales += older.sales
        self.refunded += older.refunded
        self.orders += 1
        self.first_at = older.first_at

    def to_cells(self, currency: Currency, mark: str, zone: ZoneInfo) -> list[str]:
        amounts = self.sales, self.refunded, self.sales - self.refunded
        times = self.first_at, self.last_at
        return [
            *map(escape_cell, self.labels),
            *map(str, (self.orders, self.units, self.refunded_units)),
            *(format_amount(each, currency.decimals, mark) for each in amounts),
            currency.code or "",
            *(f"{datetime.fromtimestamp(at, zone):%Y-%m-%d}" for at in times),
        ]


class TotalsFile(NamedTuple):
    """A file with one row for each key and currency, highest sales first.

    :ivar titles: the titles of the text columns. Each gets its latest non-empty value.
    :ivar split: yields an order's shares, each with the key of its row.
    :ivar right: a right that the file needs besides ``orders``.
    """

    titles: tuple[str, ...]
    split: Callable[[Order], Iterator[tuple[str, _Total]]]
    right: str | None = None

    async def generate(
        self, shop: ShopClient, query: Mapping[str, str], csv: CsvFormat
    ) -> AsyncGenerator[bytes]:
        await shop.require_right("orders")
        if self.right:
            await shop.require_right(self.right)
        info = await shop.send_once(GET_SHOP().decoded_as(ShopLocale), first=True)
        zone, default = ZoneInfo(info.timezone), Currency(info.currency, info.decimals)
        search = search_arguments(query, zone)
        page = await shop.send_once(FIND_ORDERS(**search), first=True)
        yield csv.encode([], (*self.titles, *_FIGURES))
        totals: dict[tuple[Currency, str], _Total] = {}
        while True:
            for order in filter(is_sale, page.orders):
                for key, share in self.split(order):
                    share.first_at = share.last_at = order.placed_at or 0
                    total = totals.setdefault((order.currency_or(default), key), share)
                    if total is not share:
                        total.add(share)
            if page.next is None:
                break
            page = await shop.send(FIND_ORDERS(**search, before=page.next))
        rows = sorted(totals.items(), key=lambda row: row[1].refunded - row[1].sales)
        for start in range(0, len(rows), ORDERS_PER_EXPORT_PAGE):
            if start:
                await shop.pause(0)  # Let the reactor serve other requests.
            yield csv.encode(
                total.to_cells(currency, csv.decimal, zone)
                for (currency, _), total in rows[start : start + ORDERS_PER_EXPORT_PAGE]
            )


def _by_product(order: Order) -> Iterator[tuple[str, _Total]]:
    shares = {}
    for line in order.lines:
        paid = (line.price or 0) * line.quantity if line.total is None else line.total
        shares[line.item] = _Total((line.item, line.name), line.quantity, 0, paid, 0)
    for refund in order.refunds:
        for refunded in refund.lines:
            shares[refunded.item].refunded_units += refunded.quantity
            shares[refunded.item].refunded += refunded.amount
    yield from shares.items()


def _by_buyer(order: Order) -> Iterator[tuple[str, _Total]]:
    contact, refunds = order.contact or Contact(), order.refunds
    user = None if is_guest(order.user or "") else order.user
    billing = order.billing_address
    postal, name = billing or order.address, billing.name if billing else contact.name
    address = order.billing_label or contact.address
    country = postal.country if postal else None
    labels = contact.email, name, user, contact.phone, address, country
    if not any(labels):  # The buyer has been erased, or gave no details.
        return
    share = _Total(
        labels,
        sum(line.quantity for line in order.lines),
        sum(line.quantity for refund in refunds for line in refund.lines),
        order.total or 0,
        sum(refund.amount for refund in refunds),
    )
    yield (contact.email or "").lower() or f"user {order.user}", share


_BUYER: Final = ("Email", "Name", "Username", "Phone", "Address", "Country")

TOTALS_FILES: Final = {
    "product-sales": TotalsFile(("SKU", "Name"), _by_product),
    "buyers": TotalsFile(_BUYER, _by_buyer, "customers"),
}
"""The files, by the start of their names."""
