"""Reads the catalogue for pages, and falls back on recent results during an outage.

If no inventory replica answers within a second, a page uses responses that are at most
a day old. Without any, it has status 503 and ``Retry-After``, so that search engines
keep it listed. The checkout always checks the current price and stock.
"""

from collections import OrderedDict
from collections.abc import Coroutine
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Final

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import observe, with_timeout
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.call import BoundCall
from cartnet.shop.assembly.rate_limits import CallRateLimits, FollowUpCaller
from cartnet.shop.assembly.shop_info import GET_SHOP
from cartnet.shop.catalogue import gtin
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.calls import GET_ITEM, GET_ITEMS
from cartnet.shop.catalogue.page_revision import PageCaller
from cartnet.shop.catalogue.results import SalePeriod
from cartnet.shop.product_reviews.calls import GET_PRODUCT_RATINGS, LIST_PRODUCT_REVIEWS
from cartnet.shop.product_reviews.results import ProductRating
from cartnet.shop.search.calls import FIND_ITEMS, LIST_CATEGORIES
from cartnet.shop.search.results import Product
from cartnet.web.http.requests import CallDispatcher
from cartnet.web.pages.lease import Generation, PageLease, Response

PAGE_WAIT_SECONDS_MAX: Final = 4.0
"""The longest that a shop page waits for the catalogue. After that, the page is served
with status 503.
"""

RECENT_RESULT_WAIT_SECONDS: Final = 1.0
"""A shop page waits this long for the catalogue before it uses a cached response."""

RECENT_RESULTS_BYTES_MAX: Final = 8 * 1024 * 1024
"""The total size of the catalogue responses that a web server keeps to serve shop pages
during an outage. The least recently fetched are evicted first.
"""

RECENT_RESULT_SECONDS_MAX: Final = 24 * 3600
"""The maximum age of a cached response that a shop page uses during an outage."""

EXTRA_WAIT_SECONDS_MAX: Final = 0.25
"""The longest that a page waits for related products, ratings or reviews."""

EXTRAS_PAUSE_SECONDS: Final = 5.0
"""After a call for related products, ratings or reviews times out, pages omit them for
this long.
"""

_OUTAGES: Final = frozenset({"unavailable", "not_leader", "overloaded", "timeout"})
_ENTRY_OVERHEAD_BYTES: Final = 256
_SHARED_CALLS: Final = frozenset(
    {
        GET_ITEM.name,
        FIND_ITEMS.name,
        LIST_CATEGORIES.name,
        GET_SHOP.name,
        GET_PRODUCT_RATINGS.name,
        LIST_PRODUCT_REVIEWS.name,
    }
)
"""The calls whose responses pages can share until a new cache ``Generation`` begins."""


class DisplayItem(Product, frozen=True):
    """An item from ``get_item`` or ``find_items``, with defaults for missing fields."""

    description: str | None = None
    description_markdown: str | None = None
    seo_title: str | None = None
    seo_description: str | None = None
    options: dict[str, str] = msgspec.field(default_factory=dict)
    pictures: tuple[str, ...] = ()
    variants: int = 1
    sale_period: SalePeriod | None = None  # Only the product feed reads it.
    shown_on: str = ""  # Today's date, which only a pre-order's card has.
    timezone: str = ""  # The shop's, which only a waiting item's card has.
    is_shop_closed: bool = False  # If so, a card shows no stock and sells nothing.
    keep: str = ""  # The options that a list's filters have fixed; see variants.py.
    colours: dict[str, str] = msgspec.field(default_factory=dict)  # A card's dots.
    rating: ProductRating | None = None  # See product_reviews.py.

    @property
    def heading(self) -> str:
        """The name that all variants share."""
        return self.title or self.group or self.name

    @property
    def full_name(self) -> str:
        """The name that tells this variant from the others."""
        if self.group and self.option:
            return f"{self.heading}, {self.option}"
        return self.name if self.group else self.heading

    @property
    def valid_gtin(self) -> str | None:
        """The GTIN, unless its check digit is wrong."""
        return self.gtin if self.gtin and gtin.is_valid(self.gtin) else None

    @property
    def gallery(self) -> tuple[str, ...]:
        return self.pictures or ((self.picture,) if self.picture else ())


class DisplayItems(msgspec.Struct, frozen=True):
    """The response of ``find_items`` or ``get_items``."""

    items: list[DisplayItem]
    next: str | None = None
    total: int = 0
    total_capped: bool = False


@dataclass(frozen=True)
class PageCaching:
    """The parts of a web server that cached pages depend on.

    :ivar items: the process's cache of the catalogue. Pages use it to leave out items
        that have been hidden or removed.
    """

    lease: PageLease
    rate_limits: CallRateLimits
    items: CatalogueCache


class _AtRevision(msgspec.Struct):
    """The response to a call that has the argument ``with_revision``.

    The response to ``get_shop``, which lacks that argument, has neither field.
    """

    at_revision: int = -1
    result: msgspec.Raw = msgspec.Raw()


