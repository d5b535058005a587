"""Log commands for carts."""

from __future__ import annotations

import msgspec

from cartnet.base import versions
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class AddToCart(KeyedCommand, frozen=True, tag="add_to_cart"):
    """Add ``quantity`` units of ``item`` to the cart of the session's user.

    :ivar quantity: 1 to ``QUANTITY_MAX``. If the line would exceed that limit, the
        command is rejected with ``too_large``.
    """

    call = "add_to_cart"
    key_fields = ("item", "quantity")
    locks = (Lock.SESSION_ACCOUNT,)

    item: str
    quantity: int
    unknown_item: bool = False
    """True if the item is in neither the balancer's catalogue cache nor the inventory.
    The command is then rejected with ``not_found``, unless its idempotency key already
    has a stored result.
    """


class SetQuantity(KeyedCommand, frozen=True, tag="set_quantity"):
    """Set the quantity of ``item`` in the cart. A quantity of 0 removes the item."""

    call = "set_quantity"
    key_fields = ("item", "quantity")
    locks = (Lock.SESSION_ACCOUNT,)

    item: str
    quantity: int
    unknown_item: bool = False


class RemoveFromCart(KeyedCommand, frozen=True, tag="remove_from_cart"):
    """Remove ``item`` from the cart, if it is there."""

    call = "remove_from_cart"
    key_fields = ("item",)
    locks = (Lock.SESSION_ACCOUNT,)

    item: str


class CartItem(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An item and a quantity to add to a cart."""

    item: str
    quantity: int


class MergeCart(KeyedCommand, frozen=True, tag="merge_cart"):
    """Add several items to the cart atomically.

    :ivar unknown_items: The ids in ``items`` that the inventory group does not know.
    """

    since = versions.V5
    call = "merge_cart"
    key_fields = ("items",)
    locks = (Lock.SESSION_ACCOUNT,)

    items: tuple[CartItem, ...]
    unknown_items: tuple[str, ...] = ()
