"""Finds a page of products in the index.

A product matches if one of its variants does. No single query plan is fast for every
search, so :meth:`_Finder._page` tries several, cheapest first. All give the same
results.
"""

from collections.abc import Sequence
from typing import Any, Final

from msgspec.structs import replace

from cartnet.base.categories import CATEGORY_SEPARATOR, category_path
from cartnet.base.folded_text import fold_option
from cartnet.shop.search import cursors, options
from cartnet.shop.search.calls import FindItemsArgs
from cartnet.shop.search.cursors import Cursor
from cartnet.shop.search.group_details import GroupDetails
from cartnet.shop.search.hits import Hit, Hits
from cartnet.shop.search.ranking import COARSE_RANKS, Rank, TextMatcher
from cartnet.shop.search.schema import (
    HIDDEN,
    IN_STOCK,
    STOCK_MATTERS,
    VISIBLE,
    Sql,
)
from cartnet.shop.search.text import name_key
from cartnet.shop.search.updates import group_key, list_number

RESULTS_COUNTED_MAX: Final = 1_000
"""The number of search results at which counting stops."""

_TESTED_FIRST: Final = 200
"""The number of products, taken in sort order, that a search tests at first."""

_TESTED_MAX: Final = 2_000
"""The most products that a search tests one by one before it uses another plan."""

_FEW_REDUCED: Final = 20_000
"""The most reduced items that a search tests one by one against its option filters."""


def find(sql: Sql, args: FindItemsArgs, *, coarse: bool = False) -> Hits:
    """Return the page of results that the arguments ask for.

    :param coarse: Whether a first page is ranked only by ``COARSE_RANKS``. A later page
        is always ranked like the one before it.
    """
    return _Finder(sql, args, coarse).find()


def find_options(
    sql: Sql, args: FindItemsArgs, having: Sequence[str] = ()
) -> options.FoundOptions:
    """Return the options of the variants that a search matches."""
    counts = count_labels(sql, args, having)
    return options.merge_labels(counts, args.aliases, args.option_names)


def count_labels(
    sql: Sql, args: FindItemsArgs, having: Sequence[str] = ()
) -> dict[str, int]:
    """Count the first matching items by their column ``option_labels``.

    :param having: Counts only the items that have an option with one of these names.
    """
    return _Finder(sql, args, coarse=False).count_labels(having)


