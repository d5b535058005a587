"""Finds the shop's currency, and records it in a group's log."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeAlias

import msgspec

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.logs.terminal import warn
from cartnet.base.timeouts import within
from cartnet.shop.machines.commands import RecordCurrency
from cartnet.shop.pricing import rules as currency
from cartnet.shop.pricing.currencies import Currency, decimals_before_v7, iso_decimals

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.config.shop import Shop
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store

Origin: TypeAlias = "Callable[[float], Awaitable[int]]"
"""Takes a deadline, and returns the version that created the shop (0 if below 7)."""

_EXAMPLE_PRICE: Final = 1250


def ask_origin(inventory: Client) -> Origin:
    """Return a function that fetches the shop's first format version from the
    inventory.
    """

    async def ask(deadline: float) -> int:
        try:
            answer = await inventory.call(
                "get_origin", {}, stale=True, resend=True, deadline=deadline
            )
        except Refused as refused:
            if refused.code == "bad_request":
                return 0  # The inventory runs an older release.
            raise Refused(
                "unavailable", "the inventory does not answer: try again later"
            ) from refused
        return int(msgspec.json.decode(answer)["version"])

    return ask


class ShopCurrency:
    """The currency of the current prices.

    The configuration determines it, except for the few currencies to which older
    releases gave the wrong decimals. Shops created by those releases keep these
    decimals, so the inventory is queried once for the version that created the shop.
    """

    def __init__(self, shop: Shop, origin: Origin) -> None:
        self._code = shop.currency
        self._decimals = shop.decimals
        self._origin = origin

    async def get(self, deadline: float) -> Currency:
        """Return the currency.

        :raises Refused: ``unavailable`` if the inventory is needed and is down.
        """
        if self._decimals is None:
            is_new = await self._origin(deadline) >= versions.V7
            table = iso_decimals if is_new else decimals_before_v7
            self._decimals = table(self._code)
        return Currency(self._code, self._decimals)


class CurrencyRecorder:
    """A leader task that writes the configured currency to the group's log.

    :param logger: Receives a warning when the currency changes; None for no warning.
    """

    def __init__(
        self,
        configured: ShopCurrency,
        store: Store,
        clock: IReactorTime,
        timeout: float,
        logger: Logger | None = None,
    ) -> None:
        self._configured = configured
        self._store = store
        self._clock = clock
        self._timeout = timeout
        self._logger = logger

    async def record(self) -> None:
        """Record the currency unless the log has it already.

        :raises Refused: the task must be repeated.
        """
        store, clock, timeout = self._store, self._clock, self._timeout
        new = await self._configured.get(clock.seconds() + timeout)
        old = await within(clock, timeout, store.read(currency.latest), _late)
        if old == new:
            return
        # Naming the currency for the first time does not change what a price means.
        if old and old != Currency(None, new.decimals) and self._logger is not None:
            warn(
                self._logger,
                "the currency has changed, and prices are not converted: what cost"
                f" {old.format(_EXAMPLE_PRICE)} now costs {new.format(_EXAMPLE_PRICE)}."
                " Check all prices and shipping. Existing orders keep their currency",
            )
        proposed = store.propose(RecordCurrency(new.code, new.decimals))
        await within(clock, timeout, proposed, _late)


def _late() -> Refused:
    return Refused("timeout", "no answer in time")
