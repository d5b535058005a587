"""WooCommerce's products, variations and product categories."""

from dataclasses import replace
from functools import partial
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.shop.api.field_types import ItemId, is_valid
from cartnet.shop.catalogue.calls import CHANGE_ITEMS
from cartnet.shop.product_ids.calls import (
    GET_PRODUCT_IDS,
    PAGE_PRODUCTS,
    PageProductsArgs,
    ProductSort,
    ProductType,
)
from cartnet.shop.product_ids.prices import prices_of
from cartnet.shop.product_ids.tables import HIDDEN_ALONE
from cartnet.shop.settings.entries import STANDARD_CLASS
from cartnet.web.woocommerce.product_changes import (
    NEW_PRODUCT,
    to_change,
)
from cartnet.web.woocommerce.product_reader import Entry, read_entries
from cartnet.web.woocommerce.product_variations import (
    change_variations,
    clears_shipping_class,
    is_hidden,
    mark_hidden,
    with_own_picture,
)
from cartnet.web.woocommerce.wire import (
    AppRequest,
    Page,
    Route,
    WooError,
    invalid,
    run_batch,
)

_PRODUCTS: Final[tuple[ProductType, ...]] = ("simple", "variable", "variation")
_SORTS: Final[dict[str, ProductSort]] = {
    "id": "id",
    "date": "id",
    "modified": "modified_at",
    "title": "folded_title",
    "name": "folded_title",
    "price": "price",
    "count": "product_count",
}
_HIDDEN: Final = {"any": None, "publish": False, "private": True, "draft": True}
_SOLD_OUT: Final = {
    "any": None,
    "instock": False,
    "onbackorder": False,
    "outofstock": True,
}
_STOCK_FIELDS: Final = {"stock", "track_stock"}
_UNSUPPORTED: Final = (
    *("slug", "featured", "tag", "brand", "shipping_class", "tax_class", "product"),
    *("attribute", "attribute_term", "attributes", "virtual", "downloadable"),
    *("on_sale", "min_price", "max_price", "has_price", "in_stock", "parent_exclude"),
    *("include_status", "exclude_status", "include_types", "exclude_types"),
    *("global_unique_id", "search_sku", "search_name_or_sku", "search_fields"),
)


async def _list(types: tuple[ProductType, ...], request: AppRequest) -> Page:
    query = request.query
    sort, order = ("name", "asc") if "category" in types else ("date", "desc")
    until = query.time("modified_before")
    # A product that left a window during a sync would shift the pages, and hide another
    # one. So the window's end excludes only the products that were created later.
    ends = [end for end in (query.time("before"), until) if end is not None]
    skus = query.values("sku")
    if is_valid(whole := query.text("sku") or "", ItemId):
        skus += (whole,)  # A SKU may contain a comma.
    wanted = query.values("type") or types
    stock_status = query.choice("stock_status", _SOLD_OUT, "any")
    args = PageProductsArgs(
        types=tuple(each for each in types if each in wanted),
        ids=query.integers("include"),
        exclude=query.integers("exclude"),
        parents=_parents(request) or query.integers("parent"),
        categories=query.integers("category"),
        skus=skus,
        text=query.text("search"),
        hidden=_HIDDEN[query.choice("status", _HIDDEN, "any")],
        sold_out=_SOLD_OUT[stock_status],
        only_preorders=stock_status == "onbackorder",
        since=query.time("after"),
        until=min(ends, default=None),
        modified_since=query.start_with_overlap("modified_after"),
        sort=_SORTS[query.choice("orderby", _SORTS, sort)],
        descending=query.choice("order", ("asc", "desc"), order) == "desc",
        offset=query.offset,
        limit=query.limit,
    )
    # No router validates an internal call before it is sent.
    PAGE_PRODUCTS.decode(msgspec.json.encode(args), trusted=False)
    entries, total = await read_entries(request, args, until)
    return Page([each.body for each in entries], total)


async def _list_products(request: AppRequest) -> Page:
    is_by_sku = request.query.text("sku") is not None
    return await _list(_PRODUCTS if is_by_sku else ("simple", "variable"), request)


def _parents(request: AppRequest) -> tuple[int, ...]:
    return (request.path["parent"],) if "parent" in request.path else ()


