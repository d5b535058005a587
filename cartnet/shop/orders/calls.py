"""API calls and their arguments for orders and the order feed."""

from typing import Annotated, Final, Literal, get_args

import msgspec
from msgspec import Meta

from cartnet.base import versions
from cartnet.base.escapes import quote_value
from cartnet.base.limits import CART_LINES_MAX
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.addresses.calls import AddressField, check_email
from cartnet.shop.api.annotations import Logged, Needs, Trusted
from cartnet.shop.api.arguments import NoArguments, list_of
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Delivery,
    Email,
    FeedCursor,
    Flag,
    GroupId,
    GroupName,
    ItemId,
    JsonObject,
    LinkSecret,
    Note,
    OrderId,
    OrdersLimit,
    OrderStatus,
    PageCursor,
    SingleLine,
    Timestamp,
    Total,
    Tracking,
)
from cartnet.shop.carts.texts import Texts
from cartnet.shop.checkout.calls import ContactObject
from cartnet.shop.orders.commands import (
    AnnotateOrder,
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    CorrectOrder,
    ExtendPayment,
    HoldOrder,
    IssueInvoice,
    MarkOrder,
    NoteOrder,
    ReleaseOrder,
    ShipOrder,
)
from cartnet.shop.orders.expectations import is_expectable
from cartnet.shop.orders.next_number import SetNextOrderNumber
from cartnet.shop.orders.results import (
    EventOrders,
    OffsetRanges,
    OrderEvents,
    OrdersPage,
    PlacedOrder,
)
from cartnet.shop.pricing.shipping import HANDED_OVER
from cartnet.shop.settings.field_types import VatId, at_most

ORDERS_PER_PAGE_DEFAULT: Final = 100
"""The default number of orders in one page of results."""

_Removable = Literal[
    "email", "phone", "note", "billing_address", "vat_id", "marketing_consent", "source"
]
_Removals = Annotated[
    tuple[_Removable, ...], at_most(len(get_args(_Removable)), "field names")
]
_States = Annotated[tuple[Literal["shipped", "paid"], ...], at_most(2, "states")]
_Metadata = Annotated[tuple[tuple[SingleLine, Note], ...], at_most(50, "pairs")]
_ShippingOptionId = Annotated[
    str,
    msgspec.Meta(
        pattern=rf"\A([A-Za-z0-9_-]{{1,32}}|{HANDED_OVER})\Z",
        description=f'1 to 32 characters of A-Z a-z 0-9 _ -, or "{HANDED_OVER}"',
    ),
]

OrderNumbers = Annotated[tuple[Total, ...], at_most(100, "order numbers")]


class ListOrdersArgs(Arguments, frozen=True):
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT
    before: OrderId | None = None


class GetOrderArgs(Arguments, frozen=True):
    order: OrderId


class OwnedOrderArgs(GetOrderArgs, frozen=True):
    """Selects an order of an account whose home is another shard.

    :ivar owner: The account's alias. The account must own the order, or list it by its
        private link.
    """

    owner: SingleLine


class ViewOrderArgs(GetOrderArgs, frozen=True):
    access_key: LinkSecret


