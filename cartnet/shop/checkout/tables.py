"""Tables of the stock that orders take and return, and a shard's client hashes."""

from typing import Annotated

import msgspec

from cartnet.replication.objects.layout import Since, stored


class AllocationLineRow(msgspec.Struct, frozen=True, gc=False):
    """One line of an allocation, with the item's name and price at that time."""

    position: int
    item: str
    name: str
    quantity: int
    price: int
    preorder_date: Annotated[str | None, Since(11)] = None
    choice_label: Annotated[str | None, Since(15)] = None


@stored(
    "takings", "group_id", "order_index", lines="taking_lines", ordered_by="position"
)
class AllocationRow(msgspec.Struct, frozen=True, gc=False):
    """The stock allocated to one order. These rows are never deleted.

    ``number``, ``shipping`` and ``tax`` have the same values as in the order.

    :ivar breakdown: The parts of the total as JSON, or null.
    :ivar discount_code: The discount code that the order used. It becomes null when all
        units are back, because that use then no longer counts.
    :ivar restocked_units: The total number of units that refunds have put back into
        stock, as recorded in the order's :class:`PartialRestockRow` rows.
    :ivar swapped: The net units of each item that swaps have added to ``lines``, as a
        JSON object. It is the sum of the order's :class:`StockSwapRow` rows.
    :ivar exchanged: The units of each item that exchanges have asked to restock, as a
        JSON object. The :class:`ExchangeRestockRow` rows say how many were restocked.
    """

    group_id: str
    order_index: int
    total: int
    taken_at: int
    number: Annotated[int | None, Since(4)] = None
    shipping: Annotated[int | None, Since(4)] = None
    tax: Annotated[int | None, Since(4)] = None
    breakdown: Annotated[str | None, Since(7)] = None
    discount_code: Annotated[str | None, Since(7)] = None
    restocked_units: Annotated[int, Since(7)] = 0
    swapped: Annotated[str | None, Since(14)] = None
    exchanged: Annotated[str | None, Since(14)] = None
    lines: tuple[AllocationLineRow, ...] = ()


@stored("returns", "group_id", "order_index")
class RestockRow(msgspec.Struct, frozen=True, gc=False):
    """A record that an allocation was restocked, which prevents a second restock."""

    group_id: str
    order_index: int
    returned_at: int


class UnitsRow(msgspec.Struct, frozen=True, gc=False):
    """The units of one item that a refund, a swap or an exchange has moved."""

    item: str
    quantity: int


@stored(
    "partial_returns",
    "group_id",
    "order_index",
    "refund",
    lines="partial_return_lines",
    ordered_by="item",
)
class PartialRestockRow(msgspec.Struct, frozen=True, gc=False):
    """A record that a refund's lines were restocked, which prevents a second restock.

    An allocation never has both these rows and a :class:`RestockRow`.

    :ivar refund: The refund's id. A cancellation that restocks only some units, and has
        no refund, uses the order's own log index.
    :ivar returns_code: 1 if the shard asked to return the use of the discount code.
    """

    group_id: str
    order_index: int
    refund: int
    returned_at: int
    returns_code: Annotated[int, Since(15)] = 0
    lines: tuple[UnitsRow, ...] = ()


@stored(
    "stock_swaps",
    "group_id",
    "order_index",
    "swap",
    lines="swap_lines",
    ordered_by="item",
)
class StockSwapRow(msgspec.Struct, frozen=True, gc=False):
    """The inventory's decision about a swap. It is kept, even if it is a refusal.

    :ivar swap: The log index at which the shard began the swap.
    :ivar request: The requested swaps, as JSON.
    :ivar decision: The decision, as JSON.
    :ivar lines: The units taken from stock. They are negative for the items that went
        back into stock. A refused swap has no lines.
    """

    group_id: str
    order_index: int
    swap: int
    request: str
    decision: str
    lines: tuple[UnitsRow, ...] = ()


@stored(
    "exchange_restocks",
    "group_id",
    "order_index",
    "cause",
    lines="exchange_restock_lines",
    ordered_by="item",
)
class ExchangeRestockRow(msgspec.Struct, frozen=True, gc=False):
    """A change in the units of an order that are back in stock only through exchanges.

    :ivar order_index: The log index of the exchanges' original.
    :ivar cause: The log index of an exchange, the id of a refund, or 0 for the restock
        of the whole order.
    :ivar lines: The units that an exchange put back into stock. For a refund or a
        cancellation they are negative, and count its units that were back already.
    """

    group_id: str
    order_index: int
    cause: int
    lines: tuple[UnitsRow, ...] = ()


@stored("refused_takes", "group_id", "order_index")
class RejectedAllocationRow(msgspec.Struct, frozen=True, gc=False):
    """A rejected allocation. It is kept until the shard reports the order as finished.

    :ivar decision: The inventory group's decision, as JSON.
    """

    group_id: str
    order_index: int
    decision: str


@stored("finished_orders", "group_id", kept=True)
class ShardProgressRow(msgspec.Struct, frozen=True, gc=False):
    """The progress that one shard has reported to the inventory group.

    :ivar finished_index: All of the shard's orders up to this log index are finished.
    :ivar events: The number of the shard's events that have an offset in the order
        feed.
    :ivar shard: The shard's name, which shards report only from format version 7 on.
    """

    group_id: str
    finished_index: int
    events: Annotated[int, Since(4)] = 0
    shard: Annotated[str | None, Since(7)] = None


@stored(
    "order_clients",
    "log_index",
    indexes=("order_clients_by_expiry ON order_clients (expires_at, log_index)",),
)
class OrderClientRow(msgspec.Struct, frozen=True, gc=False):
    """A shard's record of where an order came from (since format version 9).

    :ivar log_index: The log index of the order.
    :ivar client: A 16-bit hash of the client address.
    """

    log_index: int
    client: int
    expires_at: int
