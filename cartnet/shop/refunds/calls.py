"""API calls and their arguments for refunds."""

from __future__ import annotations

from typing import Annotated, Any, Final, Literal

from msgspec import Meta

from cartnet.base.limits import CART_LINES_MAX, INTEGER_MAX
from cartnet.shop.api.arguments import arguments_for, list_of
from cartnet.shop.api.call import Call, by_name
from cartnet.shop.api.field_types import SingleLine
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.refunds.commands import RefundOrder, UpdateRefund

RefundedShipping = Annotated[
    bool | Annotated[int, Meta(ge=0, le=INTEGER_MAX)],
    Meta(description="true, false or an amount"),
]


def _check_refund(args: Any) -> None:
    if not (args.lines or args.shipping or args.amount):
        raise ValueError("give at least one of lines, shipping and amount")
    if len({line.item for line in args.lines}) != len(args.lines):
        raise ValueError("lines must not repeat an item")


CALLS: Final = by_name(
    Call(
        "refund_order",
        arguments_for(
            RefundOrder,
            _check_refund,
            lines=list_of(
                RequestedLine, CART_LINES_MAX, "objects with item and quantity", 0
            ),
            shipping=RefundedShipping,
        ),
        "staff",
        "Refund a part of an order at the prices paid. `amount` is money on top of"
        " `lines` and `shipping`. The call requires an idempotency key",
        PlacedOrder,
        http="POST /orders/{id=order}/refunds 201",
        errors=("not_found", "conflict", "too_large"),
        right="payments",
    ),
)

INTERNAL_CALLS: Final = by_name(
    Call(
        "update_refund",
        arguments_for(
            UpdateRefund,
            outcome=Literal["pending", "succeeded", "failed"],
            failure=SingleLine,
        ),
        "replica",
    ),
)