class FindOrders(Arguments, frozen=True):
    """The filters of a search for orders.

    :ivar user: The customer's username.
    :ivar text: An order number, order id, invoice or credit note number, SKU, tracking
        number or payment reference, or words that are all in the name or address, in
        any order. ``ue`` and ``ü`` match each other, and so do the other German
        umlauts. After four words, the rest counts as one. A phone number is found by
        its last seven digits.
    :ivar since: Selects the orders that were placed at or after this time.
    :ivar until: Selects the orders that were placed before this time.
    :ivar refund: Selects the cancelled orders whose whole payment is due to be
        refunded.
    :ivar any_refund: Selects the orders for which any refund is due, even a partial
        one.
    :ivar owed_on_delivery: Selects the orders that are still to be paid on delivery.
    :ivar owed_on_invoice: Selects the orders that are still to be paid on invoice.
    :ivar overdue: Selects the orders that are still to be paid on invoice a day or more
        after their ``due_at``.
    :ivar partial: Leaves out the shards that do not respond, instead of failing. The
        response names them in ``missing_shards``.
    :ivar on_hold: Selects the unshipped orders with a hold of the kind ``holder``,
        ``preorder``, ``refunding``, ``disputed``, ``refunded`` or ``exchange``, or with
        a ``withdrawal`` of the level ``manual``.
    :ivar exact: Matches ``text`` only as a whole number, id, SKU, reference or email
        address.
    :ivar buyer: Selects the orders with this email address, in any letter case.
    :ivar uninvoiced: Selects the paid pre-orders that have no invoice.
    :ivar exchange_problem: Selects the unsettled exchanges, which have the field of the
        same name.
    :ivar delivery: To list the orders to pack, combine ``open`` with the status
        ``placed``. That search leaves out the orders on hold, unless you set
        ``on_hold``.
    """

    status: OrderStatus | None = None
    delivery: Delivery | None = None
    user: SingleLine | None = None
    text: SingleLine | None = None
    since: Timestamp | None = None
    until: Timestamp | None = None
    refund: Flag = False
    any_refund: Flag = False
    owed_on_delivery: Flag = False
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT
    before: PageCursor | None = None
    partial: Flag = False
    numbers: OrderNumbers = ()
    shipping_method: _ShippingOptionId | None = None
    on_hold: Flag | None = None
    exact: Flag = False
    buyer: Email | None = None
    uninvoiced: Flag = False
    exchange_problem: Flag = False
    owed_on_invoice: Annotated[Flag, Since(versions.V15)] = False
    overdue: Annotated[Flag, Since(versions.V15)] = False
    as_packer: Trusted[Flag] | None = None


class FoundOrders(OrdersPage, omit_defaults=True, frozen=True):
    """A page of search results, newest first.

    :ivar missing_shards: The shards that a ``partial`` search left out.
    """

    missing_shards: tuple[str, ...] = ()


class WatchOrdersArgs(Arguments, frozen=True):
    """The arguments of ``watch_orders``.

    :ivar after: The cursor of the last event that you processed. Without it, the stream
        starts at its first event. Cursors do not expire, but one that the shop does not
        know, for example after a restore, fails with ``not_found``.
    """

    after: FeedCursor | None = None


class ListOrderEventsArgs(Arguments, frozen=True):
    """The arguments of ``list_order_events``.

    :ivar after: The cursor of the last event that you processed, as in
        ``watch_orders``.
    """

    after: FeedCursor | None = None
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT


class ListOffsetsArgs(Arguments, frozen=True):
    """Selects the order feed's offsets that follow the cursor in ``after``."""

    after: FeedCursor | None = None
    limit: OrdersLimit = ORDERS_PER_PAGE_DEFAULT


class ListEventsArgs(Arguments, frozen=True):
    """Selects a shard's events with the numbers ``after + 1`` to ``through``.

    :ivar numbers: If given, only the events with these numbers are returned, in the
        order listed here.
    """

    group_id: GroupId
    after: Index
    through: Index
    with_access_keys: Flag = False
    numbers: tuple[Index, ...] | None = None


class CancelOrderArgs(Arguments, frozen=True):
    """The arguments of ``cancel_order``.

    Only balancers may set ``alias``, which replaces the session on another shard.

    :ivar restock: Whether the items go back into stock. That includes units that came
        back in an exchange without ``restock_returned``, so send false if you have
        restocked those yourself.
    :ivar to_cart: Moves the caller's own order back into her cart, and sends no mail.
        An item that is already there gets the larger of the two quantities. The call
        fails with ``too_large`` if the items do not fit. For an unpaid order, a
        ``conflict`` has the reason ``clearing`` (a payment is on its way),
        ``payment_open`` (Stripe's page might still take money), or ``shop_closed`` or
        ``not_yet_available`` (she could not place the order again).
    :ivar unless: Refuses the call if the order is in a listed state: ``shipped`` or
        ``paid``.
    :ivar returned: Confirms that a shipped order's goods have come back. Without it,
        the call refuses a shipped order with ``conflict`` and the reason ``shipped``.
    """

    order: Logged[OrderId]
    restock: Flag = True
    reason: Note | None = None
    by: Trusted[SingleLine] | None = None
    to_cart: Flag | None = None
    unless: _States | None = None
    returned: Flag | None = None
    alias: Annotated[Trusted[SingleLine], Since(versions.V16)] | None = None


