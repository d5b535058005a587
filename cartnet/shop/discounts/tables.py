"""The tables of discount codes, and of their uses by customers."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored("discounts", "code", kept=lambda discount: discount is not None)
class DiscountRow(msgspec.Struct, frozen=True, gc=False):
    """A discount code. A removed code keeps its row while any order uses it.

    :ivar used: The number of orders that use this code, counted by their stock
        allocations.
    :ivar selection: The items that it applies to, as JSON; null for all.
    :ivar shipping_methods: The ids of the methods that ``free_shipping`` covers,
        separated by spaces; null for all.
    :ivar salt: The salt of its digests, if ``once_per_customer`` has ever been set.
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
    selection: Annotated[str | None, Since(versions.V9)] = None
    shipping_methods: Annotated[str | None, Since(versions.V9)] = None
    once_per_customer: Annotated[int, Since(versions.V10)] = 0
    salt: Annotated[str | None, Since(versions.V10)] = None


@stored(
    "code_uses",
    "digest",
    indexes=("code_uses_by_order ON code_uses (code, group_id, order_index)",),
)
class CodeUseRow(msgspec.Struct, frozen=True, gc=False):
    """An order's use of a code that works once per customer (format version 10)."""

    digest: str
    code: str
    group_id: str
    order_index: int
