"""API calls and their arguments for checkouts and restocks."""

from typing import Annotated, Final

import msgspec
from msgspec import Meta
from msgspec.structs import astuple

from cartnet.base import versions
from cartnet.base.contact import Contact
from cartnet.base.limits import CART_LINES_MAX, JSON_DELIMITERS_MAX
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Hash, Index
from cartnet.shop.addresses.calls import AddressField, check_email
from cartnet.shop.api.annotations import Trusted
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import (
    Address,
    Email,
    Flag,
    GroupId,
    ItemId,
    Note,
    Quantity,
    SingleLine,
    Total,
)
from cartnet.shop.checkout.closing import CreateTrialLink
from cartnet.shop.checkout.commands import (
    RequestedLine,
)
from cartnet.shop.checkout.results import BatchDecided
from cartnet.shop.discounts.calls import MethodId
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.pricing.calls import Postcode, QuoteArgs
from cartnet.shop.pricing.results import Choice
from cartnet.shop.settings.field_types import VatId

BATCH_ORDERS_MAX: Final = 64
BATCH_LINES_MAX: Final = 256
"""The most orders, and the most order lines in total, for which one request allocates
stock.
"""

# A batch must fit in one request.
assert 96 * BATCH_ORDERS_MAX + 15 * BATCH_LINES_MAX < JSON_DELIMITERS_MAX


class ContactArgs(Arguments, frozen=True):
    """The contact details of an order's recipient.

    :ivar address: The postal address as plain text.
    :ivar note: The customer's note to the shop.
    """

    name: SingleLine | None = None
    email: Email | None = None
    address: Address | None = None
    phone: SingleLine | None = None
    note: Note | None = None


assert ContactArgs.__struct_fields__ == Contact.__struct_fields__, (
    "ContactArgs and cartnet.base.contact.Contact must have the same fields"
)

*_others, _last = ContactArgs.__struct_fields__
ContactObject = Annotated[
    ContactArgs, Meta(description=f"an object with {', '.join(_others)} or {_last}")
]


# Strangers choose these texts, and an odd one must not fail the checkout.
_AnyText = Annotated[str, Meta(description="a string")]


class ArrivalArgs(Arguments, frozen=True):
    """The way in which a customer reached the shop. An empty object means ``direct``.

    :ivar referrer: The origin of the page that linked to the shop, such as
        ``https://l.facebook.com``.
    :ivar query: The query of the first page's address, without ``?``. Only
        ``utm_source``, ``utm_medium``, ``utm_campaign`` and the names of adverts' click
        ids are read.
    """

    referrer: _AnyText | None = None
    query: _AnyText | None = None


ArrivalObject = Annotated[
    ArrivalArgs, Meta(description="an object with referrer or query")
]


class CheckoutArgs(QuoteArgs, frozen=True):
    """The arguments of ``checkout``.

    :ivar expected_total: The total that the customer saw. If the total has changed, the
        call fails with ``price_changed``. Only the amount is compared, not the
        currency.
    :ivar expected_delivery: The ``delivery_digest`` of the quote that the customer saw.
        If those details have changed, the call fails with ``conflict`` and the reason
        ``delivery_changed``. A retry may change or omit it; the first one counts.
    :ivar version: The version of the cart that the customer saw. If the cart has
        changed, the call fails with ``cart_changed``.
    :ivar contact: The details that the shop asks for. If a discount code needs
        ``contact.email`` and it is missing, the reason is ``code_needs_email``.
    :ivar payment_method: The default is ``outside`` if the shop offers it, or else the
        first method whose minimum total is reached. A method can be refused as
        ``bad_request`` with the reason ``payment_method_unavailable`` or
        ``payment_minimum``, which comes with ``details.minimum``.
    :ivar billing_address: The address for the invoice. It does not affect tax.
    :ivar vat_id: The buyer's VAT ID for the invoice. It does not affect tax.
    :ivar trial: The secret from ``create_trial_link``. Without a valid one, a closed
        shop answers ``conflict`` with the reason ``shop_closed``. Once it has opened,
        use a new idempotency key. With a valid one, the order is marked ``test``.
    :ivar marketing_consent: The wording of the box that the customer ticked to agree to
        marketing emails: the shop's ``marketing_consent_text``. Omit it if the box was
        not ticked. It is ignored without ``contact.email``.
    :ivar arrival: Gives the order its ``source``, and is ignored unless the setting
        ``statistics`` is ``all``. A retry may change or omit it; the first one counts.
    """

    expected_total: Total | None = None
    version: Index | None = None
    contact: ContactObject | None = None
    payment_method: MethodId | None = None
    billing_address: AddressField | None = None
    vat_id: VatId | None = None
    trial: SingleLine | None = None
    client: Trusted[Total] | None = None
    marketing_consent: Note | None = None
    arrival: ArrivalObject | None = None
    expected_delivery: SingleLine | None = None

    def __post_init__(self) -> None:
        check_email("contact.email", self.contact.email if self.contact else None)

    @property
    def has_email(self) -> bool:
        return self.contact is not None and self.contact.email is not None


