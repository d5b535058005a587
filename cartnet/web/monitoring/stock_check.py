"""Polls the inventory's check that stock is conserved (S7)."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec
from twisted.internet import defer

from cartnet.base.errors import Refused
from cartnet.base.limits import CONSERVATION_SECONDS, OBSERVE_PATIENCE_SECONDS
from cartnet.web.monitoring.report import Conservation

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.client.interfaces import GroupCalls


class ConservationLight:
    """Caches the conservation result and keeps at most one request in flight.

    :ivar last: the latest result. Its ``conserved`` is None if the request failed.
    """

    def __init__(
        self, inventory: GroupCalls, clock: IReactorTime, logger: Logger
    ) -> None:
        self.last = Conservation()
        self._inventory = inventory
        self._clock = clock
        self._logger = logger
        self._asked_at = float("-inf")
        self._asking = False
        self._waiting: list[defer.Deferred[None]] = []

    def ask(self) -> None:
        """Request a new result, unless one is pending or was requested recently."""
        now = self._clock.seconds()
        if self._asking or now - self._asked_at < CONSERVATION_SECONDS:
            return
        self._asked_at = now
        self._asking = True
        asking = defer.Deferred.fromCoroutine(self._ask())
        asking.addErrback(
            lambda failure: self._logger.failure("no word of the stock", failure)
        )
        asking.addCallback(self._answered)

    async def renewed(self) -> None:
        """Refresh the result if it is due, and wait briefly for the response."""
        self.ask()
        if self._asking:
            answered: defer.Deferred[None] = defer.Deferred()
            self._waiting.append(answered)
            answered.addTimeout(OBSERVE_PATIENCE_SECONDS, self._clock)
            answered.addErrback(lambda failure: failure.trap(defer.TimeoutError))
            await answered

    async def _ask(self) -> None:
        try:
            answer = await self._inventory.call("conservation", {}, resend=True)
        except Refused:
            self.last = Conservation()
        else:
            self.last = msgspec.json.decode(answer, type=Conservation)

    def _answered(self, _: object) -> None:
        self._asking = False
        waiting, self._waiting = self._waiting, []
        for each in waiting:
            if not each.called:
                each.callback(None)
