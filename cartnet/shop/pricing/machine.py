"""The part of the state machines that records the shop's currency."""

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.pricing import rules
from cartnet.shop.pricing.commands import RecordCurrency
from cartnet.shop.pricing.tables import CurrencyRow


def _record(tables: Tables, index: int, now: int, command: RecordCurrency) -> None:
    rules.record(tables, command)


SHARD: Final = Part((CurrencyRow,), (_record,))

INVENTORY: Final = Part((CurrencyRow,), opening_rules=(_record,))
