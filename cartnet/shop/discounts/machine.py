"""The discount codes' part of the inventory's state machine."""

from typing import Final

from cartnet.replication.objects.commands import (
    CommandRejected,
)
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.discounts import once, rules
from cartnet.shop.discounts.commands import ForgetCodeUses, PutDiscount, RemoveDiscount
from cartnet.shop.discounts.tables import CodeUseRow, DiscountRow
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part


def _put(tables: Tables, index: int, now: int, command: PutDiscount) -> CommandResult:
    rejection = idempotency.apply_staff_command(
        tables, index, now, command, command.by, lambda: rules.put(tables, command)
    )
    return rejection or rules.find(tables, command.code) or rules.UNKNOWN


def _remove(
    tables: Tables, index: int, now: int, command: RemoveDiscount
) -> CommandRejected | None:
    return idempotency.apply_staff_command(
        tables, index, now, command, command.by, lambda: rules.remove(tables, command)
    )


def _forget(tables: Tables, index: int, now: int, command: ForgetCodeUses) -> None:
    once.forget(tables, command.code)


INVENTORY: Final = Part((DiscountRow, CodeUseRow), (_put, _remove, _forget))
