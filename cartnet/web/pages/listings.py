"""The pages that list products or categories: home, category and search pages."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final, cast

from cartnet.base.categories import CATEGORY_SEPARATOR, category_levels, category_url
from cartnet.base.errors import ApiError
from cartnet.base.i18n import _
from cartnet.shop.catalogue.rules import INITIAL_ITEMS
from cartnet.shop.search.calls import (
    FIND_ITEMS,
    LIST_CATEGORIES,
    SEARCH_CHARACTERS_MAX,
    Sort,
)
from cartnet.web.pages.catalogue import DisplayItems
from cartnet.web.pages.prices import list_price_note
from cartnet.web.pages.structured_data import breadcrumb_list
from cartnet.web.pages.templates import Link, Page
from cartnet.web.pages.urls import (
    all_products_url,
    picture_url,
    with_query,
)

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from cartnet.web.pages.storefront import Visit

PRODUCTS_PER_PAGE: Final = 24
CATEGORY_LINKS_MAX: Final = 12
"""The most categories that appear above a list of products. A link leads to the rest.
"""

CATEGORIES_PER_PAGE: Final = 120

_SEPARATORS: Final = re.compile(r"[\s\x00-\x1f\x7f-\x9f]+")


class _Found(DisplayItems, frozen=True):
    """The response of ``find_items``, with the corrected search text, if any."""

    searched_for: str | None = None


def breadcrumbs(levels: Sequence[str]) -> list[Link]:
    """Return the links from the home page down to a category."""
    return [
        Link(name, category_url(levels[:depth]))
        for depth, name in enumerate([_("Shop"), *levels])
    ]


async def home_page(visit: Visit) -> Page:
    """Build the home page, which lists the category that the owner chose for it.

    If no category was chosen, or it is empty, the page lists all products.
    """
    if levels := category_levels(visit.shop.home_category or ""):
        try:
            return await category_page(visit, levels, is_home=True)
        except ApiError as error:
            if error.code != "not_found":
                raise
    return await category_page(visit, (), is_home=True)


async def category_page(
    visit: Visit, levels: Sequence[str], *, is_home: bool = False
) -> Page:
    """Build the page of a category, or of all products if ``levels`` is empty."""
    path = "/" if is_home else _list_url(visit, levels)
    category = CATEGORY_SEPARATOR.join(levels) or None
    if category_levels(category or "") != list(levels):
        raise _no_such_category()
    filters = _filters(visit.query, "name")
    found = await _find(visit, filters, category=category)
    if category and found is not None and not found.items:
        # Search again without filters, to find out whether the category exists.
        everything = await visit.catalogue.read(
            FIND_ITEMS(category=category, limit=1).decoded_as(DisplayItems)
        )
        if not everything.items:
            raise _no_such_category()
    names = {"category": ", ".join(reversed(levels)), "shop": visit.shop.name}
    is_category = bool(levels) and not is_home
    if is_category:
        title = levels[-1]
        description = _("Browse %(category)s at %(shop)s and order online.") % names
    else:
        title = _("Shop") if path == "/" else _("All products")
        description = _("Browse the products of %(shop)s and order online.") % names
    trail = breadcrumbs(levels) if is_category else []
    is_first = is_home and not visit.query.get("after")
    has_hero = is_first and bool(visit.shop.headline or visit.shop.home_picture)
    heading = _("Products") if has_hero else title
    # With filters or another sort order, every page names the first unfiltered page as
    # canonical, because the unfiltered pages show the same products.
    canonical = with_query(path, after=None if filters else visit.query.get("after"))
    return Page(
        "listing.html",
        title,
        {
            **_listing_values(visit, path, filters, found),
            "heading": levels[-1] if levels else heading,
            "has_hero": has_hero,
            "is_new_shop": is_first and not (levels or filters) and _is_initial(found),
            "trail": trail,
            "categories": await _category_links(visit, levels, filters, is_home),
        },
        description,
        canonical,
        visit.preview("website", visit.shop.name if path == "/" else title, description)
        | visit.preview_url(canonical)
        | _preview_picture(visit),
        (breadcrumb_list(trail, visit.base_url),) if trail else (),
    )


async def search_page(visit: Visit) -> Page:
    """Build the page of search results, which search engines should not list."""
    words = _SEPARATORS.sub(" ", visit.query.get("q", ""))
    text = words.strip()[:SEARCH_CHARACTERS_MAX]
    filters = _filters(visit.query, "relevance" if text else "name")
    found = await _find(visit, filters, text=text or None)
    links = await _category_links(visit, (), filters)
    return Page(
        "listing.html",
        _("Search for “%(text)s”") % {"text": text} if text else _("Search results"),
        {
            **_listing_values(visit, "/search", filters, found, text),
            "heading": _("Search results"),
            "has_hero": False,
            "is_new_shop": False,
            "trail": [],
            "categories": [link._replace(is_current=False) for link in links],
        },
    )


async def category_index(visit: Visit) -> Page:
    """Build the page that lists the subcategories of ``parent``, or the top level."""
    parent, after = visit.query.get("parent", ""), visit.query.get("after") or None
    found = await visit.catalogue.read(
        LIST_CATEGORIES(parent=parent, after=after, limit=CATEGORIES_PER_PAGE)
    )
    if parent and not found.categories:
        raise _no_such_category()
    title = _("Categories")
    return Page(
        "categories.html",
        title,
        {
            "trail": [*breadcrumbs(category_levels(parent)), Link(title, "")],
            "categories": [
                (each, category_url(category_levels(each.path)))
                for each in found.categories
            ],
            "next_url": found.next
            and with_query("/categories", parent=parent, after=found.next),
        },
        _("Browse %(shop)s by category.") % {"shop": visit.shop.name},
        with_query("/categories", parent=parent, after=after),
    )


def _is_initial(found: _Found | None) -> bool:
    """Return whether a list consists of the demo items of a new shop."""
    listed = [(item.id, item.name) for item in found.items] if found else []
    return listed == [(item.id, item.name) for item in INITIAL_ITEMS]


def _preview_picture(visit: Visit) -> dict[str, str]:
    picture = visit.shop.home_picture or visit.shop.logo
    if not (picture and visit.base_url):
        return {}
    return {"og:image": f"{picture_url(picture, visit.base_url)}?width=1200"}


def _no_such_category() -> ApiError:
    return ApiError("not_found", "there is no such category")


def _filters(query: Mapping[str, str], default_sort: str) -> dict[str, str]:
    """Return the query's ``sort`` and ``in_stock``, if valid and not default."""
    filters = {}
    if query.get("sort") in {"name", "price", "-price"} - {default_sort}:
        filters["sort"] = query["sort"]
    if query.get("in_stock") in ("1", "true"):
        filters["in_stock"] = "1"
    return filters


