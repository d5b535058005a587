"""Reads the catalogue for pages, and falls back on recent results during an outage."""

from __future__ import annotations

from collections import OrderedDict
from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import observe, with_timeout
from cartnet.replication.rpc.requests import Request
from cartnet.shop.assembly.rate_limits import FollowUpCaller
from cartnet.shop.search.results import Product

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime

    from cartnet.replication.replica.interfaces import Caller
    from cartnet.web.http.requests import CallDispatcher

PAGE_WAIT_SECONDS_MAX: Final = 4.0
"""The longest that a shop page waits for the catalogue. It then has status 503."""

RECENT_RESULT_WAIT_SECONDS: Final = 1.0
"""A shop page waits this long for the catalogue before it shows a recent result."""

RECENT_RESULTS_BYTES_MAX: Final = 8 * 1024 * 1024
"""The total size of the recent results that a web server keeps for its shop pages. The
least recently fetched are evicted first.
"""

RECENT_RESULT_SECONDS_MAX: Final = 24 * 3600
"""The age of the oldest result that a shop page shows during an outage."""

_OUTAGES: Final = frozenset({"unavailable", "not_leader", "overloaded", "timeout"})
_ENTRY_OVERHEAD_BYTES: Final = 256

T = TypeVar("T")


class DisplayItem(Product, frozen=True):
    """A result of ``get_item`` or ``find_items``, with empty values for absent ones."""

    description: str | None = None
    options: dict[str, str] = msgspec.field(default_factory=dict)
    pictures: tuple[str, ...] = ()
    variants: int = 1

    @property
    def title(self) -> str:
        """The name that all variants share."""
        return self.group or self.name

    @property
    def full_name(self) -> str:
        """The name that tells this variant from the others."""
        if self.group and self.option:
            return f"{self.group}, {self.option}"
        return self.name

    @property
    def gallery(self) -> tuple[str, ...]:
        return self.pictures or ((self.picture,) if self.picture else ())


class DisplayItems(msgspec.Struct, frozen=True):
    """The response of ``find_items`` or ``get_items``."""

    items: list[DisplayItem]
    next: str | None = None
    total: int = 0
    total_capped: bool = False


class RecentResults:
    """The latest responses to calls, limited in total size and in age."""

    def __init__(self, clock: IReactorTime) -> None:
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

    :ivar is_stale: whether the page uses a recent result in place of a current one.
    :ivar responses: the response to each call so far, or b"" if the call failed.
    """

    def __init__(
        self,
        calls: CallDispatcher,
        caller: Caller,
        clock: IReactorTime,
        recent: RecentResults | None = None,
    ) -> None:
        self.is_stale = False
        self.responses: list[bytes] = []
        self._calls = calls
        self._caller = caller
        self._clock = clock
        self._recent = recent
        self._started_at = clock.seconds()

    async def read(self, kind: type[T], call: str, **arguments: Any) -> T:
        """Make a call, leaving out the arguments that are None.

        :raises ApiError: the call failed, and no recent result can stand in.
        """
        return await self._read(kind, call, arguments, PAGE_WAIT_SECONDS_MAX)

    async def read_optional(
        self, kind: type[T], call: str, **arguments: Any
    ) -> T | None:
        """Like :meth:`read`, for a part that the page can do without."""
        seconds = RECENT_RESULT_WAIT_SECONDS if self.is_stale else PAGE_WAIT_SECONDS_MAX
        try:
            return await self._read(kind, call, arguments, seconds)
        except ApiError as error:
            self.is_stale |= is_outage(error)
            return None

    async def _read(
        self, kind: type[T], call: str, arguments: dict[str, Any], seconds: float
    ) -> T:
        given = {name: value for name, value in arguments.items() if value is not None}
        args = msgspec.json.encode(given)
        key = call.encode() + args
        recent = self._recent and self._recent.get(key)
        wait = RECENT_RESULT_WAIT_SECONDS if recent else seconds
        remaining = self._started_at + wait - self._clock.seconds()
        # The call outlives the timeout, so that a late response serves the next page.
        fetch = Deferred.fromCoroutine(self._fetch(call, args, key))
        outcome = with_timeout(self._clock, remaining, observe(fetch), _timeout_error)
        fetch.addErrback(lambda _: None)  # ``outcome`` reports the error.
        try:
            response = await outcome
        except ApiError as error:
            self.responses.append(b"")
            if not recent or not is_outage(error):
                raise
            self.is_stale, response = True, recent
        else:
            self.responses.append(response)
        return msgspec.json.decode(response, type=kind)

    async def _fetch(self, call: str, args: bytes, key: bytes) -> bytes:
        """Make a call, and update its entry among the recent results."""
        request = Request(id=0, call=call, args=msgspec.Raw(args), stale=True)
        # A page counts as one call towards the rate limit on all calls.
        caller, self._caller = self._caller, FollowUpCaller(self._caller)
        try:
            response = msgspec.json.encode(await self._calls.call(request, caller))
        except ApiError as error:
            if self._recent and error.code == "not_found":
                self._recent.discard(key)
            raise
        if self._recent:
            self._recent.put(key, response)
        return response


def is_outage(error: ApiError) -> bool:
    return error.code in _OUTAGES


def _timeout_error() -> ApiError:
    return ApiError("unavailable", "the inventory is not responding: try again later")
