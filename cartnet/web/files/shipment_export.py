"""``GET /api/v1/shipments.csv``: lists parcels for a program that prints labels."""

import re
from collections.abc import AsyncGenerator, AsyncIterator, Mapping, Sequence
from functools import cache
from typing import Any, Final

from babel.core import get_global

from cartnet.base.contact import Contact
from cartnet.base.currencies import Currency, format_amount
from cartnet.base.errors import ApiError
from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.importer.rows.text import escape_cell, one_line, quoted
from cartnet.importer.uploads.joint_orders import join_names
from cartnet.replication.client.interfaces import Client
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.api.sender import send
from cartnet.shop.assembly.shop_info import GET_SHOP, ShopLocale
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.results import Item
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.state import due_on_delivery
from cartnet.shop.pricing.results import ShippingOption
from cartnet.web.files import joint_parcels, shipment_orders
from cartnet.web.files.csv_format import CsvFormat, parse_flag
from cartnet.web.files.house_numbers import split_street
from cartnet.web.files.shop_client import ShopClient

COLUMNS: Final = (
    *("Order", "Name", "Company", "Address 1", "Address 2", "Street", "House number"),
    *("City", "Region", "Postcode", "Country", "Email", "Phone", "Weight (kg)"),
    *("Weight (oz)", "Shipping method", "Value", "Currency", "Contents"),
    *("Country (3 letters)", "Collect on delivery"),
)
"""The columns of the file. New ones go last, because label tools map them by position.

For the manual:

The file lists the ticked orders, or else all orders to pack. It leaves out pickups,
refunded units, test orders, and orders that must not be shipped or have no address.
Unless you tick them, it also leaves out orders for which an app has already made a
label. Unless you tick **Include orders with warnings**, it leaves out orders with a
verified withdrawal, those that await the review of a restore, and exchanges for a
disputed order.

An order and its additions share one row, even if you tick only one of them. They must
have the same address and currency. If one of them is unpaid or on hold, the file leaves
out the others too, unless you tick **Include orders with warnings**.

:column Order: The order's number. A shared row has several, as in ``12+13``.
:column Name, Company, Address 1, Address 2: The first lines of the shipping address.
:column Street, House number: The two parts of ``Address 1``. The house number stays in
    ``Street`` if cartnet cannot tell the two apart.
:column City, Region, Postcode, Country: The destination. The country is a code such as
    ``DE``.
:column Email, Phone: The customer's contact details.
:column Weight (kg), Weight (oz): The weight according to today's catalogue, without
    packaging. It is empty if any product lacks a weight, because you would otherwise
    buy too little postage.
:column Shipping method: The name of the chosen method.
:column Value, Currency: The price that the customer paid for the contents. A packer's
    file has no value for an order that is already shipped.
:column Contents: The quantities and names of the products to send.
:column Country (3 letters): A code such as ``DEU``.
:column Collect on delivery: The amount that the carrier must collect. A download from
    the operator's page, or with ``collect=true``, has it before the three-letter
    country. With ``collect=false``, the file lacks it.
"""

FILTERS: Final = ("orders", "shipping_method", "collect", "skip_warnings")

_GRAMS_PER_OUNCE: Final = 28.349523125
_PHONE: Final = re.compile(r"[+(][0-9 ()+./-]+((x|ext\.?) ?[0-9]+)?", re.IGNORECASE)

_WITHDRAWN_CODES: Final = (
    *("ANT", "BUR", "DDR", "FXX", "NTZ", "SCG", "SUN", "TMP", "YMD", "YUG", "ZAR"),
)


async def generate_shipments(
    inventory: Client, shop: ShopClient, query: Mapping[str, str], csv_format: CsvFormat
) -> AsyncGenerator[bytes]:
    """Yield a row for each parcel, reading one page of orders at a time."""
    await shop.require_right("packing")
    info = await shop.send(GET_SHOP().decoded_as(ShopLocale))
    currency = Currency(info.currency, info.decimals)
    places = _choose_columns(query)
    header: Sequence[str] | None = [COLUMNS[at] for at in places]
    async for parcels in _find_parcels(shop, query):
        orders = [order for parcel in parcels for order in parcel]
        ids = tuple({line.item for order in orders for line in order.lines})
        items: dict[str, Item] = {}
        for start in range(0, len(ids), ITEM_IDS_MAX):
            # Ask the inventory directly, because a packer cannot read hidden items.
            lookup = GET_ITEMS(ids=ids[start : start + ITEM_IDS_MAX], all=True)
            found = await send(inventory.call, lookup, resend=True)
            items |= {item.id: item for item in found.items}
        rows = (format_row(p, items, currency, csv_format.decimal) for p in parcels)
        yield csv_format.encode(([r[at] for at in places] for r in rows if r), header)
        header = None


def _choose_columns(query: Mapping[str, str]) -> list[int]:
    """Return the positions in ``COLUMNS`` of the file's columns, in their order."""
    places = list(range(len(COLUMNS)))
    if "collect" in query:
        amount = places.pop(COLUMNS.index("Collect on delivery"))
        if parse_flag(query, "collect"):
            places.insert(COLUMNS.index("Country (3 letters)"), amount)
    return places


