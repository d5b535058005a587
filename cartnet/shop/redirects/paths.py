"""Compares a previous shop's page addresses, and extracts product handles from them.

An address is a path with an optional query and fragment. A handle is a product's name
in an address, such as ``red-mug`` in ``/products/red-mug``.

No state machine may use this module, because the Unicode tables differ between Python
versions.

For the manual:

A product's old address needs no row if it has one of these forms, and the imported
product file had the address or its ``handle``. A stored redirect takes precedence over
the last four forms.

- Shopify: ``/products/HANDLE``, ``/collections/ANY/products/HANDLE``.
- WooCommerce: ``/product/SLUG/``, also with ``produkt``, ``produit``, ``producto``,
  ``prodotto`` or ``produto``.
- WooCommerce, Odoo: ``/shop/SLUG/``, ``/shop/ANY/SLUG/``.
- Squarespace 7.1: ``/PAGE/p/SLUG``.
- Wix: ``/product-page/SLUG``.
- PrestaShop: ``/ID-SLUG.html``, also with a category, a variant's number or a barcode.

Magento's ``/SLUG.html`` and BigCommerce's ``/SLUG/`` do need rows.
"""

import re
import unicodedata
from hashlib import sha256
from string import punctuation
from typing import Final
from urllib.parse import quote, unquote, unquote_plus, urljoin

from cartnet.base.limits import ITEM_NAME_CHARACTERS_MAX
from cartnet.base.path_segments import decode_segment

_TRACKING: Final = re.compile(r"utm_\w+|gclid|fbclid|msclkid|srsltid|mc_[ce]id")
"""The query parameters that search engines, adverts and newsletters add to links.

Do not add any, because the digests of stored redirects depend on this pattern.
"""

_NEWER_TRACKING: Final = ("gbraid", "wbraid", "gad_source", "gad_campaignid")
"""Further parameters of Google's adverts. Only a lookup ignores these."""

LANGUAGE: Final = r"(?:/[a-z]{2}(?:-[a-z]{2,4})?)?"  # Such as /de or /en-ca.
_PRODUCT: Final = re.compile(
    rf"{LANGUAGE}(?:/collections/[^/]+)?"
    # WooCommerce translates this word into the language of the shop.
    r"/(?:products?|produkt|produit|producto|prodotto|produto)"
    r"/(?P<handle>[^/]+)/?",
    re.IGNORECASE,
)
_ITEM: Final = re.compile("/items/([^/]+)")
_HANDLE: Final = re.compile(rf"[^\x00-\x1f\x7f-\x9f]{{1,{ITEM_NAME_CHARACTERS_MAX}}}")


def to_ascii(address: str | bytes) -> str:
    """Percent-encode spaces, control characters, backslashes and non-ASCII text."""
    return quote(address, safe=punctuation.replace("\\", ""))


def digest_of(address: str) -> str:
    """Return a hash that is the same for all spellings of an address.

    It ignores letter case, percent-encoding, a final slash, the order of the query,
    tracking parameters and the fragment.
    """
    path, _, query = address.partition("#")[0].partition("?")
    segments: list[str] = []
    for segment in path.split("/"):
        # Resolve "." and ".." as browsers do, so that they cannot hide a redirect loop.
        name = _fold(unquote(segment, errors="surrogateescape"))
        if name == "..":
            del segments[-1:]
        elif name != ".":
            segments.append(name)
    parameters = sorted(
        _fold(unquote_plus(each, errors="surrogateescape"))
        for each in query.split("&")
        if each and not _TRACKING.fullmatch(each.partition("=")[0])
    )
    parts = [each for each in segments if each], parameters
    return sha256(ascii(parts).encode()).hexdigest()[:32]


def _fold(text: str) -> str:
    return unicodedata.normalize("NFC", text.lower())


def path_of(address: str) -> str:
    """Return an address without its query and fragment."""
    return address.partition("#")[0].partition("?")[0]


def is_same_path(first: str, second: str) -> bool:
    """Return whether two addresses have the same path, including its letter case."""

    def resolve(address: str) -> str:
        return urljoin("http://shop", unquote(path_of(address)))

    return resolve(first) == resolve(second)


def matching_digests(address: str) -> list[str]:
    """Return the digests of the redirect sources that match an address, best first.

    A source without a query matches any query.
    """
    path, _, query = address.partition("#")[0].partition("?")
    untracked = "&".join(
        each
        for each in query.split("&")
        if each.partition("=")[0] not in _NEWER_TRACKING
    )
    queries = dict.fromkeys((query, untracked, ""))
    return list(dict.fromkeys(digest_of(f"{path}?{each}") for each in queries))


def item_id_in(address: str) -> str:
    """Return the id in the address of an item's page in this shop, or else ""."""
    found = _ITEM.fullmatch(path_of(address))
    item_id = decode_segment(found[1]) if found else ""
    return "" if "\0" in item_id else item_id  # PostgreSQL would refuse to look it up.


def handles_in(address: str) -> list[str]:
    """Return the spellings of the handle in a product's address, or an empty list."""
    found = _PRODUCT.fullmatch(path_of(address))
    handle = unquote(found["handle"]) if found else ""
    if not _HANDLE.fullmatch(handle):
        return []
    # WordPress stores a slug in lower case, and percent-encoded.
    return list(dict.fromkeys((handle, _fold(handle), quote(_fold(handle)).lower())))
