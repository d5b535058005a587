"""Prices a cart in the inventory's state machine, for a quote or for a checkout."""

from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.limits import INTEGER_MAX
from cartnet.config.shop import format_tax_rate
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import sale_prices, view
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.selection import EVERYTHING
from cartnet.shop.machines import old_rules
from cartnet.shop.pricing import pickup_rates, vat_area
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.delivery_digest import digest_quote
from cartnet.shop.pricing.quote import Prices, quote
from cartnet.shop.pricing.results import Breakdown, Choice, Quote, QuotedLine
from cartnet.shop.pricing.tax import (
    LocalRates,
    find_fallback,
    follows_vat_area,
    home_of,
)
from cartnet.shop.pricing.vat_area import VatPlace
from cartnet.shop.settings.entries import PaymentMethod
from cartnet.shop.settings.model import Settings, depends_on_region
from cartnet.shop.tax_table import lookup as tax_table
from cartnet.shop.tax_table.results import PlaceRates

_DAY_SECONDS: Final = 24 * 3600

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Breakdown).decode
_decode_field = msgspec.json.Decoder(TextField).decode


class OrderPrices(NamedTuple):
    """The final amounts of an order."""

    total: int
    shipping: int | None
    tax: int | None
    breakdown: Breakdown


def encode_breakdown(breakdown: Breakdown | None) -> str | None:
    """Encode a breakdown as the JSON that allocations and orders store."""
    return None if breakdown is None else _encode(breakdown).decode()


def decode_breakdown(encoded: str | None) -> Breakdown | None:
    return None if encoded is None else _decode(encoded)


@lru_cache(maxsize=8)
def flat_settings(
    shipping: int | None, free_from: int | None, tax: int | None
) -> Settings:
    """Return the settings of a shop whose terms come from a configuration file.

    :param tax: The tax rate in hundredths of a per cent.
    """
    rate = None if tax is None else format_tax_rate(tax)
    return Settings(shipping=shipping, shipping_free_from=free_from, tax=rate)


def at_sale_prices(
    tables: Tables, now: int, lines: Iterable[tuple[ItemRow, int]]
) -> list[tuple[ItemRow, int]]:
    """Reduce items by the sales that run at ``now``, even if no page shows them yet."""
    schedule = sale_prices.schedule(tables, group.to_wall_time(tables, now))
    return [(sale_prices.reduced(item, schedule), count) for item, count in lines]


def at_order_prices(
    tables: Tables, now: int, lines: Iterable[tuple[ItemRow, int]], choice: Choice
) -> list[tuple[ItemRow, int]]:
    """Apply sales, and then the prices that staff have set, which are no reductions."""
    priced = at_sale_prices(tables, now, lines)
    prices = () if choice.staff is None else choice.staff.prices
    for at, price in enumerate(prices[: len(priced)]):
        if price is not None:
            item, quantity = priced[at]
            item = replace(item, price=price, compare_at_price=None, sale_price=None)
            priced[at] = item, quantity
    return priced


def locate_for_vat(
    tables: Tables, country: str | None, postcode: str | None, region: str | None
) -> VatPlace | None:
    """Return an address's position in the VAT area."""
    place = vat_area.locate(country, postcode)
    if place and place.is_excluded and country and postcode:
        has_rate = tax_table.has_local_rate(tables, country, region, postcode)
        return replace(place, has_table_rate=has_rate)
    return place


