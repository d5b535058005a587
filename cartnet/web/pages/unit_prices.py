"""Calculates an item's price per kilogram, litre or other unit from its net content.

The base units are those of Directive 98/6/EC, article 2(b), and the piece.
``js/shop/items/unit_prices.js`` writes the same texts when a price changes.
"""

import math
from collections.abc import Callable
from typing import Final, NamedTuple

from cartnet.base.arithmetic import divide
from cartnet.base.i18n import _, format_number, ngettext
from cartnet.base.limits import PRICE_MAX
from cartnet.shop.catalogue import net_content
from cartnet.shop.catalogue.results import Item


class Unit(NamedTuple):
    """A unit in which an item's net content is given, such as the gram.

    ``per_base`` of them make up the unit ``base``, as 1000 grams make a kilogram.
    """

    symbol: str
    base: str
    per_base: int = 1


UNITS: Final = {
    "g": Unit("g", "kg", 1000),
    "kg": Unit("kg", "kg"),
    "ml": Unit("ml", "l", 1000),
    "l": Unit("l", "l"),
    "m": Unit("m", "m"),
    "m2": Unit("m²", "m²"),
    "m3": Unit("m³", "m³"),
    "pcs": Unit("pcs", "pcs"),
}


def unit_price(item: Item, money: Callable[[int], str]) -> str:
    """Return a text such as "€4.98 per kg", or "" if the item has no unit price.

    The price is rounded to a minor unit, with halves up. The result is also "" if the
    rounded price is 0 or exceeds ``PRICE_MAX``.
    """
    if item.net_content is None:
        return ""
    amount, name = net_content.parse(item.net_content)
    unit = UNITS[name]
    numerator, denominator = amount.as_integer_ratio()
    price = divide(item.price * unit.per_base * denominator, numerator)
    if not 0 < price <= PRICE_MAX:
        return ""
    words = {"l": _("litre"), "m": _("metre"), "pcs": _("piece")}
    values = {"price": money(price), "unit": words.get(unit.base, unit.base)}
    return _("%(price)s per %(unit)s") % values


def content_text(item: Item) -> str:
    """Return an item's net content in the current language, or "" if it has none."""
    if item.net_content is None:
        return ""
    amount, name = net_content.parse(item.net_content)
    count = format_number(f"{amount.normalize():f}")
    if name != "pcs":
        return f"{count}\N{NO-BREAK SPACE}{UNITS[name].symbol}"
    text = ngettext("%(count)s piece", "%(count)s pieces", math.ceil(amount))
    return text % {"count": count}