def _count_set_fields(*objects: msgspec.Struct | None) -> int:
    """Count the fields that are not None. Each stands for a key in the JSON request."""
    fields = [astuple(each) for each in objects if each is not None]
    return sum([len(values) - values.count(None) for values in fields])


class _Lines(msgspec.Struct, array_like=True):
    """A wrapper struct, because msgspec caches type analysis only for structs."""

    lines: list[tuple[ItemId, Quantity]]


def _check_lines(lines: tuple[RequestedLine, ...]) -> None:
    # The state machine asserts these conditions, so a violation would stop every
    # replica.
    if not 1 <= len(lines) <= CART_LINES_MAX:
        raise ValueError(f"lines must have 1 to {CART_LINES_MAX} entries")
    if len({line.item for line in lines}) != len(lines):
        raise ValueError("lines must not repeat an item")
    try:
        msgspec.convert([[(line.item, line.quantity) for line in lines]], _Lines)
    except msgspec.ValidationError:
        raise ValueError("lines must have valid items and quantities") from None


# A shard has validated the address, perhaps by the rules of an earlier release.
_StoredEmail = Annotated[str, Meta(description="an email address")]


class AllocateStockArgs(Arguments, frozen=True):
    group_id: GroupId
    index: Index
    lines: tuple[RequestedLine, ...]
    finished: Index
    expected_total: Total | None = None
    numbered: Flag = False
    shipping: Total | None = None
    shipping_free_from: Total | None = None
    tax: Total | None = None
    itemised: Flag = False
    choice: Choice | None = None
    postcode: Postcode | None = None
    email: _StoredEmail | None = None
    text_hashes: tuple[str, ...] = ()
    expected_delivery: SingleLine | None = None

    def __post_init__(self) -> None:
        _check_lines(self.lines)
        if self.choice is not None and (restock := self.choice.restock):
            _check_lines(tuple([RequestedLine(*line) for line in restock.lines]))


def _count_line_keys(args: AllocateStockArgs) -> int:
    # A line has an item and a quantity, and two more keys if it has texts.
    count = sum([4 if ln.text_length and ln.text_units else 2 for ln in args.lines])
    return count + _count_set_fields(args.choice)


class AllocateBatchArgs(Arguments, frozen=True):
    """Several allocations, and in separate lists some arguments of each."""

    takes: tuple[AllocateStockArgs, ...]
    postcodes: tuple[Postcode | None, ...] = ()
    emails: tuple[_StoredEmail | None, ...] = ()
    text_hashes: tuple[tuple[str, ...] | None, ...] = ()
    expected_deliveries: tuple[SingleLine | None, ...] = ()

    def __post_init__(self) -> None:
        if not 1 <= len(self.takes) <= BATCH_ORDERS_MAX:
            raise ValueError(f"takes must have 1 to {BATCH_ORDERS_MAX} entries")
        if sum([len(take.lines) for take in self.takes]) > BATCH_LINES_MAX:
            raise ValueError(f"takes must have at most {BATCH_LINES_MAX} lines in all")
        for name in ("postcodes", "emails", "text_hashes", "expected_deliveries"):
            if len(getattr(self, name)) not in (0, len(self.takes)):
                raise ValueError(f"{name} must have one entry for each of takes")


