"""Polls the inventory group to check that all stock adds up (guarantee S7)."""

from typing import Final

from twisted.internet import defer
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.limits import OBSERVE_TIMEOUT_SECONDS
from cartnet.replication.client.interfaces import GroupCalls
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.calls import CONSERVATION
from cartnet.web.report import Conservation

STOCK_CHECK_SECONDS: Final = 2.0
"""The interval between checks that stock is conserved."""


class ConservationPoller:
    """Caches the result of the stock check, with at most one request in flight.

    :ivar last: the latest result. Its ``conserved`` is None if the request failed.
    """

    def __init__(
        self, inventory: GroupCalls, clock: IReactorTime, logger: Logger
    ) -> None:
        self.last = Conservation()
        self._inventory = inventory
        self._clock = clock
        self._logger = logger
        self._requested_at = float("-inf")
        self._in_flight = False
        self._waiting: list[defer.Deferred[None]] = []

    def refresh(self) -> None:
        """Request a new result, unless one is pending or was requested recently."""
        now = self._clock.seconds()
        if self._in_flight or now - self._requested_at < STOCK_CHECK_SECONDS:
            return
        self._requested_at = now
        self._in_flight = True
        pending = defer.Deferred.fromCoroutine(self._fetch())
        pending.addErrback(
            lambda failure: self._logger.failure(
                "could not check stock conservation", failure
            )
        )
        pending.addCallback(self._on_fetched)

    async def refresh_and_wait(self) -> None:
        """Refresh the result if it is due, and wait briefly for the response."""
        self.refresh()
        if self._in_flight:
            fetched: defer.Deferred[None] = defer.Deferred()
            self._waiting.append(fetched)
            fetched.addTimeout(OBSERVE_TIMEOUT_SECONDS, self._clock)
            fetched.addErrback(lambda failure: failure.trap(defer.TimeoutError))
            await fetched

    async def _fetch(self) -> None:
        call = CONSERVATION().decoded_as(Conservation)
        try:
            self.last = await send(self._inventory.call, call, resend=True)
        except ApiError:
            self.last = Conservation()

    def _on_fetched(self, _: object) -> None:
        self._in_flight = False
        waiting, self._waiting = self._waiting, []
        for each in waiting:
            if not each.called:
                each.callback(None)
