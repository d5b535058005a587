"""Results and API responses for discount codes."""

import msgspec
from msgspec import UNSET, UnsetType

from cartnet.shop.discounts.selection import Selection


class Discount(msgspec.Struct, frozen=True):
    """A discount code. It has one of ``percent``, ``amount`` and ``free_shipping``.

    :ivar percent: The percentage off, such as ``12.5``.
    :ivar amount: The fixed amount off.
    :ivar minimum: The least that the items must cost before the discount.
    :ivar starts_at: The time from which the code is valid, in Unix seconds.
    :ivar ends_at: The time from which it is no longer valid.
    :ivar uses: The most orders that may use it; null for no limit.
    :ivar used: The number of orders that use it, except those whose items are all back
        in stock.
    :ivar categories: Together with ``groups`` and ``items``, the items that the code
        applies to. If all three are absent, it applies to every item.
    :ivar exclude_reduced: Whether it leaves out items whose price is already reduced.
    :ivar shipping_methods: The ids of the only methods that ``free_shipping`` covers.
    :ivar once_per_customer: Whether each email address can use it only once.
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
    categories: tuple[str, ...] | UnsetType = UNSET
    groups: tuple[str, ...] | UnsetType = UNSET
    items: tuple[str, ...] | UnsetType = UNSET
    exclude_reduced: bool | UnsetType = UNSET
    shipping_methods: tuple[str, ...] | UnsetType = UNSET
    once_per_customer: bool | UnsetType = UNSET

    @property
    def selection(self) -> Selection:
        return Selection(
            self.categories or (),
            self.groups or (),
            self.items or (),
            bool(self.exclude_reduced),
        )

    def covers_shipping(self, method: str | None) -> bool:
        """Return whether a method is free. None stands for the flat shipping cost."""
        methods = self.shipping_methods
        return self.free_shipping and (not methods or method in methods)


class ListedDiscount(Discount, frozen=True):
    """A discount code in the list of all codes.

    :ivar version: A number that changes with the terms, but not with ``used``.
    """

    version: int = 0


class Discounts(msgspec.Struct, frozen=True):
    """All discount codes, sorted by code."""

    discounts: tuple[ListedDiscount, ...]
