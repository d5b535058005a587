"""The reasons why a cart cannot be sold with the customer's choices."""

from typing import Annotated, Final, Literal

import msgspec

from cartnet.base import versions
from cartnet.base.errors import Code
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import Since
from cartnet.shop.carts.texts import PROBLEM_MESSAGES, TextProblem
from cartnet.shop.machines.stored_rejections import stored_rejection

_FirstReason = Literal[
    "address_missing",
    "region_missing",
    "country_not_served",
    "too_heavy",
    "shipping_method_unavailable",
    "code_unknown",
    "code_not_started",
    "code_expired",
    "code_used_up",
    "code_minimum",
    "payment_method_unavailable",
    "payment_minimum",
    "total_too_large",
]
# Saving a rule that leads to one of these shuts out the shards that cannot decode them.
_RuleReason = Literal["region_not_served", "code_not_applicable"]
_BuyerReason = Literal[
    "payment_missing", "payment_needs_mail", "code_already_used", "code_needs_email"
]
Reason = (
    _FirstReason
    | Annotated[_RuleReason, Since(versions.V9)]
    | Annotated[_BuyerReason, Since(versions.V10)]
    | Annotated[Literal["discount_too_large"], Since(versions.V11)]
    | Annotated[TextProblem, Since(versions.V11)]
    | Annotated[Literal["shop_closed"], Since(versions.V13)]
    | Annotated[Literal["not_shippable"], Since(versions.V14)]
    | Annotated[Literal["not_yet_available", "delivery_changed"], Since(versions.V15)]
)

_ERRORS: Final[dict[Reason, tuple[Code, str | None, str]]] = {
    "address_missing": (
        "bad_request",
        "address",
        "This shop needs an address with a country to calculate shipping and tax.",
    ),
    "region_missing": (
        "bad_request",
        "address.region",
        "This shop needs the address's region to calculate the tax.",
    ),
    "country_not_served": (
        "bad_request",
        "address.country",
        "This shop does not ship to that country.",
    ),
    "region_not_served": (
        "bad_request",
        "address.region",
        "This shop does not ship to that region.",
    ),
    "too_heavy": (
        "bad_request",
        "shipping_method",
        "This order is too heavy for every shipping method to that country.",
    ),
    "not_shippable": (
        "bad_request",
        "shipping_method",
        "No shipping method to that country can carry these items. Remove the item"
        " that cannot be shipped, or choose a pickup if there is one.",
    ),
    "shipping_method_unavailable": (
        "bad_request",
        "shipping_method",
        "That shipping method is not available for this order.",
    ),
    "code_unknown": ("not_found", "discount_code", "There is no such discount code."),
    "code_not_started": (
        "conflict",
        "discount_code",
        "This discount code is not valid yet.",
    ),
    "code_expired": ("conflict", "discount_code", "This discount code has expired."),
    "code_used_up": (
        "conflict",
        "discount_code",
        "This discount code has been used up.",
    ),
    "code_minimum": (
        "conflict",
        "discount_code",
        "The items do not reach the minimum value for this discount code.",
    ),
    "code_not_applicable": (
        "conflict",
        "discount_code",
        "This discount code does not apply to any item in the cart.",
    ),
    "code_already_used": (
        "conflict",
        "discount_code",
        "This discount code has already been used with this email address.",
    ),
    "code_needs_email": (
        "bad_request",
        "contact.email",
        "This discount code needs an email address.",
    ),
    "discount_too_large": (
        "bad_request",
        "lines",
        "A line's discount is more than the line costs. Lower the discount.",
    ),
    "payment_missing": (
        "bad_request",
        "paid",
        "An order that is handed over must be paid.",
    ),
    "payment_needs_mail": (
        "bad_request",
        "contact.email",
        "The buyer can pay by card only from a link in an email. Set up the shop's mail"
        " and send her one, or choose another payment method.",
    ),
    "payment_method_unavailable": (
        "bad_request",
        "payment_method",
        "This shop does not offer that payment method.",
    ),
    "payment_minimum": (
        "bad_request",
        "payment_method",
        "The total is below the minimum for this payment method.",
    ),
    "total_too_large": ("too_large", None, "The total is too large for one order."),
    "shop_closed": ("conflict", None, "This shop is closed and takes no orders now."),
    "not_yet_available": (
        "conflict",
        None,
        "An item in the cart cannot be ordered yet. Remove it, or check out again once"
        " it is available.",
    ),
    "delivery_changed": (
        "conflict",
        None,
        "The delivery or payment details have changed since the quote, and nothing was"
        " ordered. Show the customer a new quote, and check out with a new idempotency"
        " key.",
    ),
    **{name: ("bad_request", "text", text) for name, text in PROBLEM_MESSAGES.items()},
}
"""The error code, the argument at fault and the message for each reason.

Shards store them with a checkout's idempotency key, so they must never change.
"""


class Declined(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    omit_defaults=True,
    tag="declined",
):
    """The inventory's refusal to sell a cart with the customer's choices.

    :ivar minimum: The minimum amount for the discount code or payment method, if the
        cart was declined for being below it.
    :ivar item: The item whose personal text was refused, that cannot be shipped, or
        that is not available yet.
    :ivar available_from: The time from which that item can be ordered.
    """

    reason: Reason
    minimum: int | None = None
    item: Annotated[str | None, Since(versions.V11)] = None
    available_from: Annotated[int | None, Since(versions.V15)] = None

    @property
    def field(self) -> str | None:
        """The argument that the customer has to change."""
        return _ERRORS[self.reason][1]

    def to_rejection(self) -> CommandRejected:
        code, field, message = _ERRORS[self.reason]
        details = {"field": field, "reason": self.reason, "minimum": self.minimum}
        details |= {"item": self.item, "available_from": self.available_from}
        return stored_rejection(
            code,
            message,
            {name: value for name, value in details.items() if value is not None},
        )
