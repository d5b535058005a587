"""A shop in memory, and tallies whose connection to its inventory can fail."""

from dataclasses import replace
from datetime import date, timedelta
from typing import Any

from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.shop.visits.sources import DIRECT, Source
from cartnet.shop.visits.tables import VisitCountRow
from cartnet.shop.visits.tally import FLUSH_SECONDS, VisitTally
from tests.shop.market import Market
from tests.shop.memory import EPOCH, quiet


class WebServer:
    """A tally, and its connection.

    :ivar faults: what happens to the next calls: ``lost reply``, ``silence``, or an
        error code with which the call fails before it arrives.
    :ivar sent: the arguments of every call.
    """

    def __init__(self, shop: CountingShop) -> None:
        self.faults: list[Any] = []
        self.sent: list[Any] = []
        self._shop = shop
        market = shop.market
        environment = replace(market.environment, wall=shop.wall)
        self.tally = VisitTally(self, environment, quiet())  # type: ignore[arg-type]

    def visit(self, source: Source = DIRECT, address: str = "192.0.2.1") -> None:
        today = date(1970, 1, 1) + timedelta(seconds=self._shop.wall())
        self.tally.count(str(today), source, lambda: address)

    async def call(self, call: str, args: Any, **options: Any) -> Any:
        self.sent.append(args)
        fault = self.faults.pop(0) if self.faults else None
        if fault == "silence":
            await Deferred()
        if fault not in (None, "lost reply"):
            raise ApiError(fault, "The call failed.")
        response = await self._shop.market.clients["it"].call(call, args, **options)
        if fault:
            raise ApiError("timeout", "The reply was lost.")
        return response


class CountingShop:
    def __init__(self) -> None:
        self.market = Market()

    def wall(self) -> float:
        return EPOCH + self.market.clock.seconds()

    def flush(self, times: int = 1) -> None:
        """Let the time between two batches pass."""
        self.market.clock.pump([FLUSH_SECONDS, 0, 0] * times)

    def visits(self) -> dict[str, int]:
        """Return the stored visits of all days, by campaign or else by name."""
        inventory = self.market.groups["it"]
        found: dict[str, int] = {}
        for row in inventory.query(lambda t: t.select(VisitCountRow, "TRUE")):
            key = row.campaign or row.name
            found[key] = found.get(key, 0) + row.visits
        return found