async def _find_parcels(
    shop: ShopClient, query: Mapping[str, str]
) -> AsyncIterator[list[list[Order]]]:
    """Yield pages of parcels, each of which is a list of the orders that it holds."""
    skip_warnings = "skip_warnings" not in query or parse_flag(query, "skip_warnings")
    is_selection = "orders" in query  # A ticked order is listed even if it has a label.
    seen: set[str] = set()  # An order and its addition can be on different pages.
    async for page in _select(shop, query):
        known = await joint_parcels.load_partners(shop, page)
        parcels = []
        for order in page:
            if order.id in seen:
                continue
            together = [
                each
                for each in joint_parcels.list_parcel_orders(order, known)
                if each.id not in seen and (is_selection or not _has_label(each))
            ]
            seen.update(each.id for each in together)
            parcel = _keep_shippable(together, skip_warnings)
            if parcel and _has_method(parcel, query.get("shipping_method")):
                parcels.append(parcel)
        yield parcels


def _keep_shippable(orders: list[Order], skip_warnings: bool) -> list[Order]:
    """Return those of a parcel's orders that may go now."""
    if skip_warnings and any(
        shipment_orders.find_excluding_hold(each, skip_warnings=True) for each in orders
    ):
        return []  # The others wait, or there would be two parcels after all.
    return [each for each in orders if not shipment_orders.reason_not_to_ship(each)]


def _has_method(parcel: Sequence[Order], wanted: str | None) -> bool:
    """Return whether a parcel belongs in the file of a shipping method.

    Its orders may have different methods, but only one file must list it.
    """
    method = _method_of(parcel)
    return wanted is None or method is None or method.id == wanted


def _method_of(parcel: Sequence[Order]) -> ShippingOption | None:
    return next(filter(None, (order.shipping_method for order in parcel)), None)


async def _select(
    shop: ShopClient, query: Mapping[str, Any]
) -> AsyncIterator[Sequence[Order]]:
    if "orders" not in query:
        method = {name: query[name] for name in query if name == "shipping_method"}
        to_pack = shipment_orders.search(
            shop, status="placed", delivery="open", **method
        )
        async for page in to_pack:
            yield [order for order in page if not _has_label(order)]
        return
    if "shipping_method" in query:
        raise ApiError("bad_request", "Give orders or shipping_method, but not both.")
    names = dict.fromkeys(map(shipment_orders.parse_name, query["orders"].split(",")))
    found = await shipment_orders.look_up(shop, names)
    if unknown := [name for name in names if name not in found]:
        raise ApiError("not_found", f"There is no order {quoted(unknown[0])}.")
    yield [found[name] for name in names]


def _has_label(order: Order) -> bool:
    """Return whether a program has added a parcel since the order was last opened."""
    kinds = [c.what for c in order.changes or () if c.what in ("open", "tracked")]
    return kinds[-1:] == ["tracked"]


def format_row(
    orders: Sequence[Order], items: Mapping[str, Item], currency: Currency, point: str
) -> list[str] | None:
    """Return a parcel's cells, or None if it has no address or nothing to send.

    :param orders: The orders in the parcel. The first one supplies the recipient.
    :param items: Today's catalogue, because orders do not store weights.
    """
    first, method = orders[0], _method_of(orders)
    contact = first.contact or Contact()
    address = first.address or _address_from_text(contact)
    contents, weights, value = [], [], 0
    for line, units in (each for order in orders for each in order.unrefunded_units()):
        item = items.get(line.item)
        if item is None or item.requires_shipping:
            contents.append(f"{units} x {line.name}")
            weight = item.weight_grams if item else None
            weights.append(None if weight is None else units * weight)
            paid = (
                (line.price or 0) * line.quantity if line.total is None else line.total
            )
            value += paid * units // line.quantity
    if address is None or not contents:
        return None
    # Too low a weight would buy too little postage, so an incomplete one is left out.
    grams = 0 if None in weights else sum(filter(None, weights))
    ounces = f"{grams / _GRAMS_PER_OUNCE:.2f}".replace(".", point)
    currency = first.currency_or(currency)
    due = sum(map(due_on_delivery, orders))
    has_prices = all(line.price is not None for each in orders for line in each.lines)
    cells = (
        join_names(str(order.number or order.id) for order in orders),
        *(address.name, address.company, address.line1, address.line2),
        *split_street(address.line1, address.country),
        *(address.city, address.region, address.postcode, address.country),
        *(contact.email, contact.phone),
        *((format_amount(grams, 3, point), ounces) if grams else ("", "")),
        method.name if method else None,
        format_amount(value, currency.decimals, point) if has_prices else None,
        currency.code,
        "; ".join(contents),
        _three_letter_codes().get(address.country),
        format_amount(due, currency.decimals, point) if due else None,
    )
    return [_escape_formula(one_line(cell or "")) for cell in cells]


def _address_from_text(contact: Contact) -> PostalAddress | None:
    """Put an unstructured address into the two address lines, without guessing."""
    name = contact.name or ""
    lines = [x for x in (contact.address or "").splitlines() if x not in ("", name)]
    if not lines:
        return None
    first, *rest = lines
    return PostalAddress(name=name, line1=first, line2=", ".join(rest), country="")


@cache
def _three_letter_codes() -> dict[str, str]:
    """Return the ISO 3166-1 alpha-3 code for each alpha-2 code."""
    return {
        countries[0]: code
        for code, countries in get_global("territory_aliases").items()
        if re.fullmatch("[A-Z]{3}", code) and code not in _WITHDRAWN_CODES
    }


def _escape_formula(text: str) -> str:
    """Escape formulas but not numbers, since a label would show the apostrophe."""
    return text if text[:1].isalnum() or _PHONE.fullmatch(text) else escape_cell(text)
