"""Runs one delivery for each stored webhook that is not paused."""

from contextlib import suppress
from typing import override

from cartnet.base.errors import ApiError
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.base.timeouts import pause
from cartnet.shop.jobs.base import POLL_SECONDS, QueueJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.sessions.users import OPERATOR
from cartnet.shop.webhooks.commands import RemoveWebhook
from cartnet.shop.webhooks.machine import find_all
from cartnet.shop.webhooks.tables import WebhookRow
lazy from cartnet.shop.notifications.delivery import SubscriberDelivery
lazy from cartnet.shop.webhooks.subscriber import StoredSubscriber


class WebhooksJob(QueueJob):
    """Follows the stored webhooks, and removes those that have lost their owner."""

    action = "deliver to stored webhooks"

    def __init__(self, context: JobContext) -> None:
        super().__init__(context)
        self._context = context
        ids = ShardIds(context.shards, context.shard_map)
        self._feed = OrderFeed(context.inventory, ids, context.clock, context.timeout)
        self._deliveries: dict[WebhookRow, SubscriberDelivery] = {}

    @override
    async def run(self) -> None:
        await self._settings.when_loaded()
        while True:
            with suppress(ApiError):
                await self._poll()
            await pause(self._clock, POLL_SECONDS)

    @override
    def on_step_down(self) -> None:
        super().on_step_down()
        self._deliver_to([])

    async def _poll(self) -> None:
        # A stale read costs no messages.
        rows = await self.in_time(self._store.read(find_all, stale=True))
        active = [row for row in rows.values() if row and not row.paused]
        if active and not self._deliveries:
            await load_lazy_imports(__name__, self._context.environment)
        self._deliver_to(active)
        for webhook in [each for each, row in rows.items() if row is None]:
            await self.record(RemoveWebhook(None, None, OPERATOR, webhook))
            self._logger.info("webhook #{id} was removed with its owner", id=webhook)

    def _deliver_to(self, rows: list[WebhookRow]) -> None:
        for row in [each for each in self._deliveries if each not in rows]:
            self._deliveries.pop(row).stop()
        for row in [each for each in rows if each not in self._deliveries]:
            target = StoredSubscriber(self._context, row, self._feed)
            self._deliveries[row] = SubscriberDelivery(
                self._context, target, self._feed
            )
            for notify in self._context.on_webhook:
                notify()
        if not rows:
            self._feed.stop()
