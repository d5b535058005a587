"""Looks up the ids of items, and lists products and categories."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.categories import category_paths
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.replication.objects.group import version
from cartnet.replication.objects.tables import Tables, padded
from cartnet.shop.catalogue import sale_prices, view
from cartnet.shop.catalogue.rules import (
    to_response,
    with_description,
    with_scheduled_sale,
)
from cartnet.shop.catalogue.tables import HAS_SELLING_FIELDS, ItemRow
from cartnet.shop.product_ids.calls import (
    PageProductsArgs,
    Product,
    ProductIds,
    ProductPage,
)
from cartnet.shop.product_ids.machine import variants_of
from cartnet.shop.product_ids.tables import HIDDEN, REMOVED, SOLD_OUT, ProductIdRow

_VARIATIONS_MAX: Final = 2_500
_OPTIONS_MAX: Final = 500
"""The most variants and option values that one group lists, so that it fits a page."""

_TYPES: Final = {
    "simple": "kind = 'item' AND parent_id = 0",
    "variable": "kind = 'group'",
    "variation": "kind = 'item' AND parent_id > 0",
    "category": "kind = 'category'",
}

_AWAITED: Final = f"""SELECT item FROM items
WHERE {HAS_SELLING_FIELDS} AND removed = 0 AND preorder_date IS NOT NULL"""  # noqa: S608 (made of constants)

_IS_PREORDER: Final = f"""CASE WHEN kind = 'item' THEN name IN ({_AWAITED})
WHEN kind = 'group' THEN NOT EXISTS (
  SELECT 1 FROM product_ids AS v WHERE v.parent_id > 0 AND v.parent_id = product_ids.id
  AND v.availability = product_ids.availability AND v.name NOT IN ({_AWAITED})) END"""  # noqa: S608 (made of constants)
"""The condition that an item, or each of a group's available variants, is awaited."""


def find_ids(tables: Tables, skus: Sequence[str]) -> dict[str, ProductIds]:
    """Return ids by SKU. Unindexed items are left out, and unknown ones get 0."""
    tables.load(ItemRow, skus)
    tables.load(ProductIdRow, [("item", sku) for sku in skus])
    found = {}
    for sku in skus:
        item, row = view.get(tables, sku), tables.get(ProductIdRow, ("item", sku))
        if item is None:
            found[sku] = ProductIds()
        elif row and not item.item_group:
            found[sku] = ProductIds(row.id)
        elif row and (group := tables.get(ProductIdRow, ("group", item.item_group))):
            found[sku] = ProductIds(group.id, row.id)
    return found


def page(tables: Tables, args: PageProductsArgs) -> ProductPage:
    """Select rows from the index, and add their current values from the catalogue."""
    conditions = list(_conditions(args))
    where = " AND ".join(f"({sql})" for sql, _ in conditions)
    values = [value for _, given in conditions for value in given]
    direction = "DESC" if args.descending else "ASC"
    order = f"ORDER BY {args.sort} {direction}, id {direction} LIMIT ? OFFSET ?"
    rows = tables.select(
        ProductIdRow, f"{where} {order}", *values, args.limit, args.offset
    )
    count = f"SELECT COUNT(*) FROM product_ids WHERE {where}"  # noqa: S608 (constants)
    tables.cursor.execute(count, values)
    total = int(tables.cursor.fetchone()[0])
    found, length = ProductPage(total, [], {}, version(tables)), 0
    skus = [row.name for row in rows if row.kind == "item"]
    tables.load(ItemRow, skus)
    view.description_rows(tables, skus)
    for row in rows:
        product = None if row.kind == "category" else _product(tables, row)
        length += len(msgspec.json.encode((row, row.id, product)))
        if length > ORDERS_PAGE_BYTES_MAX and found.rows:
            break
        found.rows.append(row)
        if product:
            found.products[row.id] = product
    return found


def _conditions(args: PageProductsArgs) -> Iterator[tuple[str, Sequence[object]]]:
    """Yield the SQL and the parameters of each filter."""
    yield f"availability < {REMOVED}", ()
    yield " OR ".join(_TYPES[each] for each in args.types) or "1 = 0", ()
    for sql, listed in (
        ("id IN", args.ids),
        ("id NOT IN", args.exclude),
        ("parent_id IN", args.parents),
        ("folded_sku IN", [sku.casefold() for sku in args.skus]),
    ):
        if listed:
            keys = padded(listed)
            yield f"{sql} ({', '.join('?' * len(keys))})", keys
    for sql, value in (
        (f"(availability & {HIDDEN}) / {HIDDEN} = ?", args.hidden),
        (f"(availability & {SOLD_OUT}) = ?", args.sold_out),
        ("created_at >= ?", args.since),
        ("created_at <= ?", args.until),
        ("modified_at >= ?", args.modified_since),
    ):
        if value is not None:
            yield sql, [int(value)]
    if args.only_preorders:
        yield _IS_PREORDER, ()
    if patterns := [f"% {each} %" for each in args.categories]:
        yield " OR ".join(["category_ids LIKE ?"] * len(patterns)), patterns
    if args.text:
        escaped = re.sub("[!%_]", r"!\g<0>", args.text.casefold())
        sql = "folded_title LIKE ? ESCAPE '!' OR folded_sku LIKE ? ESCAPE '!'"
        yield sql, [f"%{escaped}%"] * 2


def _product(tables: Tables, row: ProductIdRow) -> Product:
    is_group = row.kind == "group"
    variants = variants_of(tables, row.id, _VARIATIONS_MAX) if is_group else []
    skus = [each.name for each in variants or [row]]
    tables.load(ItemRow, skus)
    # An item that has just been removed stays, because a short page would end a sync.
    stored = [each for sku in skus if (each := view.get(tables, sku))]
    items = [to_response(each, None) for each in stored]
    options = {
        option
        for item in items
        if item.group
        for option in (item.options or {"Option": item.option or item.name}).items()
    }
    paths = category_paths(items[0].category or "", items[0].extra_categories or ())
    categories = (tables.get(ProductIdRow, ("category", path)) for path in paths)
    classes = {(each.tax_class, each.tax_class_app) for each in stored}
    # A hidden variant counts only if the whole product is hidden.
    offered = [each for each in items if items[0].hidden or not each.hidden]
    is_on_shelf = any(each.stock and not each.preorder_date for each in offered)
    first = with_scheduled_sale(with_description(tables, items[0]), stored[0])
    if any(each.shipping_class != first.shipping_class for each in items):
        first = replace(first, shipping_class=None)
    if not all(each.available_from for each in offered):
        first = replace(first, available_from=None)
    shipping = {(each.shipping_class, each.shipping_class_app) for each in stored}
    return Product(
        first,
        sale_prices.reduced(stored[0], sale_prices.schedule(tables)).price,
        {each.name: each.id for each in categories if each},
        sorted(each.id for each in variants),
        sorted(options)[:_OPTIONS_MAX],
        stored[0].tax_class_app if len(classes) == 1 else None,
        has_variant_in_stock=is_group and is_on_shelf,
        shipping_class_app=stored[0].shipping_class_app if len(shipping) == 1 else None,
    )
