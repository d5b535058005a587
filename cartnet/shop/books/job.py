"""The background job that numbers the shards' invoices and credit notes."""

from contextlib import suppress
from typing import Final, override

from cartnet.base.errors import ApiError
from cartnet.base.logs.terminal import warn
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.shop.books import calls
from cartnet.shop.books.ledger import group_id_of
from cartnet.shop.books.results import DocumentTasks
from cartnet.shop.documents.days import date_at
from cartnet.shop.documents.rules import keeps_books
from cartnet.shop.jobs.base import POLL_SECONDS, ShardJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.pricing.tax import home_of

COMPARISON_SECONDS: Final = 300
"""The interval at which each shard's count of invoices and credit notes is compared
with the ledger's. The counts are also compared after every outage.
"""

ERASURE_SECONDS: Final = 24 * 3600
"""The interval at which deleted customers' details are erased from invoices and credit
notes whose retention period has ended.
"""


class BooksJob(ShardJob):
    """Numbers new invoices and credit notes, and checks the ledger that lists them.

    It also has the shards store these documents for orders that predate bookkeeping.
    """

    action = "number the invoices"

    def __init__(self, context: JobContext) -> None:
        super().__init__(context)
        self._inventory = context.inventory
        self._compare_at: dict[str, float] = {}
        self._erase_at: dict[str, float] = {}

    @override
    async def prepare(self) -> None:
        """Wait until bookkeeping is on, then compare the ledger with every shard.

        The ledger may have been restored from an old copy. Without the comparison, it
        would then issue numbers that the shards' documents already have.
        """
        self._compare_at.clear()
        while not await self._keeps_books():
            await pause(self._clock, POLL_SECONDS)
        await gather(self._try_to_compare(each) for each in self._shards.values())

    async def _keeps_books(self) -> bool:
        try:
            return await self._store.read(keeps_books, stale=True)
        except ApiError:
            return False

    async def _try_to_compare(self, shard: Client) -> None:
        with suppress(ApiError):
            await self._compare_if_due(shard)

    @override
    async def serve(self, shard: Client) -> bool:
        try:
            await self._compare_if_due(shard)
            tasks = await self.send(shard, calls.LIST_DOCUMENT_TASKS())
            if tasks.entries:
                await self._number(shard, tasks)
        except ApiError:
            # Compare the shard with the ledger again after this outage, which may end
            # with a recovery that loses data.
            self._compare_at.pop(shard.group.name, None)
            raise
        if tasks.has_more:
            return True
        if not self._settings.is_loading:
            if tasks.has_legacy_orders:
                await self._store_legacy(shard)
            await self._erase_if_due(shard)
        return False

    async def _number(self, shard: Client, tasks: DocumentTasks) -> None:
        number = calls.NUMBER_DOCUMENTS(tasks.entries, tasks.legacy_times)
        numbered = await self.send(self._inventory, number)
        group_id = group_id_of(tasks.entries[0])
        finish = calls.FINISH_DOCUMENTS(group_id, numbered.numbers, numbered.letterhead)
        await self.send(shard, finish)

    async def _store_legacy(self, shard: Client) -> None:
        settings = self._settings.current
        country, region = home_of(settings)
        taxed_by_region = sorted({r.country for r in settings.tax_rates if r.region})
        store = calls.STORE_LEGACY_DOCUMENTS(country, region, tuple(taxed_by_region))
        await self.send(shard, store)

    async def _erase_if_due(self, shard: Client) -> None:
        name, settings = shard.group.name, self._settings.current
        if self._clock.seconds() < self._erase_at.get(name, 0):
            return
        year = int(date_at(self._store.now(), settings.timezone)[:4])
        before = f"{year - settings.invoice_years}-01-01"
        if not (await self.send(shard, calls.ERASE_BUYERS(before=before))).count:
            self._erase_at[name] = self._clock.seconds() + ERASURE_SECONDS

    # --- After data was lost ---------------------------------------------------------

    async def _compare_if_due(self, shard: Client) -> None:
        """Count a shard's documents and ledger entries, and repair any difference."""
        name = shard.group.name
        if self._clock.seconds() < self._compare_at.get(name, 0):
            return
        stored = await self.send(shard, calls.COUNT_DOCUMENTS())
        if stored.group_id is None:
            return
        entered = await self.send(self._inventory, calls.COUNT_LEDGER(stored.group_id))
        # A document that has no number in its shard may already be in the ledger.
        surplus = entered.entries - stored.numbered
        if not 0 <= surplus <= stored.unnumbered:
            await self._reconcile(shard, stored.group_id, entered.position)
        elif surplus:
            return  # Count again once the documents in flight are finished.
        self._compare_at[name] = self._clock.seconds() + COMPARISON_SECONDS

    async def _reconcile(self, shard: Client, group_id: str, position: int) -> None:
        after, rebuilt, lost = None, 0, 0
        while True:
            page = await self.send(shard, calls.LIST_SHARD_ENTRIES(after=after))
            if page.group_id != group_id:
                return  # The shard has been wiped meanwhile, and so has a new id.
            reconcile = calls.RECONCILE_LEDGER(
                position=position,
                after=after,
                group_id=group_id,
                entries=page.entries,
                through=page.through,
            )
            result = await self.send(self._inventory, reconcile)
            rebuilt, lost = rebuilt + result.rebuilt, lost + result.lost
            if (after := page.through) is None:
                break
        name = shard.group.name
        if rebuilt:
            warn(
                self._logger,
                f"the ledger had lost {rebuilt} of shard {name}'s invoices and credit"
                " notes. They have been entered again",
            )
        if lost:
            warn(
                self._logger,
                f"shard {name} has lost {lost} invoices and credit notes that customers"
                " may hold. The journal marks them as lost, and the tax report totals"
                " them separately",
            )
