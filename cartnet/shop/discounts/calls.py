"""API calls and their arguments for discount codes."""

import re
import unicodedata
from typing import Annotated, Final

from msgspec import Meta

from cartnet.base.arithmetic import parse_percent
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, Positive, SingleLine, Timestamp, Total
from cartnet.shop.discounts import rules
from cartnet.shop.discounts.commands import PutDiscount, RemoveDiscount
from cartnet.shop.discounts.results import Discount, Discounts
from cartnet.shop.discounts.selection import SELECTION_ENTRIES_MAX, SelectionArgs

DISCOUNT_CODE_CHARACTERS_MAX: Final = 40
"""The longest discount code."""

_CODE_PATTERN: Final = (
    rf"\A[^\s\x00-\x1f\x7f-\x9f]{{1,{DISCOUNT_CODE_CHARACTERS_MAX}}}\Z"
)

_STORED_CHARACTERS_MAX: Final = 18 * DISCOUNT_CODE_CHARACTERS_MAX
"""The longest stored form of a discount code.

Normalisation can expand one character into as many as 18, including spaces (Unicode
Standard Annex 15). Release 0.6.0 stored the normalised code without checking it.
"""

DiscountCode = Annotated[
    str,
    Meta(
        pattern=_CODE_PATTERN,
        description=f"1 to {DISCOUNT_CODE_CHARACTERS_MAX} characters without spaces",
    ),
]
StoredCode = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{1,{_STORED_CHARACTERS_MAX}}}\Z",
        description="a discount code",
    ),
]
Percent = Annotated[
    str,
    Meta(
        pattern=r"\A(100([.,]0{1,4})?|[0-9]{1,2}([.,][0-9]{1,4})?)\Z",
        description='a percentage of at most 100 as a string, such as "12.5"',
    ),
]
MethodId = Annotated[
    str,
    Meta(pattern=r"\A[A-Za-z0-9_-]{1,32}\Z", description="the id of a method"),
]
_MethodIds = Annotated[
    tuple[MethodId, ...],
    Meta(
        max_length=SELECTION_ENTRIES_MAX,
        description=f"a list of at most {SELECTION_ENTRIES_MAX} ids",
    ),
]


def normalise_code(code: str) -> str:
    """Return the form in which a code is stored, so that letter case is ignored.

    No state machine may call this, because Unicode differs between Python versions.
    """
    return unicodedata.normalize("NFKC", code.casefold().upper()).strip()


def _check_stored_form(code: str) -> None:
    """Refuse a code if customers could not enter its normalised (stored) form."""
    stored = normalise_code(code)
    if not re.match(_CODE_PATTERN, stored) or normalise_code(stored) != stored:
        raise ValueError(
            f"code would be stored as {quote_value(stored)}, which customers could not"
            " enter: shorten it, or use plain letters and digits"
        )


class PutDiscountArgs(SelectionArgs, frozen=True):
    """The arguments of ``put_discount``.

    :ivar code: The code that customers type, in any letter case.
    :ivar percent: The percentage to take off the selected items. It must be more than
        0.
    :ivar amount: The sum to take off the selected items, once for each order. It is
        spread over their lines, and is never more than they cost.
    :ivar free_shipping: Makes shipping free instead of reducing the items.
    :ivar minimum: The value that all the cart's items, selected or not, must reach
        before the discount.
    :ivar starts_at: The time from which the code is valid. Without it, the code is
        valid at once.
    :ivar ends_at: The time at which the code is no longer valid.
    :ivar uses: The most orders that can use the code, including those that have already
        used it. Without it, there is no limit. Cancelling an order frees its use. A
        removed code keeps its count if you create it again.
    :ivar shipping_methods: Limits free shipping to these methods.
    :ivar once_per_customer: Limits the code to one use for each email address.
    :ivar if_absent: Fails with ``conflict`` if the code already exists.
    :ivar expected_version: The ``version`` from ``list_discounts``. If somebody has
        changed or removed the code since then, the call fails with ``conflict``.
    :ivar exclude_reduced: Leaves out reduced items, including those in a sale.
    """

    code: DiscountCode
    percent: Logged[Percent] | None = None
    amount: Positive | None = None
    free_shipping: Flag = False
    minimum: Total | None = None
    starts_at: Timestamp | None = None
    ends_at: Timestamp | None = None
    uses: Positive | None = None
    shipping_methods: _MethodIds | None = None
    once_per_customer: Flag | None = None
    if_absent: Flag | None = None
    expected_version: Total | None = None
    by: Trusted[SingleLine] | None = None

    def __post_init__(self) -> None:
        super().__post_init__()
        _check_stored_form(self.code)
        if [bool(self.percent), bool(self.amount), self.free_shipping].count(True) != 1:
            raise ValueError(
                "a discount code needs exactly one of percent, amount and free_shipping"
            )
        if self.percent is not None and parse_percent(self.percent) == 0:
            raise ValueError("percent must be more than 0")
        if self.ends_at is not None and self.ends_at <= (self.starts_at or 0):
            raise ValueError("ends_at must be later than starts_at")
        if self.shipping_methods and not self.free_shipping:
            raise ValueError("shipping_methods applies only to free_shipping")


class RemoveDiscountArgs(Arguments, frozen=True):
    code: StoredCode
    by: Trusted[SingleLine] | None = None


PUT_DISCOUNT: Final = Call(
    "put_discount",
    PutDiscountArgs,
    "staff",
    "Create a discount code, or replace its terms. Give exactly one of `percent`,"
    " `amount` and `free_shipping`. To limit the code to some products, list their"
    " `categories`, `groups` or `items`. These three lists, `exclude_reduced`,"
    " `shipping_methods` and `once_per_customer` keep their values if you omit them,"
    " and `[]` clears a list",
    Discount,
    http="PUT /discounts/{code}",
    errors=("not_found", "conflict", "too_large"),
    right="settings",
    group="inventory",
    command=PutDiscount,
)

LIST_DISCOUNTS: Final = Call(
    "list_discounts",
    NoArguments,
    "staff",
    "List the discount codes, and how often each has been used",
    Discounts,
    http="GET /discounts",
    right="settings",
    is_large=True,
    group="inventory",
    query=lambda tables, _: rules.list_all(tables),
)

REMOVE_DISCOUNT: Final = Call(
    "remove_discount",
    RemoveDiscountArgs,
    "staff",
    "Remove a discount code",
    http="DELETE /discounts/{code}",
    errors=("not_found", "conflict"),
    right="settings",
    group="inventory",
    command=RemoveDiscount,
)

CALLS: Final = (PUT_DISCOUNT, LIST_DISCOUNTS, REMOVE_DISCOUNT)