class ShipOrderArgs(Arguments, frozen=True):
    """The arguments of ``ship_order``.

    :ivar tracking: A tracking number to add to the order.
    :ivar complete: If false, the order is not shipped. The tracking number is only
        added, and recorded as the change ``tracked``.
    """

    order: Logged[OrderId]
    tracking: SingleLine | None = None
    complete: Flag = True
    by: Trusted[SingleLine] | None = None
    as_packer: Trusted[Flag] | None = None


class HoldOrderArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    by: Trusted[SingleLine] | None = None


class ReleaseOrderArgs(Arguments, frozen=True):
    """The arguments of ``release_order``.

    :ivar holder: A name in the order's ``held_by``, such as ``preorder:ITEM``. If a
        token and a staff member have the same name, select one with ``token:NAME`` or
        ``account:NAME``. The plain name releases your own hold if you are one of the
        two, and otherwise both holds.
    """

    order: Logged[OrderId]
    holder: SingleLine | None = None
    by: Trusted[SingleLine] | None = None


class AnnotateOrderArgs(Arguments, frozen=True):
    """The arguments of ``annotate_order``.

    :ivar meta: Pairs of a key and a JSON text. The text ``null`` removes the key. To
        accept an order's ``exchange_problem``, store its reason under the key
        ``exchange_settled``.
    """

    order: Logged[OrderId]
    internal_note: Note | None = None
    meta: _Metadata = ()
    by: Trusted[SingleLine] | None = None

    def __post_init__(self) -> None:
        try:
            for _, value in self.meta:
                msgspec.json.decode(value)
        except msgspec.DecodeError:
            raise ValueError("each value in 'meta' must be JSON text") from None


class MarkOrderArgs(Arguments, frozen=True):
    """The arguments of ``mark_order``.

    :ivar tracking: The parcel's tracking number.
    :ivar note: A note that the customer sees.
    :ivar another_parcel: Adds ``tracking`` to the order's ``tracking_numbers``.
        ``delivery`` must be ``shipped``.
    """

    order: Logged[OrderId]
    delivery: Logged[Delivery]
    tracking: Tracking | None = None
    note: Note | None = None
    by: Trusted[SingleLine] | None = None
    internal_note: Note | None = None
    another_parcel: Flag | None = None
    as_packer: Trusted[Flag] | None = None

    def __post_init__(self) -> None:
        if self.another_parcel and not (self.delivery == "shipped" and self.tracking):
            raise ValueError(
                "with another_parcel, give a tracking number in 'tracking', and set"
                " 'delivery' to 'shipped'"
            )


class CorrectedLineArgs(Arguments, frozen=True):
    """A line of an order, with the personal texts that replace all its present ones."""

    item: ItemId
    texts: Texts


class CorrectOrderArgs(Arguments, frozen=True):
    """The arguments of ``correct_order``.

    :ivar contact: Omitted fields keep their values. Changing the email address gives
        the order a new private link, and removes its marketing consent.
    :ivar address: Changing the country or region fails with ``conflict``.
    :ivar remove: The details to delete: any of ``email``, ``phone``, ``note``,
        ``billing_address``, ``vat_id``, ``marketing_consent`` and ``source``.
    :ivar lines: Replaces all personal texts of these lines, unless the order is shipped
        or cancelled. The texts are not compared with the items' ``text_field``.
    :ivar expected: Keeps the call from replacing details that you have not seen. It
        maps ``address``, ``billing_address``, ``vat_id``, ``contact.FIELD`` or
        ``texts.ITEM`` to what ``get_order`` showed, or to null. The call fails with the
        reason ``changed_meanwhile`` if a stored value is neither the expected nor the
        new one. ``details.changed`` then lists up to ten objects with that ``field``.
    """

    order: Logged[OrderId]
    contact: ContactObject | None = None
    address: AddressField | None = None
    billing_address: AddressField | None = None
    vat_id: VatId | None = None
    remove: _Removals = ()
    by: Trusted[SingleLine] | None = None
    lines: Annotated[
        tuple[CorrectedLineArgs, ...],
        list_of(CART_LINES_MAX, "objects with item and texts", 0),
    ] = ()
    expected: Annotated[JsonObject | None, Needs(versions.V16, "expected")] = None

    def __post_init__(self) -> None:
        if unknown := [key for key in self.expected or () if not is_expectable(key)]:
            raise ValueError(f"expected cannot have the key {quote_value(unknown[0])}")
        if len({line.item for line in self.lines}) != len(self.lines):
            raise ValueError("lines must not repeat an item")
        check_email("contact.email", self.contact.email if self.contact else None)


class NoteOrderArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    internal_note: Note
    by: Trusted[SingleLine] | None = None


class ConfirmPaymentArgs(Arguments, frozen=True):
    """The arguments of ``confirm_payment``.

    :ivar amount: The amount received, which must be the order's total.
    :ivar reference: Your identifier of the payment. Repeating the call with the same
        reference gets the same response.
    :ivar another_payment: Confirms that money has arrived twice for an order that a
        copy has replaced. Staff members must send it for a replaced order, but API
        tokens and apps need not. If it is false rather than omitted, a call that fails
        records no unmatched payment. Send that if somebody else may be confirming the
        same payment.
    """

    order: Logged[OrderId]
    amount: Total
    reference: SingleLine
    by: Trusted[SingleLine] | None = None
    provider: Trusted[SingleLine] | None = None
    livemode: Trusted[Flag] | None = None
    another_payment: Flag | None = None


class ExtendPaymentArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    pay_by: Timestamp
    by: Trusted[SingleLine] | None = None


class ConfirmRefundArgs(Arguments, frozen=True):
    """The arguments of ``confirm_refund``.

    :ivar refund: The ``id`` of one of the order's ``refunds``. Without it, the call
        records that a cancelled order's whole payment was refunded.
    :ivar note: A message for the customer, who sees it in the order's history. Staff,
        and programs that read the order, see it too. Use ``internal_note`` for anything
        else.
    :ivar not_owed: Closes a refund that is due after a lost dispute, without paying it.
        The refund becomes ``done``, in the event ``refund_not_owed``. It needs
        ``refund``.
    """

    order: Logged[OrderId]
    note: Note | None = None
    by: Trusted[SingleLine] | None = None
    internal_note: Note | None = None
    refund: SingleLine | None = None
    not_owed: Flag | None = None

    def __post_init__(self) -> None:
        if self.not_owed and self.refund is None:
            raise ValueError("'not_owed' needs the refund's id in 'refund'")


class IssueInvoiceArgs(Arguments, frozen=True):
    order: Logged[OrderId]
    replace: Flag = False
    by: Trusted[SingleLine] | None = None


LIST_ORDERS: Final = Call(
    "list_orders",
    ListOrdersArgs,
    "shopper",
    "List the caller's orders, newest first, with those from `keep_order`. Pass `next`"
    " as `before` to get the next page",
    OrdersPage,
    http="GET /orders",
    errors=("not_found",),
    is_read=True,
    is_large=True,
    group="session",
    direct=True,
)

GET_ORDER: Final = Call(
    "get_order",
    GetOrderArgs,
    "user",
    "Get an order by its `id`. To look up an order by its number, use `numbers` in"
    " `find_orders`. The right `packing` reads the orders that it can find",
    PlacedOrder,
    http="GET /orders/{id=order}",
    errors=("not_found",),
    right="orders",
    is_read=True,
    group="order",
    direct=True,
)

GET_OWNED_ORDER: Final = Call(
    "get_owned_order",
    OwnedOrderArgs,
    "replica",
    response=PlacedOrder,
    is_read=True,
    group="shard",
)

VIEW_ORDER: Final = Call(
    "view_order",
    ViewOrderArgs,
    "anyone",
    "Get an order without logging in. `access_key` is the secret in its private link",
    PlacedOrder,
    http="POST /orders/{id=order}/view",
    errors=("not_found",),
    group="order",
)

