"""API calls and their arguments for discount codes."""

from __future__ import annotations

import unicodedata
from typing import Annotated, Any, Final

from msgspec import Meta

from cartnet.base.limits import INTEGER_MAX
from cartnet.shop.api.arguments import NoArguments, arguments_for
from cartnet.shop.api.call import Call, by_name
from cartnet.shop.api.field_types import Flag, Timestamp, Total
from cartnet.shop.discounts.commands import PutDiscount, RemoveDiscount
from cartnet.shop.discounts.results import Discount, Discounts
from cartnet.shop.pricing.arithmetic import parse_percent

DISCOUNT_CODE_CHARACTERS_MAX: Final = 40
"""The longest discount code."""

DiscountCode = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\s\x00-\x1f\x7f-\x9f]{{1,{DISCOUNT_CODE_CHARACTERS_MAX}}}\Z",
        description=f"1 to {DISCOUNT_CODE_CHARACTERS_MAX} characters without spaces",
    ),
]
Percent = Annotated[
    str,
    Meta(
        pattern=r"\A(100([.,]0{1,4})?|[0-9]{1,2}([.,][0-9]{1,4})?)\Z",
        description='a percentage of at most 100 as a string, such as "12.5"',
    ),
]
Positive = Annotated[
    int, Meta(ge=1, le=INTEGER_MAX, description=f"an integer from 1 to {INTEGER_MAX}")
]


def normalise_code(code: str) -> str:
    """Return the form in which a code is stored, so that letter case is ignored.

    No state machine may call this, because Unicode differs between Python versions.
    """
    return unicodedata.normalize("NFKC", code.casefold().upper()).strip()


def _check_terms(args: Any) -> None:
    if [bool(args.percent), bool(args.amount), args.free_shipping].count(True) != 1:
        raise ValueError("give exactly one of percent, amount and free_shipping")
    if args.percent is not None and parse_percent(args.percent) == 0:
        raise ValueError("percent must be more than 0")
    if args.ends_at is not None and args.ends_at <= (args.starts_at or 0):
        raise ValueError("ends_at must be later than starts_at")


CALLS: Final = by_name(
    Call(
        "put_discount",
        arguments_for(
            PutDiscount,
            _check_terms,
            code=DiscountCode,
            percent=Percent,
            amount=Positive,
            free_shipping=Flag,
            minimum=Total,
            starts_at=Timestamp,
            ends_at=Timestamp,
            uses=Positive,
        ),
        "staff",
        "Create a discount code, or replace its terms. Give one of `percent`, `amount`"
        " and `free_shipping`",
        Discount,
        http="PUT /discounts/{code}",
        errors=("not_found", "conflict", "too_large"),
        via="inventory",
        right="settings",
    ),
    Call(
        "list_discounts",
        NoArguments,
        "staff",
        "List the discount codes, and how often each has been used",
        Discounts,
        http="GET /discounts",
        via="inventory",
        right="settings",
        is_large=True,
    ),
    Call(
        "remove_discount",
        arguments_for(RemoveDiscount, code=DiscountCode),
        "staff",
        "Remove a discount code",
        http="DELETE /discounts/{code}",
        errors=("not_found", "conflict"),
        via="inventory",
        right="settings",
    ),
)
