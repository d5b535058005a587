"""A short lease that lets a web server serve cached pages without a catalogue read.

While pages are being requested, the web server polls the inventory's leader. Each reply
renews the lease, counted from the time at which the poll was sent. If the reply reports
a change to data that appears on pages, a new cache generation begins, and everything
that is cached becomes outdated.

A change therefore shows within a second, and at once to anyone who is logged in or
reloads the page. A change of stock that stays above five units outdates nothing,
because the browser fills in such numbers. On PostgreSQL, that exception covers only the
changes that orders make.
"""

import math
from contextlib import suppress
from typing import Final, NamedTuple

import msgspec
from twisted.internet.defer import Deferred, race

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import observe, with_timeout
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.api.shared_read import SharedRead
from cartnet.shop.assembly.definitions import ROUTED
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.calls import GET_PAGE_REVISION
from cartnet.shop.catalogue.page_revision import PageRevision
from cartnet.shop.settings.cache import SettingsCache
from cartnet.web.http.lru import SegmentedLru

PAGE_LEASE_SECONDS: Final = 0.75
"""A web server serves cached pages for this long after it has asked the inventory
whether they are current.
"""

PAGE_LEASE_RENEW_SECONDS: Final = 0.25
"""Once the lease is this old, the next page request renews it in the background."""

PAGE_LEASE_WAIT_SECONDS_MAX: Final = 0.5
"""The longest that a page waits for a lease. It then reads the catalogue instead."""

PAGE_LEASE_RETRY_SECONDS: Final = 1.0
"""The pause after a web server has failed to get a lease for its cached pages."""

CACHED_PAGE_SECONDS_MAX: Final = 45.0
"""A cached page is checked against the catalogue after this long, even without a
change. This refreshes the results that pages fall back on during an outage. It also
shows changes to reviews, so an erased customer's review is gone within a minute.
"""

SHARED_RESPONSES_BYTES_MAX: Final = 4 * 1024 * 1024
"""The most bytes of API responses that a web server caches for rendering pages."""

STAFF_WRITES: Final = frozenset(
    name
    for name, call in ROUTED.items()
    if call.access in ("staff", "operator") and not call.is_read
)
"""The staff calls that only a leader serves, including all that change a page."""


class Response(NamedTuple):
    """The response to an API call that was made to render a page.

    :ivar revision: the catalogue revision that the response reflects, or -1 if not
        known.
    :ivar is_current: whether the response is known to stay valid until the data shown
        on pages next changes, which ends the current :class:`Generation`.
    """

    body: bytes
    revision: int = -1
    is_current: bool = False


class Generation:
    """A period during which the data shown on pages stays the same.

    :ivar shown_at: a response is current if it reflects this catalogue revision or a
        later one.
    :ivar responses: the current responses, by call and arguments.
    :ivar waiters: the pages that wait for each call in flight, by the same keys.
    """

    def __init__(self, number: int, shown_at: int, began_at: float) -> None:
        self.number = number
        self.shown_at = shown_at
        self.began_at = began_at
        self.responses: SegmentedLru[Response] = SegmentedLru(
            SHARED_RESPONSES_BYTES_MAX
        )
        self.waiters: dict[bytes, list[Deferred[Response]]] = {}


