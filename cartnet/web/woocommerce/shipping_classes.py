"""Lists shipping classes, and translates the one that an app gives a product.

A class is only a label, so it exists while an item or a shipping method names it.
"""

from typing import Any, Final

from cartnet.shop.catalogue.calls import LIST_SHIPPING_CLASSES
from cartnet.web.woocommerce.product_body import shipping_class_id, to_slug
from cartnet.web.woocommerce.wire import (
    AppRequest,
    Page,
    Route,
    WooError,
    invalid,
    links,
)

_COLLECTION: Final = "products/shipping_classes"


async def find_class(request: AppRequest, written: object) -> str:
    """Return the class that has a slug. An unknown slug names a new class."""
    if not isinstance(written, str) or not (name := written.strip()):
        raise invalid(f"shipping_class must be a slug. See {_COLLECTION}.")
    in_rules = _named_by_methods(request)
    if matches := _with_slug(name, sorted(in_rules)):
        return name if name in matches else matches[0]
    request.ignore(
        "A shipping_class has no effect on shipping until a shipping method names it."
        " See Settings → Shipping."
    )
    matches = _with_slug(name, await _names(request))
    return name if name in matches or not matches else matches[0]


def _with_slug(text: str, names: list[str]) -> list[str]:
    slug = to_slug(text) or text
    return [name for name in names if (to_slug(name) or name) == slug]


def _named_by_methods(request: AppRequest) -> set[str]:
    methods = request.site.settings.shipping_methods
    return {name for method in methods for name in method.named_classes}


async def _names(request: AppRequest) -> list[str]:
    of_items = (await request.send(LIST_SHIPPING_CLASSES())).classes
    return sorted(_named_by_methods(request).union(of_items))


async def _bodies(request: AppRequest) -> list[dict[str, Any]]:
    return [
        {
            "id": shipping_class_id(name),
            "name": name,
            "slug": to_slug(name) or name,
            "description": "",
            **links(request.site, _COLLECTION, shipping_class_id(name)),
        }
        for name in await _names(request)
    ]


async def _list(request: AppRequest) -> Page:
    query = request.query
    slugs, text = query.values("slug"), (query.text("search") or "").casefold()
    included, excluded = query.integers("include"), query.integers("exclude")
    entries = [
        each
        for each in await _bodies(request)
        if (not slugs or each["slug"] in slugs)
        and text in each["name"].casefold()
        and (not included or each["id"] in included)
        and each["id"] not in excluded
    ]
    sort = query.choice("orderby", ("name", "slug", "id"), "name")
    is_descending = query.choice("order", ("asc", "desc"), "asc") == "desc"
    entries.sort(key=lambda each: each[sort], reverse=is_descending)
    return query.page(entries)


async def _get(request: AppRequest) -> dict[str, Any]:
    for each in await _bodies(request):
        if each["id"] == request.path["id"]:
            return each
    raise WooError(404, "woocommerce_rest_term_invalid", "No class has this id.")


ROUTES: Final = (
    Route("GET", _COLLECTION, _list, ("product", "hide_empty")),
    Route("GET", _COLLECTION + "/{id}", _get),
)
