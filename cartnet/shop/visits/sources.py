"""Derives the source of a visit or an order from a referrer and a query string."""

import re
from collections.abc import Container
from typing import Final
from urllib.parse import parse_qsl, urlsplit

import msgspec

from cartnet.shop.visits import hosts

SOURCE_CHARACTERS_MAX: Final = 64
"""The name, medium and campaign of a visit's source are each cut to this length."""


class Source(msgspec.Struct, frozen=True, omit_defaults=True):
    """The site, advert or newsletter that brought a visitor to the shop."""

    name: str
    medium: str | None = None
    campaign: str | None = None


DIRECT: Final = Source("direct")
"""The source of an arrival without a referrer or tags."""

OTHER: Final = Source("other")
"""Stands for all the sources that exceed a limit."""

_GOOGLE_ADVERT: Final = Source("google", "cpc")
_BING_ADVERT: Final = Source("bing", "cpc")
_ADVERTS: Final = {
    # Search Ads 360 adds Google's click id to Bing's adverts too, so Bing comes first.
    "msclkid": _BING_ADVERT,
    "gclid": _GOOGLE_ADVERT,
    "gbraid": _GOOGLE_ADVERT,
    "wbraid": _GOOGLE_ADVERT,
    "gad_source": _GOOGLE_ADVERT,
    "gad_campaignid": _GOOGLE_ADVERT,
}

BUILT_IN: Final = frozenset(
    {DIRECT, OTHER, *_ADVERTS.values(), *map(Source, hosts.SITE_NAMES)}
)
"""The sources that no visitor can invent, and that therefore need no limit."""

CLICK_IDS: Final = (*_ADVERTS, "fbclid")
"""The query parameters that sites add to clicked links. Only their names matter."""

SOURCE_PARAMETERS: Final = ("utm_source", "utm_medium", "utm_campaign", *CLICK_IDS)
"""The query parameters that `source_of` reads."""

_HOST: Final = re.compile(r"[\w.:-]{1,253}")
_DECODER: Final = msgspec.json.Decoder(Source)


def source_of(referrer: str, query: str) -> Source:
    """Return the source of an arrival. Any text is accepted.

    The link's UTM tags come first. A click id or the referrer supplies what they omit.

    :param referrer: the address of the page that linked to the shop, or "".
    :param query: the query string of the shop's page, without the ``?``.
    """
    # Reversed, so that the first of a repeated parameter wins, as in a browser.
    parameters = dict(reversed(parse_qsl(query, keep_blank_values=True)))
    implied = _infer_source(referrer, parameters)
    # Some sites tag their links with their own host, as ChatGPT does.
    name = _clean(hosts.site_name(_clean(parameters.get("utm_source", "")) or ""))
    if name is None and implied == DIRECT:
        return DIRECT
    return Source(
        name or implied.name,
        _clean(parameters.get("utm_medium", "")) or implied.medium,
        _clean(parameters.get("utm_campaign", "")),
    )


def _infer_source(referrer: str, parameters: Container[str]) -> Source:
    """Return the source that an arrival would have without its UTM tags."""
    for click_id, advert in _ADVERTS.items():
        if click_id in parameters:
            return advert
    if name := _clean(hosts.site_name(host_of(referrer))):
        return Source(name)
    # Facebook adds its click id to unpaid links too, so it implies no medium.
    return Source("facebook") if "fbclid" in parameters else DIRECT


def encode_source(source: Source) -> str:
    """Return the JSON that an order stores. Equal sources get the same text."""
    return msgspec.json.encode(source).decode()


def decode_source(encoded: str) -> Source:
    return _DECODER.decode(encoded)


def host_of(address: str) -> str:
    """Return a URL's host in lower case, or "" if it has no valid one."""
    try:
        host = (urlsplit(address).hostname or "").rstrip(".")
    except ValueError:
        return ""
    return host if _HOST.fullmatch(host) else ""


def _clean(text: str) -> str | None:
    """Return a tag as it is stored, or None if it is empty or may name a person."""
    if "@" in text:
        return None
    printable = "".join(filter(str.isprintable, " ".join(text.lower().split())))
    return printable.strip()[:SOURCE_CHARACTERS_MAX].rstrip() or None
