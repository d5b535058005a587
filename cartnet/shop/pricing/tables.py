"""Tables for the shop's currency."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored("recorded_currency", "id", kept=True)
class CurrencyRow(msgspec.Struct, frozen=True, gc=False):
    """The shop's currency, as the group's leaders recorded it from their configuration.

    :ivar code: The latest ISO 4217 code, or null. ``decimals`` is its number of
        decimals.
    :ivar first_code: The first code recorded. Together with ``first_decimals``, it
        applies to orders that have no currency of their own, because they predate
        format version 7 or the first configured currency.
    """

    id: int
    code: str | None
    decimals: int
    first_code: str | None
    first_decimals: int