CANCEL_ORDER: Final = Call(
    "cancel_order",
    CancelOrderArgs,
    "user",
    "Cancel an order and restock its items. A shipped order needs `returned`."
    " Customers can only cancel unpaid orders. The call responds once the items are"
    " back in stock, and is safe to repeat. If a payment, a cancellation and the"
    " payment deadline coincide, the one that the shop records first wins",
    PlacedOrder,
    http="POST /orders/{id=order}/cancel",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    direct=True,
    command=CancelOrder,
    audit="staff",
)

FIND_ORDERS: Final = Call(
    "find_orders",
    FindOrders,
    "staff",
    "List or search all customers' orders, newest first. In a large shop, search with"
    " `exact` or `buyer`, because other text searches read all orders. The right"
    " `packing` finds only the orders to pack, on hold or shipped within a week,"
    " without their payments and staff notes",
    FoundOrders,
    http="GET /orders/search",
    errors=("not_found",),
    right="orders",
    is_large=True,
    group="shard",
)

MARK_ORDER: Final = Call(
    "mark_order",
    MarkOrderArgs,
    "staff",
    "Set an order's delivery status. Any status but `open` fails with `conflict` while"
    " the order has a hold of the level `blocked` or, for an API token, `manual`. The"
    " right `packing` allows it too, but passes no hold above a warning, adds no note,"
    " undoes no shipment and records no return",
    PlacedOrder,
    http="POST /orders/{id=order}/mark",
    errors=("not_found", "conflict"),
    right="orders",
    group="order",
    command=MarkOrder,
)

SHIP_ORDER: Final = Call(
    "ship_order",
    ShipOrderArgs,
    "staff",
    "Mark an order as shipped, and add a tracking number. It is safe to repeat"
    " without an idempotency key. The call fails with `conflict` if the order's"
    " `shipping_holds` have anything but warnings and the caller's own hold. The right"
    " `packing` allows it too",
    PlacedOrder,
    http="POST /orders/{id=order}/ship",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    command=ShipOrder,
)

HOLD_ORDER: Final = Call(
    "hold_order",
    HoldOrderArgs,
    "staff",
    "Keep an order from being packed or shipped. Your name is added to its `held_by`",
    PlacedOrder,
    http="POST /orders/{id=order}/hold",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    command=HoldOrder,
)

RELEASE_ORDER: Final = Call(
    "release_order",
    ReleaseOrderArgs,
    "staff",
    "Release an order from a hold. Without `holder`, an API token ends only its own"
    " hold, and a staff member ends all except those of pre-orders",
    PlacedOrder,
    http="POST /orders/{id=order}/release",
    errors=("not_found",),
    right="orders",
    group="order",
    command=ReleaseOrder,
)

ANNOTATE_ORDER: Final = Call(
    "annotate_order",
    AnnotateOrderArgs,
    "staff",
    "Store a program's note or metadata on an order. It is safe to repeat without an"
    " idempotency key",
    PlacedOrder,
    http="POST /orders/{id=order}/annotate",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    command=AnnotateOrder,
)

CORRECT_ORDER: Final = Call(
    "correct_order",
    CorrectOrderArgs,
    "staff",
    "Correct an order's contact details, addresses or personal texts. The order"
    " records the change `corrected`, or `text_corrected` if only texts have changed",
    PlacedOrder,
    http="POST /orders/{id=order}/correct",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    command=CorrectOrder,
)

NOTE_ORDER: Final = Call(
    "note_order",
    NoteOrderArgs,
    "staff",
    "Add a note to an order. Only staff see it",
    PlacedOrder,
    http="POST /orders/{id=order}/note",
    errors=("not_found", "too_large"),
    right="orders",
    group="order",
    command=NoteOrder,
)

CONFIRM_PAYMENT: Final = Call(
    "confirm_payment",
    ConfirmPaymentArgs,
    "staff",
    "Record a payment. An unpaid order becomes placed. If the order was cancelled, a"
    " refund becomes due, unless the order that replaced it already has this payment."
    " If the amount is wrong, or the order was paid under another reference, the call"
    " fails with `conflict` and records an unmatched payment. The response is the"
    " order as it was just after the payment",
    PlacedOrder,
    http="POST /orders/{id=order}/payment",
    errors=("not_found", "conflict"),
    right="payments",
    group="order",
    command=ConfirmPayment,
)

