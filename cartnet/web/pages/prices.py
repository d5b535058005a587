"""Builds the notes on tax, shipping and delivery times that appear below prices."""

from collections.abc import Sequence
from typing import NamedTuple

from cartnet.base.currencies import Currency
from cartnet.base.i18n import _, current_locale, format_money, format_percent
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.pricing.delivery_times import describe_delivery_time
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Choice
from cartnet.shop.pricing.shipping_rules import can_carry, surcharge_for
from cartnet.shop.pricing.tax import home_of
from cartnet.shop.settings.entries import ShippingMethod
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.catalogue import DisplayItem


class _Rate(NamedTuple):
    """A shipping price, if there is one, and the order value that waives it."""

    price: int | None
    free_from: int | None


def price_note(
    settings: Settings, item: DisplayItem, variants: Sequence[DisplayItem] = ()
) -> str:
    """Return the sentences on tax and shipping that appear below an item's price.

    :param variants: The variants that the customer can still choose, if there are any.
    """
    # With tax rates by country, the rate is not known before the checkout.
    rate = None if settings.tax_rates else item.tax or settings.tax
    return _note(settings, [item], rate, _shipping_note(settings, variants or [item]))


def list_price_note(settings: Settings, items: Sequence[DisplayItem]) -> str:
    """Return the sentences on tax and shipping for a list of products.

    They name no tax rate, because the products may have different rates.
    """
    return _note(settings, items, None, _shipping_note(settings, items))


def delivery_time_note(settings: Settings, variants: Sequence[DisplayItem]) -> str:
    """Return the time of the cheapest delivery within the shop's own country.

    An item that can only be picked up has the time of its cheapest pickup.
    The result is "" unless all variants have the same time, and can be ordered.

    :param variants: The variants in stock that the customer can still choose.
    """
    country, _region = home_of(settings)
    has_times = any(method.max_days for method in settings.shipping_methods)
    if settings.closed or country is None or not has_times:
        return ""
    times = {_delivery_time(settings, each, country) for each in variants}
    return times.pop() if len(times) == 1 else ""


def _note(
    settings: Settings, items: Sequence[DisplayItem], rate: str | None, shipping: str
) -> str:
    if not any(_is_taxed(settings, item) for item in items):
        return shipping
    if not settings.prices_include_tax:
        if shipping == _("Shipping is calculated at checkout."):
            return _("Tax and shipping are calculated at checkout.")
        tax = _("Tax is added at checkout.")
    elif rate is None:
        tax = _("Tax included.")
    else:
        tax = _("Includes %(rate)s tax.") % {"rate": format_percent(rate)}
    return f"{tax} {shipping}".rstrip()


def _is_taxed(settings: Settings, item: DisplayItem) -> bool:
    if settings.tax_rates and item.tax is None:
        return True
    return float(item.tax or settings.tax or "0") > 0


def _shipping_note(settings: Settings, items: Sequence[DisplayItem]) -> str:
    """Return the note that is true for each of the items, if it is bought alone."""
    shipped = [item for item in items if item.requires_shipping]
    if not shipped:
        return ""
    methods = settings.shipping_methods
    if not methods:
        return _rate_note(
            settings, _Rate(settings.shipping, settings.shipping_free_from)
        )
    # A card that stands for several variants has the class and weight of only one.
    if any(item.variants > 1 for item in shipped) and any(
        method.named_classes or method.max_weight_grams is not None
        for method in methods
        if not method.pickup
    ):
        return _("Shipping is calculated at checkout.")
    kinds = {(item.shipping_class, item.weight_grams): item for item in shipped}
    notes = {_methods_note(settings, item) for item in kinds.values()}
    return notes.pop() if len(notes) == 1 else _("Shipping is calculated at checkout.")


def _methods_note(settings: Settings, item: DisplayItem) -> str:
    able = [each for each in settings.shipping_methods if can_carry(each, [(item, 1)])]
    rates = {_rate_of(method, item) for method in able if not method.pickup}
    if not rates:
        return _("Pickup only.") if able else _("This cannot be shipped.")
    rate = rates.pop() if len(rates) == 1 else None
    if rate is None:
        return _("Shipping is calculated at checkout.")
    return _rate_note(settings, rate)


def _rate_of(method: ShippingMethod, item: DisplayItem) -> _Rate | None:
    """Return a method's rate for an item, or None if a short note cannot state it."""
    surcharge = surcharge_for(method, [(item, 1)])
    is_per_unit = surcharge_for(method, [(item, 2)]) > surcharge
    # A threshold waives the method's price, but never a surcharge.
    if is_per_unit or (surcharge and method.free_from is not None):
        return None
    return _Rate(method.price + surcharge, method.free_from)


def _rate_note(settings: Settings, rate: _Rate) -> str:
    if rate.price is None:
        return ""
    if rate.price == 0:
        return _("Free shipping.")
    currency = Currency(settings.currency, settings.decimals)
    price = format_money(rate.price, currency)
    if rate.free_from is None:
        return _("Shipping %(price)s.") % {"price": price}
    return _("Shipping %(price)s, free from %(from)s.") % {
        "price": price,
        "from": format_money(rate.free_from, currency),
    }


def _delivery_time(settings: Settings, item: DisplayItem, country: str) -> str:
    lines = [(item, 1)]
    able = [each for each in settings.shipping_methods if can_carry(each, lines)]
    choice = Choice(*home_of(settings))
    if able and all(method.pickup for method in able):
        pickup = min(able, key=lambda method: method.price)
        choice = Choice(*home_of(settings), shipping_method=pickup.id)
    prices = quote(lines, settings, choice)
    option = None if isinstance(prices, Declined) else prices.shipping.chosen
    text = describe_delivery_time(option, preorder_date=item.preorder_date)
    if option is None or option.pickup or not text:
        return text
    return f"{text} ({current_locale().territories.get(country, country)})"
