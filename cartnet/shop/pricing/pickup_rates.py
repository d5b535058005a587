"""The tax table's rates at the shop's own address.

A shop that offers only pickups accepts a checkout without an address, so a cart's total
must use these rates. The settings feed carries them to the processes that price carts.
"""

from functools import lru_cache

import msgspec

from cartnet.replication.objects.tables import Tables
from cartnet.shop.pricing.quote import NO_CHOICE
from cartnet.shop.pricing.results import Choice
from cartnet.shop.pricing.shipping import wants_pickup
from cartnet.shop.pricing.tax import home_of
from cartnet.shop.settings.model import Settings
from cartnet.shop.tax_table import lookup as tax_table
from cartnet.shop.tax_table.results import PlaceRates


def look_up(tables: Tables, settings: Settings, choice: Choice) -> PlaceRates | None:
    """Return the rates for an order, or None if it is no pickup or no table applies."""
    if not (settings.tax_rates and wants_pickup(settings, choice)):
        return None
    return tax_table.look_up(tables, *home_of(settings), settings.postcode or "")


def encode_for_carts(tables: Tables, settings: Settings) -> str | None:
    """Return the rates that a cart's total needs as JSON, or None if it needs none."""
    rates = look_up(tables, settings, NO_CHOICE)
    return None if rates is None else msgspec.json.encode(rates).decode()


@lru_cache(maxsize=1)
def decode(encoded: str | None) -> PlaceRates | None:
    return None if encoded is None else msgspec.json.decode(encoded, type=PlaceRates)
