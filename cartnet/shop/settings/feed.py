"""Serves ``watch_settings`` from any replica of the inventory group."""

from collections.abc import Callable
from typing import Annotated, Final, override

import msgspec

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import FEED_RETRY_SECONDS
from cartnet.replication.objects.layout import Since
from cartnet.replication.objects.tables import Tables
from cartnet.replication.replica.interfaces import Sink
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.feeds import FeedSubscription, StoreFeed
from cartnet.shop.settings import rules
from cartnet.shop.settings.model import Settings

type PickupRatesQuery = Callable[[Tables, Settings], str | None]

POLL_PAUSE_SECONDS: Final = 0.05
"""The shortest interval between two checks for changed settings."""


class SettingsEvent(msgspec.Struct, frozen=True, omit_defaults=True):
    """One event of the feed.

    :ivar saved: The settings at the replica that sent it; None if it has none saved.
    :ivar stale: Whether that replica knows no leader.
    :ivar format_version: That replica's format version.
    :ivar pickup_rates: The tax table's rates at the shop's address, as JSON, if the
        shop offers only pickups.
    :ivar starts_closed: Whether the shop is closed although no settings are saved.
    """

    saved: Settings | None
    stale: bool
    format_version: int
    pickup_rates: str | None = None
    starts_closed: Annotated[bool, Since(versions.V15)] = False


class _SettingsSubscription(FeedSubscription):
    sent: SettingsEvent | None = None


class SettingsFeed(StoreFeed[_SettingsSubscription]):
    """Sends the whole settings after each change, and again as a keep-alive."""

    def __init__(self, dispatcher: Dispatcher, pickup_rates: PickupRatesQuery) -> None:
        super().__init__(
            dispatcher.store,
            dispatcher.environment,
            dispatcher.request_timeout,
            dispatcher.logger,
            dispatcher.on_fatal_error,
        )
        self._pickup_rates = pickup_rates

    def subscribe(self, sink: Sink) -> FeedSubscription:
        return self._add(_SettingsSubscription(self, sink))

    def _query(self, tables: Tables) -> tuple[Settings | None, str | None, bool]:
        saved = rules.saved(tables)
        if saved is None:
            return None, None, rules.awaits_opening(tables)
        return saved, self._pickup_rates(tables, saved), False

    @override
    async def _poll(self) -> float:
        try:
            saved, pickup_rates, starts_closed = await self._read(self._query)
        except ApiError:
            self._poller.due = True
            return FEED_RETRY_SECONDS
        event = SettingsEvent(
            saved,
            stale=self._store.leader is None,
            format_version=self._store.version,
            pickup_rates=pickup_rates,
            starts_closed=starts_closed,
        )
        for subscription in self.subscriptions:
            if subscription.sent != event and subscription.sink.writable:
                subscription.sent = event
                subscription.sink.send(msgspec.json.encode(event))
        return POLL_PAUSE_SECONDS

    @override
    def _keep_alive(self) -> None:
        for subscription in self.subscriptions:
            subscription.sent = None
        self._request_poll()
