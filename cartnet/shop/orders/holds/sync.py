"""Stores flags, and records the events of the holds that begin without one.

An ``exchange`` hold begins with a change of another order, and a ``withdrawal`` with a
statement. Programs learn of both only from the events that this module records.
"""

from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.locks import Lock
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.events import record
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX
from cartnet.shop.orders.holds.flags import OrderFlagsRow, Withdrawal
from cartnet.shop.orders.holds.reads import find_held_from_outside, find_obstacles
from cartnet.shop.orders.order_rule import NOTHING, order_rule
from cartnet.shop.orders.responses import prefetch
from cartnet.shop.orders.results import HELD, RELEASED
from cartnet.shop.orders.tables import OrderRow
lazy from cartnet.shop.orders.holds.calls import ListFlagsArgs

_ANNOUNCED_KINDS: Final = ("exchange", "withdrawal")

_FLAGS_PER_PAGE: Final = 2000


class SyncHolds(Command, frozen=True, tag="sync_holds"):
    """Set an order's flag, and announce one of its holds that has begun or ended.

    A transaction on PostgreSQL records only one event, so a second change of the same
    order needs a second command.
    """

    locks = (Lock.ORDER,)

    order: str
    withdrawal: Withdrawal | None = None


class FlagsPage(msgspec.Struct, frozen=True):
    """A page of a shard's flags.

    :ivar withdrawals: The flags' withdrawals, by order id.
    :ivar unannounced: On the last page, some orders whose holds have changed.
    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    group_id: str | None
    withdrawals: dict[str, Withdrawal]
    unannounced: list[str]
    next: int | None


@order_rule(waits_for=NOTHING, keyed=False, writes_documents=False, if_missing=None)
def sync(
    tables: Tables, index: int, now: int, order: OrderRow, command: SyncHolds
) -> None:
    if order.placed_at is None:
        return
    # Store the flag first, because the holds are derived from it.
    flag = replace(_flags_of(tables, order), withdrawal=command.withdrawal)
    _store(tables, flag)
    announced, event = _next_announcement(tables, order, flag)
    _store(tables, replace(flag, announced=announced))
    if event is not None:
        what, kind = event
        record(tables, now, order, what, note=kind)


def has_effect(tables: Tables, command: SyncHolds) -> bool:
    """Return whether a command would change anything. Its order may not exist."""
    order = orders.by_id(tables, command.order)
    if order is None or order.placed_at is None:
        return False
    is_new = _flags_of(tables, order).withdrawal != command.withdrawal
    return is_new or _is_unannounced(tables, order)


def list_flags(tables: Tables, args: ListFlagsArgs) -> FlagsPage:
    group_id = group.group_id(tables)
    condition = "withdrawal IS NOT NULL AND log_index > ? ORDER BY log_index LIMIT ?"
    tables.cursor.execute(
        f"SELECT log_index, withdrawal FROM order_marks WHERE {condition}",  # noqa: S608 (a constant)
        (args.after, _FLAGS_PER_PAGE),
    )
    rows = tables.cursor.fetchall()
    withdrawals = {f"{group_id}-{index}": withdrawal for index, withdrawal in rows}
    if len(rows) == _FLAGS_PER_PAGE:
        return FlagsPage(group_id, withdrawals, [], rows[-1][0])
    return FlagsPage(group_id, withdrawals, _find_unannounced(tables), None)


def _find_unannounced(tables: Tables) -> list[str]:
    announced = [
        row.log_index for row in tables.select(OrderFlagsRow, "announced <> ''")
    ]
    held = find_held_from_outside(tables)
    indexes = sorted({*announced, *held})
    tables.load(OrderRow, indexes)
    tables.load(OrderFlagsRow, indexes)
    rows = [row for index in indexes if (row := tables.get(OrderRow, index))]
    prefetch(tables, rows)
    found = [row.order_id for row in rows if _is_unannounced(tables, row)]
    return found[:_FLAGS_PER_PAGE]


def _is_unannounced(tables: Tables, order: OrderRow) -> bool:
    flag = _flags_of(tables, order)
    return _next_announcement(tables, order, flag)[0] != flag.announced


def _next_announcement(
    tables: Tables, order: OrderRow, flag: OrderFlagsRow
) -> tuple[str, tuple[str, str] | None]:
    """Return a flag's next ``announced``, and any event's kind and note."""
    if not order.is_unshipped:
        return "", None  # Its holds have ended with that change's own event.
    # Releases before 0.12.0 would have posted the event without the hold.
    can_announce = old_rules.HOLD_LISTS.is_available(group.writers_version(tables))
    if order.placed_at is None or not can_announce:
        return flag.announced, None
    current = {hold.kind for hold in find_obstacles(tables, order)}
    announced = set(flag.announced.split())
    # The end of a hold is exempt from the limit, or an app would wait for ever.
    has_room = order.counted_changes < APP_CHANGES_MAX
    for kind in _ANNOUNCED_KINDS:
        if kind in current and kind not in announced and has_room:
            return " ".join(sorted(announced | {kind})), (HELD, kind)
    for kind in sorted(announced - current):
        return " ".join(sorted(announced - {kind})), (RELEASED, kind)
    return flag.announced, None


def _flags_of(tables: Tables, order: OrderRow) -> OrderFlagsRow:
    return tables.get(OrderFlagsRow, order.log_index) or OrderFlagsRow(order.log_index)


def _store(tables: Tables, flag: OrderFlagsRow) -> None:
    if flag != OrderFlagsRow(flag.log_index):
        tables.put(flag)
    elif (old := tables.get(OrderFlagsRow, flag.log_index)) is not None:
        tables.remove(old)
