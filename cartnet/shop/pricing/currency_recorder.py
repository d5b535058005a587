"""Records the shop's currency in a group's log."""

from collections.abc import Awaitable, Callable
from typing import Final

from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.currencies import Currency
from cartnet.base.logs.terminal import warn
from cartnet.base.timeouts import with_timeout
from cartnet.replication.objects.store import Store
from cartnet.shop.api.errors import timed_out
from cartnet.shop.pricing import rules as currency
from cartnet.shop.pricing.commands import RecordCurrency
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.shop_currency import ShopCurrency

_EXAMPLE_PRICE: Final = 1250


class CurrencyRecorder:
    """A leader task that writes the shop's currency to the group's log.

    :param logger: Receives a warning when the currency changes; None for no warning.
    :param cache: A shard's copy of the settings. Once they have been saved, they
        override the configured currency.
    :param refuse: The inventory's check of a change. It gets the recorded and the
        configured currency, and returns whether it has refused the change.
    """

    def __init__(
        self,
        configured: ShopCurrency,
        store: Store,
        clock: IReactorTime,
        timeout: float,
        logger: Logger | None = None,
        cache: SettingsCache | None = None,
        refuse: Callable[[Currency, Currency], Awaitable[bool]] | None = None,
    ) -> None:
        self._configured = configured
        self._store = store
        self._clock = clock
        self._timeout = timeout
        self._logger = logger
        self._cache = cache
        self._refuse = refuse

    async def record(self) -> None:
        """Record the currency unless the log has it already.

        :raises ApiError: if the attempt failed, and must be repeated.
        """
        store, clock, timeout = self._store, self._clock, self._timeout
        new = await self._current()
        old = await with_timeout(clock, timeout, store.read(currency.latest), timed_out)
        if old == new:
            return
        if store.group.kind == "inventory":
            reading = store.read(settings.saved)
            if await with_timeout(clock, timeout, reading, timed_out) is not None:
                # The saved settings now decide the currency, so ignore the
                # configuration file.
                return
        if old and self._refuse is not None and await self._refuse(old, new):
            return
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
