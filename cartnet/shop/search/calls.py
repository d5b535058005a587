"""API calls and their arguments for search and listing."""

from collections.abc import Awaitable, Callable
from typing import Annotated, Final, Literal

from msgspec import Meta

from cartnet.base.limits import LABEL_CHARACTERS_MAX
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import Trusted
from cartnet.shop.api.call import BoundCall, Call
from cartnet.shop.api.field_types import Category, Flag, ItemId, Label, Stock
from cartnet.shop.search import cursors
from cartnet.shop.search.results import (
    Categories,
    FoundItems,
    ItemIdPage,
    StockSummary,
    SuggestedAliases,
)
from cartnet.shop.search.text import search_words
from cartnet.shop.settings.entries import OptionAlias
from cartnet.shop.settings.field_types import FilterNames, LanguageTag, at_most

SEARCH_CHARACTERS_MAX: Final = 200
"""The longest search text."""

RESULTS_PER_PAGE_MAX: Final = 100
"""The most search results in one page."""

CATEGORIES_PER_PAGE_MAX: Final = 400
"""The most categories in one page."""

OPTION_FILTERS_MAX: Final = 20
"""The most option values, such as sizes and colours, that one search filters by."""

OptionFilter = Annotated[
    str,
    Meta(
        pattern=rf"\A[^:\x00-\x1f\x7f-\x9f]{{1,{LABEL_CHARACTERS_MAX}}}"
        rf":[^\x00-\x1f\x7f-\x9f]{{1,{LABEL_CHARACTERS_MAX}}}\Z",
        description="an option's name and value, such as Size:M, each one line of 1 to"
        f" {LABEL_CHARACTERS_MAX} characters",
    ),
]
SearchText = Annotated[
    str,
    Meta(
        pattern=rf"\A[^\x00-\x1f\x7f-\x9f]{{0,{SEARCH_CHARACTERS_MAX}}}\Z",
        description=f"one line of at most {SEARCH_CHARACTERS_MAX} characters",
    ),
]
Sort = Annotated[
    Literal["relevance", "name", "price", "-price", "featured"],
    Meta(description="one of relevance, name, price, -price and featured"),
]
SearchCursor = Annotated[
    str,
    Meta(
        pattern=r"\A[A-Za-z0-9_-]{1,3000}\Z",
        description="the value of 'next' from the previous page",
    ),
]
ResultsLimit = Annotated[
    int,
    Meta(
        ge=1,
        le=RESULTS_PER_PAGE_MAX,
        description=f"an integer from 1 to {RESULTS_PER_PAGE_MAX}",
    ),
]
CategoriesLimit = Annotated[
    int,
    Meta(
        ge=1,
        le=CATEGORIES_PER_PAGE_MAX,
        description=f"an integer from 1 to {CATEGORIES_PER_PAGE_MAX}",
    ),
]
IdsPart = Annotated[
    int, Meta(ge=0, le=1_000_000, description="an integer from 0 to 1000000")
]


class FindItemsArgs(Arguments, frozen=True):
    """Selects a page of products.

    :ivar group: Lists only the variants in this product group, each as a separate
        result. Without a ``variant_position``, amounts and sizes such as ``XS`` or
        ``2 XL`` sort from small to large, but children's ages may not. With ``all``,
        the response lists every variant that the product had at the response's
        ``revision``, which is 0 while the index lags.
    :ivar ungrouped: Lists each variant of every group as a result of its own.
    :ivar all: Includes hidden items. It needs the right ``catalogue``.
    :ivar hidden: With ``all``, lists only hidden items.
    :ivar max_stock: With ``all``, lists only items for sale that have at most this much
        tracked stock.
    :ivar forgiving: Tolerates plurals and punctuation. If ``text`` finds nothing, the
        call searches for similar words, and returns them as ``searched_for``.
    :ivar language: The shop's language. A balancer fills it in if there is a ``text``.
    :ivar reduced: Lists only the results that show a price struck through. For a
        product with variants, the variant that it shows must be reduced, and must
        itself match the other arguments.
    :ivar featured: Puts the products with a position first. A balancer sends it instead
        of the sort order ``featured``.
    :ivar text: The words to find. A search that reaches the limit on work is tried once
        more with the exact words and a simpler ranking, and then fails with
        ``too_large``. On replicas, the limit is enough to sort about 300,000 matches.
        The index stores fragments of words, so even a search with few results can be
        costly.
    :ivar category: Lists only this category and its subcategories, by an item's
        ``category`` or ``extra_categories``.
    :ivar in_stock: Lists only products that have stock, including pre-orders and items
        that wait for their ``available_from``.
    :ivar sort: The default is ``relevance`` with ``text``, and ``name`` without.
        ``featured`` lists the products that have a ``position`` first, lowest first,
        and then the rest by name. A product has the lowest position of its variants,
        unless they are listed separately.
    :ivar options: Lists only products with a variant that has these ``options`` or
        ``filter_values``, such as ``Size:M``. Values of one name are alternatives.
        Whole values are compared, ignoring case and accents. The same variant must also
        match the other arguments, including ``in_stock`` and ``reduced``. The cheapest
        match, preferably one in stock, represents the product, also in the order by
        price. Spellings that the setting ``option_aliases`` merges count as one.
    :ivar with_options: Adds ``option_values`` to the response.
    :ivar option_names: Limits ``option_values`` to these options, and lists them
        however rare they are.
    :ivar aliases: The setting ``option_aliases``, which a balancer fills in.
    :ivar with_variant_options: Adds ``variant_options`` to each product with variants.
    :ivar may_lag: Answers at once while the search index takes in a large change, such
        as an import or a sale. Otherwise the call waits up to half a second for that.
        With ``group``, it still waits if the index has other variants than the product.
    """

    text: SearchText | None = None
    category: Category | None = None
    group: Label | None = None
    in_stock: Flag = False
    sort: Sort | None = None
    after: SearchCursor | None = None
    limit: ResultsLimit = 48
    ungrouped: Flag = False
    all: Flag = False
    hidden: Flag = False
    max_stock: Stock | None = None
    forgiving: Flag = False
    language: Trusted[LanguageTag] | None = None
    with_revision: Trusted[Flag] = False
    reduced: Flag = False
    featured: Trusted[Flag] = False
    options: Annotated[
        tuple[OptionFilter, ...], at_most(OPTION_FILTERS_MAX, "options")
    ] = ()
    with_options: Flag = False
    option_names: FilterNames = ()
    aliases: Trusted[tuple[OptionAlias, ...]] = ()
    with_variant_options: Flag = False
    may_lag: Flag = False

    def __post_init__(self) -> None:
        if not self.all and (self.hidden or self.max_stock is not None):
            raise ValueError("'hidden' and 'max_stock' require 'all' to be true")
        if self.after is not None:
            cursors.decode(self.after, self.order)

    @property
    def order(self) -> cursors.Order:
        """The sort order of the results."""
        if self.sort not in (None, "relevance"):
            return "name" if self.sort == "featured" else self.sort
        return "relevance" if search_words(self.text or "") else "name"


