"""Lists a period's consents to marketing as a CSV file, for the owner's mailing tool.

For the manual:

The file has a row for each order whose customer ticked the box at the checkout, newest
first. The order must have been paid with real money, or shipped, and may have been
cancelled since. An address that has unsubscribed is left out, unless it has consented
again. Being missing does not mean that an address has unsubscribed: see the next file.

:column Email, Name: The buyer's email address and name. An address is repeated for each
    order that has consent.
:column Time: The time of the checkout, in the shop's time zone, with its UTC offset.
:column Wording: The text beside the box, as the customer's browser sent it.
:column Order: The order's number.
"""

from collections.abc import AsyncGenerator, Mapping
from datetime import datetime
from typing import Final
from zoneinfo import ZoneInfo

from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.orders.calls import FIND_ORDERS
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.results import Order
from cartnet.shop.unsubscribes.results import Unsubscribe
from cartnet.web.files.csv_format import CsvFormat, escape_cell
from cartnet.web.files.order_export import search_arguments
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.files.unsubscribe_export import read_unsubscribes

CONSENTS: Final = "/api/v1/marketing-consents.csv"

COLUMNS: Final = ("Email", "Name", "Time", "Wording", "Order")


async def generate_consents(
    shop: ShopClient, query: Mapping[str, str], csv: CsvFormat
) -> AsyncGenerator[bytes]:
    """Yield the consents as CSV, holding at most one page of orders in memory."""
    await shop.require_right("customers")
    await shop.require_right("orders")
    info = await shop.send_once(GET_SHOP().decoded_as(ShopLocale), first=True)
    zone = ZoneInfo(info.timezone)
    search = search_arguments(query, zone)
    unsubscribes = await read_unsubscribes(shop)
    page = await shop.send_once(FIND_ORDERS(**search), first=True)
    yield csv.encode([], COLUMNS)
    while True:
        orders = [each for each in page.orders if _is_listed(each, unsubscribes)]
        if rows := [_to_cells(each, zone) for each in orders]:
            yield csv.encode(rows)
        if page.next is None:
            return
        page = await shop.send(FIND_ORDERS(**search, before=page.next))


def _is_listed(order: Order, unsubscribes: Mapping[str, Unsubscribe]) -> bool:
    """Return whether an order has consent, and was really paid or shipped.

    Anyone can place an unpaid order with a stranger's address. An order may still have
    a void consent if its shard was down when the address unsubscribed.
    """
    if order.marketing_consent is None or order.contact is None:
        return False
    unsubscribe = unsubscribes.get(fold_email(order.contact.email or ""))
    if unsubscribe is not None and unsubscribe.voids(order):
        return False
    if order.counts_as_test():
        return False
    return order.payment is not None or order.first_shipped_at() is not None


def _to_cells(order: Order, zone: ZoneInfo) -> list[str]:
    assert order.contact is not None, "consent is stored only with an email address"
    # The contact of a gift names its recipient, and the billing address its buyer.
    buyer = order.billing_address or order.contact
    return [
        escape_cell(order.contact.email),
        escape_cell(buyer.name),
        datetime.fromtimestamp(order.placed_at or 0, zone).isoformat(),
        escape_cell(order.marketing_consent),
        str(order.number),
    ]