EXTEND_PAYMENT: Final = Call(
    "extend_payment",
    ExtendPaymentArgs,
    "staff",
    "Give the customer until `pay_by` to pay an unpaid order",
    PlacedOrder,
    http="POST /orders/{id=order}/extend",
    errors=("not_found", "conflict", "too_large"),
    right="payments",
    group="order",
    command=ExtendPayment,
)

CONFIRM_REFUND: Final = Call(
    "confirm_refund",
    ConfirmRefundArgs,
    "staff",
    "Record that staff have paid a refund that was due. The call is refused once a"
    " copy that replaces the order has claimed its payment",
    PlacedOrder,
    http="POST /orders/{id=order}/refund",
    errors=("not_found", "conflict"),
    right="payments",
    group="order",
    command=ConfirmRefund,
)

ISSUE_INVOICE: Final = Call(
    "issue_invoice",
    IssueInvoiceArgs,
    "staff",
    "Write an order's invoice now, unless it has one. With `replace`, cancel the"
    " existing invoice with a credit note and write a new one. An invoice cannot be"
    " replaced if its order has refunds",
    PlacedOrder,
    http="POST /orders/{id=order}/invoice",
    errors=("not_found", "conflict", "too_large"),
    right="orders",
    group="order",
    command=IssueInvoice,
)

WATCH_ORDERS: Final = Call(
    "watch_orders",
    WatchOrdersArgs,
    "staff",
    "Subscribe to order events. Each event has `cursor` and `order`",
    errors=("not_found",),
    right="orders",
    group="router",
)

LIST_ORDER_EVENTS: Final = Call(
    "list_order_events",
    ListOrderEventsArgs,
    "staff",
    "Read a page of order events. They list every change to any order exactly"
    " once, in a fixed order",
    OrderEvents,
    http="GET /orders/events",
    errors=("not_found",),
    right="orders",
    is_large=True,
    group="router",
)


class AssignOffsetsArgs(Arguments, frozen=True):
    group_id: GroupId
    events: Index
    shard: GroupName | None = None


PLACE_EVENTS: Final = Call(
    "place_events", AssignOffsetsArgs, "replica", group="inventory"
)

LIST_PLACES: Final = Call(
    "list_places", ListOffsetsArgs, "replica", response=OffsetRanges, group="inventory"
)

WATCH_PLACES: Final = Call("watch_places", NoArguments, "replica", group="inventory")

LIST_EVENTS: Final = Call(
    "list_events",
    ListEventsArgs,
    "replica",
    response=EventOrders,
    is_read=True,
    is_large=True,
    group="shard",
)

CALLS: Final = (
    LIST_ORDERS,
    GET_ORDER,
    GET_OWNED_ORDER,
    VIEW_ORDER,
    CANCEL_ORDER,
    FIND_ORDERS,
    MARK_ORDER,
    SHIP_ORDER,
    HOLD_ORDER,
    RELEASE_ORDER,
    ANNOTATE_ORDER,
    CORRECT_ORDER,
    NOTE_ORDER,
    CONFIRM_PAYMENT,
    EXTEND_PAYMENT,
    CONFIRM_REFUND,
    ISSUE_INVOICE,
    WATCH_ORDERS,
    LIST_ORDER_EVENTS,
    PLACE_EVENTS,
    LIST_PLACES,
    WATCH_PLACES,
    LIST_EVENTS,
)


NEXT_ORDER_NUMBER_MAX: Final = 100_000_000
"""The highest number that staff can choose for the next order."""

_NUMBER_RANGE: Final = f"an integer from 1 to {NEXT_ORDER_NUMBER_MAX}"


class SetNextOrderNumberArgs(Arguments, frozen=True):
    number: Annotated[
        int, Meta(ge=1, le=NEXT_ORDER_NUMBER_MAX, description=_NUMBER_RANGE)
    ]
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

NUMBER_CALLS: Final = (SET_NEXT_ORDER_NUMBER,)
