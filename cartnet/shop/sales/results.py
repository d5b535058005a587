"""API responses for dated sales."""

import msgspec

from cartnet.shop.catalogue.sale_prices import SaleState


class ListedSale(msgspec.Struct, frozen=True, omit_defaults=True):
    """A percentage off some categories, groups and items; off all if it names none.

    :ivar sale: The sale's name, which customers do not see.
    :ivar ends_at: The first second after the sale. Without it, the sale runs until it
        is removed.
    :ivar exclude_reduced: Whether it skips items whose stored price is already reduced.
    :ivar version: A number that changes with the terms, but not with the state.
    """

    sale: str
    state: SaleState
    percent: str
    starts_at: int
    ends_at: int | None = None
    categories: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    items: tuple[str, ...] = ()
    exclude_reduced: bool = False
    excluded_categories: tuple[str, ...] = ()
    excluded_groups: tuple[str, ...] = ()
    excluded_items: tuple[str, ...] = ()
    version: int = 0


class ListedSales(msgspec.Struct, frozen=True, omit_defaults=True):
    """The sales, sorted by their start.

    :ivar recorded_since: The time from which earlier prices are known. It is absent if
        none have been recorded yet.
    :ivar large_during_sales: Whether sale and prior prices would make this small
        catalogue too large for ``get_inventory`` and ``watch_inventory``.
    :ivar notice_days: How many days ahead the product feed announces a sale.
    """

    sales: tuple[ListedSale, ...]
    recorded_since: int | None = None
    large_during_sales: bool = False
    notice_days: int | None = None


class UnreducedItem(msgspec.Struct, frozen=True, omit_defaults=True):
    """An item in a sale, with the prices that it has at the sale's start."""

    id: str
    name: str
    price: int
    prior_price: int | None = None


class SalePreview(msgspec.Struct, frozen=True):
    """A page of the items in a sale that show no reduction. Any page may be empty.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    items: tuple[UnreducedItem, ...]
    next: str | None
