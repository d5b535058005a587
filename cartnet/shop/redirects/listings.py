"""Matches other shops' addresses of product lists, and of the products below them.

An address leads to the category with that whole path, or else to the only one with that
name. Case, accents, punctuation, a language prefix and a page number are ignored.

For the manual:

The addresses of product lists redirect by themselves, unless you have stored a redirect
for them:

- ``/collections``, ``/collections/all`` and ``/shop/`` lead to all products.
- ``/collections/NAME`` leads to the category, also with a tag after it.
- ``/product-category/PARENT/NAME/`` and ``/shop/PARENT/NAME/`` lead to the category,
  with any number of parents. WooCommerce's German, Dutch, French, Spanish, Italian and
  Portuguese forms work too, such as ``/produkt-kategorie/`` and ``/boutique/``.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable
from typing import Final
from urllib.parse import unquote

from cartnet.base.categories import category_levels, category_url
from cartnet.base.folded_text import fold
from cartnet.shop.redirects.paths import LANGUAGE, handles_in, path_of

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
        self._found: dict[str, list[list[str]]] = defaultdict(list)
        for levels in map(category_levels, categories):
            # WordPress appends the parent's slug to a slug that is taken.
            names = levels[-1], " ".join(reversed(levels[-2:]))
            for key in {f"/{_key(' '.join(levels))}", *map(_key, names)} - {"", "/"}:
                self._found[key].append(levels)

    def find(self, listing: re.Match[str]) -> str | None:
        path = unquote(listing["collection"] or listing["levels"] or "")
        if path.lower() in ("", "/all"):
            return "/products"
        name = path.rpartition("/")[2]
        found = self._found.get(f"/{_key(path)}") or self._found.get(_key(name), [])
        return category_url(found[0]) if len(found) == 1 else None


def _key(text: str) -> str:
    return " ".join(_KEY_PART.findall(fold(text)))
