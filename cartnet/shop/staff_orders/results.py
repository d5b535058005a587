"""API responses that prepare an order."""

from typing import Annotated, Any

import msgspec

from cartnet.shop.addresses.model import PostalAddress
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


class AddressSet(msgspec.Struct, frozen=True, omit_defaults=True):
    """The addresses and the VAT ID of one of a customer's earlier orders."""

    address: PostalAddress | None = None
    billing_address: PostalAddress | None = None
    vat_id: str | None = None


class OrderDraft(OrderCopy, frozen=True, omit_defaults=True):
    """The draft of an order. Only a copy has the fields about an original.

    :ivar discount_from: The code from which the original has the discount that the
        draft carries over. A percentage follows the lines, and a fixed amount stays the
        same. Neither applies to other items.
    :ivar ships_with: The number of the order with which this one will be shipped.
    :ivar account: An account that owns some of the customer's orders. The ``arguments``
        name it only if it owns all of them, and has the customer's email address.
    :ivar addresses: Up to six sets of the customer's addresses, latest first. If any of
        her orders is paid or shipped, only those count. The billing address of an order
        without a parcel comes last, as an ``address``.
    """

    discount_from: str | None = None
    ships_with: int | None = None
    account: str | None = None
    addresses: tuple[AddressSet, ...] = ()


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