def price_order(
    tables: Tables,
    now: int,
    lines: Sequence[tuple[ItemRow, int]],
    settings: Settings,
    choice: Choice,
    place: PlaceRates | None = None,
    *,
    vat_place: VatPlace | None = None,
    for_books: bool = False,
) -> OrderPrices | Declined:
    """Price an order, and settle how it is to be paid. Nothing is written.

    :param lines: A result of :func:`at_order_prices`.
    :param place: The tax table's rates for the customer's address.
    :param vat_place: The result of :func:`locate_for_vat` for that address.
    :param for_books: Whether to record what the order's invoice needs.
    """
    prices = _price(tables, now, lines, settings, choice, place, vat_place)
    if isinstance(prices, Declined):
        return prices
    if prices.missing is not None:
        return prices.missing
    staff = choice.staff
    is_due = prices.total > 0 and not (staff is not None and staff.is_paid)
    is_paid_first = is_due and not choice.on_invoice
    if is_paid_first and choice.is_handed_over:
        return Declined("payment_missing")
    method = _choose_payment(prices, settings, choice) if is_due else None
    if isinstance(method, Declined):
        return method
    if staff is not None and method and method.id == "stripe" and not staff.is_mailed:
        return Declined("payment_needs_mail")
    breakdown = Breakdown(
        prices.lines,
        prices.shipping_charges,
        prices.taxes,
        settings.prices_include_tax,
        choice.discount_code if prices.uses_code else None,
        prices.shipping.chosen,
        method,
        tax_place=prices.rates.tax_place,
    )
    classes = tuple([item.tax_class for item, _ in lines])
    if any(classes) and old_rules.LINE_TAX_CLASSES.is_available(group.version(tables)):
        breakdown = replace(breakdown, tax_classes=classes)
    if settings.version:
        breakdown = replace(
            breakdown,
            seller=settings.seller,
            currency=settings.currency,
            decimals=settings.decimals,
            payment_seconds=payment_seconds(settings, method) if is_paid_first else 0,
        )
    if for_books:
        rates = prices.rates
        country, region = (
            (rates.country, rates.region) if rates.country else home_of(settings)
        )
        is_regional = depends_on_region(settings, country or "") or _table_has_regions(
            tables, rates
        )
        breakdown = replace(
            breakdown,
            invoice_at=settings.invoice_at,
            country=country,
            region=region if is_regional else None,
        )
    return OrderPrices(prices.total, prices.shipping.cost, prices.tax, breakdown)


def quote_cart(
    tables: Tables,
    now: int,
    cart_version: int,
    cart: Iterable[tuple[str, int]],
    settings: Settings,
    choice: Choice,
    postcode: str | None = None,
) -> Quote | Declined:
    """Return a price quote for a cart, given as (item id, quantity) pairs.

    Items that are not for sale are left out. Staff may sell hidden items.

    :param postcode: None if it is not known yet, and empty if the address has none.
    :raises ApiError: if the code applies to no item because some are reduced, or
        if staff name an item that does not exist.
    """
    lines, is_staff = [], choice.staff is not None
    for item_id, quantity in cart:
        item = view.get(tables, item_id)
        if item is not None and not item.removed and (is_staff or not item.hidden):
            lines.append((item, quantity))
        elif is_staff:
            message = f'There is no item "{item_id}". Remove it from the order.'
            raise ApiError("not_found", message, {"item": item_id})
    lines = at_order_prices(tables, now, lines, choice)
    place = tax_table.look_up(tables, choice.country, choice.region, postcode)
    vat_place = locate_for_vat(tables, choice.country, postcode, choice.region)
    prices = _price(tables, now, lines, settings, choice, place, vat_place)
    if isinstance(prices, Declined):
        if prices.reason == "code_not_applicable":
            _explain_reduced(prices, _skipped_as_reduced(tables, now, lines, choice))
        return prices
    is_by_card = choice.payment_method == "stripe" and prices.total > 0
    if is_by_card and choice.staff is not None and not choice.staff.is_mailed:
        return Declined("payment_needs_mail")
    quoted = [
        QuotedLine(
            item.item,
            line_name(item.name, item.option, item.options),
            quantity,
            item.price,
            paid.discount,
            paid.rate,
            paid.amount,
            None if choice.is_handed_over else item.preorder_date,
            _decode_field(item.text_field) if item.text_field else None,
        )
        for (item, quantity), paid in zip(lines, prices.lines, strict=True)
    ]
    shipping, total_without_code = prices.shipping, None
    if choice.applied_code and shipping.cost:
        no_code = replace(choice, discount_code=None)
        plain = _price(tables, now, lines, settings, no_code, place, vat_place)
        if isinstance(plain, Prices) and (plain.shipping.cost or 0) < shipping.cost:
            total_without_code = plain.total
    payment_methods = tuple(_payment_methods_for(prices, settings))
    return Quote(
        version=cart_version,
        lines=tuple(quoted),
        subtotal=sum([line.price * line.quantity for line in quoted]),
        discount=sum([line.discount for line in quoted]),
        discount_code=choice.discount_code,
        has_discount_codes=discounts.any_exist(tables),
        requires_shipping=any(item.requires_shipping for item, _ in lines),
        shipping_options=shipping.options,
        shipping_method=None if shipping.chosen is None else shipping.chosen.id,
        shipping=shipping.cost,
        prices_include_tax=settings.prices_include_tax,
        taxes=prices.taxes,
        total=prices.total,
        payment_methods=payment_methods,
        needs=_needed_field(tables, settings, prices, postcode, vat_place),
        tax_place=prices.rates.tax_place,
        reduced_items=(
            _skipped_as_reduced(tables, now, lines, choice)
            if any(line.discount for line in quoted)
            else ()
        ),
        total_without_code=total_without_code,
        delivery_digest=None
        if is_staff
        else digest_quote(shipping.chosen, payment_methods, lines),
    )


