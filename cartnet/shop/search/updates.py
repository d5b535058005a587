"""Writes items to the search index, changing only the rows that differ."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Final, NamedTuple
from zlib import crc32

from cartnet.base.categories import (
    CATEGORY_SEPARATOR,
    category_paths,
    path_and_ancestors,
)
from cartnet.base.folded_text import fold
from cartnet.shop.catalogue.results import Item
from cartnet.shop.search.options import encode_options
from cartnet.shop.search.schema import Availability, Sql, State, Text
from cartnet.shop.search.text import category_key, name_key, variant_key

SEARCHED_DESCRIPTION_CHARACTERS_MAX: Final = 200
"""A search covers only this many characters at the start of an item's description."""

INSERT_ITEM: Final = f"INSERT INTO search_items VALUES ({', '.join(15 * '?')})"

_Sums = dict[tuple[int, int, str], tuple[int, int]]
"""The number of items and their stock, by product, availability and category."""


class Entry(NamedTuple):
    """Everything that the index stores about an item.

    ``category`` has the paths of all its categories, one on each line.
    """

    availability: int
    price: int
    stock: int
    tracked: int
    pictured: int
    category: str
    option_key: str
    position: int
    reduced: int
    options: str
    option_labels: str
    product_key: str
    title: str
    words: str

    @property
    def text(self) -> Text:
        return Text(self.title, self.words, self.category)


class _Change(NamedTuple):
    """An item's old and new index entry.

    ``number`` identifies the item's old row. It is 0 if the item is new.
    """

    id: str
    number: int
    old: Entry | None
    new: Entry | None


def id_hash(item: str) -> int:
    """Return the 32-bit hash that assigns an item to a part of the sitemap."""
    return crc32(item.encode())


def list_number(path: str) -> int:
    """Return the numeric id of a category's product list, or 0 for an empty path.

    The id is a hash of the path, so two categories may share a list. Queries therefore
    also test each item's own categories.
    """
    return crc32(path.encode())


@lru_cache(2_000)
def _join_paths(category: str | None, extra_categories: tuple[str, ...] | None) -> str:
    return "\n".join(category_paths(category or "", extra_categories or ()))


def containing_paths(category: str) -> list[str]:
    """Return the paths in an entry's ``category`` and their ancestors, each once."""
    paths = (each for path in category.split("\n") for each in path_and_ancestors(path))
    return list(dict.fromkeys(paths))


def group_key(group: str) -> str:
    """Return the key of the product that a group of variants forms."""
    return f"g{group}"


def group_name_key(key: str, title: str) -> str:
    """Return the key by which a group of variants is sorted by name.

    ``key`` comes from :func:`group_key`, and ``title`` is one variant's ``Text.title``.
    """
    return name_key(title.partition("\n")[2] or key.removeprefix(group_key("")))


def _availability(item: Item) -> int:
    in_stock = Availability.HIDDEN if item.hidden else Availability.IN_STOCK
    return in_stock + (item.stock <= 0)


def searched_text(item: Item, description: str) -> str:
    """Return an item's searchable text, with its names first."""
    category = _join_paths(item.category, item.extra_categories)
    return f"{_names(item)} {_details(item, category, description)}"


def _names(item: Item) -> str:
    names = f"{item.name} {item.group or ''}"
    return f"{names} \n {item.title}" if item.title else names


def _details(item: Item, category: str, description: str) -> str:
    details = (
        item.id,
        item.option or "",
        *(item.options or {}).values(),
        item.brand or "",
        item.gtin or "",
        category,
        description[:SEARCHED_DESCRIPTION_CHARACTERS_MAX],
    )
    if item.filter_values:
        values = (each.partition(":")[2] for each in item.filter_values)
        return " ".join((*details, *values))
    return " ".join(details)


def _order_key(item: Item) -> str:
    """Return a variant's sort key. Positions sort before the keys of options."""
    if item.variant_position:
        return f"{item.variant_position:07}"
    return variant_key(item.option or item.name)


def make_entry(item: Item, description: str) -> Entry:
    """Return the index's entry for an item."""
    title = fold(_names(item))
    category = _join_paths(item.category, item.extra_categories)
    details = fold(_details(item, category, description))
    return Entry(
        _availability(item),
        item.price,
        item.stock,
        int(item.track_stock),
        int(bool(item.group and item.picture)),
        category,
        _order_key(item) if item.group else "",
        item.position or 0,
        int(item.former_price is not None),
        *encode_options(item.options or {}, item.filter_values or ()),
        group_key(item.group) if item.group else f"i{item.id}",
        title,
        " ".join(dict.fromkeys(f"{title} {details}".split())),
    )


