"""API responses that prepare a copy or an exchange."""

from __future__ import annotations

from typing import Annotated, Any

import msgspec

from cartnet.shop.orders.results import ListedCopy

OrderArguments = Annotated[
    dict[str, Any], msgspec.Meta(extra_json_schema={"additionalProperties": True})
]
"""Arguments for ``create_order``.

Without ``additionalProperties``, generated clients allow no fields in this object.
"""


class MissingItem(msgspec.Struct, frozen=True):
    """An item of an order that is no longer in the catalogue."""

    item: str
    name: str | None


class Obstacle(msgspec.Struct, frozen=True):
    """The reason why a cancelled order cannot be replaced, with a message for staff."""

    reason: str
    message: str


class OrderCopy(msgspec.Struct, frozen=True):
    """The draft of an order's copy.

    :ivar arguments: The arguments for ``create_order``.
    :ivar missing: The items that the arguments leave out.
    :ivar copies: The copies that the order already has.
    :ivar cannot_replace: Set if the order is cancelled, but the draft is a plain copy.
    """

    arguments: OrderArguments
    original_total: int | None
    missing: tuple[MissingItem, ...]
    copies: tuple[ListedCopy, ...]
    cannot_replace: Obstacle | None


class ExchangeQuote(msgspec.Struct, frozen=True):
    """The values of the returned and the new units, at today's prices.

    :ivar is_even: Whether the values are equal, and are taxed alike.
    :ivar arguments: The arguments for ``create_order``. If the exchange is even, that
        order is free. Otherwise it has today's prices, and the returned units need a
        refund.
    """

    is_even: bool
    returned_value: int
    new_value: int
    arguments: OrderArguments
