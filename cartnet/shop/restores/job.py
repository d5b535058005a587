"""The background job that keeps the groups' reviews of a restore in step."""

from typing import override

from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.restores import calls, rules
from cartnet.shop.restores.commands import ReportRecovery


class RestoreReviewJob(ShardJob):
    """Passes the inventory's review to the shards, and a shard's recovery back.

    It calls the context's ``on_loss`` whenever it learns of a loss under review.
    """

    action = "update the restore review"

    def __init__(self, context: JobContext) -> None:
        super().__init__(context)
        self._on_loss = context.on_loss
        self._announced: RestoreReviewRow | None = None

    @override
    async def prepare(self) -> None:
        self._announced = None

    @override
    async def serve(self, shard: Client) -> bool:
        store = self._store
        # A stale read is enough, because a shard ignores an outdated review.
        review = await store.read(rules.latest, stale=True)
        if review and review != self._announced and review.is_open(store.now()):
            self._announce(review)
        if unreported := await self._pass_on(shard, review):
            merged = await store.propose(ReportRecovery(unreported))
            if isinstance(merged, RestoreReviewRow):
                self._announce(merged)
                await self._pass_on(shard, merged, unreported.began_at)
        return False

    def _announce(self, review: RestoreReviewRow) -> None:
        self._announced = review
        for notify in self._on_loss:
            notify(review.lost_since)

    async def _pass_on(
        self,
        shard: Client,
        review: RestoreReviewRow | None,
        reported: int | None = None,
    ) -> RestoreReviewRow | None:
        """Send a review to a shard, and return the shard's own if it is unreported."""
        follow = calls.FOLLOW_RESTORE_REVIEW(review=review, reported=reported)
        return (await self.send(shard, follow)).review
