"""The pages that list products or categories: home, category, offers and search."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple, cast

from msgspec.structs import replace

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
from cartnet.shop.search.results import Category, OptionValues
from cartnet.web.pages.catalogue import DisplayItem, DisplayItems
from cartnet.web.pages.lists.category_links import CategoryLinks
from cartnet.web.pages.option_filters import Checkbox, OptionSelection, Swatches
from cartnet.web.pages.prices import list_price_note
from cartnet.web.pages.product_reviews import with_ratings
from cartnet.web.pages.structured_data import breadcrumb_list
from cartnet.web.pages.templates import Link, Page
from cartnet.web.pages.urls import (
    OFFERS_PATH,
    OPTIONS_SEPARATOR,
    list_url,
    picture_url,
    with_query,
)
lazy from cartnet.web.pages.storefront import Visit

PRODUCTS_PER_PAGE: Final = 24
CATEGORIES_PER_PAGE: Final = 120

HOME_CATEGORIES_MAX: Final = 6
"""The most categories that the home page shows with pictures."""

HOME_OFFERS_MAX: Final = 4
"""The most reduced products that the home page shows above its list."""

_TILE_CANDIDATES: Final = 8
"""The products in stock among which a category's tile looks for its picture."""

_SEPARATORS: Final = re.compile(r"[\s\x00-\x1f\x7f-\x9f]+")


class _Found(DisplayItems, frozen=True):
    """The response of ``find_items``, with the corrected search text, if any."""

    searched_for: str | None = None
    featured: bool = False
    option_values: tuple[OptionValues, ...] = ()
    option_values_capped: bool = False


class _Chip(NamedTuple):
    """A filter that is on, with its checkbox's value and the list's URL without it."""

    label: str
    value: str
    url: str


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
    path = "/" if is_home else list_url(visit.shop, levels)
    category = CATEGORY_SEPARATOR.join(levels) or None
    if category_levels(category or "") != list(levels):
        raise _no_such_category()
    selection = OptionSelection(visit.shop, visit.query)
    found, filters = await _find(visit, selection, category=category)
    if category and found is not None and not found.items:
        # Search again without filters, to find out whether the category exists. A
        # sold-out category keeps its own page, but must not leave the home page empty.
        in_stock = is_home and visit.shop.hide_sold_out
        search = FIND_ITEMS(category=category, in_stock=in_stock, limit=1)
        everything = await visit.catalogue.read(search.decoded_as(DisplayItems))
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
    has_tiles = is_first and visit.shop.home_categories
    # The home page links to the top level, whichever category it shows.
    nearby = await CategoryLinks.read(visit, () if is_home else levels, has_tiles)
    links = nearby.beside_menu(levels, _with_options(filters, selection), is_home)
    tiles = await _home_tiles(visit, nearby.categories) if has_tiles else []
    offers = await _home_offers(visit) if is_first and visit.shop.home_offers else []
    text = visit.shop.home_text if is_first else None
    heading = _("Products") if has_hero or text or tiles or offers else title
    canonical = _canonical(visit, path, filters, selection)
    return Page(
        "listing.html",
        title,
        {
            **_listing_values(visit, path, filters, selection, found),
            "heading": levels[-1] if levels else heading,
            "has_hero": has_hero,
            "home_html": text and await visit.markdown.render(text),
            "is_new_shop": is_first and not (levels or filters) and _is_initial(found),
            "trail": trail,
            "categories": links,
            "tiles": [(c, category_url([c.name])) for c in tiles[:HOME_CATEGORIES_MAX]],
            "has_more_tiles": len(tiles) > HOME_CATEGORIES_MAX,
            "offers": offers,
        },
        description,
        canonical,
        visit.preview("website", visit.shop.name if path == "/" else title, description)
        | visit.preview_url(canonical or path)
        | _preview_picture(visit),
        (breadcrumb_list(trail, visit.base_url),) if trail else (),
        status=selection.status,
    )


