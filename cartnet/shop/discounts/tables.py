"""The table of discount codes."""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.layout import stored


@stored("discounts", "code", kept=lambda discount: discount is not None)
class DiscountRow(msgspec.Struct, frozen=True, gc=False):
    """A discount code. A removed code keeps its row while any order uses it.

    :ivar used: The number of orders that use this code, counted by their stock
        allocations.
    """

    code: str
    percent: str | None
    amount: int | None
    free_shipping: int
    minimum: int | None
    starts_at: int | None
    ends_at: int | None
    uses: int | None
    used: int = 0
    removed: int = 0
