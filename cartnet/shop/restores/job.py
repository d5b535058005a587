"""The background job that keeps the groups' reviews of a restore in step."""

from typing import Final, override

from cartnet.base.manual import cite_manual
from cartnet.replication.client.interfaces import Client
from cartnet.shop.jobs.base import ShardJob
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.machines.restore_reviews import RestoreReviewRow
from cartnet.shop.restores import calls, rules
from cartnet.shop.restores.commands import ReportRecovery

_NUMBERS_WARNING: Final = (
    "The shop was off for over an hour without a clean stop, or cartnet copy has moved"
    " it to PostgreSQL, so this data may lack newer orders. It has skipped some order"
    " numbers, and begins a new series of invoices. Older unpaid orders do not expire"
    " until the review in the console is finished."
    f" See {cite_manual('operator/repair', 'After a long interruption')}."
)


class RestoreReviewJob(ShardJob):
    """Passes the inventory's review to the shards, and a shard's recovery back.

    It calls the context's ``on_loss`` whenever it learns of a loss under review. If the
    owner gets no mails, it reports the review of an interruption as a problem.
    """

    action = "update the restore review"

    def __init__(self, context: JobContext) -> None:
        super().__init__(context)
        self._on_loss = context.on_loss
        self._announced: RestoreReviewRow | None = None
        self._problems = context.environment.setup_problems
        mail = context.configuration.mail
        self._mails_owner = bool(mail and mail.owner)

    @override
    def on_step_down(self) -> None:
        super().on_step_down()
        self._problems.pop("numbers_warning", None)

    @override
    async def prepare(self) -> None:
        self._announced = None

    @override
    async def serve(self, shard: Client) -> bool:
        store = self._store
        # A stale read is enough, because a shard ignores an outdated review.
        review = await store.read(rules.latest, stale=True)
        current = review if review and review.is_open(store.now()) else None
        if current and current != self._announced:
            self._announce(current)
        if current and current.is_interruption and not self._mails_owner:
            self._problems["numbers_warning"] = _NUMBERS_WARNING
        else:
            self._problems.pop("numbers_warning", None)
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
