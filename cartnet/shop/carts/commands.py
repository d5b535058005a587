"""Log commands for carts."""

from typing import Annotated, Any, override

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.shop.carts.texts import TextProblem, Texts, hash_texts
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock


class AddToCart(KeyedCommand, frozen=True, tag="add_to_cart"):
    """Add ``quantity`` units of ``item`` to the cart of the session's user.

    :ivar quantity: 1 to ``QUANTITY_MAX``. If the line would exceed that limit, the
        command is rejected with ``too_large``.
    :ivar text: The personal text of the added units, or empty.
    :ivar text_error: Rejects the command in the same way as ``unknown_item``.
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
    text: Annotated[str, Since(versions.V11)] = ""
    text_error: Annotated[TextProblem | None, Since(versions.V11)] = None

    @override
    def key_arguments(self) -> list[Any]:
        arguments = [self.item, self.quantity]
        return [*arguments, hash_texts([self.text])] if self.text else arguments


class SetCartTexts(KeyedCommand, frozen=True, tag="set_cart_texts"):
    """Replace the personal texts of a line, and keep its quantity.

    :ivar cart_version: If set, the command fails unless the cart has this version.
    """

    call = "set_cart_texts"
    locks = (Lock.SESSION_ACCOUNT,)

    item: str
    texts: Texts
    cart_version: int | None = None

    @override
    def key_arguments(self) -> list[Any]:
        return [self.item, hash_texts(self.texts)]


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


class CartItem(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """An item and a quantity to add to a cart."""

    item: str
    quantity: int
    texts: Annotated[Texts, Since(versions.V11)] = ()


class MergeCart(KeyedCommand, frozen=True, tag="merge_cart"):
    """Add several items to the cart atomically.

    :ivar unknown_items: The ids in ``items`` that the inventory group does not know.
    """

    call = "merge_cart"
    key_fields = ("items",)
    locks = (Lock.SESSION_ACCOUNT,)

    items: tuple[CartItem, ...]
    unknown_items: tuple[str, ...] = ()

    @override
    def key_arguments(self) -> list[Any]:
        has_texts = any(each.texts for each in self.items)
        return [hash_texts(self.items)] if has_texts else super().key_arguments()
