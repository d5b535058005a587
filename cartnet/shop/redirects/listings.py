"""Matches other shops' addresses of product lists, and of the products below them.

An address leads to the category with that whole path, or else to the only one with that
name. In both steps, a present category precedes one that was renamed or merged. Case,
accents, punctuation, a language prefix and a page number are ignored.

For the manual:

The addresses of product lists redirect by themselves, unless you have stored a redirect
for them:

- ``/collections``, ``/collections/all`` and ``/shop/`` lead to all products.
- ``/collections/NAME`` leads to the category, also with a tag after it.
- ``/product-category/PARENT/NAME/`` and ``/shop/PARENT/NAME/`` lead to the category,
  with any number of parents. WooCommerce's German, Dutch, French, Spanish, Italian and
  Portuguese forms work too, such as ``/produkt-kategorie/`` and ``/boutique/``.

These addresses keep working after you rename or merge the category.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from typing import Final
from urllib.parse import unquote

from cartnet.base.categories import category_levels, category_url
from cartnet.base.folded_text import fold
from cartnet.shop.redirects.paths import LANGUAGE, handles_in, path_of

REDIRECT_CATEGORIES_MAX: Final = 2_000
"""The most categories among which an old category's address is looked up."""

_LISTING: Final = re.compile(
    rf"{LANGUAGE}/(?:collections(?P<collection>/[^/]+)?(?:/[^/]+)?"  # And a tag.
    r"|(?:(?P<shop>shop|store|boutique|tienda|negozio|loja|winkel)"
    r"|produ[ck]t-[ck]ategor(?:y|ie)|categori[ae]-prod(?:uit|ucto|otto|uto))"
    r"(?P<levels>(?:/[^/]+)*?)(?:/page/\d+)?)/?",
    re.IGNORECASE,
)
_PRODUCT_PAGE: Final = re.compile(
    # Squarespace and Wix.
    rf"(?:(?:/[^/]+)+/p|{LANGUAGE}/product-page)/(?P<slug>[^/]+)/?"
    # PrestaShop, which may add a variant's number and a barcode to the id and the slug.
    r"|(?:/[^/]+)*/(?P<id>\d+-)(?:\d+-)*+(?P<name>[^/]+?)(?:-\d{13})?\.html",
    re.IGNORECASE,
)
_KEY_PART: Final = re.compile(r"\d+|(?!(?<=[aou])e)[^\W_]")
"""A number or a letter, except the e with which German slugs spell ä, ö and ü."""


def match_listing(address: str) -> re.Match[str] | None:
    return _LISTING.fullmatch(path_of(address))


def product_slug(address: str) -> str:
    """Return the handle of the product that an old address may name, or else ""."""
    if handles := handles_in(address):
        return handles[0]
    if found := _PRODUCT_PAGE.fullmatch(path_of(address)):
        return unquote(found["slug"] or found["id"] + found["name"])
    # WooCommerce can also put its products at /shop/SLUG and /shop/CATEGORY/SLUG.
    if (listing := match_listing(address)) and listing["shop"]:
        return unquote(listing["levels"].rpartition("/")[2])
    return ""


class ListingIndex:
    """Finds the page for an old list's address, given the paths of all categories."""

    def __init__(self, categories: Iterable[str]) -> None:
        self._present = _index(categories)
        self._former = _index(())

    def add_former(self, categories: Iterable[str]) -> None:
        """Index the categories that no longer exist, but whose addresses redirect."""
        self._former = _index(categories)

    def has_whole_path(self, listing: re.Match[str]) -> bool:
        """Return whether an address is for all products, or has a present path."""
        path = _category_path(listing)
        return not path or f"/{_key(path)}" in self._present

    def find(self, listing: re.Match[str]) -> str | None:
        if not (path := _category_path(listing)):
            return "/products"
        for key in (f"/{_key(path)}", _key(path.rpartition("/")[2])):
            if found := self._present.get(key) or self._former.get(key):
                return category_url(found[0]) if len(found) == 1 else None
        return None


def _category_path(listing: re.Match[str]) -> str:
    """Return the part of an address that names a category, or "" for all products."""
    path = unquote(listing["collection"] or listing["levels"] or "")
    return "" if path.lower() == "/all" else path


def _index(categories: Iterable[str]) -> dict[str, list[list[str]]]:
    """Return the categories' levels, by the keys of their whole paths and names."""
    found = defaultdict(list)
    for levels in map(category_levels, categories):
        # WordPress appends the parent's slug to a slug that is taken.
        names = levels[-1], " ".join(reversed(levels[-2:]))
        for key in {f"/{_key(' '.join(levels))}", *map(_key, names)} - {"", "/"}:
            found[key].append(levels)
    return found


def _key(text: str) -> str:
    return " ".join(_KEY_PART.findall(fold(text)))
