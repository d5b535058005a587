"""A reference model of prices, written from the manual with exact fractions.

It shares no code with the shop. Items, sales, codes and settings are dicts with the
field names of the API. An item has its stored prices, unless a function says otherwise.
"""

import json
import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from fractions import Fraction
from hashlib import sha256
from itertools import pairwise
from math import floor, inf
from typing import Any, Final, NamedTuple

Json = Mapping[str, Any]

Rate = Fraction | None
"""A tax rate in per cent, or None for an amount that is not taxed."""

PRIOR_PRICE_SECONDS: Final = 30 * 24 * 3600
_GRACE_SECONDS: Final = 24 * 3600

_VAT_AREA: Final = (
    "AT|BE|BG|CY|CZ|DE|DK|EE|ES|FI|FR|GR|HR|HU|IE|IT|LT|LU|LV|MC|MT|NL|PL|PT|RO|SE|SI"
    "|SK|GB BT"
)
"""Matches the start of a country and a postcode in the EU's VAT area or a territory."""

_TERRITORIES: Final = {
    "DE 27498": "Heligoland",
    "DE 78266": "Büsingen",
    "ES 3[58]": "Canary Islands",
    "ES 51": "Ceuta",
    "ES 52": "Melilla",
    "FI 22": "Åland",
    "FR (97|98[46789])": "Overseas France",
    "GR 63086": "Mount Athos",
    "IT 22061": "Campione d'Italia",
    "IT 23041": "Livigno",
}
"""The names of the territories outside the VAT area, by such a pattern."""


class TableRate(NamedTuple):
    """One rate of a tax table.

    :ivar region: None for the whole country.
    :ivar postcode: a whole postcode, or a prefix followed by ``*``.
    """

    country: str
    region: str | None
    postcode: str
    rate: str
    name: str | None = None
    tax_class: str = "standard"
    taxes_shipping: bool = True


class Amounts(NamedTuple):
    """The figures of an order.

    :ivar lines: each line's amount to pay, tax rate and share of the discount.
    :ivar taxes: the net amount and the tax at each rate whose amount is not 0.
    :ivar days: the shortest and the longest delivery time, if there is one.
    """

    total: int
    lines: list[tuple[int, Rate, int]]
    shipping_method: str | None
    shipping: int
    taxes: dict[Fraction, tuple[int, int]]
    tax_place: str | None
    days: tuple[int, int] | None


def round_half_up(value: Fraction) -> int:
    return floor(value + Fraction(1, 2))


def to_rate(text: str | None) -> Rate:
    return Fraction(text) if text else None


def _spread(amount: int, weights: Sequence[int]) -> list[int]:
    """Divide an amount in proportion. Odd cents go to the largest remainders."""
    weights = weights if any(weights) else [1] * len(weights)
    exact = [Fraction(amount * each, sum(weights)) for each in weights]
    shares = [floor(each) for each in exact]
    by_remainder = sorted(range(len(exact)), key=lambda at: shares[at] - exact[at])
    for at in by_remainder[: amount - sum(shares)]:
        shares[at] += 1
    return shares


# --- Sales ---------------------------------------------------------------------------


def categories(item: Json) -> set[str]:
    """Return all of an item's categories, and those above them."""
    paths = filter(None, (item.get("category"), *item.get("extra_categories", ())))
    levels = [path.split(" > ") for path in paths]
    return {" > ".join(each[: n + 1]) for each in levels for n in range(len(each))}


def is_reduced(item: Json) -> bool:
    return bool(item.get("compare_at_price", 0) > item["price"])


def is_selected(item: Json, offer: Json) -> bool:
    """Return whether a sale or a discount code applies to an item."""
    own: dict[str, set[Any]] = {
        "categories": categories(item),
        "groups": {item.get("group")},
        "items": {item["id"]},
    }
    matches = [name in own[kind] for kind in own for name in offer.get(kind, ())]
    is_excluded = offer.get("exclude_reduced") and is_reduced(item)
    return not is_excluded and (any(matches) or not matches)


def is_running(sale: Json, at: int) -> bool:
    return bool(sale["starts_at"] <= at < (sale.get("ends_at") or inf))


def is_in_sale(item: Json, sale: Json) -> bool:
    """Return whether a sale applies to an item.

    A sale's ``excluded`` maps pairs such as ``("items", "A")`` to their start.
    """
    excluded = ({kind: [name]} for kind, name in sale.get("excluded", ()))
    return is_selected(item, sale) and not any(is_selected(item, e) for e in excluded)


