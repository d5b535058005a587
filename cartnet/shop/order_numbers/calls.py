"""The API call that raises the next order number."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Trusted
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import SingleLine
from cartnet.shop.order_numbers.machine import SetNextOrderNumber

NEXT_ORDER_NUMBER_MAX: Final = 100_000_000
"""The highest number that staff can choose for the next order."""

_RANGE: Final = f"an integer from 1 to {NEXT_ORDER_NUMBER_MAX}"


class SetNextOrderNumberArgs(Arguments, frozen=True):
    number: Annotated[int, Meta(ge=1, le=NEXT_ORDER_NUMBER_MAX, description=_RANGE)]
    by: Trusted[SingleLine] | None = None


SET_NEXT_ORDER_NUMBER: Final = Call(
    "set_next_order_number",
    SetNextOrderNumberArgs,
    "staff",
    "Raise the number of the next order. A lower number is a `conflict`, whose detail"
    " `lowest` is the next number at present",
    http="PUT /order-numbers/next",
    errors=("conflict",),
    right="settings",
    group="inventory",
    command=SetNextOrderNumber,
)

CALLS: Final = (SET_NEXT_ORDER_NUMBER,)
