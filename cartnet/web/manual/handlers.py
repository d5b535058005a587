"""The HTTP handler that serves the manual.

It needs no login and no data, because readers turn to the manual when they cannot log
in, or when part of the shop is down.
"""

from collections.abc import Mapping
from functools import cached_property
from typing import Final
from urllib.parse import parse_qsl

from twisted.internet.defer import Deferred, DeferredLock

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.file_cache import respond_with_file
from cartnet.web.http.responses import respond
lazy from cartnet.web.manual.site import ManualSite

_WAITING_REQUESTS_MAX: Final = 50


class ManualHandler:
    """Builds one response at a time, so that readers leave threads for the shop.

    :param static: the URL prefix of the console's styles and scripts.
    """

    def __init__(self, environment: Environment, static: str) -> None:
        self._in_thread = environment.in_thread
        self._static = static
        self._lock = DeferredLock()
        self._indexing: Deferred[None] | None = None

    @cached_property
    def _site(self) -> ManualSite:
        return ManualSite(self._static)

    async def serve(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Serve a page, a picture or the results of a search."""
        if len(self._lock.waiting) >= _WAITING_REQUESTS_MAX:
            raise ApiError("overloaded", "The manual is busy. Try again in a moment.")
        url = request.path.decode(errors="replace")
        query = dict(parse_qsl(request.uri.partition(b"?")[2].decode(errors="replace")))
        async with self._lock:
            status, file = await self._in_thread(lambda: self._site.build(url, query))
        if self._indexing is None:
            self._indexing = Deferred.fromCoroutine(self._index_pages())
            self._indexing.addErrback(lambda _: None)  # A search meets the same error.
        if status == 200:
            return respond_with_file(request, file)
        return respond(request, file.body, status, file.headers)

    async def _index_pages(self) -> None:
        """Build the search's index while the first reader reads or types.

        That takes a second, so requests are served between its steps.
        """
        while await self._lock.run(self._in_thread, self._site.index_next_page):
            pass
