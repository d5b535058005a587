"""Reads one shard's part of the overview, in many calls that share a deadline."""

from collections.abc import Sequence

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send
from cartnet.shop.overview import calls
from cartnet.shop.overview.results import SalesPart


class ShardReader:
    """Sends one request's reads to a shard."""

    def __init__(self, shard: Client, clock: IReactorTime, deadline: float) -> None:
        self._shard = shard
        self._clock = clock
        self._deadline = deadline
        self._began_at = clock.seconds()

    async def ask[T](self, call: BoundCall[T]) -> T:
        """Send a read, and return the shard's response.

        :raises ApiError: With the reason ``too_slow`` if the earlier reads took most of
            the time. Otherwise, a shard that does not respond is reported as down.
        """
        sent_at = self._clock.seconds()
        try:
            return await send(
                self._shard.call, call, resend=True, deadline=self._deadline
            )
        except ApiError as error:
            is_late = self._clock.seconds() >= self._deadline
            began_late = sent_at > (self._began_at + self._deadline) / 2
            if error.code == "unavailable" and is_late and began_late:
                raise ApiError(
                    "unavailable",
                    "Adding up the orders took too long. Choose a shorter period, or"
                    " try again.",
                    {"reason": "too_slow"},
                ) from None
            raise

    async def read_sales(
        self, midnights: Sequence[int], sources_since: int | None = None
    ) -> list[SalesPart]:
        """Read a period's sales in parts, so that other reads run in between.

        :param sources_since: The orders from this time on are also added up by source.
        """
        parts = []
        after = None
        while True:
            if sources_since is None:
                call = calls.SUM_SALES(tuple(midnights), after)
            else:
                call = calls.SUM_SOURCES(tuple(midnights), after, since=sources_since)
            parts.append(await self.ask(call))
            if (after := parts[-1].next) is None:
                return parts
