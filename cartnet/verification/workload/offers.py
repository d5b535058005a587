"""Random sales, rules for codes, categories, tax tables and shipping methods."""

from collections.abc import Sequence
from random import Random
from typing import Any, Final

from cartnet.verification.price_model import TableRate

PERCENTAGES: Final = ("60", "25", "25", "12.5", "33.33")
"""Percentages for sales. The first turns one of the workload's prices into another."""

WELCOME_CODE: Final = "WELCOME"
"""The discount code that each email address may use once."""

CATEGORIES: Final = ("Men", "Men > Hats", "Men > Shirts", "Women > Shirts", "Mend")

SHIPPING_CLASSES: Final = ("Flat", "Bulky", "Glass")

CLASS_RULE_PROBABILITY: Final = 0.15
"""The probability that a shipping method has a given kind of rule about classes."""

US_ADDRESSES: Final = tuple(
    {"country": "US", "region": region, "city": city, "postcode": postcode}
    for region, city, postcode in (
        ("NY", "New York", "10001-2345"),
        ("NY", "New York", "10027"),
        ("NY", "Yonkers", "10701"),
        ("NY", "Buffalo", "14201"),
        ("HI", "Honolulu", "96813"),
    )
)

SHOP_ADDRESS: Final = {
    **US_ADDRESSES[2],
    "street": "2 Main St",
    "address": "2 Main St\nYonkers, NY 10701",
}

_PLACES: Final = (
    *(("US", "NY", each) for each in ("10001", "100*", "10*", "10701", "*")),
    *(("US", None, each) for each in ("10027", "100*", "*")),
    ("US", "NJ", "14201"),
    ("US", "HI", "96813"),
    ("DE", None, "101*"),
)


def _some(random: Random, values: Sequence[str]) -> list[str]:
    return random.sample(values, random.choice((0, 0, 1, 2)))


def draw_selection(random: Random, items: Sequence[str]) -> dict[str, Any]:
    return {
        "categories": _some(random, (*CATEGORIES, "Women")),
        "groups": random.choice(([], [], ["Shirt"])),
        "items": _some(random, items),
        "exclude_reduced": random.random() < 0.3,
    }


def draw_exclusion(random: Random, items: Sequence[str]) -> dict[str, list[str]]:
    """Return one of a sale's three lists of exclusions."""
    names = {"categories": CATEGORIES, "groups": ("Shirt",), "items": items}
    kind = random.choice([*names])
    return {f"excluded_{kind}": [random.choice(names[kind])]}


def draw_details(random: Random) -> dict[str, Any]:
    """Return a change to some of the item fields that selections and taxes read."""
    details = {
        "category": random.choice(("", *CATEGORIES)),
        "extra_categories": random.sample(CATEGORIES, random.randrange(4)),
        "group": random.choice(("", "Shirt")),
        "compare_at_price": random.choice((0, 0, 250, 1_200)),
        "tax": random.choice(("", "", "", "5.5")),
    }
    given = {name: value for name, value in details.items() if random.random() < 0.7}
    return given or details


def draw_regions(random: Random) -> dict[str, list[str]]:
    """Return the regions of a shipping method that serves the United States."""
    regions: dict[str, list[str]] = {"regions": [], "excluded_regions": []}
    limits = {"regions": ["US-NY"]}, {"excluded_regions": ["US-HI"]}, regions
    return regions | random.choice(limits)


def draw_shipping_details(random: Random) -> dict[str, Any]:
    """Return an item's shipping class and lead time, either of which may be empty."""
    return {
        "shipping_class": random.choice(("", *SHIPPING_CLASSES)),
        "lead_days": random.choice((0, 0, 3, 20)),
    }


def draw_shipping_rules(random: Random) -> dict[str, Any]:
    """Return a method's class rules, surcharges and days. Most carts pass the rules."""
    first, second, third = random.sample(SHIPPING_CLASSES, 3)
    rules = {
        "only_classes": [first, second],
        "required_classes": [first],
        "excluded_classes": [third],
    }
    kinds = [(name, flag) for name in SHIPPING_CLASSES for flag in (False, True)]
    days = random.choice(((None, None), (1, 1), (2, 4)))
    return {
        **{
            name: each if random.random() < CLASS_RULE_PROBABILITY else []
            for name, each in rules.items()
        },
        "surcharges": [
            {"class": name, "amount": random.randrange(900), "per_unit": per_unit}
            for name, per_unit in random.sample(kinds, random.randrange(5))
        ],
        "min_days": days[0],
        "max_days": days[1],
    }


def draw_tax_table(random: Random) -> list[TableRate]:
    """Return a tax table whose rows overlap in every permitted way."""
    keys = [(place, name) for place in _PLACES for name in ("standard", "reduced")]
    return [
        TableRate(
            *place,
            rate=random.choice(("0", "4", "7", "8.375", "8.875")),
            name=random.choice(("Erie", "Kings", "Queens", None)),
            tax_class=tax_class,
            taxes_shipping=random.random() < 0.7,
        )
        for place, tax_class in random.sample(keys, random.randrange(4, 14))
    ]


def to_staged(rates: Sequence[TableRate]) -> list[dict[str, Any]]:
    """Return the argument ``rates`` of the call ``stage_tax_rates``."""
    rows = [each._asdict() for each in rates]
    return [{"postcodes": [row.pop("postcode")], **row} for row in rows]
