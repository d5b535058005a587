"""A postal address, and the description of a country's address form."""

from typing import Final

import msgspec

EU_COUNTRIES: Final = (
    *("AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "ES", "FI", "FR", "GR", "HR"),
    *("HU", "IE", "IT", "LT", "LU", "LV", "MT", "NL", "PL", "PT", "RO", "SE", "SI"),
    "SK",
)
"""The member states of the European Union, in alphabetical order."""


class PostalAddress(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A postal address.

    :ivar city: Null only in countries whose addresses have none, such as Singapore.
    :ivar region: The state or province, such as ``NY``.
    :ivar country: The ISO 3166-1 alpha-2 code.
    """

    name: str
    company: str | None = None
    line1: str
    line2: str | None = None
    city: str | None = None
    region: str | None = None
    postcode: str | None = None
    country: str


class Place(msgspec.Struct, frozen=True):
    """A country or region, with the code that addresses and tax rates use."""

    code: str
    name: str


class Countries(msgspec.Struct, frozen=True):
    """All countries, sorted by code."""

    countries: tuple[Place, ...]


class AddressForm(msgspec.Struct, frozen=True):
    """The fields of an address in one country.

    :ivar rows: The names of the fields, line by line as they appear on a parcel.
    :ivar regions: The valid regions. If it is empty, any text is accepted.
    :ivar region_kind: The local term for a region, such as ``state`` or ``province``.
    :ivar postcode_kind: The local term for a postcode: ``postal``, ``zip``, ``pin`` or
        ``eircode``.
    """

    country: str
    rows: tuple[tuple[str, ...], ...]
    required: tuple[str, ...]
    regions: tuple[Place, ...]
    region_kind: str
    postcode_kind: str
    postcode_example: str | None
