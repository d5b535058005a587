"""API calls and their arguments for orders that staff enter."""

from typing import Annotated, Final, Literal, Protocol

from msgspec import Meta

from cartnet.base import versions
from cartnet.base.limits import CART_LINES_MAX
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.addresses.calls import AddressField, check_email
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Email,
    Flag,
    ItemId,
    OrderId,
    Price,
    Quantity,
    SingleLine,
    Total,
)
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
from cartnet.shop.staff_orders.results import ExchangeQuote, OrderCopy, OrderDraft

_InvoiceDays = Annotated[int, Meta(ge=1, le=365, description="1 to 365 days")]
_Units = tuple[RequestedLineArgs, ...]
_UNITS: Final = "objects with item and quantity"


class Line(Protocol):
    """Any line of an order or a draft."""

    @property
    def item(self) -> str: ...


def to_requested(units: _Units) -> tuple[RequestedLine, ...]:
    return tuple([RequestedLine(each.item, each.quantity) for each in units])


class OrderLineArgs(Arguments, frozen=True):
    """A line of an order that staff enter.

    :ivar price: Replaces the item's unit price, even a sale price. It includes tax if
        the catalogue's prices do.
    :ivar discount: An amount to take off the whole line.
    :ivar texts: Personal texts, which are not compared with the item's ``text_field``.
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
    """The arguments of ``create_order`` and ``quote_order``.

    :ivar lines: Each line must have a different item, which may be hidden.
    :ivar contact: The buyer's details, none of which is required.
    :ivar payment_method: A buyer who is to pay by card needs the order's private link.
        That order fails with the reason ``payment_needs_mail``, unless the shop can
        email the buyer and ``notify`` is true.
    :ivar expected_total: Fails with ``price_changed`` if the total differs.
    :ivar shipping_price: Replaces the price of shipping. For an order that needs no
        shipping, it is refused with the reason ``shipping_method_unavailable``.
    :ivar paid: Records money that has already arrived. It needs ``expected_total``, and
        excludes ``payment_method``.
    :ivar handed_over: The buyer has the goods, so no address is needed. It needs
        ``paid`` or ``invoice_days``, unless the total is 0.
    :ivar notify: If false, the buyer gets no email about the order's creation.
    :ivar copied_from: The original order, which then lists this one in its ``copies``.
        A plain copy is not listed if the original's shard did not respond.
        An addition, an exchange, a successor, and a plain copy with the same email
        address and shard belong to the original's owner.
    :ivar discount_percent: A percentage off all lines. It excludes a line's
        ``discount``, and both exclude ``discount_code``.
    :ivar replaces: Replaces the cancelled order ``copied_from``, and takes over its
        payment. This counts as a use of its discount code, even an expired or used-up
        one. A ``conflict`` has one of these reasons: ``not_cancelled``;
        ``is_exchange``; ``already_replaced`` (another replacement is not cancelled);
        ``payment_refunded``; ``payment_moved``; ``payment_not_movable`` (the payment
        came through Stripe, is partly refunded or is in another currency); or
        ``payment_differs`` (send ``paid``, with the payment's amount as
        ``expected_total``).
    :ivar returned: The units of ``copied_from`` that come back in an even exchange.
        Unless the buyer still has them, the call fails with the reason ``not_shipped``
        or ``too_many_returned``. They are taken from the ``owed`` units first.
    :ivar restock_returned: Whether placing an exchange restocks the ``returned`` units,
        except owed ones. The default is true. No later refund or cancellation restocks
        them, and cancelling the exchange does not take them from stock again.
    :ivar ships_with: Makes this order an addition to the unshipped order
        ``copied_from``, whose id it must repeat. Each of the two then has the hold
        ``ships_with``. The argument excludes ``replaces``, ``returned`` and
        ``handed_over``. A ``conflict`` has the reason ``shipped``, ``cancelled`` or
        ``is_addition``.
    :ivar any_shipping: Allows an exchange or an addition that its shipping method
        cannot carry, or whose ``shipping_price`` does not cover the rise in surcharges.
        An addition is judged together with its original and earlier additions, by the
        original's method. Without a method, the one that the order gets is judged.
        ``quote_order`` does not check this.
    :ivar user: The account that gets the order, which needs the right ``customers``.
        Otherwise the order belongs to a new guest, but see ``copied_from``.
        If that account's shard is down, the call is ``unavailable`` with the reason
        ``account_unavailable``. The argument excludes ``replaces``, ``returned`` and
        ``ships_with``, because those orders belong to their original's owner.
    :ivar invoice_days: Ships the order first, and gives the buyer this many days from
        its first shipment or invoice to pay by bank transfer. It excludes ``paid``, and
        any other ``payment_method``. The shop must have the method ``bank_transfer``,
        or the order fails with the reason ``payment_method_unavailable``. That method's
        ``minimum`` and ``shipping_methods`` do not apply. An order whose total is 0
        ignores this argument.
    """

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
    restock_returned: Flag | None = None
    ships_with: Logged[OrderId] | None = None
    any_shipping: Flag | None = None
    user: Annotated[Logged[SingleLine] | None, Since(versions.V15)] = None
    invoice_days: Annotated[Logged[_InvoiceDays] | None, Since(versions.V15)] = None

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


class OrderCopyArgs(Arguments, frozen=True):
    order: OrderId


class DraftLineArgs(Arguments, frozen=True):
    """A line that staff have chosen for a draft.

    :ivar price: The unit price, if staff have typed one. It limits the discount.
    """

    item: ItemId
    quantity: Quantity
    price: Price | None = None


class DraftArgs(Arguments, frozen=True):
    """The start of a draft, and the parts of it that staff have chosen.

    :ivar copy: The order to repeat. The draft replaces it if it is cancelled.
    :ivar add_to: The order to add to. If that is an addition, its first order is used.
        Only ``create_order`` checks whether that order can still take one.
    :ivar email: Takes the buyer's details from the orders with this address.
    :ivar user: Takes the buyer's details from this account's orders.
    :ivar plain: Makes the copy of a cancelled order replace nothing.
    :ivar todays_prices: Makes a plain copy that has none of the original's prices and
        discounts.
    :ivar lines: Without them, a copy has the original's, and any other draft has none.
    :ivar address: Replaces the draft's, even if it is incomplete. For a handover or a
        pickup, a complete one also becomes the ``billing_address``, unless the draft
        has one.
    """

    copy: OrderId | None = None
    add_to: OrderId | None = None
    email: Email | None = None
    user: Logged[SingleLine] | None = None
    plain: Flag = False
    todays_prices: Flag = False
    lines: (
        Annotated[tuple[DraftLineArgs, ...], list_of(CART_LINES_MAX, _UNITS, 0)] | None
    ) = None
    handed_over: Flag | None = None
    shipping_method: MethodId | None = None
    address: AddressField | None = None

    def __post_init__(self) -> None:
        if sum(map(bool, (self.copy, self.add_to, self.email, self.user))) > 1:
            raise ValueError("a draft takes only one of copy, add_to, email and user")
        if self.is_plain and self.copy is None:
            raise ValueError("plain and todays_prices apply only to copy")
        if self.add_to and self.handed_over:
            raise ValueError("an addition cannot be handed over: omit handed_over")

    @property
    def is_plain(self) -> bool:
        return self.plain or self.todays_prices

    @property
    def names_customer(self) -> bool:
        return self.email is not None or self.user is not None


class ExchangeLineArgs(RequestedLineArgs, frozen=True):
    """The new units of one item in an exchange.

    :ivar texts: Without this field, a single new line repeats the returned line's
        personal texts, if it is clear which they are. Send ``[]`` to prevent that.
    """

    texts: Texts | None = None

    def __post_init__(self) -> None:
        check_text_units(self.texts or (), self.quantity)


class ExchangeArgs(OrderCopyArgs, frozen=True):
    returned: Annotated[_Units, list_of(CART_LINES_MAX, _UNITS)]
    lines: Annotated[tuple[ExchangeLineArgs, ...], list_of(CART_LINES_MAX, _UNITS)]


CREATE_ORDER: Final = Call(
    "create_order",
    StaffOrderArgs,
    "staff",
    "Enter an order for a buyer. It needs an idempotency key. For 24 hours, your"
    " retry returns the same outcome, or `conflict` if the arguments differ or the"
    " order's shard was declared lost."
    " The setting `guests` and the limits on unpaid orders do"
    " not apply. An `unpaid` order gets a day to be paid. A line's `price`, a discount"
    " without a code, `shipping_price`, `paid` and `invoice_days`"
    " also need the right `payments`",
    PlacedOrder,
    right="orders",
    http="POST /orders 201",
    errors=("out_of_stock", "price_changed", "not_found", "conflict", "too_large"),
    group="shard",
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

DRAFT_ORDER: Final = Call(
    "draft_order",
    DraftArgs,
    "staff",
    "Get the `arguments` with which `create_order` repeats an order, adds to it, or"
    " serves a returning customer. It changes nothing, so draft again whenever the"
    " lines or the delivery change. `email` and `user` also need the right `customers`,"
    " and are recorded in the audit log",
    OrderDraft,
    right="orders",
    http="POST /orders/draft",
    errors=("not_found",),
    group="router",
    since=versions.V16,
    audit="staff",
    is_audited=lambda args: args.names_customer,
    is_export=True,
)

GET_ORDER_COPY: Final = Call(
    "get_order_copy",
    OrderCopyArgs,
    "staff",
    "Get the `arguments` with which `create_order` repeats an order. Unless they have"
    " `paid` or `invoice_days`, add how the buyer pays."
    " If you have the right `payments`, the copy"
    " normally has the original's total and taxes. They can differ if an item is"
    " `missing`, the currency or tax settings have changed, a pickup is no longer"
    " possible, or the original is an addition or a cancelled exchange",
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
    "Compare the `returned` units of an order with new `lines`, at today's prices."
    " The response has the `arguments` for `create_order`. If the exchange is even,"
    " they make a free order",
    ExchangeQuote,
    right="orders",
    http="POST /orders/{id=order}/exchange-quote",
    errors=("not_found", "conflict"),
    group="router",
)

FINISH_PAYMENT_MOVES: Final = Call(
    "finish_payment_moves", NoArguments, "replica", group="shard"
)

CALLS: Final = (CREATE_ORDER, QUOTE_ORDER, FINISH_PAYMENT_MOVES)
DRAFT_CALLS: Final = (DRAFT_ORDER, GET_ORDER_COPY, QUOTE_EXCHANGE)