def winning_sale(item: Json, sales: Iterable[Json], at: int) -> Json | None:
    """Return the sale with the highest percentage for an item; the oldest if tied."""
    return max(
        (each for each in sales if is_running(each, at) and is_in_sale(item, each)),
        key=lambda each: (Fraction(each["percent"]), -each["starts_at"]),
        default=None,
    )


def on_sale(item: Json, sales: Iterable[Json], at: int) -> Json:
    """Return an item as customers see it at a given time."""
    if (sale := winning_sale(item, sales, at)) is None:
        return item
    regular = item["price"]
    return {
        **item,
        "price": regular - round_half_up(regular * Fraction(sale["percent"]) / 100),
        "regular_price": regular,
        "compare_at_price": max(regular, item.get("compare_at_price", 0)),
    }


def prior_price(
    edits: Sequence[tuple[int, Json | None]], sales: Sequence[Json], at: int
) -> int | None:
    """Return an item's lowest price in the 30 days before its present reduction.

    Return None if it was not for sale in that period.

    :param edits: the time and result of each edit, oldest first; None for a removal.
    """

    def offer(time: int) -> tuple[int, bool] | None:
        item = next((each for since, each in edits[::-1] if since <= time), None)
        if item is None or item.get("hidden") or item.get("available_from"):
            return None
        shown = on_sale(item, [_as_of(sale, time) for sale in sales], time)
        return shown["price"], is_reduced(shown)

    times = {time for time, _ in edits}
    for sale in sales:
        times |= {sale["starts_at"], sale.get("ends_at") or 0}
        times |= {*sale.get("excluded", {}).values()}
    began, priced_at, seen, is_mark_late = 0, 0, None, False
    for time, end in pairwise([*sorted(each for each in times if each <= at), at]):
        if (current := offer(time)) is None:
            continue
        price, is_marked = current
        if price != seen:
            began, priced_at, seen = time, time, price
        elif is_mark_late:
            began = time
        is_mark_late = not is_marked and end > priced_at + _GRACE_SECONDS
    first = began - PRIOR_PRICE_SECONDS
    offers = [offer(time) for time in {first, *times} if first <= time < began]
    return min((each[0] for each in offers if each is not None), default=None)


def _as_of(sale: Json, time: int) -> Json:
    """Return a sale with the names that it had at a time."""
    sale = next((old for until, old in sale.get("earlier", ()) if time < until), sale)
    excluded = sale.get("excluded", {}).items()
    return {
        **sale,
        "excluded": {key: since for key, since in excluded if since <= time},
    }


# --- Orders --------------------------------------------------------------------------


def at_staff_price(item: Json, price: int | None) -> Json:
    """Return an item at the price that staff gave it, which is no reduction."""
    return item if price is None else {**item, "price": price, "compare_at_price": 0}


def price_order(
    lines: Sequence[tuple[Json, int]],
    settings: Json,
    choice: Json,
    code: Json | None = None,
    table: Sequence[TableRate] = (),
    *,
    has_home_rates: bool = True,
) -> Amounts | set[str]:
    """Return an order's figures, or every reason for which it may be refused.

    :param lines: the items as :func:`on_sale` or :func:`at_staff_price` returns them,
        with their quantities.
    :param choice: the customer's ``country``, ``region``, ``postcode`` and
        ``shipping_method``, and the staff's ``shipping_price``, ``handed_over``,
        ``paid`` and ``staff_discount``. Each may be absent.
    :param code: a discount code that has neither expired nor run out.
    :param has_home_rates: false before format version 15, which added the rules of the
        EU's VAT area, and let a rate of 0 override an item's own.
    """
    code = choice.get("staff_discount", code or {})
    values = [item["price"] * quantity for item, quantity in lines]
    discounts, reasons = share_discount(lines, values, code)
    goods = [value - off for value, off in zip(values, discounts, strict=True)]
    method = _choose_shipping(lines, sum(goods), settings, choice, code)
    if isinstance(method, set):
        return reasons | method
    if choice.get("shipping_price") is not None:
        method = {**method, "price": choice["shipping_price"]}
        reasons |= set() if _shipped(lines) else {"shipping_method_unavailable"}
    place = _own_place(settings) if method.get("pickup") else choice
    if reasons := reasons | _missing_for_tax(settings, table, place):
        return reasons
    local = _LocalTax(settings, table, place)
    local.keeps_zero = has_home_rates and not method.get("pickup")
    is_eu_shop = has_home_rates and settings["tax_rates"] and _is_in_vat_area(settings)
    if is_eu_shop and not method.get("pickup"):
        local = _eu_tax(settings, table, place, bool(_shipped(lines)))
    charges = [(goods[at], local.item_rate(item)) for at, (item, _) in enumerate(lines)]
    shipping = method.get("price", 0)
    if shipping:
        weights: Counter[Rate] = Counter()
        for item, quantity in _shipped(lines):
            weights[local.shipping_rate(item)] += item["price"] * quantity
        charges += zip(_spread(shipping, [*weights.values()]), weights, strict=True)
    gross, taxes = _apply_tax(charges, is_included=settings["prices_include_tax"])
    has_terms = choice.get("paid") or choice.get("on_invoice")
    if choice.get("handed_over") and sum(gross) and not has_terms:
        return {"payment_missing"}
    priced = [(gross[at], charges[at][1], off) for at, off in enumerate(discounts)]
    days = _delivery_days(method, lines)
    return Amounts(
        sum(gross), priced, method.get("id"), shipping, taxes, local.name, days
    )