class ListCategoriesArgs(Arguments, frozen=True):
    """The arguments of ``list_categories``.

    :ivar parent: Lists only this category's direct children. An empty string stands for
        the top level.
    :ivar after: The value of ``next`` in the previous response.
    :ivar all: Includes hidden items. It needs the right ``catalogue``.
    :ivar pictures: Gives each of the first twelve categories a ``picture``: the first
        one among its first eight products in the order ``featured``.
    :ivar may_lag: Answers at once while the search index takes in a large change.
    """

    parent: Category | None = None
    after: Category | None = None
    limit: CategoriesLimit = CATEGORIES_PER_PAGE_MAX
    all: Flag = False
    with_revision: Trusted[Flag] = False
    pictures: Flag = False
    may_lag: Flag = False


class SuggestAliasesArgs(Arguments, frozen=True):
    """The arguments of ``suggest_option_aliases``.

    :ivar option_names: The setting ``filter_options``, which a balancer fills in.
    :ivar aliases: The setting ``option_aliases``, which a balancer fills in.
    """

    option_names: Trusted[tuple[str, ...]] = ()
    aliases: Trusted[tuple[OptionAlias, ...]] = ()


class GetStockSummaryArgs(Arguments, frozen=True):
    threshold: Stock | None = None


class ListItemIdsArgs(Arguments, frozen=True):
    part: IdsPart
    after: ItemId | None = None


FIND_ITEMS: Final = Call(
    "find_items",
    FindItemsArgs,
    "anyone",
    "Search or list products, one page at a time. A product's variants are one"
    " result, unless `group` or `ungrouped` is given. A page may be shorter than"
    " `limit`, so continue until `next` is null. Counting stops at 1,000 results."
    " While the search index lags behind the catalogue, `total`, `variants`,"
    " `price_max`, `group_stock`, `next` and the filter `reduced` can be out of date",
    FoundItems,
    errors=("too_large",),
    http="GET /search",
    is_read=True,
    is_large=True,
    group="inventory",
)

LIST_CATEGORIES: Final = Call(
    "list_categories",
    ListCategoriesArgs,
    "anyone",
    "List the categories with their numbers of products. The result can be out of"
    " date while the search index lags behind the catalogue",
    Categories,
    http="GET /categories",
    is_read=True,
    group="inventory",
)

GET_STOCK_SUMMARY: Final = Call(
    "get_stock_summary",
    GetStockSummaryArgs,
    "staff",
    "Count the items and units, and list the items with the least stock. `threshold`"
    " defaults to the shop's setting `low_stock`. The result can be out of date while"
    " the search index lags behind the catalogue",
    StockSummary,
    http="GET /stock",
    is_read=True,
    right="catalogue",
    group="inventory",
)

LIST_ITEM_IDS: Final = Call(
    "list_item_ids",
    ListItemIdsArgs,
    "anyone",
    "List the ids of the visible items, for a sitemap. They are split into parts"
    " of about 5,000, numbered from 0",
    ItemIdPage,
    is_read=True,
    is_large=True,
    group="inventory",
)

SUGGEST_OPTION_ALIASES: Final = Call(
    "suggest_option_aliases",
    SuggestAliasesArgs,
    "staff",
    "List the names and values of options that are probably spellings of one thing,"
    " and are not merged yet. In a large catalogue, only some variants are compared",
    SuggestedAliases,
    errors=("too_large",),
    http="GET /settings/option-aliases/suggestions",
    is_read=True,
    right="settings",
    group="inventory",
)

CALLS: Final = (
    FIND_ITEMS,
    LIST_CATEGORIES,
    GET_STOCK_SUMMARY,
    LIST_ITEM_IDS,
    SUGGEST_OPTION_ALIASES,
)


async def list_categories(
    send: Callable[[BoundCall[Categories]], Awaitable[Categories]], limit: int = 0
) -> list[str]:
    """Return the paths of all visible categories, or of the first ``limit``."""
    page = await send(LIST_CATEGORIES())
    found = list(page.categories)
    while page.next is not None and not 0 < limit <= len(found):
        page = await send(LIST_CATEGORIES(after=page.next))
        found += page.categories
    return [each.path for each in found[: limit or None]]
