"""API calls and their arguments for swaps."""

from collections.abc import Sequence
from typing import Annotated, Final

from cartnet.base import versions
from cartnet.base.limits import SWAP_LINES_MAX
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Flag,
    GroupId,
    ItemId,
    Note,
    OrderId,
    Quantity,
    SingleLine,
)
from cartnet.shop.carts.calls import check_text_units
from cartnet.shop.carts.texts import LINE_TEXTS_MAX, TextOrEmpty, Texts
from cartnet.shop.orders.results import PlacedOrder

_SWAPS: Final = list_of(SWAP_LINES_MAX, "objects with item, quantity and to")
_OLD_TEXTS: Final = list_of(LINE_TEXTS_MAX, "objects with text and quantity", 0)


class SwappedUnitsArgs(Arguments, frozen=True):
    """Some units of an order, and the item that replaces them.

    :ivar item: The item that the order has now.
    :ivar to: The new item, which may be hidden.
    """

    item: Logged[ItemId]
    quantity: Quantity
    to: Logged[ItemId]


class OldTextArgs(Arguments, frozen=True):
    """Some swapped units, and the text or choice that they have now.

    :ivar text: Empty for units that have none.
    """

    text: TextOrEmpty
    quantity: Quantity


class SwapArgs(SwappedUnitsArgs, frozen=True):
    """Some units of an order, and the item that replaces them.

    :ivar texts: The new units' personal texts, which are not compared with the item's
        ``text_field``. Without this field, the old units' texts carry over if it is
        clear which they are, and the new item takes them. Send ``[]`` to prevent that.
    :ivar old_texts: The units that leave a line with different texts. Their quantities
        add up to ``quantity``. Without this field, the units that have ``texts`` leave.
    """

    texts: Texts | None = None
    old_texts: Annotated[tuple[OldTextArgs, ...], _OLD_TEXTS, Since(versions.V15)] = ()

    def __post_init__(self) -> None:
        check_text_units(self.texts or (), self.quantity)
        units = sum([each.quantity for each in self.old_texts])
        if self.old_texts and units != self.quantity:
            raise ValueError("old_texts must have quantities that add up to quantity")


def _check_swaps(swaps: Sequence[SwappedUnitsArgs]) -> None:
    if {each.item for each in swaps} & {each.to for each in swaps}:
        raise ValueError("swaps must not have the same item as both item and to")


class SwapItemsArgs(Arguments, frozen=True):
    """The arguments of ``swap_items``.

    :ivar swaps: The new units keep the old units' price, discount and tax rate. If the
        order already has a line of ``to``, they join it, and a later refund returns
        that line's average price. No item may be both an ``item`` and a ``to``.
    :ivar any_price: Allows a new item whose price differs from the old item's today.
        The customer neither pays nor gets the difference. It needs the right
        ``payments``.
    :ivar any_shipping: Allows new items that the order's shipping method cannot carry,
        or for which it has a higher surcharge. The order keeps its method and its
        shipping price.
    :ivar note: Text that the customer sees.
    """

    order: Logged[OrderId]
    swaps: Logged[Annotated[tuple[SwapArgs, ...], _SWAPS]]
    any_price: Flag = False
    note: Note | None = None
    by: Trusted[SingleLine] | None = None
    any_shipping: Flag | None = None

    def __post_init__(self) -> None:
        _check_swaps(self.swaps)


class SwapStockArgs(Arguments, frozen=True):
    group_id: GroupId
    index: Index
    swap: Index
    swaps: Annotated[tuple[SwappedUnitsArgs, ...], _SWAPS]
    any_price: Flag = False

    def __post_init__(self) -> None:
        _check_swaps(self.swaps)


SWAP_ITEMS: Final = Call(
    "swap_items",
    SwapItemsArgs,
    "staff",
    "Replace units of an unshipped order with other items: all of them, or none. The"
    " order keeps its total, taxes and payment. It records the change `swapped`, gets a"
    " new invoice if it had one, and is no longer packed. The call needs an idempotency"
    " key; after `timeout`, retry with the same one",
    PlacedOrder,
    right="orders",
    http="POST /orders/{id=order}/swaps",
    errors=("out_of_stock", "not_found", "conflict", "too_large"),
    group="order",
    audit="staff",
)

# The response is a `SwapDecision`, which cannot be declared because it is a union.
SWAP_STOCK: Final = Call(
    "swap_stock",
    SwapStockArgs,
    "replica",
    group="inventory",
)

CALLS: Final = (SWAP_ITEMS, SWAP_STOCK)
