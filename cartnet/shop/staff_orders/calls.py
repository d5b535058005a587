"""API calls and their arguments for orders that staff enter."""

from __future__ import annotations

from typing import Annotated, Final, Literal

from cartnet.base import versions
from cartnet.base.limits import CART_LINES_MAX
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.addresses.calls import AddressField, check_email
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Flag,
    ItemId,
    OrderId,
    Price,
    Quantity,
    SingleLine,
    Total,
)
from cartnet.shop.api.marks import Logged, Trusted
from cartnet.shop.carts.calls import check_text_units
from cartnet.shop.carts.texts import Texts, encode_texts
from cartnet.shop.checkout.calls import ContactObject
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.discounts.calls import MethodId, Percent
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.pricing.calls import QuoteArgs
from cartnet.shop.pricing.results import Quote, StaffDiscount
from cartnet.shop.refunds.calls import RequestedLineArgs
from cartnet.shop.settings.field_types import VatId
from cartnet.shop.staff_orders.results import ExchangeQuote, OrderCopy

_Units = tuple[RequestedLineArgs, ...]
_UNITS: Final = "objects with item and quantity"


def to_requested(units: _Units) -> tuple[RequestedLine, ...]:
    return tuple([RequestedLine(each.item, each.quantity) for each in units])


class OrderLineArgs(Arguments, frozen=True):
    """A line of an order.

    ``price`` replaces the item's unit price, and ``discount`` is off the whole line.
    """

    item: Logged[ItemId]
    quantity: Quantity
    price: Price | None = None
    discount: Total = 0
    texts: Texts = ()


class PaidArgs(Arguments, frozen=True):
    """A payment that has already arrived."""

    by: Logged[Literal["cash", "card", "transfer", "other"]]
    reference: SingleLine | None = None


class StaffOrderArgs(QuoteArgs, frozen=True, kw_only=True):
    lines: Logged[
        Annotated[tuple[OrderLineArgs, ...], list_of(CART_LINES_MAX, "lines")]
    ]
    contact: ContactObject | None = None
    billing_address: AddressField | None = None
    vat_id: VatId | None = None
    payment_method: MethodId | None = None
    expected_total: Total | None = None
    shipping_price: Price | None = None
    paid: Logged[PaidArgs] | None = None
    handed_over: Flag = False
    notify: Flag = True
    copied_from: Logged[OrderId] | None = None
    by: Trusted[SingleLine] | None = None
    discount_percent: Logged[Percent] | None = None
    replaces: Flag = False
    returned: Annotated[_Units, list_of(CART_LINES_MAX, _UNITS, 0)] = ()

    def __post_init__(self) -> None:
        check_email("contact.email", self.contact.email if self.contact else None)
        for line in self.lines:
            check_text_units(line.texts, line.quantity)

    @property
    def stored_texts(self) -> dict[str, str | None]:
        """The encoded personal texts of the lines that have any, by item."""
        lines = [line for line in self.lines if line.texts]
        return {line.item: encode_texts(line.texts, line.quantity) for line in lines}

    @property
    def prices(self) -> dict[str, int]:
        """The changed unit prices, by item."""
        return {each.item: each.price for each in self.lines if each.price is not None}

    @property
    def staff_discount(self) -> StaffDiscount | None:
        amounts = tuple([line.discount for line in self.lines])
        given = StaffDiscount(amounts if any(amounts) else (), self.discount_percent)
        return None if given == StaffDiscount() else given

    @property
    def is_follow_up(self) -> bool:
        return self.replaces or bool(self.returned)

    def required_version(self) -> int:
        if self.is_follow_up:
            return versions.LISTED_COPIES.since
        if self.staff_discount is not None:
            return versions.STAFF_DISCOUNTS.since
        if self.stored_texts:
            return versions.PERSONAL_TEXTS.since
        return versions.STAFF_ORDERS.since


class OrderCopyArgs(Arguments, frozen=True):
    order: OrderId


class ExchangeLineArgs(RequestedLineArgs, frozen=True):
    """New units. Without ``texts``, they may get those of the returned units."""

    texts: Annotated[Texts, Since(versions.V12)] | None = None

    def __post_init__(self) -> None:
        check_text_units(self.texts or (), self.quantity)


class ExchangeArgs(OrderCopyArgs, frozen=True):
    returned: Annotated[_Units, list_of(CART_LINES_MAX, _UNITS)]
    lines: Annotated[tuple[ExchangeLineArgs, ...], list_of(CART_LINES_MAX, _UNITS)]


CREATE_ORDER: Final = Call(
    "create_order",
    StaffOrderArgs,
    "staff",
    "Enter an order for a buyer. It needs an idempotency key. A line's `price`,"
    " a discount without a code, `shipping_price` and `paid` also need the right"
    " `payments`, and `paid` needs `expected_total`. With `handed_over`, the buyer has"
    " the goods",
    PlacedOrder,
    right="orders",
    http="POST /orders 201",
    errors=("out_of_stock", "price_changed", "not_found", "conflict", "too_large"),
    group="shard",
    since=versions.STAFF_ORDERS.since,
    shuts_out_older=StaffOrderArgs.required_version,
    audit="staff",
)

QUOTE_ORDER: Final = Call(
    "quote_order",
    StaffOrderArgs,
    "staff",
    "Price an order as `create_order` would, without checking the stock",
    Quote,
    right="orders",
    http="POST /orders/quote",
    errors=("not_found", "conflict", "too_large"),
    group="router",
)

GET_ORDER_COPY: Final = Call(
    "get_order_copy",
    OrderCopyArgs,
    "staff",
    "Get the arguments with which `create_order` repeats an order. They have its"
    " amounts if the caller has the right `payments`",
    OrderCopy,
    right="orders",
    http="GET /orders/{id=order}/copy",
    errors=("not_found",),
    group="router",
)

QUOTE_EXCHANGE: Final = Call(
    "quote_exchange",
    ExchangeArgs,
    "staff",
    "Compare the `returned` units of an order with new `lines`, at today's prices. The"
    " response has the arguments for `create_order`. `missing_texts` lists the new"
    " items that lack a required text",
    ExchangeQuote,
    right="orders",
    http="POST /orders/{id=order}/exchange-quote",
    errors=("not_found", "conflict"),
    group="router",
)

FINISH_PAYMENT_MOVES: Final = Call(
    "finish_payment_moves", NoArguments, "replica", group="shard"
)

CALLS: Final = (
    CREATE_ORDER,
    QUOTE_ORDER,
    GET_ORDER_COPY,
    QUOTE_EXCHANGE,
    FINISH_PAYMENT_MOVES,
)
