"""Log commands for swaps, their results, and the inventory group's decisions."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.checkout.commands import OutOfStock
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class RequestedSwap(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Asks for ``quantity`` units of ``to`` in place of as many units of ``item``."""

    item: str
    quantity: int
    to: str


class BeginSwap(KeyedCommand, frozen=True, tag="begin_swap"):
    """Check that an order's items can be swapped, and freeze it until they are.

    :ivar arguments: A hash of the call's arguments. Only this is stored with the key.
    :ivar texts: For each swap, the new units' personal texts as JSON, or null to carry
        the old units' texts over.
    :ivar any_price: Whether the two items may have different prices today.
    :ivar note: Text that the customer sees.
    :ivar old_texts: For each swap, the personal texts of the units that leave as JSON,
        or null if staff have not named them. It is empty if they have named none.
    """

    call = "swap_items"
    key_fields = ("order", "arguments")
    locks = (Lock.ORDER,)

    order: str
    arguments: str
    swaps: tuple[RequestedSwap, ...]
    texts: tuple[str | None, ...]
    by: str
    any_price: bool = False
    note: str | None = None
    old_texts: Annotated[tuple[str | None, ...], Since(versions.V15)] = ()


class SwapBegun(msgspec.Struct, frozen=True):
    """A pending swap that waits for the inventory group to move its stock.

    :ivar order: The order id.
    :ivar index: The log index of the order's ``begin_checkout``.
    :ivar swap: The swap's id, which is the log index of its ``begin_swap``.
    """

    order: str
    index: int
    swap: int
    swaps: tuple[RequestedSwap, ...]
    any_price: bool


class SwapStock(Command, frozen=True, tag="swap_stock"):
    """Decide a swap: take all its new units and return all the old ones, or do neither.

    Repeating the command returns the same decision, and has no effect.

    :ivar group_id: The shard's random id. ``index`` and ``swap`` are as in
        :class:`SwapBegun`.
    """

    # On PostgreSQL, this runs inside another command, which holds the locks.
    locks = None

    group_id: str
    index: int
    swap: int
    swaps: tuple[RequestedSwap, ...]
    any_price: bool = False


class SwappedItem(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """A new item of a swap, as the catalogue describes it today.

    :ivar name: The name for the order's line, with the item's options.
    :ivar text_max_length: The longest personal text that it takes, or 0 for none.
    :ivar choices: The only texts that it takes, if it has such a list.
    :ivar choice_label: The label of that list.
    """

    item: str
    name: str
    preorder_date: str | None = None
    text_max_length: int = 0
    choices: Annotated[tuple[str, ...], Since(versions.V15)] = ()
    choice_label: Annotated[str | None, Since(versions.V15)] = None


class Swapped(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="swapped"):
    """The inventory's decision that the stock of a swap has moved.

    :ivar items: One entry for each distinct new item.
    :ivar new_lead_days: The longest lead time among the new items.
    :ivar kept_lead_days: Today's longest lead time among the units that stay.
    """

    items: tuple[SwappedItem, ...]
    new_lead_days: int = 0
    kept_lead_days: int = 0


class SwapRefused(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    omit_defaults=True,
    tag="swap_refused",
):
    """The inventory's decision to move no stock, for a reason other than a shortage.

    :ivar reason: ``price_differs``, ``tax_differs``, ``shipping_differs`` or
        ``stock_record_missing``.
    :ivar price: For ``price_differs``, today's price of ``item``. ``to_price`` is that
        of ``to``.
    """

    reason: str
    item: str | None = None
    to: str | None = None
    price: int | None = None
    to_price: int | None = None


SwapDecision = Swapped | OutOfStock | SwapRefused


class FinishSwap(Command, frozen=True, tag="finish_swap"):
    """Apply the inventory group's decision to a pending swap, and unfreeze its order.

    If the swap is no longer pending, the command only returns its outcome.
    """

    # On PostgreSQL, this runs inside another command, which holds the locks.
    locks = None

    order: str
    swap: int
    decision: SwapDecision
