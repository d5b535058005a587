"""Moves the stock of a swap in the inventory's state machine, in one log entry.

Each decision is stored for good, so a repeated or late request changes nothing. No
request is rejected, because its order would stay frozen: a refusal is a decision too.
"""

from collections import Counter
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import low_stock, view
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.catalogue.fields import line_name
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout.commands import OutOfStock, Shortage
from cartnet.shop.checkout.tables import (
    AllocationRow,
    RestockRow,
    StockSwapRow,
    UnitsRow,
)
from cartnet.shop.checkout.units import add_units, sum_rows, to_rows, units_of
from cartnet.shop.machines.machine import Part
from cartnet.shop.pricing.order_prices import at_sale_prices
from cartnet.shop.pricing.shipping_rules import longest_lead_days
from cartnet.shop.swaps.commands import (
    RequestedSwap,
    SwapDecision,
    Swapped,
    SwappedItem,
    SwapRefused,
    SwapStock,
)

_RECORD_MISSING: Final = SwapRefused("stock_record_missing")

_encode: Final = msgspec.json.Encoder().encode
_DECISION: Final[msgspec.json.Decoder[SwapDecision]] = msgspec.json.Decoder(
    SwapDecision
)


def decide(tables: Tables, index: int, now: int, command: SwapStock) -> SwapDecision:
    """Move the stock of a swap or refuse to, or return the stored decision."""
    stored = tables.get(StockSwapRow, (command.group_id, command.index, command.swap))
    if stored is not None:
        is_same = matches(stored, command)
        return _DECISION.decode(stored.decision) if is_same else _RECORD_MISSING
    decision = _evaluate(tables, now, command)
    moved = store_decision(tables, command, decision)
    catalogue.sell(tables, index, (+moved).items())
    catalogue.restock(tables, index, (-moved).items())
    low_stock.queue_notices(tables, index, (+moved).items())
    return decision


def matches(stored: StockSwapRow, command: SwapStock) -> bool:
    """Return whether a stored decision is for a command's items and quantities."""
    return stored.request == _encode(command.swaps).decode()


def store_decision(
    tables: Tables, command: SwapStock, decision: SwapDecision
) -> Counter[str]:
    """Store a decision, and add it to the order's allocation unless it is a refusal.

    Return the units that the caller must take from stock. They are negative for the
    items that go back.
    """
    order = command.group_id, command.index
    moved: Counter[str] = Counter()
    if isinstance(decision, Swapped):
        moved = _new_units(command)
        moved.subtract(_old_units(command))
        allocation = tables.get(AllocationRow, order)
        assert allocation is not None, "only an allocated order is swapped"
        tables.put(replace(allocation, swapped=add_units(allocation.swapped, moved)))
    request, encoded = _encode(command.swaps).decode(), _encode(decision).decode()
    tables.add(StockSwapRow(*order, command.swap, request, encoded, to_rows(moved)))
    return moved


def _evaluate(tables: Tables, now: int, command: SwapStock) -> SwapDecision:
    """Decide a new swap, without changing anything.

    As in a checkout, stock is checked before prices, and an unknown item has no stock.
    """
    allocation = tables.get(AllocationRow, (command.group_id, command.index))
    if allocation is None or not _can_give_back(tables, allocation, command):
        return _RECORD_MISSING
    wanted = _new_units(command)
    present = view.get_many(tables, list(wanted))
    stock = Counter({item.item: item.stock for item in present})
    if short := wanted - stock:
        return OutOfStock(
            tuple([Shortage(item, wanted[item], stock[item]) for item in short])
        )
    for swap in command.swaps:
        if refusal := _compare(tables, now, swap, any_price=command.any_price):
            return refusal
    kept = units_of(allocation) - _old_units(command)
    return Swapped(
        tuple([_describe(item) for item in present]),
        new_lead_days=_lead_days(tables, wanted),
        kept_lead_days=_lead_days(tables, kept),
    )


def _can_give_back(
    tables: Tables, allocation: AllocationRow, command: SwapStock
) -> bool:
    """Return whether the order holds the old units, and has restocked nothing.

    The shard has checked that, so it fails only if a group's files are outdated.
    """
    return (
        not allocation.restocked_units
        and allocation.exchanged is None
        and tables.get(RestockRow, (command.group_id, command.index)) is None
        and _old_units(command) <= units_of(allocation)
    )


def _compare(
    tables: Tables, now: int, swap: RequestedSwap, *, any_price: bool
) -> SwapRefused | None:
    """Refuse a new item that is taxed, shipped or priced unlike the old one."""
    old, new = view.get(tables, swap.item), view.get(tables, swap.to)
    assert old is not None, "an item that was sold keeps its row, even once removed"
    assert new is not None, "the item has stock"
    if (old.tax_class, old.tax) != (new.tax_class, new.tax):
        return SwapRefused("tax_differs", swap.item, swap.to)
    if old.requires_shipping != new.requires_shipping:
        return SwapRefused("shipping_differs", swap.item, swap.to)
    (old, _), (new, _) = at_sale_prices(tables, now, [(old, 1), (new, 1)])
    if old.price != new.price and not any_price:
        return SwapRefused("price_differs", swap.item, swap.to, old.price, new.price)
    return None


def _describe(item: ItemRow) -> SwappedItem:
    name = line_name(item.name, item.option, item.options)
    if not item.text_field:
        return SwappedItem(item.item, name, item.preorder_date)
    field = msgspec.json.decode(item.text_field, type=TextField)
    choices, label = (field.choices, field.label) if field.choices else ((), None)
    return SwappedItem(
        item.item, name, item.preorder_date, field.max_length, choices, label
    )


def _lead_days(tables: Tables, units: Counter[str]) -> int:
    """Return the longest lead time of some items, which may have been removed."""
    tables.load(ItemRow, list(units))
    lines = [(view.get(tables, item), quantity) for item, quantity in units.items()]
    return longest_lead_days([(row, quantity) for row, quantity in lines if row])


def _old_units(command: SwapStock) -> Counter[str]:
    return sum_rows([UnitsRow(each.item, each.quantity) for each in command.swaps])


def _new_units(command: SwapStock) -> Counter[str]:
    return sum_rows([UnitsRow(each.to, each.quantity) for each in command.swaps])


INVENTORY: Final = Part(rules=(decide,))
