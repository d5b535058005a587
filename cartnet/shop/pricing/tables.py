"""Tables for the shop's currency."""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.layout import stored


@stored("recorded_currency", "id", kept=True)
class CurrencyRow(msgspec.Struct, frozen=True, gc=False):
    """The currency that the group's leaders were configured with.

    :ivar code: The latest ISO 4217 code, or null. ``decimals`` belongs to it.
    :ivar first_code: The first code recorded. Together with ``first_decimals``, it
        applies to orders that have no currency of their own, because they predate
        version 7 or the first configured currency.
    """

    id: int
    code: str | None
    decimals: int
    first_code: str | None
    first_decimals: int
