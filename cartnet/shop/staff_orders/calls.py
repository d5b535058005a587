"""API calls and their arguments for orders that staff enter."""

from __future__ import annotations

from typing import Annotated, Final, Literal

from cartnet.base import versions
from cartnet.base.limits import CART_LINES_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.addresses.calls import AddressField, check_email
from cartnet.shop.api.arguments import list_of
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
from cartnet.shop.checkout.calls import ContactObject
from cartnet.shop.discounts.calls import MethodId
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.pricing.calls import QuoteArgs
from cartnet.shop.pricing.results import Quote
from cartnet.shop.settings.field_types import VatId


class OrderLineArgs(Arguments, frozen=True):
    """A line of an order. ``price`` replaces the item's unit price."""

    item: Logged[ItemId]
    quantity: Quantity
    price: Price | None = None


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

    def __post_init__(self) -> None:
        check_email("contact.email", self.contact.email if self.contact else None)

    @property
    def prices(self) -> dict[str, int]:
        """The changed unit prices, by item."""
        return {each.item: each.price for each in self.lines if each.price is not None}


CREATE_ORDER: Final = Call(
    "create_order",
    StaffOrderArgs,
    "staff",
    "Enter an order for a buyer. It needs an idempotency key. A line's `price`,"
    " `shipping_price` and `paid` also need the right `payments`, and `paid` needs"
    " `expected_total`. With `handed_over`, the buyer has the goods",
    PlacedOrder,
    right="orders",
    http="POST /orders 201",
    errors=("out_of_stock", "price_changed", "not_found", "conflict", "too_large"),
    group="shard",
    since=versions.STAFF_ORDERS.since,
    shuts_out_older=True,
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

CALLS: Final = (CREATE_ORDER, QUOTE_ORDER)
