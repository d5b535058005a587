"""The addresses of the shop's pages and pictures."""

import re
from collections.abc import Sequence
from typing import Final
from urllib.parse import parse_qsl, quote, urlencode

from cartnet.base.categories import category_url
from cartnet.base.errors import ApiError
from cartnet.base.path_segments import encode_segment
from cartnet.config.shop import ShopConfig
from cartnet.shop.settings.model import Settings
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import header, is_proxied

_HOST: Final = re.compile(r"([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?")

OFFERS_PATH: Final = "/offers"

OPTIONS_SEPARATOR: Final = "\n"
"""Joins the values of the repeated parameter ``options`` in a parsed query."""

_PARAMETERS: Final = frozenset(
    {"after", "choose", "in_stock", "keep", "parent", "q", "reviews", "sort"}
)


def item_url(item: str) -> str:
    return f"/items/{encode_segment(item)}"


def page_url(slug: str) -> str:
    return f"/pages/{slug}"


def all_products_url(shop: Settings) -> str:
    """Return the path of the list of all products, which may be the home page."""
    is_separate = shop.home_category or shop.home_categories or shop.home_offers
    return "/products" if is_separate else "/"


def list_url(shop: Settings, levels: Sequence[str]) -> str:
    """Return the path of a category's page, or of all products without ``levels``."""
    return category_url(levels) if levels else all_products_url(shop)


def with_query(path: str, **parameters: str | None) -> str:
    """Append the parameters that have a value to a path."""
    values = {
        name: value.split(OPTIONS_SEPARATOR) if name == "options" else [value]
        for name, value in parameters.items()
        if value
    }
    query = urlencode(values, doseq=True)
    return f"{path}?{query}" if query else path


def is_uploaded(picture: str) -> bool:
    """Return whether a picture is in the shop's own store, and so has thumbnails."""
    return "://" not in picture


def picture_url(picture: str, base_url: str = "") -> str:
    if is_uploaded(picture):
        return f"{base_url}/pictures/{quote(picture, safe='')}"
    return picture


def query_of(request: HttpRequest) -> dict[str, str]:
    return parse_query(request.uri.partition(b"?")[2])


def parse_query(query: bytes) -> dict[str, str]:
    """Parse a query string, keeping only the parameters that the shop's pages use.

    All others are ignored, because other sites add their own to links. The values of
    ``options`` are sorted, so that the same selection always has the same cache key.
    """
    pairs = parse_qsl(query.decode(errors="replace"), keep_blank_values=True)
    parameters = {name: value for name, value in pairs if name in _PARAMETERS}
    if options := {value for name, value in pairs if name == "options" and value}:
        parameters["options"] = OPTIONS_SEPARATOR.join(sorted(options))
    return parameters


def origin(request: HttpRequest, config: ShopConfig) -> str:
    """Return ``[shop] url``, or else the scheme and host that the request names.

    :raises ApiError: ``bad_request`` if there is neither.
    """
    if config.url is not None:
        return config.url.rstrip("/")
    host = header(request, "Host") or ""
    if not _HOST.fullmatch(host):
        raise ApiError("bad_request", "the Host header is not a valid host name")
    return f"{'https' if request.isSecure() else 'http'}://{host}"


def base_url(request: HttpRequest, config: ShopConfig) -> str:
    """Return the prefix of absolute addresses in a page, or "" if it is uncertain.

    A proxy may hide the scheme and the host that the visitor used. A relative address
    is then better than a wrong one.
    """
    if config.url is None and is_proxied(request) and not request.isSecure():
        return ""
    try:
        return origin(request, config)
    except ApiError:
        return ""


def contact_url(line: str) -> str | None:
    """Return the link for a line that is an email address or a phone number.

    The line may start with a label, as in ``Phone: +49 30 123456``. Then a number needs
    its country code, because it could also be a tax number, unless the label is a word
    for telephone.
    """
    line = re.sub(r"(?i)^(t[eé]l|phone|mobil)[a-zé]*[.:\s]+(?=[+(0])", "", line.strip())
    label, _, value = line.rpartition(": ")
    if re.fullmatch(r"[\w.+'-]+@[\w.-]+", value):
        return f"mailto:{value}"
    number = re.sub(r"\(0\)|[ ()/-]", "", value)
    if re.fullmatch(r"\+[0-9]{7,15}" if label else r"\+?[0-9]{7,15}", number):
        return f"tel:{number}"
    return None
