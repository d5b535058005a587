"""API calls and their arguments for checkouts and restocks."""

from __future__ import annotations

from types import GenericAlias
from typing import Annotated, Any, Final

import msgspec
from msgspec import Meta
from msgspec.structs import astuple

from cartnet.base.limits import CART_LINES_MAX, JSON_DELIMITERS_MAX
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.addresses.calls import check_email
from cartnet.shop.api.arguments import arguments_for
from cartnet.shop.api.call import Call, by_name
from cartnet.shop.api.field_types import (
    Address,
    Email,
    ItemId,
    Quantity,
    SingleLine,
    Total,
)
from cartnet.shop.checkout.commands import (
    AllocateBatch,
    AllocateStock,
    RequestedLine,
    Restock,
)
from cartnet.shop.orders.results import Contact, PlacedOrder
from cartnet.shop.pricing.calls import MethodId, QuoteArgs
from cartnet.shop.pricing.results import Choice

BATCH_ORDERS_MAX: Final = 64
BATCH_LINES_MAX: Final = 256
"""The most orders in one batch of allocations, and the most lines that they have."""

# A batch must fit in one request.
assert 80 * BATCH_ORDERS_MAX + 12 * BATCH_LINES_MAX < JSON_DELIMITERS_MAX

_ContactArgs = arguments_for(
    Contact, name=SingleLine, email=Email, address=Address, phone=SingleLine
)
_ContactArgs.__doc__ = "The contact details of an order's recipient."
*_others, _last = _ContactArgs.__struct_fields__


_ContactField: Any = Annotated[
    _ContactArgs, Meta(description=f"an object with {', '.join(_others)} or {_last}")
]


class CheckoutArgs(QuoteArgs, frozen=True):
    expected_total: Total | None = None
    version: Index | None = None
    contact: _ContactField | None = None
    payment_method: MethodId | None = None

    def __post_init__(self) -> None:
        check_email("contact.email", self.contact and self.contact.email)


class _Lines(msgspec.Struct, array_like=True):
    """A wrapper struct, because msgspec caches type analysis only for structs."""

    lines: list[tuple[ItemId, Quantity]]


def _check_lines(args: Any) -> None:
    # The state machine asserts these conditions, so a violation would stop every
    # replica.
    if not 1 <= len(args.lines) <= CART_LINES_MAX:
        raise ValueError(f"lines must have 1 to {CART_LINES_MAX} entries")
    if len({line.item for line in args.lines}) != len(args.lines):
        raise ValueError("lines must not repeat an item")
    try:
        msgspec.convert([[(line.item, line.quantity) for line in args.lines]], _Lines)
    except msgspec.ValidationError:
        raise ValueError("lines must have valid items and quantities") from None


def _count_line_keys(args: Any) -> int:
    count = len(RequestedLine.__struct_fields__) * len(args.lines)
    if args.choice is not None:
        count += sum([value is not None for value in astuple(args.choice)])
    return count


AllocateStockArgs = arguments_for(
    AllocateStock,
    _check_lines,
    lines=tuple[RequestedLine, ...],
    tax=Total,
    choice=Choice,
)


def _check_batch(args: Any) -> None:
    if not 1 <= len(args.takes) <= BATCH_ORDERS_MAX:
        raise ValueError(f"takes must have 1 to {BATCH_ORDERS_MAX} entries")
    if sum([len(take.lines) for take in args.takes]) > BATCH_LINES_MAX:
        raise ValueError(f"takes must have at most {BATCH_LINES_MAX} lines in all")


AllocateBatchArgs = arguments_for(
    AllocateBatch, _check_batch, takes=GenericAlias(tuple, (AllocateStockArgs, ...))
)


def _check_restock(args: Any) -> None:
    if args.refund is not None or args.lines is not None:
        if args.refund is None or args.lines is None:
            raise ValueError("refund and lines must be given together")
        _check_lines(args)


RestockArgs = arguments_for(
    Restock, _check_restock, refund=Index, lines=tuple[RequestedLine, ...]
)


CALLS: Final = by_name(
    Call(
        "checkout",
        CheckoutArgs,
        "shopper",
        "Order everything in the cart, or nothing. `version` is the version of the"
        " cart that the customer saw. `too_large` means too many unpaid units",
        PlacedOrder,
        http="POST /checkout 201",
        errors=(
            "out_of_stock",
            "price_changed",
            "cart_changed",
            "empty_cart",
            "not_found",
            "conflict",
            "too_large",
        ),
        public_fields=("address",),
    ),
)

_TAKE: Final = Call(
    "take", AllocateStockArgs, "replica", count_nested_keys=_count_line_keys
)

INTERNAL_CALLS: Final = by_name(
    _TAKE,
    Call(
        "take_batch",
        AllocateBatchArgs,
        "replica",
        count_nested_keys=lambda args: sum(map(_TAKE.count_keys, args.takes)),
    ),
    Call("take_back", RestockArgs, "replica"),
)
