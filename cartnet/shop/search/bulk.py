"""Writes a whole catalogue to an empty search index in SQLite.

The resulting rows are the same as those that ``updates.py`` would write.

Inserting into a B-tree at random places rewrites a page of the file for each row. So
items are only appended here, and the other tables and the SQL indexes are derived from
them at the end, in sorted order. The tables ``bulk_*`` exist only until then.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from cartnet.base.categories import CATEGORY_SEPARATOR
from cartnet.shop.catalogue.results import Item
from cartnet.shop.search.schema import INDEXES, VISIBLE, Sql, State, Text
from cartnet.shop.search.text import category_key, name_key
from cartnet.shop.search.updates import (
    INSERT_ITEM,
    add_to_totals,
    containing_paths,
    group_key,
    group_name_key,
    id_hash,
    list_number,
    make_entry,
)

PREPARE: Final = (
    # For each item, the keys that its product gets if the item is chosen to represent
    # it.
    "CREATE TABLE bulk_keys (number INTEGER PRIMARY KEY, product_key, name_key)",
    "CREATE TABLE bulk_groups (product_key TEXT PRIMARY KEY, product) WITHOUT ROWID",
    # For each set of categories, the product lists in which its items appear.
    "CREATE TABLE bulk_paths (category TEXT, path TEXT, list, parent, sort_key,"
    " PRIMARY KEY (category, path)) WITHOUT ROWID",
)
"""The statements to run before the first :func:`append`."""

FINISH: Final = (
    *(f"CREATE {index}" for index in INDEXES if "ON search_items" in index),
    "INSERT INTO search_sums"
    " SELECT product, availability, category, count(*), sum(stock)"
    " FROM search_items GROUP BY 1, 2, 3 ORDER BY 1, 2, 3",
    "INSERT OR IGNORE INTO search_products"
    " SELECT p.list, s.product, k.product_key, k.name_key, i.availability, i.price,"
    " i.id FROM search_sums s CROSS JOIN search_items i CROSS JOIN bulk_keys k"
    " CROSS JOIN bulk_paths p WHERE p.category = s.category AND k.number = i.number"
    " AND i.number = (SELECT number FROM search_items"
    " WHERE product = s.product ORDER BY availability, price, id LIMIT 1)"
    " ORDER BY 1, 2",
    "INSERT INTO search_categories"
    " SELECT path, parent, sort_key, count(DISTINCT product),"
    f" count(DISTINCT CASE WHEN {VISIBLE} THEN product END)"
    " FROM search_sums s CROSS JOIN bulk_paths p ON p.category = s.category"
    " WHERE path <> '' GROUP BY path",
    *(f"DROP TABLE bulk_{name}" for name in ("keys", "groups", "paths")),
    *(f"CREATE {index}" for index in INDEXES if "ON search_items" not in index),
)
"""The statements to run after the last :func:`append`. They may take seconds each."""


def append(
    sql: Sql, state: State, items: Sequence[Item], descriptions: Mapping[str, str]
) -> dict[int, Text]:
    """Store items that the index does not have yet, and update ``state``'s totals.

    :return: the items' searchable texts, which the caller must pass to
        ``Sql.index_texts``.
    """
    known = dict(
        sql.rows(
            "SELECT product_key, product FROM bulk_groups WHERE product_key IN :keys",
            keys=sorted({group_key(item.group) for item in items if item.group}),
        )
    )
    rows, keys, groups, texts = [], [], [], {}
    for item in items:
        entry = make_entry(item, descriptions.get(item.id, ""))
        key = entry.product_key
        number = state.last_number = state.last_number + 1
        product = known.setdefault(key, number)
        if item.group:
            keys.append((number, key, group_name_key(key, entry.title)))
            if product == number:
                groups.append((key, product))
        else:
            keys.append((number, key, name_key(item.title or item.name)))
        rows.append((number, product, item.id, id_hash(item.id), *entry[:11]))
        texts[number] = entry.text
        add_to_totals(state, entry, 1)
        state.products += product == number
    sql.write(INSERT_ITEM, rows)
    sql.write(
        "INSERT INTO search_texts VALUES (?, ?, ?)",
        [(number, text.title, text.words) for number, text in texts.items()],
    )
    sql.write("INSERT INTO bulk_keys VALUES (?, ?, ?)", keys)
    sql.write("INSERT INTO bulk_groups VALUES (?, ?)", groups)
    _add_paths(sql, {text.category for text in texts.values()})
    return texts


def _add_paths(sql: Sql, categories: set[str]) -> None:
    known = sql.rows(
        "SELECT category FROM bulk_paths WHERE category IN :categories AND path = ''",
        categories=sorted(categories),
    )
    sql.write(
        "INSERT INTO bulk_paths VALUES (?, ?, ?, ?, ?)",
        [
            (
                category,
                path,
                list_number(path),
                path.rpartition(CATEGORY_SEPARATOR)[0],
                category_key(path),
            )
            for category in sorted(categories - {each for (each,) in known})
            for path in ("", *containing_paths(category))
        ],
    )
