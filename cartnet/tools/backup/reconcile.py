"""Makes the groups agree after data was lost, and avoids reusing lost ids.

A restored or recovered group may lack data that other groups refer to. The shards are
then authoritative, because they hold the customers' data. The inventory and the
directory are adjusted to match them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from cartnet.base.limits import (
    ENTRIES_LOST_MAX,
    ORDER_NUMBERS_SKIPPED_MIN,
    ORDERS_A_DAY_MAX,
)
from cartnet.replication.objects import group as groups
from cartnet.shop.accounts import directory
from cartnet.shop.accounts.deletion import is_guest
from cartnet.shop.accounts.usernames import home_name
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.machines.commands import AssignShard
from cartnet.shop.machines.state import (
    Account,
    Group,
    Item,
    Order,
    OrderCounts,
    Receiver,
    Return,
    Taking,
    TakingLine,
)
from cartnet.tools.backup.pending_orders import id_of, undo

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.tools.backup.group_copy import GroupCopy

DAY_SECONDS: Final = 24 * 3600


def rename_feed(inventory: GroupCopy, name: str) -> None:
    """Rename the order feed, which invalidates all its cursors."""
    groups.rename(inventory.objects, name)


def skip_places(inventory: GroupCopy) -> None:
    """Skip the feed offsets that lost log entries may have used.

    A recovery does not rename the feed, so its readers' cursors stay valid. A reader
    who has seen lost offsets must not miss the next new event.
    """
    objects = inventory.objects
    counts = objects.get(OrderCounts, 1) or OrderCounts()
    behind = counts.places + ENTRIES_LOST_MAX
    objects.put(replace(counts, places=behind))
    for receiver in objects.select(Receiver, "place = ?", counts.places):
        objects.put(replace(receiver, place=behind))


def _group(inventory: GroupCopy) -> Group:
    group = inventory.objects.get(Group, 1)
    assert group is not None, "it is there from the start"
    return group


def skip_numbers(inventory: GroupCopy, now: int, since: int | None = None) -> None:
    """Skip the order numbers that lost orders may have used.

    :param now: the current time in Unix seconds.
    :param since: the start of the lost period in Unix seconds. Defaults to the time of
        the last command.
    """
    objects = inventory.objects
    seconds = max(0, now - (since or _group(inventory).log_time or now))
    counts = objects.get(OrderCounts, 1) or OrderCounts()
    gap = max(ORDER_NUMBERS_SKIPPED_MIN, counts.numbers)
    gap += seconds * ORDERS_A_DAY_MAX // DAY_SECONDS
    objects.put(replace(counts, numbers=counts.numbers + gap))


def renew_items(inventory: GroupCopy) -> None:
    """Give every item a new revision, so that caches and watchers reload them all."""
    objects = inventory.objects
    for item in objects.select(Item, "TRUE"):
        objects.put(replace(item, revision=inventory.index))
    objects.flush()


def mend_homes(shards: Iterable[GroupCopy], homes: GroupCopy) -> None:
    """Add a directory entry for every account that lacks one."""
    for shard in shards:
        for account in shard.objects.select(Account, "TRUE"):
            if not is_guest(account.username):
                name = home_name(account.username)
                if directory.locate(homes.objects, name) is None:
                    homes.apply(AssignShard(name, shard.group.name))


def mend_orders(shards: Iterable[GroupCopy], inventory: GroupCopy) -> list[str]:
    """Make the stock allocations match the shards' orders exactly.

    Return one line of text for each order that was reconciled.
    """
    said: list[str] = []
    untaken: list[tuple[str, Order]] = []
    for shard in shards:
        shard_id = id_of(shard)
        # Later allocations belong to orders placed during the backup, not lost ones.
        taken = inventory.column(
            "SELECT order_index FROM takings WHERE group_id = ? AND order_index <= ?",
            shard_id,
            shard.index,
        )
        for index in sorted(taken - shard.column("SELECT log_index FROM orders")):
            taking = inventory.objects.get(Taking, (shard_id, index))
            assert taking is not None, "it has just been found"
            undo(inventory, taking)
            said.append(f"{_named(taking)} is lost: its items are back in stock")
        placed = "SELECT log_index FROM orders WHERE placed_at IS NOT NULL"
        for index in sorted(shard.column(placed) - taken):
            order = shard.objects.get(Order, index)
            assert order is not None, "it has just been found"
            untaken.append((shard_id, order))
    return said + [_take(inventory, *each) for each in untaken]


def _take(inventory: GroupCopy, shard_id: str, order: Order) -> str:
    """Allocate an order's stock again, at the prices for which it was sold.

    Any shortfall is recorded as stock added by the operator, to conserve stock (S7).
    """
    objects = inventory.objects
    taking = _taking(shard_id, order)
    objects.add(taking)
    cancelled = order.status == "cancelled"
    short = ""
    for line in taking.lines:
        known = objects.get(Item, line.item)
        item = known or Item(
            line.item,
            line.name,
            line.price,
            stock=0,
            removed=1,
            revision=0,
            initial_stock=0,
            operator_changes=0,
        )
        wanted = 0 if cancelled else line.quantity
        lacking = max(0, wanted - item.stock)
        sold = replace(
            item,
            stock=item.stock + lacking - wanted,
            operator_changes=item.operator_changes + lacking,
            revision=inventory.index,
        )
        catalogue.write(objects, known, sold)
        if lacking:
            short += f"; {lacking} x {line.item} too few"
    if cancelled:
        objects.add(Return(shard_id, order.log_index, taking.taken_at))
        return f"{_named(taking)} is cancelled: its items stay in stock"
    return f"{_named(taking)} stands: its items are taken from stock again{short}"


def _taking(shard_id: str, order: Order) -> Taking:
    assert order.placed_at is not None, "it is placed"
    assert order.total is not None
    lines = tuple(
        TakingLine(at, line.item, line.name or "", line.quantity, line.price or 0)
        for at, line in enumerate(order.lines)
    )
    terms = order.number, order.shipping, order.tax
    return Taking(
        shard_id, order.log_index, order.total, order.placed_at, *terms, lines
    )


def _named(taking: Taking) -> str:
    number = "" if taking.number is None else f"number {taking.number}: "
    lines = ", ".join(f"{line.quantity} x {line.item}" for line in taking.lines)
    return f"order {taking.group_id}-{taking.order_index} ({number}{lines})"