def _skipped_as_reduced(
    tables: Tables, now: int, lines: Iterable[tuple[ItemRow, int]], choice: Choice
) -> tuple[str, ...]:
    """Return the items that a valid code would apply to if they were not reduced."""
    discount = discounts.find_valid(tables, now, choice.discount_code or "")
    if isinstance(discount, str) or not discount.selection.exclude_reduced:
        return ()
    wider = replace(discount.selection, exclude_reduced=False)
    reduced = [item for item, _ in lines if sale_prices.is_reduced(item)]
    return tuple([row.item for row in reduced if sale_prices.is_selected(row, wider)])


def _explain_reduced(declined: Declined, items: tuple[str, ...]) -> None:
    """Raise a quote's refusal with the items whose reductions caused it, if any."""
    if items:
        rejection = declined.to_rejection()
        message = f"{rejection.message} It leaves out items that are already reduced."
        details = {**rejection.details, "reduced_items": list(items)}
        raise ApiError(rejection.code, message, details)


def _needed_field(
    tables: Tables,
    settings: Settings,
    prices: Prices,
    postcode: str | None,
    vat_place: VatPlace | None,
) -> str | None:
    if prices.missing is not None:
        return prices.missing.field
    if postcode is not None or prices.shipping.is_pickup:
        return None
    rates = prices.rates
    matters = False
    if vat_place is not None and rates.country in vat_area.TERRITORIES:
        if rates.is_listed:
            # A rate for the United Kingdom applies in all of it. Elsewhere, a territory
            # changes the total only if the tax is added to the prices.
            is_added = not settings.prices_include_tax
            matters = is_added and vat_place.is_inside and follows_vat_area(settings)
        else:
            matters = find_fallback(settings, rates.country, rates.region) is not None
    if rates.is_listed and (table := tax_table.current(tables)) is not None:
        matters = matters or table.has_country(rates.country)
    return "address.postcode" if matters else None


def _table_has_regions(tables: Tables, rates: LocalRates) -> bool:
    """Return whether an address is taxed, and the table's rates need its region."""
    table = tax_table.current(tables) if rates.is_listed else None
    return table is not None and table.has_regions(rates.country)


