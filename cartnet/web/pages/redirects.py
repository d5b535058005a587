"""Redirects requests for a previous shop's URLs, instead of answering with a 404.

A redirect has status 301, and can take a second to reach every web server. An unknown
address gets 503 while the inventory is unavailable.
"""

from collections.abc import Awaitable
from re import Match
from typing import NamedTuple
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

from cartnet.base.categories import parse_category_url
from cartnet.base.errors import ApiError
from cartnet.shop.redirects.calls import (
    FIND_REDIRECT,
    LIST_FORMER_CATEGORIES,
    REQUESTED_CHARACTERS_MAX,
)
from cartnet.shop.redirects.listings import (
    REDIRECT_CATEGORIES_MAX,
    ListingIndex,
    match_listing,
    product_slug,
)
from cartnet.shop.redirects.paths import digest_of, handles_in, path_of, to_ascii
from cartnet.shop.search.calls import list_categories
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.visits.sources import SOURCE_PARAMETERS
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import header
from cartnet.web.http.responses import respond
from cartnet.web.pages.arrivals.own_site import is_own_site
from cartnet.web.pages.catalogue import PAGE_WAIT_SECONDS_MAX, CatalogueReader
from cartnet.web.pages.urls import item_url


class Moved(NamedTuple):
    """A permanent redirect to a path in this shop, or to a URL that staff stored."""

    location: str

    def send(self, request: HttpRequest, settings: SettingsCache) -> bytes:
        # Like any response, it is `no-store`. Otherwise browsers would keep it for
        # ever, and the owner could not correct a mistake.
        return send_redirect(request, self.location, 301, settings)


def send_redirect(
    request: HttpRequest, location: str, status: int, settings: SettingsCache
) -> bytes:
    """Respond with a redirect. With statistics on, an inner one keeps the source."""
    headers = {"Location": location}
    counts_visits = settings.current.statistics != "off"
    if counts_visits and _is_inner(location, request, settings.config.url):
        headers = {
            "Location": _add_tags(location, request),
            # A redirect's policy governs the next request, and the usual one would
            # make the browser drop another site's referrer.
            "Referrer-Policy": "strict-origin-when-cross-origin",
        }
    return respond(request, b"", status, headers)


def _is_inner(location: str, request: HttpRequest, shop_url: str | None) -> bool:
    """Return whether a redirect leads to another page of this shop."""
    if location.startswith("/"):
        return not location.startswith(("//", "/\\"))
    if not is_own_site(location, header(request, "Host") or "", shop_url):
        return False
    # With the tags added, a redirect to the requested path could repeat for ever.
    return digest_of(urlsplit(location).path) != digest_of(to_ascii(request.path))


def _add_tags(location: str, request: HttpRequest) -> str:
    """Return a location with the request's tags, unless it has tags of its own."""
    address, mark, fragment = location.partition("#")
    tags = _tags_in(request.uri.decode("latin-1"))
    if not tags or _tags_in(address):
        return location
    query = urlencode(tags, encoding="latin-1")
    return f"{address}{'&' if '?' in address else '?'}{query}{mark}{fragment}"


def _tags_in(address: str) -> list[tuple[str, str]]:
    """Return the parameters that name a source, with a character for each byte."""
    query = address.partition("?")[2]
    pairs = parse_qsl(query, keep_blank_values=True, encoding="latin-1")
    return [(name, value) for name, value in pairs if name in SOURCE_PARAMETERS]


async def find_redirect(
    request: HttpRequest,
    catalogue: CatalogueReader,
    seconds: float = PAGE_WAIT_SECONDS_MAX,
) -> Moved | None:
    """Return the redirect for a request's address, or None if there is none.

    :raises ApiError: if the lookup fails. The caller must not answer with a 404 then,
        because a search engine would remember it.
    """
    if request.method not in (b"GET", b"HEAD") or not request.path.startswith(b"/"):
        return None
    _, mark, query = request.uri.partition(b"?")
    address = to_ascii(request.path + mark + query)
    if len(address) > REQUESTED_CHARACTERS_MAX:
        address = path_of(address)
    moved, host = await _look_up(address, catalogue, seconds), header(request, "Host")
    if moved and digest_of(moved.location) == digest_of(f"https://{host}{address}"):
        return None  # The other site's domain has become this shop's.
    if moved:
        return moved
    if not handles_in(address) and (slug := product_slug(address)):
        moved = await _look_up(f"/product/{quote(slug, safe='')}", catalogue, seconds)
        if moved and moved.location.startswith("/items/"):
            return moved
    listing = match_listing(address)
    return await _find_listing(listing, catalogue, seconds) if listing else None


async def _find_listing(
    listing: Match[str], catalogue: CatalogueReader, seconds: float
) -> Moved | None:
    index = ListingIndex(await list_categories(catalogue.read, REDIRECT_CATEGORIES_MAX))
    former: tuple[str, ...] = ()
    if not index.has_whole_path(listing):
        former = (await catalogue.read(LIST_FORMER_CATEGORIES(), seconds)).categories
        index.add_former(former)
    if not (target := index.find(listing)):
        return None
    if parse_category_url(target)[0] in former:
        return await _look_up(target, catalogue, seconds)
    return Moved(target)


async def _look_up(
    address: str, catalogue: CatalogueReader, seconds: float
) -> Moved | None:
    try:
        found = await catalogue.read(FIND_REDIRECT(path=address), seconds)
    except ApiError as error:
        if error.code in ("not_found", "bad_request"):
            return None
        raise
    query = "?choose" if found.choose else ""
    return Moved(found.target or item_url(found.item or "") + query)


async def or_redirect[T](
    page: Awaitable[T], request: HttpRequest, catalogue: CatalogueReader
) -> T | Moved:
    """Return a page, or the redirect for its address if the page does not exist."""
    try:
        return await page
    except ApiError as error:
        # An old address may contain an invalid item id, for example, so bad_request
        # also counts as a missing page.
        is_missing = error.code in ("not_found", "bad_request")
        if is_missing and (moved := await find_redirect(request, catalogue)):
            return moved
        raise
