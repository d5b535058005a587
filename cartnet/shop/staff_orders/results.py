"""API responses that prepare a copy or an exchange."""

from typing import Annotated, Any

import msgspec

from cartnet.shop.checkout.commands import RequestedLine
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


class OrderCopy(msgspec.Struct, frozen=True, omit_defaults=True):
    """The draft of an order's copy.

    :ivar arguments: The arguments for ``create_order``.
    :ivar missing: The items that the arguments leave out.
    :ivar copies: The copies that the order already has.
    :ivar cannot_replace: Set if the order is cancelled, but the draft is a plain copy.
    :ivar refunded: The units in the arguments that were refunded, other than by a
        cancellation.
    :ivar unrefunded_lines: If there are such units, the ``lines`` without them. A line
        with different texts keeps them all, and the caller must choose among them.
    """

    arguments: OrderArguments
    original_total: int | None
    missing: tuple[MissingItem, ...]
    copies: tuple[ListedCopy, ...]
    cannot_replace: Obstacle | None
    refunded: tuple[RequestedLine, ...] = ()
    unrefunded_lines: tuple[OrderArguments, ...] | None = None


class ExchangeQuote(msgspec.Struct, frozen=True, omit_defaults=True):
    """The values of the returned and the new units, at today's prices.

    :ivar is_even: Whether the values are equal, and are taxed alike.
    :ivar arguments: The arguments for ``create_order``. If the exchange is even, that
        order is free. Otherwise it has today's prices, and the returned units need a
        refund.
    :ivar sold_value: The returned units' value at the original's prices, less their
        discount, if that is not ``returned_value``. It is in the original's currency.
    :ivar missing_texts: The new items that require a text, but lack it on some unit.
    :ivar shipping_methods: The ids of the methods that serve the order's address,
        including all pickup methods.
    """

    is_even: bool
    returned_value: int
    new_value: int
    arguments: OrderArguments
    sold_value: int | None = None
    missing_texts: tuple[str, ...] = ()
    shipping_methods: tuple[str, ...] | None = None