def days_of(option: Json) -> tuple[int, int] | None:
    """Return the delivery time that a method, a quote's option or an order has."""
    return (option["min_days"], option["max_days"]) if option.get("max_days") else None


def digest_delivery(
    method: Json | None,
    days: tuple[int, int] | None,
    payment: Json | None,
    dates: Mapping[str, str | None],
) -> str:
    """Return the part of a quote's ``delivery_digest`` for one way to pay.

    :param dates: the pre-order date of each line, if it has one, by item.
    """
    shown = method and [
        method["name"],
        method.get("pickup", False),
        method.get("instructions"),
        *(days or (None, None)),
    ]
    paid = payment and [
        payment.get("name"),
        payment.get("days"),
        payment.get("instructions") if payment["id"] == "on_delivery" else None,
    ]
    awaited = sorted((item, date) for item, date in dates.items() if date)
    text = json.dumps([shown, paid, awaited], ensure_ascii=False, separators=(",", ":"))
    return sha256(text.encode()).hexdigest()[:10]


def _delivery_days(
    method: Json, lines: Sequence[tuple[Json, int]]
) -> tuple[int, int] | None:
    if (days := days_of(method)) is None:
        return None
    lead = max(item.get("lead_days") or 0 for item, _ in _shipped(lines))
    return days[0] + lead, days[1] + lead


def share_discount(
    lines: Sequence[tuple[Json, int]], values: list[int], code: Json
) -> tuple[list[int], set[str]]:
    """Return each line's share of the discount, and any reasons to refuse it.

    :param code: a code's terms, or the staff's ``percent`` or ``amounts`` by line.
    """
    if amounts := code.get("amounts"):
        fits = all(off <= value for off, value in zip(amounts, values, strict=True))
        return amounts, set() if fits else {"discount_too_large"}
    selected = {
        at: values[at] for at, (item, _) in enumerate(lines) if is_selected(item, code)
    }
    reasons = set() if selected else {"code_not_applicable"}
    if sum(values) < (code.get("minimum") or 0):
        reasons.add("code_minimum")
    value = sum(selected.values())
    amount = min(code.get("amount") or 0, value)
    amount += round_half_up(value * Fraction(code.get("percent") or 0) / 100)
    shares = dict(zip(selected, _spread(amount, [*selected.values()]), strict=True))
    return [shares.get(at, 0) for at in range(len(lines))], reasons


def _shipped(lines: Sequence[tuple[Json, int]]) -> list[tuple[Json, int]]:
    return [line for line in lines if line[0].get("requires_shipping", True)]


def _choose_shipping(
    lines: Sequence[tuple[Json, int]],
    value: int,
    settings: Json,
    choice: Json,
    code: Json,
) -> Json | set[str]:
    """Return the shipping method with its price for this cart, or reasons to refuse."""

    def priced(method: Json) -> Json:
        covered, free_from = code.get("shipping_methods"), method.get("free_from")
        is_free = code.get("free_shipping") and (not covered or method["id"] in covered)
        is_free = is_free or (free_from is not None and value >= free_from)
        price = 0 if is_free else method["price"]
        return {**method, "price": price + _surcharge(method, shipped)}

    if choice.get("handed_over"):
        return {"id": "handed over", "pickup": True}
    if not (shipped := _shipped(lines)):
        return {}
    if not (methods := settings["shipping_methods"]):
        price, free_from = settings["shipping"] or 0, settings["shipping_free_from"]
        return priced({"id": None, "price": price, "free_from": free_from})
    named = {country for each in methods for country in each.get("countries", ())}
    deliveries = [each for each in methods if not each.get("pickup")]
    obstacles = {
        each["id"]: _obstacle(each, choice, named, shipped) for each in methods
    }
    candidates = deliveries or methods
    reasons = {each for each in obstacles.values() if each}
    if chosen := choice.get("shipping_method"):
        candidates = [each for each in methods if each["id"] == chosen]
        reasons.add("shipping_method_unavailable")
    if "region_missing" in reasons and not all(
        each.get("pickup") for each in candidates
    ):
        return reasons
    usable = [priced(each) for each in candidates if not obstacles[each["id"]]]
    return min(usable, key=lambda each: each["price"]) if usable else reasons


