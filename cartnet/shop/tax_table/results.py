"""The rates of a place, and the API's responses about the tax table."""

import msgspec


class PlaceRate(msgspec.Struct, frozen=True):
    """The rate of one tax class in one place, as a percentage in its shortest form."""

    tax_class: str
    rate: str
    taxes_shipping: bool


class PlaceRates(msgspec.Struct, frozen=True):
    """The rates that the tax table has for an address. They do not reveal its postcode.

    :ivar batch: Identifies the table that the rates come from.
    :ivar name: The name of the place, if the table has one.
    :ivar rates: Sorted by tax class; empty if nothing in the table matches the address.
    """

    batch: str
    name: str | None = None
    rates: tuple[PlaceRate, ...] = ()


class TaxTable(msgspec.Struct, frozen=True):
    """The size of the tax table.

    :ivar rows: The number of rates: one for each postcode or prefix, and tax class. It
        is 0 if the shop has no table.
    """

    rows: int


class CheckedTaxTable(TaxTable, frozen=True, omit_defaults=True):
    """The size of the tax table, and its postcodes that no address can have.

    :ivar unusable_count: The number of such postcodes. Their rates are never charged.
    :ivar unusable: The first 20 of them, each after its country and region.
    """

    unusable_count: int = 0
    unusable: tuple[str, ...] = ()