async def offers_page(visit: Visit) -> Page:
    """Build the page of the products that show a reduction."""
    selection = OptionSelection(visit.shop, visit.query)
    found, filters = await _find(visit, selection, reduced=True)
    title, canonical = _("Offers"), _canonical(visit, OFFERS_PATH, filters, selection)
    description = _("Reduced products at %(shop)s.") % {"shop": visit.shop.name}
    return Page(
        "listing.html",
        title,
        {
            **_listing_values(visit, OFFERS_PATH, filters, selection, found),
            "heading": title,
            "trail": [*breadcrumbs(()), Link(title, OFFERS_PATH)],
        },
        description,
        canonical,
        visit.preview("website", title, description)
        | visit.preview_url(canonical or OFFERS_PATH)
        | _preview_picture(visit),
        status=selection.status,
    )


async def search_page(visit: Visit) -> Page:
    """Build the page of search results, which search engines should not list."""
    words = _SEPARATORS.sub(" ", visit.query.get("q", ""))
    text = words.strip()[:SEARCH_CHARACTERS_MAX]
    selection = OptionSelection(visit.shop, visit.query)
    found, filters = await _find(visit, selection, text=text or None)
    top_level = await CategoryLinks.read(visit, ())
    title = _("Search for “%(text)s”") % {"text": text} if text else _("Search results")
    return Page(
        "listing.html",
        title,
        {
            **_listing_values(visit, "/search", filters, selection, found, text),
            "heading": title,
            "categories": top_level.all(_with_options(filters, selection)),
        },
        status=selection.status,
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


async def _home_tiles(visit: Visit, categories: Sequence[Category]) -> list[Category]:
    """Return the categories for the home page's tiles, or none if there is only one."""
    tiles = _in_menu_order(visit, categories)
    if visit.shop.hide_sold_out:
        tiles = await _without_sold_out(visit, tiles)
    return tiles if len(tiles) > 1 else []


async def _without_sold_out(visit: Visit, tiles: list[Category]) -> list[Category]:
    """Return the first tiles that have products in stock, with a picture of one."""
    kept: list[Category] = []
    for tile in tiles:
        if len(kept) > HOME_CATEGORIES_MAX:
            break
        search = FIND_ITEMS(
            category=tile.path, in_stock=True, sort="featured", limit=_TILE_CANDIDATES
        )
        found = await visit.catalogue.read_extra(search.decoded_as(DisplayItems))
        if found is None:
            kept.append(tile)
        elif found.items:
            picture = next((each.picture for each in found.items if each.picture), None)
            kept.append(replace(tile, picture=picture))
    return kept


def _in_menu_order(visit: Visit, categories: Sequence[Category]) -> list[Category]:
    """Sort the top-level categories of the owner's menu before the others."""
    places = {link.path: place for place, link in enumerate(visit.shop.menu)}
    last = len(visit.shop.menu)
    return sorted(categories, key=lambda c: places.get(category_url([c.name]), last))


async def _home_offers(visit: Visit) -> list[DisplayItem]:
    search = FIND_ITEMS(
        reduced=True,
        in_stock=True,
        sort="featured",
        with_variant_options=bool(visit.shop.swatches),
        limit=HOME_OFFERS_MAX,
    )
    found = await visit.catalogue.read_optional(search.decoded_as(DisplayItems))
    # The search index may not know yet that a sale has ended.
    offers = [item for item in found.items if item.former_price] if found else []
    return await with_ratings(visit, offers)


def _canonical(
    visit: Visit, path: str, filters: Mapping[str, str], selection: OptionSelection
) -> str | None:
    if selection.ticked or selection.error:
        return None
    # With `in_stock` or another sort order, every page names the first unfiltered page
    # as canonical, because the unfiltered pages show the same products.
    return with_query(path, after=None if filters else visit.query.get("after"))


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


def _filters(query: Mapping[str, str]) -> dict[str, str]:
    """Return the query's ``sort`` and ``in_stock``, if they are valid."""
    filters = {}
    if query.get("sort") in ("name", "price", "-price"):
        filters["sort"] = query["sort"]
    if query.get("in_stock") in ("1", "true"):
        filters["in_stock"] = "1"
    return filters


def _with_options(
    filters: Mapping[str, str], selection: OptionSelection
) -> dict[str, str]:
    """Return the query that keeps a list's filters in a link to another category."""
    ticked = () if selection.error else selection.ticked
    return {**filters, "options": OPTIONS_SEPARATOR.join(ticked)}


async def _find(
    visit: Visit,
    selection: OptionSelection,
    *,
    category: str | None = None,
    text: str | None = None,
    reduced: bool = False,
) -> tuple[_Found | None, dict[str, str]]:
    """Return a page of products, and the query's filters that are not the default.

    The page is None if the search takes too much work. If the selection is invalid, it
    has option values to choose from, but no products.
    """
    filters = _filters(visit.query)
    if visit.shop.hide_sold_out:
        filters.pop("in_stock", None)  # The visitor cannot turn this filter off.
    options = () if selection.error else selection.ticked
    search = FIND_ITEMS(
        category=category,
        text=text,
        forgiving=bool(text),
        sort=cast("Sort | None", filters.get("sort", None if text else "featured")),
        reduced=reduced,
        in_stock=visit.shop.hide_sold_out or "in_stock" in filters or bool(options),
        options=options,
        with_options=bool(visit.shop.filter_options),
        option_names=visit.shop.filter_options,
        with_variant_options=bool(visit.shop.swatches),
        after=visit.query.get("after") or None,
        limit=PRODUCTS_PER_PAGE,
    )
    try:
        found = await visit.catalogue.read(search.decoded_as(_Found))
    except ApiError as error:
        if error.code != "too_large":
            raise
        return None, filters
    if filters.get("sort") == "name" and not (text or found.featured):
        del filters["sort"]  # Until the owner arranges products, this is the default.
    if selection.error:
        found = replace(found, items=[], next=None, total=0, total_capped=False)
    elif keep := ":".join(selection.decided_names):
        found = replace(found, items=[replace(item, keep=keep) for item in found.items])
    return replace(found, items=await with_ratings(visit, found.items)), filters


def _listing_values(
    visit: Visit,
    path: str,
    filters: Mapping[str, str],
    selection: OptionSelection,
    found: _Found | None,
    text: str = "",
) -> dict[str, object]:
    is_refused = found is None or bool(selection.error)
    found = found or _Found([])
    query = {"q": text, **filters, "options": OPTIONS_SEPARATOR.join(selection.ticked)}
    checkboxes = selection.checkboxes(found.option_values)
    return {
        "has_hero": False,
        "home_html": None,
        "is_new_shop": False,
        "trail": [],
        "categories": [],
        "tiles": [],
        "offers": [],
        "is_refused": is_refused,
        "path": path,
        "search_text": text,
        "price_note": list_price_note(visit.shop, found.items),
        "filters": filters,
        "selection": selection,
        "option_filters": checkboxes,
        "chips": _chips(path, query, {} if selection.error else checkboxes),
        "swatches": Swatches(visit.shop),
        "clear_url": with_query(path, q=text, **filters),
        "found": found,
        "first_url": visit.query.get("after") and with_query(path, **query),
        "next_url": found.next and with_query(path, **query, after=found.next),
    }


def _chips(
    path: str, query: Mapping[str, str], checkboxes: Mapping[str, list[Checkbox]]
) -> list[_Chip]:
    """Return a chip for each filter that is on. Its link turns that filter off."""
    labels = {
        f"{name}:{box.value}": box.value
        for name, boxes in checkboxes.items()
        for box in boxes
        if box.is_ticked
    }
    chips = []
    for ticked, label in labels.items():
        others = OPTIONS_SEPARATOR.join(each for each in labels if each != ticked)
        url = with_query(path, **{**query, "options": others})
        chips.append(_Chip(label, ticked, url))
    if "in_stock" in query:
        url = with_query(path, **{**query, "in_stock": ""})
        chips.append(_Chip(_("Available"), "1", url))
    return chips