class PageLease:
    """Polls the inventory on demand, to learn whether cached pages are still valid.

    Each reply grants a short lease, during which cached pages may be served.

    There is no lease while the inventory has no leader.
    """

    def __init__(
        self,
        inventory: Client,
        items: CatalogueCache,
        settings: SettingsCache,
        environment: Environment,
    ) -> None:
        self._inventory = inventory
        self._settings = settings
        self._clock = environment.clock
        # The catalogue also changes while this process is stalled.
        self._real_clock = environment.real_clock
        self._polls = SharedRead(self._clock, self._poll)
        self._generation = Generation(0, 0, -math.inf)
        self._latest: PageRevision | None = None
        self._granted_at = self._retry_at = -math.inf
        # Fires if the poll in flight grants a lease that has not yet run out.
        self._granted: Deferred[None] = Deferred()
        self._revocations = 0
        self._is_polling = self._is_failing = False
        self._items = items
        self._shown_changes = items.shown_changes
        items.listen(self._on_items_change)
        settings.listen(self._on_settings_change)

    def current(self) -> Generation | None:
        """Return the page cache's current generation, or None if there is no lease."""
        now = self._real_clock.seconds()
        age = now - self._granted_at
        if age >= PAGE_LEASE_SECONDS:
            return None
        if age >= PAGE_LEASE_RENEW_SECONDS:
            self._renew(now)
        return self._generation if self._granted_at > -math.inf else None

    async def acquire(self, *, fresh: bool) -> Generation | None:
        """Like :meth:`current`, but wait briefly for a lease if there is none.

        :param fresh: whether the generation must reflect every change made before now.
        """
        if not fresh and (generation := self.current()):
            return generation
        if self._is_failing:
            self._renew(self._real_clock.seconds())
            return None
        # A new poll has to wait for the one in flight, whose lease may be enough.
        replies = [observe(self._granted)] if self._is_polling and not fresh else []
        replies.append(observe(self._start_poll()))
        polled = race(replies)
        try:
            await with_timeout(
                self._clock, PAGE_LEASE_WAIT_SECONDS_MAX, observe(polled), _timed_out
            )
        except ApiError:
            self._is_failing = True
        return None if self._is_failing else self._generation

    def on_call(self, call: str, *_: object) -> None:
        """End the lease if a call through this web server may have changed a page."""
        if call in STAFF_WRITES:
            self._revoke()

    def _on_items_change(self, _: object) -> None:
        """End the lease early if an item has changed in a way that is visible on pages.

        Cached pages then rarely lag behind the live updates that browsers receive.
        """
        if self._shown_changes != self._items.shown_changes:
            self._shown_changes = self._items.shown_changes
            self._revoke()

    def _revoke(self) -> None:
        self._granted_at = -math.inf
        self._revocations += 1

    def _renew(self, now: float) -> None:
        if not self._is_polling and now >= self._retry_at:
            self._start_poll()

    def _start_poll(self) -> Deferred[None]:
        async def poll() -> None:
            with suppress(ApiError):
                await self._polls.get(self._clock.seconds() + PAGE_LEASE_SECONDS)

        return Deferred.fromCoroutine(poll())

    async def _poll(self, deadline: float) -> None:
        sent_at, revocations = self._real_clock.seconds(), self._revocations
        self._is_polling, self._granted = True, Deferred()
        try:
            revision = await send(
                self._inventory.call,
                GET_PAGE_REVISION(settings_version=self._settings.current.version),
                resend=True,
                deadline=deadline,
            )
        except ApiError:
            # After an outage, a new PostgreSQL server may reuse lost revisions.
            self._latest, self._is_failing = None, True
            self._retry_at = self._real_clock.seconds() + PAGE_LEASE_RETRY_SECONDS
            return
        finally:
            self._is_polling = False
        self._apply(revision)
        self._is_failing = False
        if revocations == self._revocations:
            self._granted_at = sent_at
            if self._real_clock.seconds() - sent_at < PAGE_LEASE_SECONDS:
                self._granted.callback(None)

    def _apply(self, new: PageRevision) -> None:
        old, self._latest = self._latest, new
        if new.settings is not None:
            self._settings.advance(msgspec.Raw(msgspec.json.encode(new.settings)))
        if (
            old is None
            or not new.has_same_pages(old)
            or self._real_clock.seconds() - self._generation.began_at
            >= CACHED_PAGE_SECONDS_MAX
        ):
            self._begin_generation(new.shown_at)

    def _on_settings_change(self) -> None:
        self._begin_generation(self._generation.shown_at)

    def _begin_generation(self, shown_at: int) -> None:
        number = self._generation.number + 1
        self._generation = Generation(number, shown_at, self._real_clock.seconds())


def _timed_out() -> ApiError:
    return ApiError("timeout", "the inventory has not renewed the lease in time")