def _surcharge(method: Json, shipped: Sequence[tuple[Json, int]]) -> int:
    units: Counter[str | None] = Counter()
    for item, quantity in shipped:
        units[item.get("shipping_class")] += quantity
    due = [each for each in method.get("surcharges", ()) if units[each["class"]]]
    once = [each["amount"] for each in due if not each.get("per_unit")]
    by_unit = [e["amount"] * units[e["class"]] for e in due if e.get("per_unit")]
    return int(max(once, default=0) + sum(by_unit))


def _accepts_classes(method: Json, shipped: Sequence[tuple[Json, int]]) -> bool:
    classes = [item.get("shipping_class") for item, _ in shipped]
    only, required = method.get("only_classes"), method.get("required_classes")
    if only and any(name not in only for name in classes):
        return False
    if required and all(name not in required for name in classes):
        return False
    return all(name not in method.get("excluded_classes", ()) for name in classes)


def _obstacle(
    method: Json, choice: Json, named: set[str], shipped: Sequence[tuple[Json, int]]
) -> str | None:
    """Return the reason why a shipping method cannot carry a cart, if there is one."""
    if not method.get("pickup"):
        if (country := choice.get("country")) is None:
            return "address_missing"
        if (country if country in named else "*") not in method["countries"]:
            return "country_not_served"
        only, excluded = (
            {each[3:] for each in method.get(field) or () if each[:2] == country}
            for field in ("regions", "excluded_regions")
        )
        region = choice.get("region")
        if (only or excluded) and not region:
            return "region_missing"
        if region in excluded or (only and region not in only):
            return "region_not_served"
    is_set_by_staff = (
        choice.get("shipping_method") == method["id"]
        and choice.get("shipping_price") is not None
    )
    if not (is_set_by_staff or _accepts_classes(method, shipped)):
        return "not_shippable"
    grams = sum(item.get("weight_grams", 0) * quantity for item, quantity in shipped)
    return "too_heavy" if grams > (method.get("max_weight_grams") or inf) else None


# --- Tax -----------------------------------------------------------------------------


def _own_place(settings: Json) -> Json:
    if settings.get("country") or not settings["tax_rates"]:
        return settings
    return {**settings["tax_rates"][0], "postcode": settings.get("postcode")}


def _missing_for_tax(
    settings: Json, table: Sequence[TableRate], place: Json
) -> set[str]:
    rates, country = settings["tax_rates"], place.get("country")
    if rates and not country:
        return {"address_missing"}
    regions = [each.get("region") for each in rates if each["country"] == country]
    if regions:
        regions += [each.region for each in table if each.country == country]
    return {"region_missing"} if any(regions) and not place.get("region") else set()


