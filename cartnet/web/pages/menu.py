"""Builds the header's menu from the owner's links and the catalogue's categories."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final
from unicodedata import east_asian_width

from cartnet.base.categories import (
    CATEGORY_SEPARATOR,
    category_levels,
    category_url,
    parse_category_url,
)
from cartnet.shop.pages.calls import LIST_PAGES
from cartnet.shop.redirects.calls import FIND_REDIRECT
from cartnet.shop.redirects.paths import path_of
from cartnet.shop.search.calls import LIST_CATEGORIES
from cartnet.shop.settings.entries import MenuLink
from cartnet.shop.settings.model import Settings
from cartnet.web.pages.catalogue import CatalogueReader
from cartnet.web.pages.urls import page_url

_SUBCATEGORIES_SHOWN: Final = 12

# These sizes are in rem, and follow css/shop/header.css.
_BREAKPOINTS: Final = (60, 70, 80)
_HEADER_SPACING: Final = 6
_LINK_FONT: Final = 0.9375
_LINK_GAP: Final = 1.5
_SUBMENU_BUTTON: Final = 1
_NAME_FONT: Final = 1.5  # Includes the extra width of bold type.
_COMPACT_LOGO: Final = 3.5
_WIDE_LOGO: Final = 14
_SEARCH_AND_ICONS: Final = 13


@dataclass(frozen=True)
class MenuEntry:
    """A link in the menu, with the subcategories that open under it.

    :ivar has_more: whether the category has more subcategories than the menu shows.
    """

    link: MenuLink
    subcategories: tuple[MenuLink, ...] = ()
    has_more: bool = False


async def read_menu(shop: Settings, catalogue: CatalogueReader) -> list[MenuEntry]:
    """Return the menu's entries, without links to empty categories or missing pages.

    The saved menu keeps such a link, so it returns with the category's products. If its
    target cannot be looked up quickly, a link stays, without subcategories.
    """
    missing = await _find_missing_pages(shop, catalogue)
    links = [link for link in shop.menu if path_of(link.path) not in missing]
    paths = [parse_category_url(link.path)[0] for link in links]
    parents = dict.fromkeys(_parent_of(path) for path in paths if path)
    listed = {
        parent: await catalogue.read_extra(LIST_CATEGORIES(parent=parent, may_lag=True))
        for parent in parents
    }
    entries = []
    for link, path in zip(links, paths, strict=True):
        siblings = listed[_parent_of(path)] if path else None
        if siblings is None:
            entries.append(MenuEntry(link))
            continue
        category = next((c for c in siblings.categories if c.path == path), None)
        may_be_on_later_page = category is None and siblings.next is not None
        if may_be_on_later_page or (category and category.children):
            entries.append(await _with_subcategories(link, path, catalogue))
        elif category:
            entries.append(MenuEntry(link))
    return entries


async def _find_missing_pages(shop: Settings, catalogue: CatalogueReader) -> list[str]:
    """Return the menu's addresses of pages that neither exist nor redirect.

    The footer's pages are assumed to exist, so that a usual menu needs no call.
    """
    in_footer = {page.url for page in shop.pages}
    paths = dict.fromkeys(path_of(link.path) for link in shop.menu)
    doubtful = [p for p in paths if p.startswith(page_url("")) and p not in in_footer]
    listed = await catalogue.read_extra(LIST_PAGES()) if doubtful else None
    if listed is None:
        return []
    stored = {page_url(page.slug) for page in listed.pages}
    return [
        path
        for path in doubtful
        if path not in stored and await catalogue.is_missing(FIND_REDIRECT(path=path))
    ]


def _parent_of(path: str) -> str:
    return path.rpartition(CATEGORY_SEPARATOR)[0]


async def _with_subcategories(
    link: MenuLink, path: str, catalogue: CatalogueReader
) -> MenuEntry:
    call = LIST_CATEGORIES(parent=path, limit=_SUBCATEGORIES_SHOWN, may_lag=True)
    found = await catalogue.read_extra(call)
    if found is None:
        return MenuEntry(link)
    subcategories = tuple(
        MenuLink(each.name, category_url(category_levels(each.path)))
        for each in found.categories
    )
    return MenuEntry(link, subcategories, has_more=found.next is not None)


def one_row_breakpoint(shop: Settings, entries: Sequence[MenuEntry]) -> int | None:
    """Return the window's width, in rem, from which the menu fits in the header's row.

    Return None if the menu needs a row of its own. The width is an estimate, because a
    script could measure it only after the first paint, and would then shift the page.
    """
    menu = sum(
        _LINK_FONT * _estimate_ems(entry.link.label)
        + _LINK_GAP
        + (_SUBMENU_BUTTON if entry.subcategories else 0)
        for entry in entries
    )
    brand = _NAME_FONT * _estimate_ems(shop.name)
    if shop.logo:
        brand = max(_WIDE_LOGO, _COMPACT_LOGO + brand)
    # The menu is centred, so that it stays in place when the logo arrives.
    needed = menu + 2 * max(brand, _SEARCH_AND_ICONS) + _HEADER_SPACING
    return next((width for width in _BREAKPOINTS if needed <= width), None)


def _estimate_ems(text: str) -> float:
    """Estimate the width of a text in a wide font, in em."""

    def width(character: str) -> float:
        if east_asian_width(character) in ("W", "F"):
            return 1
        return 0.75 if character.isupper() else 0.55

    return sum(map(width, text))
