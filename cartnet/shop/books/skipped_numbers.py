"""Skips order and invoice numbers that a shop may have used, without a review."""

from msgspec.structs import replace

from cartnet.base.limits import ORDER_NUMBERS_SKIPPED_MIN, ORDERS_PER_DAY_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books import series
from cartnet.shop.machines import owner_notices
from cartnet.shop.machines.locks import Lock
from cartnet.shop.orders.tables import InventoryCountersRow


class SkipNumbers(Command, frozen=True, tag="skip_numbers"):
    """Leave a gap in the order numbers, end the invoice series, and tell the owner.

    :ivar last_run: The Unix time at which the shop last ran on this data. It may have
        sold from another copy of the data since.
    """

    locks = (Lock.BOOKS, Lock.SETTINGS)

    last_run: int


def skip_numbers(tables: Tables, index: int, now: int, command: SkipNumbers) -> None:
    wall_time = group.to_wall_time(tables, now)
    next_order = skip_order_numbers(tables, wall_time - command.last_run)
    series.interrupt(tables, wall_time)
    details = {"last_run": str(command.last_run), "next_order": str(next_order)}
    owner_notices.queue(tables, now, "numbers_skipped", str(index), details)


def skip_order_numbers(tables: Tables, seconds: int) -> int:
    """Skip the numbers that a shop can use in some time, and return the next one."""
    gap = ORDER_NUMBERS_SKIPPED_MIN + max(0, seconds) * ORDERS_PER_DAY_MAX // 86_400
    counts = tables.get(InventoryCountersRow, 1) or InventoryCountersRow()
    tables.put(replace(counts, numbers=counts.numbers + gap))
    return counts.numbers + gap + 1