async def _find(
    visit: Visit,
    filters: Mapping[str, str],
    *,
    category: str | None = None,
    text: str | None = None,
) -> _Found | None:
    """Return a page of products, or None if the search takes too much work."""
    search = FIND_ITEMS(
        category=category,
        text=text,
        forgiving=bool(text),
        sort=cast("Sort | None", filters.get("sort")),
        in_stock="in_stock" in filters,
        after=visit.query.get("after") or None,
        limit=PRODUCTS_PER_PAGE,
    )
    try:
        return await visit.catalogue.read(search.decoded_as(_Found))
    except ApiError as error:
        if error.code != "too_large":
            raise
        return None


def _listing_values(
    visit: Visit,
    path: str,
    filters: Mapping[str, str],
    found: _Found | None,
    text: str = "",
) -> dict[str, object]:
    is_refused, found = found is None, found or _Found([])
    return {
        "is_refused": is_refused,
        "path": path,
        "search_text": text,
        "price_note": list_price_note(visit.shop, found.items),
        "filters": filters,
        "found": found,
        "first_url": visit.query.get("after") and with_query(path, q=text, **filters),
        "next_url": found.next
        and with_query(path, q=text, **filters, after=found.next),
    }


def _list_url(visit: Visit, levels: Sequence[str]) -> str:
    return category_url(levels) if levels else all_products_url(visit.shop)


async def _category_links(
    visit: Visit,
    levels: Sequence[str],
    filters: Mapping[str, str],
    is_home: bool = False,
) -> list[Link]:
    """Return links to a category's subcategories, or else to its siblings.

    The home page links to the top level, whichever category it shows.
    """

    async def children(parent: Sequence[str]) -> list[str]:
        found = await visit.catalogue.read_optional(
            LIST_CATEGORIES(
                parent=CATEGORY_SEPARATOR.join(parent), limit=CATEGORY_LINKS_MAX + 1
            )
        )
        return [each.name for each in found.categories] if found else []

    def link(name: str, *target: str) -> Link:
        url = with_query(_list_url(visit, target), **filters)
        return Link(name, url, is_current=target == tuple(levels))

    parent = () if is_home else levels
    names = await children(parent)
    if parent and not names:
        parent = levels[:-1]
        names = await children(parent)
    if not names:
        return []
    shown = names[:CATEGORY_LINKS_MAX]
    if len(parent) < len(levels) and levels[len(parent)] not in shown:
        shown.insert(0, levels[len(parent)])
    links = [link(_("All"), *parent), *(link(name, *parent, name) for name in shown)]
    if len(names) > CATEGORY_LINKS_MAX:
        index = with_query("/categories", parent=CATEGORY_SEPARATOR.join(parent))
        links.append(Link(_("More categories"), index))
    return links
