"""Describes the variants of the products on a page of search results."""

from collections.abc import Callable
from itertools import groupby
from operator import itemgetter
from typing import Any, Final

from cartnet.shop.search import options
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.hits import Hit
from cartnet.shop.search.schema import VISIBLE
from cartnet.shop.search.updates import group_key, group_name_key

VARIANT_IDS_MAX: Final = 100
"""The most variants of a product whose ids a search result lists."""

_ORDERED_VARIANTS_MAX: Final = 250
"""The most variants of a product that a search reads in the owner's order, to choose
the one to show and to list ``variant_options``.
"""


class GroupDetails:
    """Adds the number, prices, stock and pictures of their variants to a search's hits.

    :param rows: Runs a query with the search's parameters, and any further ones.
    :param items: Returns ``FROM`` and ``WHERE`` clauses for the matching items ``i``
        that meet a condition.
    :param best_match: Returns a subquery for a column of the matching variant that the
        product ``p`` shows.
    :param exact: The item whose id is the search text, and its product.
    """

    def __init__(
        self,
        args: FindItemsArgs,
        rows: Callable[..., list[Any]],
        items: Callable[[str], str],
        best_match: Callable[[str], str],
        exact: tuple[str, int] | None,
    ) -> None:
        self._args = args
        self._rows = rows
        self._items = items
        self._best_match = best_match
        self._exact = exact
        self._included = "TRUE" if args.all else VISIBLE

    def add_to(self, hits: list[Hit]) -> None:
        """For each product that has several variants, add the variants' details."""
        groups = {h.product: h for h in hits if h.cursor.key.startswith(group_key(""))}
        if not groups:
            return
        if self._exact and self._exact[1] in groups:
            groups[self._exact[1]].item = self._exact[0]
        same = (
            "FROM search_items WHERE product = s.product"
            " AND availability = s.availability"
        )
        rows = self._rows(
            "SELECT product, sum(items), sum(stock), max(price), min(pictured) FROM"
            f" (SELECT product, sum(items) AS items, sum(stock) AS stock,"
            f" (SELECT max(price) {same}) AS price,"
            f" (SELECT min(id) {same} AND pictured = 1) AS pictured"
            f" FROM search_sums s WHERE product IN :products AND {self._included}"
            " GROUP BY product, availability) AS sums GROUP BY product",
            products=list(groups),
        )
        small = []
        for product, variants, stock, price, pictured in rows:
            if variants > 1:
                hit = groups[product]
                hit.pictured = pictured
                hit.group = {
                    "variants": variants,
                    "price_max": price,
                    "group_stock": stock,
                }
                if variants <= VARIANT_IDS_MAX:
                    small.append(product)
        ordered = {
            product: hit
            for product, hit in groups.items()
            if 0 < hit.group.get("variants", 0) <= _ORDERED_VARIANTS_MAX
        }
        if self._args.with_variant_options:
            self._list_options(ordered)
        if self._args.options:
            self._describe_matches({n: hit for n, hit in groups.items() if hit.group})
            return
        rows = self._rows(
            "SELECT product, id FROM search_items"
            f" WHERE product IN :products AND {self._included}",
            products=small,
        )
        _add_variant_ids(groups, rows)
        self._show_first_variants(ordered)

    def _show_first_variants(self, groups: dict[int, Hit]) -> None:
        """Among equal variants, show the first in the owner's order, not the lowest id.

        The index breaks ties by id, which is cheap to maintain for a group of any size.
        Another variant may take that one's place only if it has the availability,
        price, reduction and title by which the product was found and sorted. The
        product also gets the first picture in the owner's order.
        """
        if not groups:
            return
        variants = "FROM search_items WHERE product = s.product"
        first = "ORDER BY option_key, id LIMIT 1"
        rows = self._rows(
            "SELECT s.product, st.title, i.id, t.title,"
            f" (SELECT id {variants} AND pictured = 1 AND {self._included} {first})"
            " FROM search_items s CROSS JOIN search_texts st"
            " CROSS JOIN search_items i CROSS JOIN search_texts t"
            " WHERE s.id IN :ids AND st.number = s.number AND t.number = i.number"
            f" AND i.number = (SELECT number {variants} AND price = s.price"
            f" AND availability = s.availability AND reduced = s.reduced {first})",
            ids=[hit.item for hit in groups.values()],
        )
        for product, sorted_title, item, title, pictured in rows:
            hit = groups[product]
            hit.pictured = pictured
            name = group_name_key(hit.cursor.key, title)
            sorted_name = group_name_key(hit.cursor.key, sorted_title)
            if name == sorted_name and self._exact != (hit.item, product):
                hit.item = item

    def _list_options(self, groups: dict[int, Hit]) -> None:
        rows = self._rows(
            "SELECT product, option_labels FROM search_items WHERE product IN :products"
            f" AND {self._included} AND options <> ''"
            " ORDER BY product, option_key, id",
            products=list(groups),
        )
        for product, variants in groupby(rows, itemgetter(0)):
            if values := options.list_values(map(itemgetter(1), variants)):
                groups[product].group["variant_options"] = values

    def _describe_matches(self, groups: dict[int, Hit]) -> None:
        """Narrow the details of products with several variants to those that match."""
        items = self._items("i.product IN :products")
        rows = self._rows(
            f"SELECT p.number, {self._best_match('i.id')}, p.matches, p.price, p.stock"
            " FROM (SELECT i.product AS number, count(*) AS matches,"
            " max(i.price) AS price, CAST(sum(i.stock) AS BIGINT) AS stock"
            f" {items} GROUP BY i.product) AS p",
            products=list(groups),
        )
        small = []
        for product, item, matches, price, stock in rows:
            hit = groups[product]
            hit.group |= {"price_max": price, "group_stock": stock}
            if self._exact != (hit.item, product):
                hit.item = item
            if matches <= VARIANT_IDS_MAX:
                small.append(product)
        rows = self._rows(f"SELECT i.product, i.id {items}", products=small)
        _add_variant_ids(groups, rows)
        self._borrow_pictures(groups)

    def _borrow_pictures(self, groups: dict[int, Hit]) -> None:
        """Let each shown variant without a picture use that of its most similar one.

        For example, a red shirt in size M gets the picture of the red one in size S.
        """
        borrowers = self._rows(
            "SELECT product, options FROM search_items"
            " WHERE id IN :ids AND pictured = 0",
            ids=[hit.item for hit in groups.values() if hit.pictured],
        )
        lenders = self._list_pictured([product for product, _ in borrowers])
        for product, shown_options in borrowers:
            similar = options.choose_similar(shown_options, lenders[product])
            groups[product].pictured = similar

    def _list_pictured(self, products: list[int]) -> dict[int, dict[str, str]]:
        """Return, for each product, the options of its variants with a picture, by id.

        The variants are in the owner's order.
        """
        rows = self._rows(
            "SELECT product, id, options FROM search_items WHERE product IN :products"
            f" AND pictured = 1 AND {self._included} ORDER BY product, option_key, id",
            products=products,
        )
        variants: dict[int, dict[str, str]] = {product: {} for product in products}
        for product, item, item_options in rows:
            variants[product][item] = item_options
        return variants


def _add_variant_ids(groups: dict[int, Hit], rows: list[tuple[int, str]]) -> None:
    for product, variants in groupby(sorted(rows), itemgetter(0)):
        groups[product].group["variant_ids"] = tuple(map(itemgetter(1), variants))