class _Finder:
    """Builds and runs the queries of one search.

    In the SQL, ``p`` is a product, ``i`` is an item and ``t`` is that item's text.
    SQLite keeps the order of tables in a ``CROSS JOIN``.
    """

    def __init__(self, sql: Sql, args: FindItemsArgs, coarse: bool) -> None:
        self._sql = sql
        self._args = args
        self._order = args.order
        self._matcher = TextMatcher(sql, args)
        self._words = self._matcher.words
        self._category = category_path(args.category or "")
        self._lists_variants = bool(args.group or args.ungrouped)
        self._options = options.OptionMatcher(sql, args.options, args.aliases)
        # Whether in_stock and reduced apply to each variant, or else to its product.
        self._tests_variants = self._lists_variants or bool(args.options)
        self._sorts_by_variant_price = (
            bool(args.options) and "price" in self._order and not self._lists_variants
        )
        self._after = cursors.decode(args.after, args.order) if args.after else None
        self._is_coarse = self._after.rank is None if self._after else coarse
        self._positions: dict[int, int] = dict(
            sql.rows(
                "SELECT product, min(position) FROM search_items WHERE position > 0"
                " GROUP BY product"
            )
        )
        self._values: dict[str, Any] = {
            # An item has a line for each of its categories.
            "category": f"\n{self._category}\n",
            "descendant": f"\n{self._category}{CATEGORY_SEPARATOR}",
            "group": group_key(args.group or ""),
            "max_stock": args.max_stock,
            "id": (args.text or "").strip(),
            "name": name_key(" ".join((args.text or "").split())),
            **self._options.values,
        }
        self._has_item_filter = args.max_stock is not None or bool(
            self._words or self._category or args.hidden or args.reduced or args.options
        )
        # The numbers of all matching products, if they are few.
        self._matches: list[int] | None = None
        # The item whose id is the search text, and its product.
        self._exact: tuple[str, int] | None = None

    def find(self) -> Hits:
        total, limit = self._count(), self._args.limit
        if not total:
            return Hits([], False, 0, bool(self._positions))
        if self._words:
            rows = self._rows(f"SELECT i.id, i.product {self._items('i.id = :id')}")
            self._exact = rows[0] if rows else None
        if self._lists_variants:
            # Fetch one more product, because the product at the cursor may have no
            # variants left to list.
            hits = self._variants(self._products(limit + 2), limit + 1)
        else:
            hits = self._products(limit + 1)
            GroupDetails(
                self._args, self._rows, self._items, self._best_match, self._exact
            ).add_to(hits[:limit])
            for hit in hits:
                hit.group["position"] = self._positions.get(hit.product)
        return Hits(hits[:limit], len(hits) > limit, total, bool(self._positions))

    def count_labels(self, having: Sequence[str]) -> dict[str, int]:
        starts = {f"start{n}": f"\n{fold_option(x)}:" for n, x in enumerate(having)}
        has_name = " OR ".join(f"instr(i.options, :{each}) > 0" for each in starts)
        return dict(
            self._rows(
                "SELECT option_labels, count(*) FROM"
                f" (SELECT i.option_labels {self._all_items()} AND i.options <> ''"
                f" AND ({has_name or 'TRUE'})"
                f" LIMIT {options.OPTION_VARIANTS_MAX + 1}) AS labels GROUP BY 1",
                **starts,
            )
        )

    def _rows(self, statement: str, **values: Any) -> list[Any]:
        return self._sql.rows(
            statement, **self._values, **self._matcher.values, **values
        )

    def _numbers(self, query: str, **values: Any) -> list[int]:
        """Run a query, and return the values of its column ``number``.

        The values are fetched as one joined row, which is far cheaper than a row for
        each.
        """
        ((joined,),) = self._rows(
            f"SELECT group_concat(number) FROM ({query}) AS numbers", **values
        )
        return list(map(int, joined.split(","))) if joined else []

    # --- Conditions ------------------------------------------------------------------

    def _product_filter(self) -> str:
        args = self._args
        conditions = [f"p.list = {0 if args.group else list_number(self._category)}"]
        if not args.all:
            conditions.append(f"p.{VISIBLE}")
        if args.in_stock and not self._tests_variants:
            conditions.append(f"p.{IN_STOCK}")
        if args.group:
            conditions.append("p.product_key = :group")
        return " AND ".join(conditions)

    def _item_filter(self) -> list[str]:
        """Return the conditions that do not need an item's text."""
        args, conditions = self._args, ["TRUE", *self._options.conditions]
        if not args.all:
            conditions.append(f"i.{VISIBLE}")
        if args.in_stock and self._tests_variants:
            conditions.append(f"i.{IN_STOCK}")
        if args.hidden:
            conditions.append(f"i.{HIDDEN}")
        if args.reduced:
            conditions.append("i.reduced = 1")
        if args.reduced and not self._tests_variants:
            conditions.append(
                "i.id = (SELECT item FROM search_products"
                " WHERE list = 0 AND number = i.product)"
            )
        if args.max_stock is not None:
            conditions.append(f"i.{STOCK_MATTERS} AND i.stock <= :max_stock")
        if self._category:
            lines = "'\n' || i.category || '\n'"
            conditions.append(
                f"(instr({lines}, :category) > 0 OR instr({lines}, :descendant) > 0)"
            )
        return conditions

    def _items(
        self, condition: str, rank: Rank = Rank.ANY_MATCH, tables: str = ""
    ) -> str:
        """Return ``FROM`` and ``WHERE`` clauses for the items that fit ``rank``."""
        tables = tables or "search_items i"
        conditions = [condition, *self._item_filter()]
        if self._words:
            tables += " CROSS JOIN search_texts t"
            conditions += ["t.number = i.number", self._matcher.condition(rank)]
        return f"FROM {tables} WHERE {' AND '.join(conditions)}"

    def _has_variant(self, rank: Rank = Rank.ANY_MATCH) -> str:
        # OFFSET keeps PostgreSQL from turning the test into a join of whole tables.
        items = self._items("i.product = p.number", rank)
        return f"EXISTS (SELECT 1 {items} LIMIT 1 OFFSET 0)"

    def _best_match(self, column: str) -> str:
        """Return a subquery for a column of the matching variant that ``p`` shows."""
        items = self._items("i.product = p.number")
        # Ties do not change the price, and breaking them takes a sort.
        ties = "" if column == "i.price" else ", i.option_key, i.id"
        order = f"i.availability, i.price{ties}"
        return f"(SELECT {column} {items} ORDER BY {order} LIMIT 1)"

    def _candidates(self, rank: Rank) -> tuple[str, str]:
        """Return tables and a join condition for the items that may match."""
        texts = self._options.texts
        if texts and self._args.reduced and self._are_few_reduced():
            texts = []  # The index of reduced items beats that of a common size.
        if not (self._words or self._category or texts):
            return "search_items i", "TRUE"
        query, values = self._matcher.candidates(rank, self._category, *texts)
        self._values |= values
        return f"({query}) AS c CROSS JOIN search_items i", "i.number = c.number"

    def _are_few_reduced(self) -> bool:
        return not self._rows(
            "SELECT 1 FROM search_items WHERE reduced = 1"
            f" LIMIT 1 OFFSET {_FEW_REDUCED}"
        )

    def _all_items(self) -> str:
        """Return ``FROM`` and ``WHERE`` clauses for all matching items."""
        is_listed = f"{self._product_filter()} AND p.number = i.product"
        tables, join = self._candidates(Rank.ANY_MATCH)
        if self._args.group:
            tables, join = "search_products p CROSS JOIN search_items i", is_listed
        elif self._args.in_stock and not self._tests_variants:
            tables += " CROSS JOIN search_products p"
            join += f" AND {is_listed}"
        return self._items(join, tables=tables)

    # --- Counting --------------------------------------------------------------------

    def _count(self) -> int:
        """Count the results, and stop once there are over ``RESULTS_COUNTED_MAX``.

        If all were counted, keep their product numbers in ``_matches``.
        """
        limit = RESULTS_COUNTED_MAX + 1
        numbers = self._few_in_stock(limit)
        if numbers is None:
            numbers = self._first_matches(limit)
        if len(numbers) <= RESULTS_COUNTED_MAX:
            self._matches = numbers
        return len(numbers)

    def _listed(self, limit: int) -> list[int]:
        """Return some products that pass the filter, without testing their items."""
        # The ORDER BY makes the planner use an index of the products in stock.
        return self._numbers(
            f"SELECT number FROM search_products p WHERE {self._product_filter()}"
            f" ORDER BY p.price LIMIT {limit}"
        )

    def _few_in_stock(self, limit: int) -> list[int] | None:
        """Find the matches by testing each product that is in stock.

        Return None if too many are in stock, or this plan does not suit the search.
        """
        if not self._args.in_stock or self._tests_variants or not self._has_item_filter:
            return None
        stocked = self._listed(_TESTED_MAX + 1)
        if len(stocked) > _TESTED_MAX:
            return None
        return self._numbers(
            "SELECT number FROM search_products p WHERE p.list = 0"
            f" AND p.number IN :numbers AND {self._has_variant()} LIMIT {limit}",
            numbers=stocked,
        )

    def _first_matches(self, limit: int) -> list[int]:
        """Return the product of each result, in any order, up to a limit."""
        items = self._all_items()
        if self._lists_variants:
            return self._numbers(f"SELECT i.product AS number {items} LIMIT {limit}")
        if self._has_item_filter:
            return self._distinct_products(items, limit)
        return self._listed(limit)

    def _distinct_products(self, items: str, limit: int) -> list[int]:
        """Return the products of some items, up to a limit.

        A query with ``DISTINCT`` is tried last, because it makes PostgreSQL read every
        matching item before it applies the limit.
        """
        count, count_max = 3 * limit // 2, 12 * limit
        while True:
            numbers = self._numbers(f"SELECT i.product AS number {items} LIMIT {count}")
            products = list(dict.fromkeys(numbers))
            if len(numbers) < count or len(products) >= limit:
                return products[:limit]
            if count == count_max:
                break
            count = min(_estimate_needed(count, len(products), limit), count_max)
        query = f"SELECT DISTINCT i.product AS number {items} LIMIT {limit}"
        return self._numbers(query)

    # --- Pages of products -----------------------------------------------------------

    def _products(self, limit: int) -> list[Hit]:
        """Return the next products, from the most relevant class to the least."""
        if self._args.featured and self._positions:
            return self._featured(limit)
        if self._order != "relevance":
            return self._page(Rank.ANY_MATCH, "TRUE", limit)
        exact = {
            Rank.EXACT_ID: f"p.number = {self._exact[1] if self._exact else 0}",
            Rank.EXACT_NAME: "p.name_key = :name",
        }
        if self._matches is not None:
            limit = min(limit, len(self._matches))
        hits: list[Hit] = []
        others = "TRUE"  # Excludes the products of the better classes.
        for rank in COARSE_RANKS if self._is_coarse else Rank:
            if len(hits) == limit:
                break
            if self._is_empty(rank):
                continue
            if rank >= self._first_rank:
                if rank in exact:
                    condition = f"{exact[rank]} AND {others} AND {self._has_variant()}"
                    found = self._select(rank, condition, limit - len(hits))
                else:
                    found = self._page(rank, others, limit - len(hits))
                hits += found
                if not self._after or rank > self._first_rank:
                    # The whole class is on this page, or else the page is full.
                    others += "".join(f" AND p.number <> {h.product}" for h in found)
                    continue
            others += f" AND NOT ({exact.get(rank) or self._has_variant(rank)})"
        return hits

    def _featured(self, limit: int) -> list[Hit]:
        """Return the next products: first those with a position, then the rest."""
        self._values["positioned"] = list(self._positions)
        hits, after = [], self._after
        if after is None or after.position:
            condition = f"p.number IN :positioned AND {self._has_variant()}"
            start = (after.position, after.value, after.key) if after else (0,)
            for hit in self._select(Rank.ANY_MATCH, condition, len(self._positions)):
                position = self._positions[hit.product]
                hit.cursor = replace(hit.cursor, position=position)
                key = (position, hit.cursor.value, hit.cursor.key)
                if key > start or (key == start and self._lists_variants):
                    hits.append(hit)
            hits.sort(key=lambda hit: self._positions[hit.product])
        if len(hits) < limit:
            others = "NOT (p.number IN :positioned)"
            hits += self._page(Rank.ANY_MATCH, others, limit - len(hits))
        return hits[:limit]

    def _is_empty(self, rank: Rank) -> bool:
        """Return whether a quick test shows that no product fits ``rank``."""
        if rank is Rank.EXACT_ID:
            return self._exact is None
        if self._matches is not None or rank in (Rank.EXACT_NAME, *COARSE_RANKS):
            return False
        query, values = self._matcher.candidates(rank, self._category)
        return not self._sql.rows(f"{query} LIMIT 1", **values)

    @property
    def _first_rank(self) -> Rank:
        """The relevance class in which the page starts."""
        if self._order != "relevance":
            return Rank.ANY_MATCH
        if self._after is None:
            return Rank.EXACT_ID
        return self._after.rank or COARSE_RANKS[self._after.coarse_rank]

    def _page(self, rank: Rank, condition: str, limit: int) -> list[Hit]:
        """Return the next products that fit ``rank`` and meet a condition."""
        condition = f"{self._has_variant(rank)} AND {condition}"
        listed = f"p.number IN :numbers AND {condition}"
        if self._matches is not None:
            return self._select(rank, listed, limit, numbers=self._matches)
        if self._sorts_by_variant_price:
            return self._page_by_variant_price(listed, limit)
        if self._args.group or not self._has_item_filter:
            return self._select(rank, condition, limit)

        def test(among: str, count: int) -> tuple[list[Hit], bool]:
            """Test the next products; return the hits, and whether they suffice."""
            numbers = self._numbers(
                f"SELECT p.number {self._sorted(rank, among, count)}"
            )
            hits = self._select(rank, listed, limit, numbers=numbers)
            return hits, len(hits) == limit or len(numbers) < count

        # If many products match, testing them in sort order fills a page soonest.
        hits, is_done = test("TRUE", _TESTED_FIRST)
        if hits and not is_done:
            needed = _estimate_needed(_TESTED_FIRST, len(hits), limit)
            if needed <= _TESTED_MAX:
                hits, is_done = test("TRUE", needed)
        if is_done:
            return hits
        # Otherwise sort all candidates, but read the texts of only the first few.
        tables, join = self._candidates(rank)
        candidates = (
            f"p.number IN (SELECT i.product FROM {tables}"
            f" WHERE {join} AND {' AND '.join(self._item_filter())})"
        )
        for count in (_TESTED_FIRST, _TESTED_MAX):
            hits, is_done = test(candidates, count)
            if is_done:
                return hits
        return self._select(rank, f"{candidates} AND {condition}", limit)

    def _page_by_variant_price(self, condition: str, limit: int) -> list[Hit]:
        """Return the next products, sorted by the price of their matching variant.

        No index has that order. So only the products with a match in a range of prices
        are sorted, and the range grows until it fills the page.

        :param condition: Restricts the products to the parameter ``numbers``.
        """
        beyond, direction = self._direction
        if self._after:
            self._values["value"] = self._after.value
        items = self._items(f"i.price {beyond}= :value" if self._after else "TRUE")
        items += " AND i.options <> ''"  # Only these are in the index of prices.
        count = 2 * limit
        while True:
            prices = self._numbers(
                f"SELECT i.price AS number {items}"
                f" ORDER BY i.price {direction} LIMIT {count}"
            )
            if not prices:
                return []
            low, high = min(prices), max(prices)
            if low == high and (hits := self._page_at_price(low, condition, limit)):
                return hits
            numbers = self._numbers(
                f"SELECT DISTINCT i.product AS number {items}"
                f" AND i.price BETWEEN {low} AND {high}"
            )
            hits = self._select(Rank.ANY_MATCH, condition, limit, numbers=numbers)
            # A product is sorted by the variant that it shows. That variant's price
            # can be outside the range, even if another variant's is inside.
            hits = [hit for hit in hits if low <= int(hit.cursor.value) <= high]
            if len(hits) == limit or len(prices) < count:
                return hits
            count *= 4

    def _page_at_price(self, price: int, condition: str, limit: int) -> list[Hit]:
        """Return a full page of products at ``price``, or nothing if they are few.

        Products of equal price are sorted by key. If most have that price, testing them
        in this order is much faster than sorting all.
        """
        beyond, direction = self._direction
        start, count = "TRUE", _TESTED_FIRST
        if self._after and self._after.value == price:
            self._values["key"] = self._after.key
            start = f"product_key {beyond} :key"
        while count <= _TESTED_MAX:
            numbers = self._numbers(
                f"SELECT number FROM search_products WHERE list = 0 AND {start}"
                f" ORDER BY product_key {direction} LIMIT {count}"
            )
            hits = self._select(Rank.ANY_MATCH, condition, limit, numbers=numbers)
            hits = [hit for hit in hits if hit.cursor.value == price]
            if len(hits) == limit:
                return hits
            if len(numbers) < count:
                break
            count = _estimate_needed(count, len(hits), limit)
        return []

    @property
    def _direction(self) -> tuple[str, str]:
        """The SQL operator for "later in the list", and the keyword for sorting."""
        return ("<", "DESC") if self._order == "-price" else (">", "ASC")

    @property
    def _sort_column(self) -> str:
        if self._sorts_by_variant_price:
            return self._best_match("i.price")
        return "p.price" if "price" in self._order else "p.name_key"

    def _sorted(self, rank: Rank, condition: str, limit: int) -> str:
        """Return the clauses that select the first products after the cursor."""
        column, after = self._sort_column, self._after
        beyond, direction = self._direction
        if after and not after.position and rank is self._first_rank:
            self._values |= {"value": after.value, "key": after.key}
            beyond += "=" if self._lists_variants else ""
            condition += f" AND ({column}, p.product_key) {beyond} (:value, :key)"
        if condition.startswith("p.number IN"):
            # Sort by an expression and not the plain column. Otherwise the planner
            # would scan the whole sorted list to find these few products.
            column += " + 0" if "price" in self._order else " || ''"
        return (
            f"FROM search_products p WHERE {self._product_filter()} AND {condition}"
            f" ORDER BY {column} {direction}, p.product_key {direction} LIMIT {limit}"
        )

    def _select(
        self, rank: Rank, condition: str, limit: int, **values: Any
    ) -> list[Hit]:
        rows = self._rows(
            f"SELECT p.item, p.number, {self._sort_column}, p.product_key"
            f" {self._sorted(rank, condition, limit)}",
            **values,
        )
        return [
            Hit(item, number, self._cursor(rank, value, key))
            for item, number, value, key in rows
        ]

    def _cursor(self, rank: Rank, value: int | str, key: str) -> Cursor:
        if self._order != "relevance":
            return Cursor(self._order, 0, value, key)
        if self._is_coarse:
            return Cursor(self._order, COARSE_RANKS.index(rank), value, key)
        return Cursor(self._order, 0, value, key, rank=rank)

    # --- Variants --------------------------------------------------------------------

    def _variants(self, products: list[Hit], limit: int) -> list[Hit]:
        """Replace each product with its matching variants."""
        hits: list[Hit] = []
        for each in products:
            start = ("", "")
            if self._after and self._after.key == each.cursor.key:
                start = self._after.variant or start
            items = self._items(
                "i.product = :product AND (i.option_key, i.id) > (:option, :item)"
            )
            rows = self._rows(
                f"SELECT i.option_key, i.id {items}"
                " ORDER BY i.option_key, i.id LIMIT :limit",
                product=each.product,
                option=start[0],
                item=start[1],
                limit=limit - len(hits),
            )
            hits += [
                Hit(row[1], each.product, replace(each.cursor, variant=row))
                for row in rows
            ]
            if len(hits) == limit:
                break
        return hits


def _estimate_needed(tested: int, found: int, wanted: int) -> int:
    """Estimate how many rows must be tested for ``wanted`` results, and add 50%."""
    return 3 * tested * wanted // (2 * max(found, 1))
