"""Records the shop's currency in a Raft group's state.

The settings name the currency, and the shop's owner may change it. The inventory
group records the currency in order to notice a change. A shard records it for orders
from before format version 7, which store no currency of their own.
"""

from msgspec.structs import replace

from cartnet.base.currencies import Currency
from cartnet.replication.objects.tables import Tables
from cartnet.shop.pricing.commands import RecordCurrency
from cartnet.shop.pricing.tables import CurrencyRow


def record(tables: Tables, command: RecordCurrency) -> None:
    """Record the command's currency as the one that the shop now uses."""
    code, decimals = command.code, command.decimals
    known = tables.get(CurrencyRow, 1)
    if known is None:
        known = CurrencyRow(1, code, decimals, code, decimals)
    elif known.first_code is None and known.first_decimals == decimals:
        known = replace(known, first_code=code)
    tables.put(replace(known, code=code, decimals=decimals))


def latest(tables: Tables) -> Currency | None:
    """Return the currency that was recorded last, if any was."""
    known = tables.get(CurrencyRow, 1)
    return None if known is None else Currency(known.code, known.decimals)
