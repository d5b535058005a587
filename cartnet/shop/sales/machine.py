"""The dated sales' part of the inventory's state machine."""

from functools import partial
from typing import Final

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.idempotency import apply_staff_command
from cartnet.shop.machines.machine import Part
from cartnet.shop.sales import item_sales, rules
from cartnet.shop.sales.commands import (
    AdvanceItemSales,
    AdvanceSales,
    PutSale,
    RemoveSale,
)


def _put(tables: Tables, index: int, now: int, command: PutSale) -> CommandResult:
    put = partial(rules.put, tables, index, now, command)
    rejection = apply_staff_command(tables, index, now, command, command.by, put)
    return rejection or rules.find(tables, command.sale) or rules.UNKNOWN


def _remove(
    tables: Tables, index: int, now: int, command: RemoveSale
) -> CommandRejected | None:
    remove = partial(rules.remove, tables, index, now, command.sale)
    return apply_staff_command(tables, index, now, command, command.by, remove)


def _advance(tables: Tables, index: int, now: int, command: AdvanceSales) -> None:
    rules.advance(tables, index, now)


def _advance_items(
    tables: Tables, index: int, now: int, command: AdvanceItemSales
) -> None:
    item_sales.advance(tables, index, now)


INVENTORY: Final = Part(rules=(_put, _remove, _advance, _advance_items))
