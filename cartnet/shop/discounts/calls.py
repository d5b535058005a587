"""API calls and their arguments for discount codes."""

from __future__ import annotations

import re
import unicodedata
from typing import Annotated, Any, Final

from msgspec import Meta

from cartnet.base.arithmetic import parse_percent
from cartnet.base.escapes import quote_value
from cartnet.shop.api.arguments import NoArguments, arguments_for
from cartnet.shop.api.call import Call, by_name
from cartnet.shop.api.field_types import Flag, Positive, Timestamp, Total
from cartnet.shop.discounts.commands import PutDiscount, RemoveDiscount
from cartnet.shop.discounts.results import Discount, Discounts

DISCOUNT_CODE_CHARACTERS_MAX: Final = 40
"""The longest discount code."""

_CODE_PATTERN: Final = (
    rf"\A[^\s\x00-\x1f\x7f-\x9f]{{1,{DISCOUNT_CODE_CHARACTERS_MAX}}}\Z"
)

_STORED_CHARACTERS_MAX: Final = 18 * DISCOUNT_CODE_CHARACTERS_MAX
"""Release 0.6.0 did not check a code's stored form, in which a character can become up
to 18 others, including spaces (Unicode Standard Annex 15).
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


def normalise_code(code: str) -> str:
    """Return the form in which a code is stored, so that letter case is ignored.

    No state machine may call this, because Unicode differs between Python versions.
    """
    return unicodedata.normalize("NFKC", code.casefold().upper()).strip()


def _check_stored_form(code: str) -> None:
    """Refuse a code that nobody could enter in the form in which it is listed."""
    stored = normalise_code(code)
    if not re.match(_CODE_PATTERN, stored) or normalise_code(stored) != stored:
        raise ValueError(
            f"code would be stored as {quote_value(stored)}, which customers could not"
            " enter: shorten it, or use plain letters and digits"
        )


def _check_terms(args: Any) -> None:
    _check_stored_form(args.code)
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
        arguments_for(RemoveDiscount, code=StoredCode),
        "staff",
        "Remove a discount code",
        http="DELETE /discounts/{code}",
        errors=("not_found", "conflict"),
        via="inventory",
        right="settings",
    ),
)
