"""API calls and their arguments for dated sales."""

from typing import Annotated, Final, override

from msgspec import Meta

from cartnet.base.arithmetic import parse_percent
from cartnet.base.categories import category_path
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Logged, Trusted
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Flag, ItemId, SingleLine, Timestamp, Total
from cartnet.shop.discounts.selection import Categories, Groups, ItemIds, SelectionArgs
from cartnet.shop.sales import rules
from cartnet.shop.sales.commands import PutSale, RemoveSale
from cartnet.shop.sales.results import ListedSale, ListedSales, SalePreview

SaleName = ItemId
SalePercent = Annotated[
    str,
    Meta(
        pattern=r"\A[0-9]{1,2}([.,][0-9]{1,4})?\Z",
        description='a percentage below 100 as a string, such as "12.5"',
    ),
]


class PutSaleArgs(SelectionArgs, frozen=True):
    """The arguments of ``put_sale``.

    :ivar sale: The sale's name, which customers do not see.
    :ivar percent: The percentage to take off each item's price. If several sales select
        an item, only the highest percentage applies.
    :ivar starts_at: An absent or past start means now, even for a sale that was
        scheduled. A running sale keeps its start.
    :ivar ends_at: The time at which the sale no longer applies. Without it, the sale
        runs until you end it.
    :ivar excluded_categories: Leaves out the items in these categories and their
        subcategories, even if another list selects them.
    :ivar excluded_groups: Leaves out all variants of the products with these groups.
    :ivar excluded_items: Leaves out the items with these ids.
    :ivar exclude_reduced: Skips the items whose stored ``compare_at_price`` exceeds
        their stored ``price``.
    :ivar if_absent: Fails with ``conflict`` if a sale already has this name.
    :ivar expected_version: The ``version`` from ``list_sales``. If somebody has changed
        or removed the sale since then, the call fails with ``conflict``.
    """

    sale: Logged[SaleName]
    percent: Logged[SalePercent]
    starts_at: Timestamp | None = None
    ends_at: Timestamp | None = None
    excluded_categories: Categories | None = None
    excluded_groups: Groups | None = None
    excluded_items: ItemIds | None = None
    by: Trusted[SingleLine] | None = None
    if_absent: Flag | None = None
    expected_version: Total | None = None

    @override
    def __post_init__(self) -> None:
        super().__post_init__()
        if parse_percent(self.percent) == 0:
            raise ValueError("percent must be more than 0")
        if self.ends_at is not None and self.ends_at <= (self.starts_at or 0):
            raise ValueError("ends_at must be later than starts_at")
        if not all(map(category_path, self.excluded_categories or ())):
            raise ValueError("excluded_categories must not contain a blank name")
        if not all(self.excluded_groups or ()):
            raise ValueError("excluded_groups must not contain a blank name")


class PreviewSaleArgs(PutSaleArgs, frozen=True):
    after: ItemId | None = None


class RemoveSaleArgs(Arguments, frozen=True):
    sale: Logged[SaleName]
    by: Trusted[SingleLine] | None = None


PUT_SALE: Final = Call(
    "put_sale",
    PutSaleArgs,
    "staff",
    "Start or schedule a sale, or change one. It reduces the listed `categories`,"
    " `groups` and `items`, or everything if all three are empty. The three lists of"
    " exclusions can have 200 entries in all. Each list keeps its value if you omit"
    " it. A running sale may only get another `ends_at` and further exclusions."
    " Changing an ended sale is a `conflict`",
    ListedSale,
    http="PUT /sales/{sale}",
    errors=("not_found", "conflict", "too_large"),
    right="catalogue",
    group="inventory",
    command=PutSale,
)

PREVIEW_SALE: Final = Call(
    "preview_sale",
    PreviewSaleArgs,
    "staff",
    "List the items that would show no reduction after `put_sale`, and save nothing."
    " Hidden items are treated as visible from the sale's start. Pass `next` as"
    " `after` until it is null",
    SalePreview,
    http="POST /sale-preview",
    errors=("conflict", "too_large"),
    right="catalogue",
    is_large=True,
    group="inventory",
)

LIST_SALES: Final = Call(
    "list_sales",
    NoArguments,
    "staff",
    "List the scheduled, running and ended sales. An ended sale counts towards the"
    " limit on sales for at least 30 days, because prior prices are computed from it."
    " After that, the shop drops the oldest sales when it needs room. A reduction that"
    " began within 30 days of a dropped sale's end is no longer shown, because its"
    " prior price is unknown",
    ListedSales,
    http="GET /sales",
    right="catalogue",
    is_large=True,
    group="inventory",
    query=lambda tables, _: rules.list_all(tables),
)

REMOVE_SALE: Final = Call(
    "remove_sale",
    RemoveSaleArgs,
    "staff",
    "Delete a scheduled sale, or end a running one",
    http="DELETE /sales/{sale}",
    errors=("not_found", "conflict"),
    right="catalogue",
    group="inventory",
    command=RemoveSale,
)

CALLS: Final = (PUT_SALE, PREVIEW_SALE, LIST_SALES, REMOVE_SALE)
