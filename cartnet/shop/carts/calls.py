"""API calls and their arguments for carts."""

from __future__ import annotations

from typing import Annotated, Final

from cartnet.base.limits import CART_LINES_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, ItemId, Quantity, QuantityOrZero
from cartnet.shop.api.marks import Trusted
from cartnet.shop.carts.commands import (
    AddToCart,
    MergeCart,
    RemoveFromCart,
    SetQuantity,
)
from cartnet.shop.carts.results import ItemForSale, PricedCart


class SetQuantityArgs(Arguments, frozen=True):
    item: ItemId
    quantity: QuantityOrZero
    unchecked: Trusted[Flag] = False


class CartItemArgs(Arguments, frozen=True):
    item: ItemId
    quantity: Quantity


class MergeCartArgs(Arguments, frozen=True):
    items: Annotated[
        tuple[CartItemArgs, ...],
        list_of(CART_LINES_MAX, "objects with item and quantity"),
    ]
    unchecked: Trusted[Flag] = False


class AddToCartArgs(Arguments, frozen=True):
    item: ItemId
    quantity: Quantity
    unchecked: Trusted[Flag] = False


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
    "Add an item to the cart. If it is already there, the quantities are added",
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
    "Set an item's quantity; 0 removes it",
    PricedCart,
    http="PUT /cart/items/{item}",
    errors=("not_found", "conflict", "too_large"),
    group="session",
    direct=True,
    command=SetQuantity,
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
    "Add several items to the cart atomically",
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
    REMOVE_FROM_CART,
    MERGE_CART,
    WATCH_CART,
)
