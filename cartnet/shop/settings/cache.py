"""A process's copy of the shop's settings, kept up to date by the inventory's feed."""

from collections.abc import Callable
from contextlib import suppress
from typing import Final

import msgspec
from msgspec.structs import replace
from twisted.internet import defer
from twisted.internet.interfaces import IReactorTime

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.replication.client.interfaces import Client, WatchHandle
from cartnet.shop.api.feeds import STALE_EVENTS_MAX
from cartnet.shop.api.sender import send
from cartnet.shop.settings.calls import GET_SETTINGS
from cartnet.shop.settings.feed import SettingsEvent
from cartnet.shop.settings.model import Settings, settings_from_file

SETTINGS_WAIT_SECONDS: Final = 2.0
"""For this long after a process starts, requests that use the shop's settings wait
until the inventory group has sent them. After that, they use the configuration file,
except that checkouts fail and carts are marked as stale.
"""

_decode_event = msgspec.json.Decoder(SettingsEvent).decode


class SettingsCache:
    """The latest settings that this process knows.

    The copy can lag behind the inventory group, so it never decides what an order
    costs. During an outage of that group, it keeps the last known settings.

    :ivar config: The ``[shop]`` section, for keys that only the configuration file can
        set.
    :ivar from_file: The configuration file's settings, which apply until staff first
        save settings in the shop.
    :ivar current: The saved settings, or else those of the configuration file. In
        both cases, ``closed`` comes from the inventory group.
    :ivar inventory_version: The inventory group's format version, which decides the
        rules by which it calculates prices.
    :ivar pickup_rates: The tax table's rates for carts, as in ``SettingsEvent``.
    :ivar is_loading: Whether the cache has started, and has yet to learn whether there
        are saved settings.
    """

    _inventory: Client
    _clock: IReactorTime

    def __init__(self, config: ShopConfig) -> None:
        self.config = config
        self.current = self.from_file = settings_from_file(config)
        self.inventory_version = versions.NEWEST
        self.pickup_rates: str | None = None
        self.is_loading = False
        self._wait_ends_at = 0.0
        self._waiters: list[defer.Deferred[None]] = []
        self._listeners: list[Callable[[], None]] = []
        self._watch: WatchHandle | None = None
        self._stale_events = 0
        self._is_reading = False

    def start(self, inventory: Client, clock: IReactorTime) -> None:
        """Start following the inventory group's feed."""
        self._inventory, self._clock = inventory, clock
        self.is_loading = True
        self._wait_ends_at = clock.seconds() + SETTINGS_WAIT_SECONDS
        self._ask_leader()
        self._watch = inventory.watch("watch_settings", dict, self._on_event)

    def stop(self) -> None:
        """Stop following the feed, and keep the cached settings."""
        if self._watch is not None:
            self._watch.stop()
            self._watch = None

    def listen(self, listener: Callable[[], None]) -> None:
        """Call ``listener`` after each change."""
        self._listeners.append(listener)

    async def get(self, deadline: float | None = None) -> Settings:
        """Return the current settings.

        If the process has just started, first wait briefly for the inventory group to
        send the saved settings.

        :param deadline: While they are still missing, ask again and wait until then.
        """
        ends_at = self._wait_ends_at
        if self.is_loading and deadline is not None:
            ends_at = deadline
            self._ask_leader()
        if self.is_loading and self._clock.seconds() < ends_at:
            seconds = max(0.0, ends_at - self._clock.seconds())
            with suppress(defer.TimeoutError):
                await self.when_loaded().addTimeout(seconds, self._clock)
        return self.current

    def when_loaded(self) -> defer.Deferred[None]:
        """Fire once the cache is no longer loading, however long that takes."""
        if not self.is_loading:
            return defer.succeed(None)
        loaded: defer.Deferred[None] = defer.Deferred()
        self._waiters = [each for each in self._waiters if not each.called]
        self._waiters.append(loaded)
        return loaded

    def advance(self, response: msgspec.Raw) -> None:
        """Take the settings from a response of the inventory, if they are newer."""
        settings = GET_SETTINGS.decode_response(response)
        if settings.version > self.current.version:
            self._replace(settings)

    def _on_event(self, raw: msgspec.Raw) -> None:
        event = _decode_event(raw)
        pricing = event.format_version, event.pickup_rates
        if pricing != (self.inventory_version, self.pickup_rates):
            self.inventory_version, self.pickup_rates = pricing
            self._notify()
        settings = event.saved or replace(self.from_file, closed=event.starts_closed)
        if settings.version > self.current.version:
            self._replace(settings)
        elif self.is_loading or settings != self.current:
            # The received settings are older than the cached ones. Either the replica
            # that sent them lags, or a restore has brought them back, so ask the
            # leader.
            self._ask_leader()
        self._stale_events = self._stale_events + 1 if event.stale else 0
        if self._stale_events >= STALE_EVENTS_MAX and self._watch is not None:
            self._stale_events = 0
            self._watch.fail_over()

    def _ask_leader(self) -> None:
        if not self._is_reading:
            self._is_reading = True
            defer.Deferred.fromCoroutine(self._read_from_leader())

    async def _read_from_leader(self) -> None:
        """Take the leader's settings, even if they are older than the cached ones.

        If the read fails, it is repeated at the feed's next event.
        """
        before = self.current
        try:
            settings = await send(self._inventory.call, GET_SETTINGS(), resend=True)
        except ApiError:
            return
        finally:
            self._is_reading = False
        # Settings that arrived during the read may be newer than its result.
        if self.current is before or settings.version > self.current.version:
            unsaved = replace(self.from_file, closed=settings.closed)
            self._replace(settings if settings.version else unsaved)

    def _replace(self, settings: Settings) -> None:
        if settings != self.current:
            self.current = settings
            self._notify()
        self._finish_loading()

    def _notify(self) -> None:
        for listener in self._listeners:
            listener()

    def _finish_loading(self) -> None:
        self.is_loading = False
        waiters, self._waiters = self._waiters, []
        for waiter in waiters:
            if not waiter.called:
                waiter.callback(None)
