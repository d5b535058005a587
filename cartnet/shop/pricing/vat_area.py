"""The EU's VAT area, by country and postcode (Directive 2006/112/EC, Articles 6 and 7).

State machines use these tables for the shop's own address, so a change needs a gate.
"""

import re
from typing import Final

import msgspec

from cartnet.shop.addresses.model import EU_COUNTRIES

TAXED_AS: Final = {"MC": "FR"}
"""The countries that count as part of a member state."""

VAT_COUNTRIES: Final = frozenset({*EU_COUNTRIES, *TAXED_AS})

NORTHERN_IRELAND: Final = "Northern Ireland"
"""The only territory that is inside the area, but only for goods."""

TERRITORIES: Final = {
    "DE": {"27498": "Heligoland", "78266": "Büsingen"},
    "ES": {
        **dict.fromkeys(("35", "38"), "Canary Islands"),
        "51": "Ceuta",
        "52": "Melilla",
    },
    "FI": {"22": "Åland"},
    "FR": dict.fromkeys(("97", "984", "986", "987", "988", "989"), "Overseas France"),
    "GB": {"BT": NORTHERN_IRELAND},
    "GR": {"63086": "Mount Athos"},
    "IT": {"22061": "Campione d'Italia", "23041": "Livigno"},
}
"""The places that are on the other side of the area's border than the rest of their
country, by country and by the start of their postcodes.
"""


class VatPlace(msgspec.Struct, frozen=True, omit_defaults=True):
    """The position of an address relative to the VAT area, without its postcode.

    :ivar territory: Its name in ``TERRITORIES``, if it has one.
    :ivar has_table_rate: Whether it is in a territory outside the area, and the tax
        table has a rate above 0 for its region or postcode.
    """

    is_inside: bool
    territory: str | None = None
    has_table_rate: bool = False

    @property
    def is_excluded(self) -> bool:
        """True if the address is in a member state, but outside the VAT area."""
        return self.territory is not None and not self.is_inside


def locate(country: str | None, postcode: str | None) -> VatPlace | None:
    """Return an address's position, or None if its country is not known.

    Without a postcode, the address is taken to be in the main part of its country.
    """
    if country is None:
        return None
    # The shop's own postcode is free text, such as "E-35001" or "630 86".
    ignored = "[^A-Za-z0-9]" if country == "GB" else "[^0-9]"
    code = re.sub(ignored, "", postcode or "").upper()
    for prefix, name in TERRITORIES.get(country, {}).items():
        if code.startswith(prefix):
            return VatPlace(country not in VAT_COUNTRIES, name)
    return VatPlace(country in VAT_COUNTRIES)


def contains(country: str | None, postcode: str | None) -> bool:
    """Return whether an address is in the area."""
    place = locate(country, postcode)
    return place is not None and place.is_inside


def contains_sale(
    country: str | None, tax_place: str | None, *, is_taxed: bool
) -> bool:
    """Return whether an invoice's place is in the area.

    :param is_taxed: Whether the sale has a tax rate. A sale to a territory outside the
        area was then no tax-free export.
    """
    if tax_place in TERRITORIES.get(country or "", {}).values():
        return is_taxed
    return country in VAT_COUNTRIES
