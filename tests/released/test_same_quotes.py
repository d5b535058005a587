"""Random carts are quoted exactly as by the previous release."""

from random import Random

import msgspec
import pytest

from cartnet.shop.catalogue.results import Item
from cartnet.shop.discounts.results import Discount
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings.model import Settings
from cartnet.verification.simulator.release import load
from cartnet.verification.workload import offers
from cartnet.verification.workload.owner import CODES, TAX_RATES
from tests.released import LATEST, source

pytestmark = pytest.mark.standard

METHODS = (
    {"id": "letter", "countries": ["DE"], "max_weight_grams": 500},
    {"id": "parcel", "countries": ["DE", "US"], "max_weight_grams": 3_000},
    {"id": "freight", "countries": ["*"], "free_from": 9_000},
    {"id": "pickup", "pickup": True, "max_weight_grams": 5_000},
)


def draw_case(random):
    """Return items with their quantities, settings, choices and a code, as JSON."""
    items = [
        {"id": name, "name": name, "price": random.randrange(5_000), "stock": 9}
        | {"weight_grams": random.choice((None, 400, 900))}
        | {"requires_shipping": random.random() < 0.8}
        | offers.draw_shipping_details(random)
        for name in "abcd"[: random.randint(1, 4)]
    ]
    methods = [
        each
        | {"name": "", "price": random.randrange(900)}
        | offers.draw_regions(random)
        | (offers.draw_shipping_rules(random) if random.random() < 0.5 else {})
        for each in random.sample(METHODS, random.randrange(5))
    ]
    choice = {
        "country": random.choice((None, "DE", "DE", "US", "FR")),
        "region": random.choice((None, "NY", "HI")),
        "shipping_method": random.choice((None, None, "parcel", "pickup")),
        "staff": random.choice((None, None, [[], 5, True, None, False])),
    }
    code = random.choice([None, *({"code": n} | terms for n, terms in CODES.items())])
    lines = [(item, random.randint(1, 4)) for item in items]
    return lines, {"shipping_methods": methods, "tax_rates": TAX_RATES}, choice, code


def outcome(case, quote, item, settings, choice, discount):
    types = tuple[list[tuple[item, int]], settings, choice, discount | None]
    prices = quote(*msgspec.convert(case, types))
    if isinstance(prices, tuple):
        prices = prices._replace(rates=None)  # They are not JSON.
    return msgspec.json.encode(prices)


def test_random_carts():
    module, random = load(source(LATEST)).module, Random(0)
    released = (
        module("shop.pricing.quote").quote,
        module("shop.catalogue.results").Item,
        module("shop.settings.model").Settings,
        module("shop.pricing.results").Choice,
        module("shop.discounts.results").Discount,
    )
    for _ in range(2_000):
        case = draw_case(random)
        today = outcome(case, quote, Item, Settings, Choice, Discount)
        assert today == outcome(case, *released), case
