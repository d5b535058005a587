"""Supplies the stock levels for a console's history."""

from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.internet.task import LoopingCall

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.search.calls import GET_STOCK_SUMMARY
from cartnet.web.monitoring.history import HISTORY_SAMPLE_SECONDS, TOTAL

SUMMARY_SECONDS: Final = HISTORY_SAMPLE_SECONDS / 2


class StockLevels:
    """Reads stock levels from the catalogue cache, or polls for them if the catalogue
    is large.
    """

    def __init__(
        self, catalogue: CatalogueCache, inventory: Client, clock: IReactorTime
    ) -> None:
        self._catalogue = catalogue
        self._inventory = inventory
        self._summary: dict[str, int] = {}
        self._loop = LoopingCall(lambda: Deferred.fromCoroutine(self._poll()))
        self._loop.clock = clock

    def start(self) -> None:
        self._loop.start(SUMMARY_SECONDS)

    def stop(self) -> None:
        if self._loop.running:
            self._loop.stop()

    def read(self) -> dict[str, int]:
        """Return the tracked stock by item id.

        For a large catalogue, return only the lowest levels and the total.
        """
        if not self._catalogue.complete:
            return self._summary
        items = self._catalogue.items.values()
        return {item.id: item.stock for item in items if item.track_stock}

    async def _poll(self) -> None:
        if self._catalogue.complete or not self._catalogue.ready:
            self._summary = {}
            return
        deadline = self._loop.clock.seconds() + SUMMARY_SECONDS
        try:
            summary = await send(
                self._inventory.call_any_member,
                GET_STOCK_SUMMARY(threshold=0),
                deadline=deadline,
            )
        except ApiError:
            return  # Keep the last known levels, as the cache does.
        self._summary = {item.id: item.stock for item in summary.lowest}
        self._summary[TOTAL] = summary.units
