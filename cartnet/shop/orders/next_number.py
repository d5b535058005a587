"""Raises the next order number, in the inventory's state machine."""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.tables import InventoryCountersRow


class SetNextOrderNumber(KeyedCommand, frozen=True, tag="set_next_order_number"):
    """Skip the order numbers below ``number``."""

    call = "set_next_order_number"
    key_fields = ("number",)
    locks = (Lock.SETTINGS,)

    number: int
    by: str | None = None


def _skip_to(tables: Tables, number: int) -> CommandRejected | None:
    counts = tables.get(InventoryCountersRow, 1) or InventoryCountersRow()
    if number < (lowest := counts.numbers + 1):
        message = f"Order numbers can only go up. Choose {lowest} or a higher number."
        return stored_rejection("conflict", message, {"lowest": lowest})
    tables.put(replace(counts, numbers=number - 1))
    return None


def _set_next(
    tables: Tables, index: int, now: int, command: SetNextOrderNumber
) -> CommandRejected | None:
    return idempotency.apply_staff_command(
        tables,
        index,
        now,
        command,
        command.by,
        lambda: _skip_to(tables, command.number),
    )


INVENTORY: Final = Part((), (_set_next,))
