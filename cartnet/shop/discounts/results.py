"""Results and API responses for discount codes."""

from __future__ import annotations

import msgspec


class Discount(msgspec.Struct, frozen=True):
    """A discount code. It has one of ``percent``, ``amount`` and ``free_shipping``.

    :ivar minimum: The least that the items must cost before the discount.
    :ivar starts_at: The time from which the code is valid, in Unix seconds.
    :ivar ends_at: The time from which it is no longer valid.
    :ivar uses: The most orders that may use it; null for no limit.
    :ivar used: The number of orders that use it, except those whose items are all back
        in stock.
    """

    code: str
    percent: str | None = None
    amount: int | None = None
    free_shipping: bool = False
    minimum: int | None = None
    starts_at: int | None = None
    ends_at: int | None = None
    uses: int | None = None
    used: int = 0


class Discounts(msgspec.Struct, frozen=True):
    """All discount codes, sorted by code."""

    discounts: tuple[Discount, ...]
