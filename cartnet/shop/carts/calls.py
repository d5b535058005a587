"""API calls and their arguments for carts."""

from typing import Annotated, Final

from msgspec.structs import force_setattr

from cartnet.base.limits import CART_LINES_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Trusted
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Flag,
    ItemId,
    Quantity,
    QuantityOrZero,
    Revision,
)
from cartnet.shop.carts.commands import (
    AddToCart,
    MergeCart,
    RemoveFromCart,
    SetCartTexts,
    SetQuantity,
)
from cartnet.shop.carts.results import ItemForSale, PricedCart
from cartnet.shop.carts.texts import (
    TextLimits,
    TextOrEmpty,
    TextProblem,
    Texts,
    count_units,
    find_problem,
    is_visible,
)


def check_text_units(texts: Texts, quantity: int) -> None:
    if count_units(texts) > quantity:
        raise ValueError("texts must not have more units than their line's quantity")


def _drop_invisible_texts(args: CartItemArgs | SetCartTextsArgs) -> None:
    visible = tuple([each for each in args.texts if is_visible(each.text)])
    force_setattr(args, "texts", visible)


class SetQuantityArgs(Arguments, frozen=True):
    item: ItemId
    quantity: QuantityOrZero
    unchecked: Trusted[Flag] = False


class CartItemArgs(Arguments, frozen=True):
    """An item to add to the cart."""

    item: ItemId
    quantity: Quantity
    texts: Texts = ()

    def __post_init__(self) -> None:
        _drop_invisible_texts(self)


class MergeCartArgs(Arguments, frozen=True):
    items: Annotated[
        tuple[CartItemArgs, ...],
        list_of(CART_LINES_MAX, "objects with item and quantity"),
    ]
    unchecked: Trusted[Flag] = False

    def __post_init__(self) -> None:
        ids = [each.item for each in self.items]
        for each in self.items:
            if each.texts and ids.count(each.item) > 1:
                raise ValueError("items must not repeat an item that has texts")
            check_text_units(each.texts, each.quantity)


class AddToCartArgs(Arguments, frozen=True):
    """The arguments of ``add_to_cart``.

    :ivar text: The personal text or the choice for these units. If it does not suit the
        item's ``text_field``, the call fails as ``bad_request`` with the reason
        ``text_required``, ``text_too_long``, ``text_not_offered`` or
        ``text_not_listed``. The error's details name the ``item``.
    """

    item: ItemId
    quantity: Quantity
    unchecked: Trusted[Flag] = False
    text: TextOrEmpty = ""

    def __post_init__(self) -> None:
        if self.text and not is_visible(self.text):
            force_setattr(self, "text", "")

    def find_text_problem(self, limits: TextLimits | None) -> TextProblem | None:
        text = self.text
        is_listed = limits is not None and text in limits.choices
        return find_problem(limits, len(text), is_missing=not text, is_listed=is_listed)


class SetCartTextsArgs(Arguments, frozen=True):
    """The arguments of ``set_cart_texts``.

    :ivar texts: The new texts. Equal texts are merged.
    :ivar cart_version: Refuses the call unless the cart still has this ``version``.
    """

    item: ItemId
    texts: Texts
    cart_version: Revision | None = None

    def __post_init__(self) -> None:
        _drop_invisible_texts(self)


class RemoveFromCartArgs(Arguments, frozen=True):
    item: ItemId


GET_CART: Final = Call(
    "get_cart",
    NoArguments,
    "shopper",
    "Get the cart",
    PricedCart,
    http="GET /cart",
    is_read=True,
    group="session",
    direct=True,
)

ADD_TO_CART: Final = Call(
    "add_to_cart",
    AddToCartArgs,
    "shopper",
    "Add an item to the cart. If it is already there, the quantities are added. Stock"
    " is neither checked nor reserved until `checkout`",
    PricedCart,
    http="POST /cart/items",
    errors=("not_found", "conflict", "too_large"),
    group="session",
    direct=True,
    command=AddToCart,
)

SET_QUANTITY: Final = Call(
    "set_quantity",
    SetQuantityArgs,
    "shopper",
    "Set an item's quantity; 0 removes it. Lowering the quantity drops the units"
    " without a personal text first, and then those with the newest texts",
    PricedCart,
    http="PUT /cart/items/{item}",
    errors=("not_found", "conflict", "too_large"),
    group="session",
    direct=True,
    command=SetQuantity,
)

SET_CART_TEXTS: Final = Call(
    "set_cart_texts",
    SetCartTextsArgs,
    "shopper",
    "Replace the personal texts of an item in the cart. The texts are not compared"
    " with the item's `text_field` until `checkout`",
    PricedCart,
    http="PUT /cart/items/{item}/texts",
    errors=("not_found", "conflict", "too_large"),
    group="session",
    direct=True,
    command=SetCartTexts,
)

REMOVE_FROM_CART: Final = Call(
    "remove_from_cart",
    RemoveFromCartArgs,
    "shopper",
    "Remove an item from the cart",
    PricedCart,
    http="DELETE /cart/items/{item}",
    errors=("conflict",),
    group="session",
    direct=True,
    command=RemoveFromCart,
)

MERGE_CART: Final = Call(
    "merge_cart",
    MergeCartArgs,
    "shopper",
    "Add several items to the cart atomically. Personal texts are not compared with"
    " the items' `text_field` until `checkout`",
    PricedCart,
    http="POST /cart/merge",
    errors=("not_found", "conflict", "too_large"),
    group="session",
    direct=True,
    command=MergeCart,
)


class FindItemArgs(Arguments, frozen=True):
    item: ItemId


# Carts send this call, and the catalogue serves it.
FIND_ITEM: Final = Call(
    "find_item",
    FindItemArgs,
    "replica",
    response=ItemForSale,
    is_read=True,
    group="inventory",
)

WATCH_CART: Final = Call("watch_cart", NoArguments, "replica", group="shard")

CALLS: Final = (
    GET_CART,
    ADD_TO_CART,
    SET_QUANTITY,
    SET_CART_TEXTS,
    REMOVE_FROM_CART,
    MERGE_CART,
    WATCH_CART,
)