async def _find(
    request: AppRequest, number: int = 0, types: tuple[ProductType, ...] = _PRODUCTS
) -> Entry:
    ids = (number or request.path["id"],)
    args = PageProductsArgs(types, ids, parents=_parents(request))
    entries, _ = await read_entries(request, args)
    if not entries:
        message = f"Nothing here has the id {ids[0]}. It may have been removed."
        raise WooError(404, "woocommerce_rest_product_invalid_id", message)
    return entries[0]


async def _get(
    request: AppRequest, number: int = 0, types: tuple[ProductType, ...] = _PRODUCTS
) -> dict[str, Any]:
    return (await _find(request, number, types)).body


async def _update(request: AppRequest) -> dict[str, Any]:
    current = await _find(request)
    # An empty class is WooCommerce's standard one, but many apps send it by default.
    # So it counts only from the app that has set the present class.
    is_own = current.product and current.product.tax_class_app == request.app.name
    if is_own and request.body.get("tax_class") == "":
        request = replace(request, body={**request.body, "tax_class": STANDARD_CLASS})
    clears_class = await clears_shipping_class(request, current)
    change: Any = await to_change(
        request, current.body, prices_of(current.row), clears_class=clears_class
    )
    is_preorder = current.product and current.product.item.preorder_date
    if is_preorder and change.keys() & _STOCK_FIELDS:
        # An app echoes an old number, or counts a shelf that is still empty.
        change = {name: change[name] for name in change if name not in _STOCK_FIELDS}
        request.ignore("The stock of a pre-order was ignored. Set it under Products.")
    items = [current]
    if change and current.body["variations"]:
        items = await change_variations(request, current, change)
    else:
        if picture := change.pop("picture", None):
            change["pictures"] = await with_own_picture(request, current, picture)
        if change.get("hidden") and current.row.parent_id:
            await mark_hidden(request, items, HIDDEN_ALONE)
        if change.get("hidden") == is_hidden(current):
            del change["hidden"]
        if not change:
            return current.body
        await request.send(CHANGE_ITEMS(items=(change | {"ids": [current.row.name]},)))
    if "tax_class" in change and any(e.product and e.product.item.tax for e in items):
        request.ignore(
            "A tax_class has no effect while the product has its own tax rate. Remove"
            " that rate under Products."
        )
    return await _get(request)


async def _create(request: AppRequest) -> dict[str, Any]:
    body, sku = request.body, str(request.body.get("sku") or "")
    is_simple = body.get("type") in (None, "simple")
    is_priced = body.get("regular_price") is not None
    if not (is_simple and is_priced and sku and body.get("name")):
        raise invalid(
            "Apps can create only simple products, with a sku, a name and a"
            " regular_price."
        )
    blank = {**NEW_PRODUCT, "sku": body["sku"]}
    change: Any = await to_change(request, blank)
    try:
        await request.send(CHANGE_ITEMS(items=(change | {"ids": [sku]},), add=(sku,)))
    except ApiError as error:
        if error.code == "conflict" and error.details.get("item") == sku:
            raise WooError(400, "product_invalid_sku", error.message) from None
        raise
    ids = await request.ask_inventory(GET_PRODUCT_IDS(items=(sku,)))
    return await _get(request, ids[sku].product)


_VARIATIONS: Final = "products/{parent}/variations"

ROUTES: Final = (
    Route("GET", "products", _list_products, _UNSUPPORTED),
    Route("POST", "products", _create),
    Route("PUT", "products/batch", partial(run_batch, update=_update, create=_create)),
    Route("GET", "products/{id}", _get),
    Route("PUT", "products/{id}", _update),
    Route("GET", _VARIATIONS, partial(_list, ("variation",)), _UNSUPPORTED),
    Route("PUT", _VARIATIONS + "/batch", partial(run_batch, update=_update)),
    Route("GET", _VARIATIONS + "/{id}", _get),
    Route("PUT", _VARIATIONS + "/{id}", _update),
    Route("GET", "products/categories", partial(_list, ("category",)), _UNSUPPORTED),
    Route("GET", "products/categories/{id}", partial(_get, types=("category",))),
)
