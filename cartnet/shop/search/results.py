"""API responses for search and listing."""

import msgspec

from cartnet.shop.catalogue.results import Item
from cartnet.shop.settings.entries import OptionAlias


class Product(Item, frozen=True, omit_defaults=True):
    """An item in a list of results, which may stand for its group. A group shows its
    cheapest variant, preferably one in stock, and among equals normally the first. If
    that variant has no picture, ``picture`` is that of another. ``position`` is the
    lowest of all variants. In a search with ``options``, only the matching variants can
    represent the group, or count for ``price_max``, ``group_stock`` and
    ``variant_ids``.

    :ivar variants: The number of variants, if there are several. Among equal prices,
        the lowest id represents a group of more than 250. It may also do so if the
        variants differ in ``title``, or only some are reduced.
    :ivar price_max: The highest price among the variants.
    :ivar group_stock: The sum of the variants' stock.
    :ivar variant_ids: The variants' ids, sorted, unless there are more than 100.
    :ivar variant_options: With ``with_variant_options``, the values of each option
        among all its variants, in their order, unless there are more than 250 variants.
    """

    variants: int | None = None
    price_max: int | None = None
    group_stock: int | None = None
    variant_ids: tuple[str, ...] | None = None
    variant_options: dict[str, tuple[str, ...]] | None = None


class OptionValues(msgspec.Struct, frozen=True):
    """An option that a search can be filtered by.

    :ivar name: Its name, such as ``Size``.
    :ivar values: Its values, each in its commonest spelling. Sizes and amounts sort
        from small to large, and other values alphabetically.
    """

    name: str
    values: tuple[str, ...]


class FoundItems(msgspec.Struct, frozen=True, omit_defaults=True):
    """A page of search results. It may be shorter than ``limit``; only a ``next`` of
    null marks the end. While the search index lags, ``total``, ``next`` and a product's
    ``variants``, ``price_max`` and ``group_stock`` can be out of date.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    :ivar total: The number of results on all pages. Counting stops at 1,000.
    :ivar total_capped: Whether there are more results than ``total``.
    :ivar searched_for: The similar words that a ``forgiving`` search used, because the
        given text found nothing.
    :ivar revision: A revision of the catalogue, given only if the search had both the
        arguments ``all`` and ``group``. The results include every variant that existed
        at this revision. It is 0 if the search index is out of date.
    :ivar featured: Whether any item of the catalogue has a position.
    :ivar option_values: With ``with_options``, the options of the visible variants in
        stock that match ``text``, ``category``, ``group`` and ``reduced``. The argument
        ``options`` does not narrow them.
    :ivar option_values_capped: Whether ``option_values`` may be incomplete, because
        there were too many variants, names or values.
    """

    items: tuple[Product, ...]
    next: str | None
    total: int
    total_capped: bool = False
    searched_for: str | None = None
    revision: int | None = None
    featured: bool = False
    option_values: tuple[OptionValues, ...] = ()
    option_values_capped: bool = False


class SuggestedAliases(msgspec.Struct, frozen=True):
    """Merges that the owner may want.

    :ivar aliases: Entries for the setting ``option_aliases``, those for names first.
    """

    aliases: tuple[OptionAlias, ...]


class Category(msgspec.Struct, frozen=True, omit_defaults=True):
    """A category that has products.

    :ivar path: Its full name, such as ``Garden > Chairs``.
    :ivar name: The last level of its path.
    :ivar products: The number of products in it and in its descendants.
    :ivar children: The number of categories directly below it.
    :ivar picture: The first picture among its first eight products in the order
        ``featured``. Only the first twelve categories have it, and only with the
        argument ``pictures``.
    """

    path: str
    name: str
    products: int
    children: int
    picture: str | None = None


class Categories(msgspec.Struct, frozen=True):
    """A page of categories, sorted by name, with parents before their children.

    :ivar next: The value of ``after`` for the next page, or null on the last page.
    """

    categories: tuple[Category, ...]
    next: str | None


class StockSummary(msgspec.Struct, frozen=True):
    """Totals of the catalogue.

    :ivar items: The number of items, including hidden ones.
    :ivar products: The number of items, with the variants of a group counted as one.
    :ivar hidden: The number of hidden items.
    :ivar units: The sum of all stock that is tracked.
    :ivar sold_out: The number of items for sale that have no stock.
    :ivar low: The number of items for sale whose stock is tracked and is at most the
        low-stock threshold. It includes those that are sold out.
    :ivar lowest: The 20 items for sale with the least stock, even above the threshold.
    """

    items: int
    products: int
    hidden: int
    units: int
    sold_out: int
    low: int
    lowest: tuple[Item, ...]


class ItemIdPage(msgspec.Struct, frozen=True):
    """A page of the item ids in one part of the catalogue (one sitemap file).

    :ivar parts: The number of parts, which is at least 1.
    :ivar next: The value of ``after`` for the part's next page, or null on its last.
    """

    parts: int
    ids: tuple[str, ...]
    next: str | None
