"""API calls and their arguments for carts."""

from __future__ import annotations

from typing import Final

from cartnet.base.limits import CART_LINES_MAX
from cartnet.shop.api.arguments import NoArguments, arguments_for, list_of
from cartnet.shop.api.call import Call, by_name
from cartnet.shop.api.field_types import QuantityOrZero
from cartnet.shop.carts.commands import (
    AddToCart,
    CartItem,
    MergeCart,
    RemoveFromCart,
    SetQuantity,
)
from cartnet.shop.carts.results import PricedCart

SetQuantityArgs = arguments_for(SetQuantity, quantity=QuantityOrZero)


MergeCartArgs = arguments_for(
    MergeCart,
    items=list_of(CartItem, CART_LINES_MAX, "objects with item and quantity"),
)


CALLS: Final = by_name(
    Call(
        "get_cart",
        NoArguments,
        "shopper",
        "Get the cart",
        PricedCart,
        http="GET /cart",
        via="session",
        is_read=True,
    ),
    Call(
        "add_to_cart",
        arguments_for(AddToCart),
        "shopper",
        "Add an item to the cart. If it is already there, the quantities are added",
        PricedCart,
        http="POST /cart/items",
        errors=("not_found", "conflict", "too_large"),
    ),
    Call(
        "set_quantity",
        SetQuantityArgs,
        "shopper",
        "Set an item's quantity; 0 removes it",
        PricedCart,
        http="PUT /cart/items/{item}",
        errors=("not_found", "conflict", "too_large"),
    ),
    Call(
        "remove_from_cart",
        arguments_for(RemoveFromCart),
        "shopper",
        "Remove an item from the cart",
        PricedCart,
        http="DELETE /cart/items/{item}",
        errors=("conflict",),
        via="session",
    ),
    Call(
        "merge_cart",
        MergeCartArgs,
        "shopper",
        "Add several items to the cart atomically",
        PricedCart,
        http="POST /cart/merge",
        errors=("not_found", "conflict", "too_large"),
    ),
)

INTERNAL_CALLS: Final = by_name(
    Call("watch_cart", NoArguments, "replica"),
)
