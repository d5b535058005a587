"""Looks up the invoice numbers that a customer's withdrawal mentions."""

import re
from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.books.series import prefix_of
from cartnet.shop.books.tables import LedgerRow, SeriesRow

_NUMBERS_TRIED_MAX: Final = 8


def find_mentioned(inventory: Tables, text: str) -> list[LedgerRow]:
    """Return the ledger's documents whose numbers occur in a text, in any case."""
    numbers = []
    for series in inventory.select(SeriesRow, "TRUE ORDER BY series"):
        prefix = prefix_of(series.series)
        pattern = rf"(?<![\w/-]){re.escape(prefix)}([0-9]+)\b(?![-./][0-9])"
        numbers += [prefix + n for n in re.findall(pattern, text, re.IGNORECASE)]
    return [
        row
        for number in numbers[:_NUMBERS_TRIED_MAX]
        for row in inventory.select(LedgerRow, "number = ?", number)
    ]