class RestockArgs(Arguments, frozen=True):
    group_id: GroupId
    index: Index
    refund: Index | None = None
    lines: tuple[RequestedLine, ...] | None = None
    returns_code: Annotated[bool, Since(versions.V15)] = False

    def __post_init__(self) -> None:
        if self.refund is not None or self.lines is not None:
            if self.refund is None or self.lines is None:
                raise ValueError("refund and lines must be given together")
            if self.lines or not self.returns_code:
                _check_lines(self.lines)


CHECKOUT: Final = Call(
    "checkout",
    CheckoutArgs,
    "shopper",
    "Order everything in the cart, or nothing. A retry with the same idempotency key"
    " returns the original order, even if `version` differs. A shop with tax rates or"
    " shipping methods needs `address`, unless every method is a pickup. Personal"
    " texts are checked as in `add_to_cart`. The call fails with `too_large` if the"
    " customer would have too many unpaid units of an item. It also fails if the total"
    " exceeds 2^53",
    PlacedOrder,
    http="POST /checkout 201",
    errors=(
        "out_of_stock",
        "price_changed",
        "cart_changed",
        "empty_cart",
        "not_found",
        "conflict",
        "too_large",
    ),
    group="session",
    direct=True,
    count_nested_keys=lambda args: _count_set_fields(
        args.contact, args.address, args.billing_address, args.arrival
    ),
)


# The response is a `Decision`, which cannot be declared because it is a union.
TAKE: Final = Call(
    "take",
    AllocateStockArgs,
    "replica",
    count_nested_keys=_count_line_keys,
    group="inventory",
)


TAKE_BATCH: Final = Call(
    "take_batch",
    AllocateBatchArgs,
    "replica",
    response=BatchDecided,
    count_nested_keys=lambda args: sum(map(TAKE.count_keys, args.takes)),
    group="inventory",
)

TAKE_BACK: Final = Call("take_back", RestockArgs, "replica", group="inventory")

CALLS: Final = (CHECKOUT, TAKE, TAKE_BATCH, TAKE_BACK)


class CreateTrialLinkArgs(Arguments, frozen=True):
    digest: Trusted[Hash] | None = None
    by: Trusted[SingleLine] | None = None


class TrialLink(msgspec.Struct, frozen=True):
    """The permission to place one order in a closed shop.

    :ivar trial: The secret, for the argument ``trial`` of ``checkout``.
    :ivar path: The storefront's address that gives a browser the secret.
    """

    trial: str
    path: str


CREATE_TRIAL_LINK: Final = Call(
    "create_trial_link",
    CreateTrialLinkArgs,
    "staff",
    "Create a link with which one order can be placed while the shop is closed. It is"
    " valid for an hour, and replaces any earlier link. The order is a test order,"
    " unless Stripe or an outside provider takes real money for it",
    TrialLink,
    http="POST /trial-link 201",
    errors=("conflict",),
    right="settings",
    group="inventory",
    command=CreateTrialLink,
)


class CheckTrialLinkArgs(Arguments, frozen=True):
    """The arguments of ``check_trial_link``.

    :ivar trial: The secret from ``create_trial_link``.
    """

    trial: _AnyText


class TrialLinkStatus(msgspec.Struct, frozen=True):
    """The validity of a trial link.

    :ivar seconds_left: The time until it expires. It is 0 if the link is unknown, used
        up, replaced or expired.
    """

    seconds_left: int


CHECK_TRIAL_LINK: Final = Call(
    "check_trial_link",
    CheckTrialLinkArgs,
    "anyone",
    "Find out whether a trial link still allows an order. This does not use it up",
    TrialLinkStatus,
    http="POST /trial-link/check",
    is_read=True,
    group="inventory",
)

CLOSING_CALLS: Final = (CREATE_TRIAL_LINK, CHECK_TRIAL_LINK)
