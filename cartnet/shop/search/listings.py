"""Reads the categories, the stock summary and the sitemap's ids from the index."""

from typing import Final

from cartnet.base.categories import CATEGORY_SEPARATOR, category_path
from cartnet.shop.search import finder
from cartnet.shop.search.calls import FindItemsArgs, ListCategoriesArgs, ListItemIdsArgs
from cartnet.shop.search.results import Categories, Category, ItemIdPage, StockSummary
from cartnet.shop.search.schema import STOCK_MATTERS, VISIBLE, Sql, read_state
from cartnet.shop.search.text import category_key
from cartnet.shop.search.updates import id_hash

LOWEST_ITEMS_MAX: Final = 20
"""The most items that the stock summary lists."""

IDS_PER_PART: Final = 5_000
"""The sitemap is split into parts that average at most this many item ids."""

IDS_PER_PAGE_MAX: Final = 2_000
"""The most item ids that one call returns when it lists a sitemap file's items."""

PICTURED_CATEGORIES_MAX: Final = 12
"""The most categories that get a picture in one response of ``list_categories``."""

_HASHES: Final = 2**32


def categories(sql: Sql, args: ListCategoriesArgs) -> Categories:
    """Return a page of categories."""
    count = "products" if args.all else "visible"
    after = category_path(args.after or "")
    rows = sql.rows(
        f"SELECT path, {count}, (SELECT count(*) FROM search_categories child"
        f" WHERE child.parent = c.path AND child.{count} > 0)"
        f" FROM search_categories c WHERE {count} > 0"
        f"{'' if args.parent is None else ' AND parent = :parent'}"
        " AND (sort_key, path) > (:key, :after) ORDER BY sort_key, path LIMIT :limit",
        parent=category_path(args.parent or ""),
        key=category_key(after),
        after=after,
        limit=args.limit + 1,
    )
    page = tuple(
        Category(path, path.rpartition(CATEGORY_SEPARATOR)[2], products, children)
        for path, products, children in rows[: args.limit]
    )
    return Categories(page, page[-1].path if len(rows) > len(page) else None)


def picture_candidates(sql: Sql, page: Categories) -> dict[str, list[str]]:
    """Return the items whose picture may stand for each category, the best first."""
    candidates = {}
    for each in page.categories[:PICTURED_CATEGORIES_MAX]:
        search = FindItemsArgs(category=each.path, limit=8, featured=True)
        hits = finder.find(sql, search).hits
        candidates[each.path] = [i for h in hits for i in (h.item, h.pictured) if i]
    return candidates


def stock_summary(sql: Sql, threshold: int) -> tuple[StockSummary, list[str]]:
    """Return the stock totals, and the ids of the items with the least stock.

    The caller looks these items up, to fill in the summary's field ``lowest``.
    """
    state = read_state(sql)
    tracked = f"FROM search_items WHERE {STOCK_MATTERS}"
    ((low,),) = sql.rows(f"SELECT count(*) {tracked} AND stock <= :n", n=threshold)
    lowest = sql.rows(
        f"SELECT id {tracked} ORDER BY stock, id LIMIT {LOWEST_ITEMS_MAX}"
    )
    summary = StockSummary(
        state.items, state.products, state.hidden, state.units, state.sold_out, low, ()
    )
    return summary, [item for (item,) in lowest]


def item_ids(sql: Sql, args: ListItemIdsArgs) -> ItemIdPage:
    """Return a page of the item ids that belong to one sitemap file.

    Ids are assigned to files by hash.
    """
    state = read_state(sql)
    parts = max(1, -((state.hidden - state.items) // IDS_PER_PART))
    start = (_HASHES * args.part // parts, "")
    if args.after is not None:
        start = max(start, (id_hash(args.after), args.after))
    rows = sql.rows(
        f"SELECT id FROM search_items WHERE {VISIBLE} AND (id_hash, id) > (:hash, :id)"
        " AND id_hash < :end ORDER BY id_hash, id LIMIT :limit",
        hash=start[0],
        id=start[1],
        end=_HASHES * (args.part + 1) // parts,
        limit=IDS_PER_PAGE_MAX + 1,
    )
    ids = tuple(item for (item,) in rows[:IDS_PER_PAGE_MAX])
    return ItemIdPage(parts, ids, ids[-1] if len(rows) > len(ids) else None)