def _price(
    tables: Tables,
    now: int,
    lines: Sequence[tuple[ItemRow, int]],
    settings: Settings,
    choice: Choice,
    place: PlaceRates | None,
    vat_place: VatPlace | None,
) -> Prices | Declined:
    code = choice.applied_code
    discount = None if code is None else discounts.find_valid(tables, now, code)
    if isinstance(discount, str):
        return Declined(discount)
    selected = None
    if discount is not None and (selection := discount.selection) != EVERYTHING:
        selected = [sale_prices.is_selected(item, selection) for item, _ in lines]
    fallback = None
    if vat_place is not None and vat_place.is_inside:
        fallback = find_fallback(settings, choice.country, choice.region)
    prices = quote(
        lines,
        settings,
        choice,
        discount,
        version=group.version(tables),
        selected=selected,
        place=place,
        home=pickup_rates.look_up(tables, settings, choice),
        vat_place=vat_place,
        fallback=tax_table.look_up(tables, *fallback) if fallback else None,
    )
    if isinstance(prices, Declined):
        return prices
    if not code and choice.discount_code:  # A successor inherits its original's code.
        exists = discounts.find(tables, choice.discount_code) is not None
        prices = prices._replace(uses_code=exists)
    subtotal = sum([item.price * quantity for item, quantity in lines])
    if max(subtotal, prices.total) > INTEGER_MAX:
        return Declined("total_too_large")
    lacks_region = not (choice.region or prices.missing or prices.shipping.is_pickup)
    if lacks_region and _table_has_regions(tables, prices.rates):
        return prices._replace(missing=Declined("region_missing"))
    return prices


def _payment_methods_for(prices: Prices, settings: Settings) -> list[PaymentMethod]:
    if prices.total == 0:
        return []
    offered = _offered(prices, settings)
    return [each for each in offered if prices.total >= (each.minimum or 0)]


def _offered(prices: Prices, settings: Settings) -> list[PaymentMethod]:
    """Return the payment methods for a cart's shipping, as quotes and orders show them.

    Stripe's ``dashboard`` flag is set if the ways to pay are chosen in its dashboard.
    """
    has_dashboard = settings.stripe_methods == "dashboard"
    shipping = prices.shipping.chosen
    return [
        replace(
            each, dashboard=has_dashboard and each.id == "stripe", shipping_methods=()
        )
        for each in settings.payment_methods
        if not each.shipping_methods
        or (shipping is not None and shipping.id in each.shipping_methods)
    ]


def _choose_payment(
    prices: Prices, settings: Settings, choice: Choice
) -> PaymentMethod | Declined | None:
    """Return the method by which an order is paid, or None if it needs none.

    If none was chosen, prefer the method ``outside`` (an external payment provider),
    as the call ``checkout`` promises. If it is not offered for this order,
    choose the first usable method.
    """
    if choice.on_invoice:
        return _choose_transfer(settings)
    wanted = choice.payment_method
    offered = {method.id: method for method in _offered(prices, settings)}
    if wanted is None and not settings.payment_methods:
        return None
    if wanted is None and offered:
        usable = _payment_methods_for(prices, settings) or [*offered.values()]
        wanted = "outside" if "outside" in offered else usable[0].id
    method = next((each for each in offered.values() if each.id == wanted), None)
    if method is None:
        return Declined("payment_method_unavailable")
    if prices.total < (method.minimum or 0):
        return Declined("payment_minimum", method.minimum)
    return method


def _choose_transfer(settings: Settings) -> PaymentMethod | Declined:
    """Return the method of an order on invoice, whatever its limits at the checkout."""
    for method in settings.payment_methods:
        if method.id == "bank_transfer":
            return replace(method, shipping_methods=())
    return Declined("payment_method_unavailable")


def payment_seconds(settings: Settings, method: PaymentMethod | None) -> int:
    """Return how many seconds an order waits for its payment; 0 if it does not wait."""
    if method is None:
        return 60 * settings.payment_minutes if settings.payment == "outside" else 0
    if method.id == "on_delivery":
        return 0
    return _DAY_SECONDS * method.days if method.days else 60 * settings.payment_minutes
