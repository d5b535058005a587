"""The API call that sends an order's confirmation again."""

from __future__ import annotations

from typing import Final

from cartnet.base.limits import RESENDS_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import OrderId, SingleLine
from cartnet.shop.confirmations.machine import ResendConfirmation
from cartnet.shop.orders.results import PlacedOrder


class ResendConfirmationArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    by: Trusted[SingleLine] | None = None


RESEND_CONFIRMATION: Final = Call(
    "resend_confirmation",
    ResendConfirmationArgs,
    "staff",
    "Email an order's confirmation again, to its present address. An `unpaid` order"
    " gets the request to pay instead. The call needs an idempotency key, and works"
    f" {RESENDS_MAX} times for each order",
    PlacedOrder,
    http="POST /orders/{id=order}/confirmation",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    command=ResendConfirmation,
)

CALLS: Final = (RESEND_CONFIRMATION,)
