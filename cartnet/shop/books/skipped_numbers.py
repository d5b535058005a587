"""Skips the order and invoice numbers that another copy of a shop may have used."""

import math
from typing import Final

from msgspec.structs import replace

from cartnet.base.limits import ORDER_NUMBERS_SKIPPED_MIN, ORDERS_PER_DAY_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books import series
from cartnet.shop.machines import old_rules, owner_notices
from cartnet.shop.machines.locks import Lock
from cartnet.shop.orders.tables import InventoryCountersRow
from cartnet.shop.restores import rules as reviews

_DAY_SECONDS: Final = 86_400

_BUSIEST_DAYS_PER_DAY: Final = 10
"""Each missed day may have had this many times the orders of the busiest day so far."""

_GAP_MAX: Final = 100_000
"""Without this limit, a wrong clock would skip millions of numbers."""


class SkipNumbers(Command, frozen=True, tag="skip_numbers"):
    """Leave a gap in the order numbers, end the invoice series, and begin a review.

    :ivar last_run: The Unix time at which the shop last ran on this data. It may have
        sold from another copy of the data since.
    """

    locks = (Lock.BOOKS, Lock.SETTINGS)

    last_run: int


def skip_numbers(tables: Tables, index: int, now: int, command: SkipNumbers) -> None:
    wall_time = group.to_wall_time(tables, now)
    counts = tables.get(InventoryCountersRow, 1) or InventoryCountersRow()
    gap = gap_after_interruption(tables, wall_time - command.last_run)
    next_order = skip_order_numbers(tables, gap)
    series.interrupt(tables, wall_time)
    details = {"last_run": str(command.last_run), "next_order": str(next_order)}
    if old_rules.INTERRUPTION_REVIEWS.is_available(group.version(tables)):
        review = replace(
            reviews.new_review(wall_time, command.last_run),
            last_number=counts.numbers,
            next_number=next_order,
            is_interruption=1,
        )
        details["ends_at"] = str(reviews.store(tables, review).ends_at)
    owner_notices.queue(tables, now, "numbers_skipped", str(index), details)


def skip_order_numbers(tables: Tables, gap: int) -> int:
    """Skip some order numbers, and return the next one."""
    counts = tables.get(InventoryCountersRow, 1) or InventoryCountersRow()
    tables.put(replace(counts, numbers=counts.numbers + gap))
    return counts.numbers + gap + 1


def gap_after_restore(seconds: int) -> int:
    """Return how many order numbers any shop can have used in some time."""
    used = max(0, seconds) * ORDERS_PER_DAY_MAX // _DAY_SECONDS
    return ORDER_NUMBERS_SKIPPED_MIN + used


def gap_after_interruption(tables: Tables, seconds: int) -> int:
    """Return how many order numbers this shop is likely to need in some time."""
    if not old_rules.INTERRUPTION_REVIEWS.is_available(group.version(tables)):
        return gap_after_restore(seconds)
    days = math.ceil(max(0, seconds) / _DAY_SECONDS)
    missed = days * _BUSIEST_DAYS_PER_DAY * _orders_on_busiest_day(tables)
    return min(ORDER_NUMBERS_SKIPPED_MIN + missed, _GAP_MAX)


def _orders_on_busiest_day(tables: Tables) -> int:
    tables.flush()
    tables.cursor.execute(
        "SELECT COUNT(*) FROM takings GROUP BY taken_at / ? ORDER BY 1 DESC LIMIT 1",
        (_DAY_SECONDS,),
    )
    row = tables.cursor.fetchone()
    return int(row[0]) if row else 0
