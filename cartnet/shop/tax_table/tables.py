"""The rows that store the tax table."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored("tax_table", "id", kept=True, caches_absence=True)
class TaxTableRow(msgspec.Struct, frozen=True, gc=False):
    """The batch that is the shop's tax table. The row exists only while there is one.

    :ivar rates: The number of rates: one for each place and tax class.
    :ivar countries: The codes of the countries that have rates, separated by spaces.
    :ivar regional_countries: Likewise, the countries with a rate that names a region.
    :ivar taxed_countries: Likewise, the countries with a rate above 0.
    """

    id: int
    batch: str
    rates: int
    countries: str
    regional_countries: str
    taxed_countries: str

    def has_country(self, country: str | None) -> bool:
        """Return whether the table has any rate for a country."""
        return country in self.countries.split()

    def has_regions(self, country: str | None) -> bool:
        """Return whether the table's rates in a country depend on the region."""
        return country in self.regional_countries.split()


@stored("tax_batches", "batch")
class TaxBatchRow(msgspec.Struct, frozen=True, gc=False):
    """A batch that is not in use: it is being staged, or waits to be deleted.

    The last four fields are those of :class:`TaxTableRow`, for the rates so far.

    :ivar expires_at: The time from which it can only be deleted; 0 if it was replaced,
        or if its deletion has begun.
    """

    batch: str
    expires_at: int
    rates: int = 0
    countries: str = ""
    regional_countries: str = ""
    taxed_countries: str = ""


@stored("tax_places", "place_key")
class TaxPlaceRow(msgspec.Struct, frozen=True, gc=False):
    """The rates that a batch has for one postcode, or for one prefix of postcodes.

    :ivar place_key: The batch id, country, region and postcode: ``3f9a/US/OH/432*``.
    :ivar rates: A JSON object with the rate, whether shipping is taxed, and the place's
        name, by tax class.
    """

    place_key: str
    rates: str
