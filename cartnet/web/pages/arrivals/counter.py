"""Counts a request for a page as a visit, if it comes from outside the shop.

Browsers send the ``Sec-Fetch-*`` headers only to HTTPS addresses and to localhost, so a
shop on plain HTTP counts nothing. Going back to the page of an arrival normally sends
no request. If the browser has dropped the page from its cache, it repeats the first
request, which then counts again.
"""

import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Final

from cartnet.replication.cluster.address import client_network
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.visits.sources import CLICK_IDS, Source, source_of
from cartnet.shop.visits.tally import VisitTally
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import visitor_address
from cartnet.web.pages.arrivals.own_site import is_own_site
from cartnet.web.pages.arrivals.robots import is_robot

_RETURNED: Final = "returned"
"""The query parameter with which a payment provider sends a customer back."""

_TAGS: Final = re.compile(
    rf"&(?:utm_\w+=[^&]*|(?:{'|'.join((*CLICK_IDS, _RETURNED))})(?![^=&]))".encode()
)
"""Finds the parameters that matter, without the values of click ids. Those differ for
each visitor, and would defeat the cache of sources.
"""

_MISSING: Final = (b"",)
"""The values of a header that was not sent."""

_RELOADS: Final = (b"no-cache", b"max-age=0")
"""The values of ``Cache-Control`` that a browser's reload button sends."""


class ArrivalCounter:
    """Adds arrivals to a web server's tally, while the shop's statistics are on."""

    def __init__(self, tally: VisitTally | None, settings: SettingsCache) -> None:
        self._tally = tally
        self._settings = settings

    def count(self, request: HttpRequest, day: str) -> None:
        """Count a request that is being answered with a page, if it is an arrival.

        A cached page is so cheap that looking up and decoding each header would slow
        it noticeably. So the headers are read at once, and stay bytes.

        :param day: today's date in the shop's time zone.
        """
        statistics = self._settings.current.statistics
        if statistics == "off" or self._tally is None or request.method != b"GET":
            return
        headers = dict(request.requestHeaders.getAllRawHeaders())
        if not _is_arrival(headers):
            return
        query = request.uri.partition(b"?")[2]
        source = _find_outside_source(
            headers.get(b"Referer", _MISSING)[-1],
            b"".join(_TAGS.findall(b"&" + query)) if query else b"",
            headers.get(b"Host", _MISSING)[-1],
            self._settings.config.url,
            statistics,
        )
        if source is not None:
            self._tally.count(
                day, source, lambda: client_network(visitor_address(request))
            )


def _is_arrival(headers: Mapping[bytes, Sequence[bytes]]) -> bool:
    """Return whether a person opens a page, other than by an inner link or a reload."""
    return (
        headers.get(b"Sec-Fetch-Site", _MISSING)[-1] != b"same-origin"
        and headers.get(b"Sec-Fetch-Dest", _MISSING)[-1] == b"document"
        and b"Sec-Purpose" not in headers  # A prefetch.
        and headers.get(b"Cache-Control", _MISSING)[-1] not in _RELOADS
        and not is_robot(headers.get(b"User-Agent", _MISSING)[-1].decode("latin-1"))
    )


def is_reload(request: HttpRequest) -> bool:
    """Return whether a request comes from a browser's reload button."""
    values = request.requestHeaders.getRawHeaders(b"Cache-Control")
    return values is not None and values[-1] in _RELOADS


@lru_cache(256)
def _find_outside_source(
    raw_referrer: bytes, tags: bytes, host: bytes, shop_url: str | None, statistics: str
) -> Source | None:
    """Return an arrival's source, or None if it comes from the shop or a payment."""
    referrer, query = raw_referrer.decode("latin-1"), tags.decode(errors="replace")
    if _RETURNED in query.split("&"):
        return None
    if is_own_site(referrer, host.decode("latin-1"), shop_url):
        return None
    return source_of(referrer, query if statistics == "all" else "")
