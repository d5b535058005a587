"""The table of a shard's swaps."""

from typing import Annotated, Final

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored

IS_PENDING: Final = "state = 'pending'"
"""The SQL condition for a swap that awaits the inventory's decision."""


@stored(
    "order_swaps",
    "order_index",
    "swap",
    indexes=(f"swaps_pending ON order_swaps (swap) WHERE {IS_PENDING}",),
)
class OrderSwapRow(msgspec.Struct, frozen=True, gc=False):
    """One ``swap_items`` call that has passed the shard's checks.

    :ivar swap: Its id, which is the log index of its ``begin_swap``.
    :ivar state: ``pending``, ``done``, or ``refused`` by the inventory.
    :ivar swaps: The JSON of its ``Swap`` entries. ``to_name`` is empty until done.
    :ivar note: While it is pending, the note for the customer.
    :ivar texts: While it is pending, the JSON of ``BeginSwap.texts``.
    :ivar change: The position of its event in the order's history, counted from 1. This
        field and the next three are set once it is done.
    :ivar earlier_lines: The JSON of the order's lines before it, without their texts.
    :ivar earlier_breakdown: The order's breakdown before it.
    :ivar slots: The JSON of each item's ``ShownLine.slot`` after it.
    :ivar refusal: If it was refused, the JSON of the rejection that a retry gets.
    :ivar old_texts: While it is pending, the JSON of ``BeginSwap.old_texts``, if any.
    """

    order_index: int
    swap: int
    state: str
    by: str
    swaps: str
    any_price: int = 0
    note: str | None = None
    texts: str | None = None
    change: int | None = None
    earlier_lines: str | None = None
    earlier_breakdown: str | None = None
    slots: str | None = None
    refusal: str | None = None
    old_texts: Annotated[str | None, Since(versions.V15)] = None