def update(
    sql: Sql,
    state: State,
    items: Mapping[str, Item | None],
    descriptions: Mapping[str, str] | None,
) -> int:
    """Store items, delete those that map to None, and update ``state``'s totals.

    :param descriptions: None if only the items' stock has changed.
    :return: the number of items that differed in more than their stock.
    """
    if state.rewritten_at is None:
        state.rewritten_at = state.revision
    changes = _compare(sql, items, descriptions)
    if not changes:
        return 0
    known = sql.rows(
        "SELECT product_key, number, name_key FROM search_products"
        " WHERE list = 0 AND product_key IN :keys",
        keys=_product_keys(changes),
    )
    products = {key: number for key, number, _ in known}
    names = {key: name for key, _, name in known}
    # An order usually changes nothing but the stock, which moves no product in a list.
    moved = []
    restocked = []
    for change in changes:
        old, new = change.old, change.new
        if old and new and new == old._replace(stock=new.stock):
            restocked.append((new.stock, change.number))
        else:
            moved.append(change)
            if new and (item := items[change.id]):
                names[new.product_key] = name_key(item.title or item.name)
        add_to_totals(state, old, -1)
        add_to_totals(state, new, 1)
    sql.write("UPDATE search_items SET stock = ? WHERE number = ?", restocked)
    _replace_items(sql, state, moved, products)
    before, after = _update_sums(sql, changes, products)
    if moved:
        state.rewritten_at = state.revision
        state.products += len({key[0] for key in after})
        state.products -= len({key[0] for key in before})
        replaced = {products[key]: (key, names[key]) for key in _product_keys(moved)}
        replaced |= _name_groups(sql, replaced)
        _replace_products(sql, replaced, before, after)
        _update_categories(sql, before, after)
    return len(moved)


def _product_keys(changes: Iterable[_Change]) -> list[str]:
    entries = (entry for each in changes for entry in (each.old, each.new))
    return sorted({entry.product_key for entry in entries if entry})


def _compare(
    sql: Sql, items: Mapping[str, Item | None], descriptions: Mapping[str, str] | None
) -> list[_Change]:
    rows = sql.rows(
        "SELECT i.id, i.number, i.availability, i.price, i.stock, i.tracked,"
        " i.pictured, i.category, i.option_key, i.position, i.reduced,"
        " i.options, i.option_labels, p.product_key, t.title, t.words"
        " FROM search_items i CROSS JOIN search_products p CROSS JOIN search_texts t"
        " WHERE i.id IN :ids AND p.list = 0 AND p.number = i.product"
        " AND t.number = i.number",
        ids=list(items),
    )
    stored = {row[0]: (row[1], Entry(*row[2:])) for row in rows}
    changes = []
    for item_id, item in items.items():
        number, old = stored.get(item_id, (0, None))
        if item is None:
            new = None
        elif descriptions is not None:
            new = make_entry(item, descriptions.get(item_id, ""))
        else:
            new = old and old._replace(
                availability=_availability(item), stock=item.stock
            )
        if new != old:
            changes.append(_Change(item_id, number, old, new))
    return changes


def add_to_totals(state: State, entry: Entry | None, sign: int) -> None:
    """Add an item to the state's totals, or subtract it if ``sign`` is -1."""
    if entry is not None:
        state.items += sign
        state.hidden += sign * (entry.availability >= Availability.HIDDEN)
        state.sold_out += sign * (entry.availability == Availability.SOLD_OUT)
        state.units += sign * entry.stock * entry.tracked


def _replace_items(
    sql: Sql, state: State, changes: Iterable[_Change], products: dict[str, int]
) -> None:
    """Replace the changed items' rows in the index.

    ``products`` maps product keys to numeric ids. New products are added to it.
    """
    deleted, inserted = [], []
    old_texts: dict[int, Text] = {}
    new_texts: dict[int, Text] = {}
    for item, old_number, old, new in changes:
        number = old_number
        keeps_text = (
            old and new and (old.text, old.product_key) == (new.text, new.product_key)
        )
        if old:
            deleted.append((number,))
            if not keeps_text:
                old_texts[number] = old.text
        if new:
            if not keeps_text:
                number = state.last_number = state.last_number + 1
                new_texts[number] = new.text
            # A new product takes the number of its first item, which is new as well.
            product = products.setdefault(new.product_key, number)
            inserted.append((number, product, item, id_hash(item), *new[:11]))
    sql.write("DELETE FROM search_items WHERE number = ?", deleted)
    sql.write(INSERT_ITEM, inserted)
    sql.write("DELETE FROM search_texts WHERE number = ?", [(n,) for n in old_texts])
    sql.write(
        "INSERT INTO search_texts VALUES (?, ?, ?)",
        [(number, text.title, text.words) for number, text in new_texts.items()],
    )
    sql.index_texts(old_texts, new_texts)