class _LocalTax:
    """The tax rates of one place.

    :ivar name: the place's name in the tax table, if the table applies.
    :ivar keeps_zero: whether a rate of 0 can override an item's own rate.
    """

    def __init__(self, settings: Json, table: Sequence[TableRate], place: Json) -> None:
        country, region = place.get("country"), place.get("region")
        regional, national = (
            {
                each["class"]: each["rate"]
                for each in settings["tax_rates"]
                if (each["country"], each.get("region")) == (country, wanted)
            }
            for wanted in (region, None)
        )
        self._settings = settings
        self._rates = regional or national
        self._row = country, region if regional else None
        self.has_rates, self.keeps_zero = bool(self._rates), False
        self._rows = _look_up(table, place) if self._rates else {}
        self._rates |= {name: row.rate for name, row in self._rows.items()}
        named = self._rows.get("standard") or self._rows.get(
            min(self._rows, default="")
        )
        self.name = None if named is None else named.name

    def item_rate(self, item: Json) -> Rate:
        if not self._settings["tax_rates"]:
            return to_rate(item.get("tax") or self._settings["tax"])
        rate = self._class_rate(item)
        if self.keeps_zero and to_rate(rate) == 0 and not self._is_home_zero(item):
            return Fraction(0)
        return to_rate(rate and (item.get("tax") or rate))

    def _class_rate(self, item: Json) -> str | None:
        return self._rates.get(item.get("tax_class")) or self._rates.get("standard")

    def _is_home_zero(self, item: Json) -> bool:
        """Return whether an item's rate of 0 here may be the shop's rate at home."""
        own, country = _own_place(self._settings), self._row[0]
        home = _LocalTax(self._settings, (), own)
        if own["country"] != country:
            return False
        is_same = home._row == self._row or not own.get("region")
        return is_same and not to_rate(home._class_rate(item))

    def shipping_rate(self, item: Json) -> Rate:
        """Return the rate of an item's share of the shipping."""
        mode, flat = self._settings["shipping_tax"], self._settings["tax"]
        if flat and not self._settings["tax_rates"]:
            return to_rate(flat)
        if mode != "goods":
            item = {"tax_class": mode}
        row = self._rows.get(item.get("tax_class", "")) or self._rows.get("standard")
        if mode == "none" or (row is not None and not row.taxes_shipping):
            return None
        return self.item_rate(item)


def _matches(pattern: str, place: Json) -> bool:
    postcode = (place.get("postcode") or "").replace(" ", "")
    return re.match(pattern, f"{place.get('country')} {postcode}") is not None


def _territory(place: Json) -> str | None:
    return next((n for key, n in _TERRITORIES.items() if _matches(key, place)), None)


def _is_in_vat_area(place: Json) -> bool:
    return _matches(_VAT_AREA, place) and _territory(place) is None


def _eu_tax(
    settings: Json, table: Sequence[TableRate], place: Json, has_goods: bool
) -> _LocalTax:
    """Return the tax of a place, for a shop in the EU's VAT area."""
    local = _LocalTax(settings, table, place)
    local.keeps_zero = True
    if territory := _territory(place):
        key = place["country"], place.get("region") or ""
        saved = settings["tax_rates"]
        own = [e["rate"] for e in saved if (e["country"], e.get("region")) == key]
        rows = [row for row in table if row.region or row.postcode != "*"]
        own += [row.rate for row in _look_up(rows, place).values()]
        if not any(map(Fraction, own)):
            local = _LocalTax(settings, table, {})
        local.name = territory
        return local
    if not _is_in_vat_area(place):
        return local
    if local.has_rates:
        return local
    if place["country"] == "GB" and not has_goods:
        return local
    france = _LocalTax(settings, table, {"country": "FR"})
    if place["country"] == "MC" and france.has_rates:
        france.keeps_zero = settings["country"] != "FR"
        return france
    home = _LocalTax(settings, table, settings)
    if place["country"] == "GB" and home.has_rates:
        home.name = "Northern Ireland"
    return home


def _look_up(table: Sequence[TableRate], place: Json) -> dict[str, TableRate]:
    """Return the most specific row of each tax class for an address."""
    country, postcode = place["country"], place.get("postcode") or ""
    postcode = postcode[:5] if country == "US" else postcode.replace(" ", "")
    patterns = [*(f"{postcode[:n]}*" for n in range(len(postcode) + 1)), postcode]
    rows = [
        row
        for row in table
        if row.country == country
        and row.region in (None, place.get("region"))
        and row.postcode in patterns
    ]
    rows.sort(key=lambda row: (patterns.index(row.postcode), bool(row.region)))
    return {row.tax_class: row for row in rows}


def _apply_tax(
    charges: list[tuple[int, Rate]], *, is_included: bool
) -> tuple[list[int], dict[Fraction, tuple[int, int]]]:
    """Return each charge's amount with tax, and the net amount and tax at each rate."""
    gross, taxes = [amount for amount, _ in charges], {}
    for rate in {rate for amount, rate in charges if amount and rate is not None}:
        parts = {at: each[0] for at, each in enumerate(charges) if each[1] == rate}
        amount = sum(parts.values())
        tax = round_half_up(amount * rate / (100 + rate if is_included else 100))
        taxes[rate] = (amount - tax if is_included else amount), tax
        if not is_included:
            for at, share in zip(parts, _spread(tax, [*parts.values()]), strict=True):
                gross[at] += share
    return gross, taxes
