"""Reads products and categories from the product index."""

from typing import Any, NamedTuple

from msgspec.structs import replace

from cartnet.shop.product_ids.calls import (
    PAGE_PRODUCTS,
    PageProductsArgs,
    Product,
    ProductPage,
)
from cartnet.shop.product_ids.tables import ProductIdRow
from cartnet.web.woocommerce.product_body import category_body, product_body
from cartnet.web.woocommerce.wire import AppRequest


class Entry(NamedTuple):
    """A product or category, as it is stored and as an app sees it.

    :ivar product: None for a category.
    """

    row: ProductIdRow
    product: Product | None
    body: dict[str, Any]


async def read_entries(
    request: AppRequest, args: PageProductsArgs, modified_until: int | None = None
) -> tuple[list[Entry], int]:
    """Return the entries of a full page, and the length of the whole list."""
    entries = []

    def add(page: ProductPage) -> None:
        for row in page.rows:
            if product := page.products.get(row.id):
                time = min(row.modified_at, modified_until or row.modified_at)
                dated = replace(row, modified_at=time)
                body = product_body(dated, product, request.site)
            else:
                body = category_body(row, request.site)
            entries.append(Entry(row, product, body))

    while True:
        page = await request.ask_inventory(PAGE_PRODUCTS.bind(args))
        await request.environment.in_thread(add, page)  # It renders Markdown.
        count = len(page.rows)
        args = replace(args, offset=args.offset + count, limit=args.limit - count)
        if not args.limit or args.offset >= page.total:
            return entries, page.total