def _name_groups(
    sql: Sql, products: Mapping[int, tuple[str, str]]
) -> dict[int, tuple[str, str]]:
    """Return the products that are groups of variants, with their titles' sort keys.

    The variants of a group may have different titles, so the title is taken from the
    variant that represents the group in lists.
    """
    prefix = group_key("")
    groups = {n: key for n, (key, _) in products.items() if key.startswith(prefix)}
    if not groups:
        return {}
    rows = sql.rows(
        "SELECT s.product, t.title FROM"
        " (SELECT DISTINCT product FROM search_sums WHERE product IN :groups) AS s"
        " CROSS JOIN search_texts t WHERE t.number = (SELECT number FROM search_items"
        " WHERE product = s.product ORDER BY availability, price, id LIMIT 1)",
        groups=list(groups),
    )
    titles = dict(rows)
    return {
        product: (key, group_name_key(key, titles.get(product, "")))
        for product, key in groups.items()
    }


def _replace_products(
    sql: Sql, products: Mapping[int, tuple[str, str]], before: _Sums, after: _Sums
) -> None:
    """Choose the variant that represents each product, and update the product lists.

    :param products: Maps each product's numeric id to its product key and the sort key
        of its name.
    """

    def rows(sums: _Sums) -> list[tuple[int, int]]:
        return sorted(
            {
                (list_number(path), product)
                for product, _, category in sums
                if product in products
                for path in ("", *containing_paths(category))
            }
        )

    sql.write("DELETE FROM search_products WHERE list = ? AND number = ?", rows(before))
    sql.write(
        "INSERT INTO search_products SELECT CAST(? AS BIGINT), product,"
        " CAST(? AS TEXT), CAST(? AS TEXT), availability, price, id"
        " FROM search_items WHERE product = ? ORDER BY availability, price, id LIMIT 1",
        [(number, *products[product], product) for number, product in rows(after)],
    )


def _update_sums(
    sql: Sql, changes: Iterable[_Change], products: Mapping[str, int]
) -> tuple[_Sums, _Sums]:
    """Update each product's variant count and total stock. Return old and new sums."""
    rows = sql.rows(
        "SELECT product, availability, category, items, stock FROM search_sums"
        " WHERE product IN :products",
        products=list(products.values()),
    )
    before = {row[:3]: row[3:] for row in rows}
    sums = dict(before)
    for change in changes:
        for entry, sign in ((change.old, -1), (change.new, 1)):
            if entry:
                key = (products[entry.product_key], entry.availability, entry.category)
                items, stock = sums.get(key, (0, 0))
                sums[key] = (items + sign, stock + sign * entry.stock)
    after = {key: values for key, values in sums.items() if values[0]}
    sql.write(
        "DELETE FROM search_sums"
        " WHERE product = ? AND availability = ? AND category = ?",
        [key for key in before if key not in after],
    )
    sql.write(
        "INSERT INTO search_sums VALUES (?, ?, ?, ?, ?)"
        " ON CONFLICT (product, availability, category)"
        " DO UPDATE SET items = excluded.items, stock = excluded.stock",
        [(*key, *values) for key, values in after.items() if before.get(key) != values],
    )
    return before, after


def _update_categories(sql: Sql, before: _Sums, after: _Sums) -> None:
    products: Counter[str] = Counter()
    visible: Counter[str] = Counter()
    for sums, sign in ((before, -1), (after, 1)):
        is_visible: dict[tuple[int, str], bool] = defaultdict(bool)
        for product, availability, category in sums:
            for path in containing_paths(category):
                is_visible[product, path] |= availability < Availability.HIDDEN
        for (_, path), shown in is_visible.items():
            products[path] += sign
            visible[path] += sign * shown
    paths = [path for path in sorted(products) if products[path] or visible[path]]
    sql.write(
        "INSERT INTO search_categories AS c VALUES (?, ?, ?, ?, ?) ON CONFLICT (path)"
        " DO UPDATE SET products = c.products + excluded.products,"
        " visible = c.visible + excluded.visible",
        [
            (
                path,
                path.rpartition(CATEGORY_SEPARATOR)[0],
                category_key(path),
                products[path],
                visible[path],
            )
            for path in paths
        ],
    )
    sql.write(
        "DELETE FROM search_categories WHERE path = ? AND products = 0",
        [(path,) for path in paths if products[path] < 0],
    )
