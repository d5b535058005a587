"""Helpers for the rules that correct the stock in a restored or copied shop.

The groups of such a shop were read at different moments, so they may disagree. The
shards are then authoritative, because they hold the customers' data. Each feature that
moves stock has a ``reconciliation.py``, whose rules make the inventory match a shard.
They run in ``cartnet restore`` and ``cartnet copy``, and never in a state machine.

Stock stays conserved throughout (guarantee S7). A rule that has to take units from
stock returns a :class:`Deduction`, which is carried out after all restocks, so that
the restocked units are available to it.
"""

from collections import Counter
from collections.abc import Mapping
from typing import Final, NamedTuple, Protocol

from msgspec.structs import replace

from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout.tables import AllocationRow
from cartnet.shop.checkout.units import units_of
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.order_prices import decode_breakdown

OF_ORDER: Final = "group_id = ? AND order_index = ?"


class WorkingCopy(Protocol):
    """A copy of one group's tables, which no running shop uses.

    :ivar index: the highest log index that has been used so far.
    """

    objects: Tables
    index: int

    def apply(self, command: Command) -> CommandResult:
        """Apply a command as the next log entry."""

    def column(self, query: str, *parameters: object) -> set[int]:
        """Return the distinct values of a query that selects one integer column."""


class Deduction(NamedTuple):
    """Units that have to be taken from stock, with the reason to show to the user.

    :ivar code_user: the order, if the correction has given it its discount code again.
    """

    units: Counter[str]
    note: str
    code_user: OrderRow | None = None


def deduct(inventory: WorkingCopy, deduction: Deduction) -> str:
    """Take units from stock, and return the note for the user.

    If too few units are in stock, the shortfall is recorded as stock added by staff.
    If the item's stock is not tracked, the whole quantity is recorded that way, as it
    is in an ordinary sale.
    """
    objects, note = inventory.objects, deduction.note
    inventory.index += 1
    for item_id, quantity in deduction.units.items():
        item = view.get(objects, item_id)
        assert item is not None, "an allocated item keeps its row"
        added = max(0, quantity - item.stock) if item.track_stock else quantity
        updated = replace(
            item,
            stock=item.stock + added - quantity,
            operator_changes=item.operator_changes + added,
            revision=inventory.index,
        )
        catalogue.write(objects, item, updated)
        if added and item.track_stock:
            note += f"; the stock was short by {added} x {item_id}"
    return note


def move_units(
    inventory: WorkingCopy, order: tuple[str, int], taken: Counter[str], note: str
) -> Deduction:
    """Restock the negative units of ``taken``, and return the others to deduct."""
    inventory.index += 1
    catalogue.restock(inventory.objects, inventory.index, (-taken).items())
    name = describe(allocation_of(inventory, order))
    return Deduction(+taken, f"{name} {note}")


def ensure_item(inventory: WorkingCopy, item: str, name: str, price: int) -> None:
    """Store a sold item as a removed one, if the catalogue has lost it."""
    if view.get(inventory.objects, item) is None:
        removed = ItemRow(
            item,
            name,
            price,
            stock=0,
            removed=1,
            revision=inventory.index,
            initial_stock=0,
            operator_changes=0,
        )
        catalogue.write(inventory.objects, None, removed)


def allocation_of(inventory: WorkingCopy, order: tuple[str, int]) -> AllocationRow:
    allocation = inventory.objects.get(AllocationRow, order)
    assert allocation is not None, "only an allocated order has moved stock"
    return allocation


def code_of(encoded_breakdown: str | None) -> str | None:
    """Return the discount code with which an order was placed."""
    breakdown = decode_breakdown(encoded_breakdown)
    return None if breakdown is None else breakdown.discount_code


def shard_id_of(shard: WorkingCopy) -> str:
    shard_id = group_id(shard.objects)
    assert shard_id is not None, "the shard is initialised"
    return shard_id


def describe(allocation: AllocationRow) -> str:
    """Name an order for the user, with its number and lines."""
    number = "" if allocation.number is None else f"number {allocation.number}: "
    lines = describe_units(units_of(allocation))
    return f"order {allocation.group_id}-{allocation.order_index} ({number}{lines})"


def note_on_order(shard: WorkingCopy, order_id: str, note: str) -> str:
    """Return a note with the order's id, and with the number that the owner sees."""
    order = orders.by_id(shard.objects, order_id)
    number = f" (order number {order.number})" if order and order.number else ""
    return f"order {order_id} {note}{number}"


def describe_units(units: Mapping[str, int]) -> str:
    return ", ".join(f"{quantity} x {item}" for item, quantity in units.items())
