"""Finds the shop's currency, and records it in a group's log."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeAlias

import msgspec

from cartnet.base import versions
from cartnet.base.currencies import Currency, decimals_before_v7, iso_decimals
from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import warn
from cartnet.base.timeouts import with_timeout
from cartnet.shop.api.errors import timed_out
from cartnet.shop.pricing import rules as currency
from cartnet.shop.pricing.commands import RecordCurrency
from cartnet.shop.settings import rules as settings

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.config.shop import ShopConfig
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store
    from cartnet.shop.settings.cache import SettingsCache

FirstVersionSource: TypeAlias = "Callable[[float], Awaitable[int]]"
"""A function that takes a deadline, and returns the format version at which the shop
was created, or 0 if that was below 7.
"""

_EXAMPLE_PRICE: Final = 1250


class InventoryVersions(msgspec.Struct):
    """The inventory group's format versions. Both are 0 if it runs an older release.

    :ivar version: The version at which the shop was created, or 0 if that was below 7.
    """

    version: int = 0
    current: int = 0


async def fetch_versions(inventory: Client, deadline: float) -> InventoryVersions:
    """Ask any replica of the inventory group for its format versions."""
    try:
        response = await inventory.call(
            "get_origin", {}, stale=True, resend=True, deadline=deadline
        )
    except ApiError as error:
        if error.code == "bad_request":
            return InventoryVersions()
        raise ApiError(
            "unavailable", "the inventory is not responding: try again later"
        ) from error
    return msgspec.json.decode(response, type=InventoryVersions)


def first_version_from(inventory: Client) -> FirstVersionSource:
    """Return a function that fetches the format version the shop was created at."""

    async def fetch(deadline: float) -> int:
        return (await fetch_versions(inventory, deadline)).version

    return fetch


def configured_currency(shop: ShopConfig, *, created_before_v7: bool) -> Currency:
    """Return the configured currency, with default decimals if none are set."""
    if shop.decimals is not None:
        return Currency(shop.currency, shop.decimals)
    default_decimals = decimals_before_v7 if created_before_v7 else iso_decimals
    return Currency(shop.currency, default_decimals(shop.currency))


class ShopCurrency:
    """Determines the currency of the shop's current prices.

    The configuration names the currency. For a few currencies, older releases used the
    wrong number of decimals, and shops created by those releases keep that number. The
    inventory group is therefore asked once for the format version at which the shop
    was created.
    """

    def __init__(self, shop: ShopConfig, get_first_version: FirstVersionSource) -> None:
        self._shop = shop
        self._currency: Currency | None = None
        self._get_first_version = get_first_version

    async def get(self, deadline: float) -> Currency:
        """Return the currency.

        :raises ApiError: ``unavailable`` if the inventory is needed and is down.
        """
        if self._currency is None:
            is_old = (
                self._shop.decimals is None
                and await self._get_first_version(deadline) < versions.V7
            )
            self._currency = configured_currency(self._shop, created_before_v7=is_old)
        return self._currency


class CurrencyRecorder:
    """A leader task that writes the shop's currency to the group's log.

    :param logger: Receives a warning when the currency changes; None for no warning.
    :param cache: A shard's copy of the settings. Once they have been saved, they
        override the configured currency.
    """

    def __init__(
        self,
        configured: ShopCurrency,
        store: Store,
        clock: IReactorTime,
        timeout: float,
        logger: Logger | None = None,
        cache: SettingsCache | None = None,
    ) -> None:
        self._configured = configured
        self._store = store
        self._clock = clock
        self._timeout = timeout
        self._logger = logger
        self._cache = cache

    async def record(self) -> None:
        """Record the currency unless the log has it already.

        :raises ApiError: the task must be repeated.
        """
        store, clock, timeout = self._store, self._clock, self._timeout
        new = await self._current()
        old = await with_timeout(clock, timeout, store.read(currency.latest), timed_out)
        if old == new:
            return
        if store.group.kind == "inventory":
            reading = store.read(settings.saved)
            if await with_timeout(clock, timeout, reading, timed_out) is not None:
                return  # The file no longer decides what a price means.
        # Naming the currency for the first time does not change what a price means.
        if old and old != Currency(None, new.decimals) and self._logger is not None:
            warn(
                self._logger,
                "the currency has changed, and prices are not converted: an "
                f"item that cost {old.format(_EXAMPLE_PRICE)} now costs "
                f"{new.format(_EXAMPLE_PRICE)}. Check all prices and shipping. "
                "Existing orders keep their currency",
            )
        proposed = store.propose(RecordCurrency(new.code, new.decimals))
        await with_timeout(clock, timeout, proposed, timed_out)

    async def _current(self) -> Currency:
        clock, timeout, cache = self._clock, self._timeout, self._cache
        if cache is not None:
            await with_timeout(clock, timeout, cache.when_loaded(), timed_out)
            if cache.current.version > 0:
                return Currency(cache.current.currency, cache.current.decimals)
        return await self._configured.get(clock.seconds() + timeout)