class RecentResults:
    """The latest responses to calls, limited in total size and in age.

    :ivar extras_paused_until: the time until which pages skip the calls for their
        optional parts.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self.extras_paused_until = 0.0
        self._clock = clock
        self._entries: OrderedDict[bytes, tuple[float, bytes]] = OrderedDict()
        self._bytes = 0

    def get(self, key: bytes) -> bytes | None:
        if key not in self._entries:
            return None
        stored_at, response = self._entries[key]
        age = self._clock.seconds() - stored_at
        return response if age <= RECENT_RESULT_SECONDS_MAX else None

    def put(self, key: bytes, response: bytes) -> None:
        self.discard(key)
        self._entries[key] = self._clock.seconds(), response
        self._bytes += len(key) + len(response) + _ENTRY_OVERHEAD_BYTES
        while self._bytes > RECENT_RESULTS_BYTES_MAX:
            self.discard(next(iter(self._entries)))

    def discard(self, key: bytes) -> None:
        if key in self._entries:
            _, response = self._entries.pop(key)
            self._bytes -= len(key) + len(response) + _ENTRY_OVERHEAD_BYTES


class CatalogueReader:
    """Makes the calls for one page, which share a deadline.

    The calls carry no session, so a page is the same for every visitor.

    :ivar is_stale: whether the page fell back on an older, cached response, or uses a
        response from a replica that is known to be behind.
    :ivar is_current: whether every response so far stays valid until the page cache
        starts a new ``Generation``.
    :ivar responses: the response to each call so far, or b"" if the call failed.
    :ivar call_names: the name of each call so far.
    """

    def __init__(
        self,
        calls: CallDispatcher,
        caller: Caller,
        clock: IReactorTime,
        recent: RecentResults | None = None,
    ) -> None:
        self.is_stale = False
        self.is_current = False
        self.responses: list[bytes] = []
        self.call_names: list[str] = []
        self._caching: PageCaching | None = None
        self._generation: Generation | None = None
        self._calls = calls
        self._caller = caller
        self._clock = clock
        self._recent = recent
        self._started_at = clock.seconds()

    def use_cache(self, caching: PageCaching, generation: Generation | None) -> None:
        """Prepare to read for a page that will be cached. Hidden items are left out.

        All pages that are built with the same cache ``generation``, if one is given,
        share the responses to their calls.
        """
        self._caching, self._generation = caching, generation
        self.is_current = generation is not None

    async def read[T](
        self, call: BoundCall[T], seconds: float = PAGE_WAIT_SECONDS_MAX
    ) -> T:
        """Make a call, leaving out the arguments that are None or False.

        :raises ApiError: the call failed, and there is no cached response to use
            instead.
        """
        return await self._read(call, seconds)

    async def read_optional[T](self, call: BoundCall[T]) -> T | None:
        """Make a call for a part that the page can do without. Return None on error.

        Unlike :meth:`read_extra`, this marks the page as stale during an outage.
        """
        seconds = RECENT_RESULT_WAIT_SECONDS if self.is_stale else PAGE_WAIT_SECONDS_MAX
        try:
            return await self._read(call, seconds)
        except ApiError as error:
            self.is_stale |= is_outage(error)
            return None

    async def read_extra[T](self, call: BoundCall[T]) -> T | None:
        """Make a call for an optional part of a page. Return None if slow or failed.

        A failure does not make the page stale. After a timeout, other pages skip such
        calls for a while, so that they neither wait nor add to the load.
        """
        with suppress(ApiError):
            return await self._read_extra(call)
        return None

    async def is_missing(self, call: BoundCall[object]) -> bool:
        """Return whether a call fails with ``not_found``, and is not merely slow.

        It waits no longer than :meth:`read_extra`.
        """
        try:
            await self._read_extra(call)
        except ApiError as error:
            return error.code == "not_found"
        return False

    async def _read_extra[T](self, call: BoundCall[T]) -> T:
        recent, clock = self._recent, self._clock
        response, args = Response(b""), _encode_arguments(call)
        is_paused = recent is not None and clock.seconds() < recent.extras_paused_until
        if is_paused and self._generation:
            is_paused = (
                self._generation.responses.get(call.name.encode() + args) is None
            )
        if self.is_stale or is_paused:
            self._record(call.name, response)
            raise _timeout_error()
        deadline = clock.seconds() + EXTRA_WAIT_SECONDS_MAX
        try:
            fetch = self._call(call.name, args)
            response = await self._wait(fetch, EXTRA_WAIT_SECONDS_MAX)
        except ApiError:
            if recent and clock.seconds() >= deadline:
                recent.extras_paused_until = deadline + EXTRAS_PAUSE_SECONDS
            raise
        finally:
            self._record(call.name, response)
        return call.decode_response(response.body)

    def _record(self, call: str, response: Response) -> None:
        self.call_names.append(call)
        self.responses.append(response.body)
        self.is_current &= response.is_current

    async def _read[T](self, call: BoundCall[T], seconds: float) -> T:
        args = _encode_arguments(call)
        key = call.name.encode() + args
        recent = self._recent and self._recent.get(key)
        wait = RECENT_RESULT_WAIT_SECONDS if recent else seconds
        remaining = self._started_at + wait - self._clock.seconds()
        try:
            response = await self._wait(self._fetch(call.name, args, key), remaining)
        except ApiError as error:
            self._record(call.name, Response(b""))
            if not (recent and is_outage(error)):
                raise
            if (fallback := self._without_hidden(call.name, recent)) is None:
                raise
            self.is_stale = True
            return call.decode_response(fallback)
        self._record(call.name, response)
        if self._generation and 0 <= response.revision < self._generation.shown_at:
            self.is_stale = True
        return call.decode_response(response.body)

    def _wait(
        self, call: Coroutine[Any, Any, Response], seconds: float
    ) -> Deferred[Response]:
        # The call outlives the timeout, so that a late response serves the next page.
        running = Deferred.fromCoroutine(call)
        if running.called:
            return running
        outcome = with_timeout(self._clock, seconds, observe(running), _timeout_error)
        running.addErrback(lambda _: None)  # ``outcome`` reports the error.
        return outcome

    async def _call(self, call: str, args: bytes) -> Response:
        request = Request(id=0, call=call, args=msgspec.Raw(args), stale=True)
        # A page counts as one call towards the rate limit on all calls.
        caller, self._caller = self._caller, FollowUpCaller(self._caller)
        if self._caching is None or call not in _SHARED_CALLS:
            return Response(
                msgspec.json.encode(await self._calls.call(request, caller))
            )
        self._caching.rate_limits.admit((call,), caller)
        if self._generation is None:
            response = await self._send(request)
        else:
            response = await self._share(request, self._generation)
        if response.is_current:
            return response
        if not 0 <= response.revision < self._caching.items.revision:
            return response
        # The replica that answered has not yet applied all the changes that this
        # process has already received from the feed.
        if (body := self._without_hidden(call, response.body)) is None:
            raise ApiError("not_found", "the item is no longer for sale")
        return response._replace(body=body)

    async def _share(self, request: Request, generation: Generation) -> Response:
        """Return the response to a call, which the pages of one generation share."""
        key = request.call.encode() + bytes(request.args)
        if response := generation.responses.get(key):
            return response
        outcome: Deferred[Response] = Deferred()
        waiters = generation.waiters.setdefault(key, [])
        waiters.append(outcome)
        if len(waiters) > 1:
            return await outcome

        def store(response: Response) -> Response:
            # A change of the settings starts a new cache generation, so the response of
            # get_shop needs no check of its revision.
            if (
                request.call == GET_SHOP.name
                or response.revision >= generation.shown_at
            ):
                response = response._replace(is_current=True)
                generation.responses.put(key, response, len(response.body))
            return response

        def finish(result: Any) -> None:
            for waiter in generation.waiters.pop(key):
                waiter.callback(result)  # A Failure goes to the errbacks.

        Deferred.fromCoroutine(self._send(request)).addCallback(store).addBoth(finish)
        return await outcome

    async def _send(self, request: Request) -> Response:
        body = msgspec.json.encode(await self._calls.call(request, PageCaller()))
        read = msgspec.json.decode(body, type=_AtRevision)
        return Response(bytes(read.result) or body, read.at_revision)

    def _without_hidden(self, call: str, response: bytes) -> bytes | None:
        """Take the items that are no longer for sale out of an older response."""
        if call not in (GET_ITEM.name, GET_ITEMS.name, FIND_ITEMS.name):
            return response
        result = msgspec.json.decode(response)
        if call == GET_ITEM.name:
            return response if self._for_sale([result["id"]]) else None
        result["items"] = [i for i in result["items"] if self._for_sale([i["id"]])]
        for item in result["items"]:
            if "variant_ids" in item:
                item["variant_ids"] = self._for_sale(item["variant_ids"])
        return msgspec.json.encode(result)

    def _for_sale(self, ids: list[str]) -> list[str]:
        known = self._caching.items.lookup(ids) if self._caching else {}
        gone = {each for each, item in known.items() if item is None or item.hidden}
        return [each for each in ids if each not in gone]

    async def _fetch(self, call: str, args: bytes, key: bytes) -> Response:
        """Make a call, and update its entry among the recent results."""
        try:
            response = await self._call(call, args)
        except ApiError as error:
            if self._recent and error.code == "not_found":
                self._recent.discard(key)
            raise
        if self._recent:
            self._recent.put(key, response.body)
        return response


def _encode_arguments(call: BoundCall[object]) -> bytes:
    return msgspec.json.encode(
        {
            name: value
            for name, value in call.args.items()
            if value is not None and value is not False
        }
    )


def is_outage(error: ApiError) -> bool:
    return error.code in _OUTAGES


def _timeout_error() -> ApiError:
    return ApiError("unavailable", "the inventory is not responding: try again later")
