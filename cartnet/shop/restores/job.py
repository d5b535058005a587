"""The background job that keeps the groups' reviews of a restore in step."""

from __future__ import annotations

from typing import TYPE_CHECKING

from typing_extensions import override

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.restores import calls, rules
from cartnet.shop.restores.commands import ReportRecovery
from cartnet.shop.restores.tables import ReviewRow
from cartnet.shop.shards.job import ShardJob

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store


class ReviewJob(ShardJob):
    """Passes the inventory's review to the shards, and a shard's recovery back.

    :param store: The store of the inventory group, whose leader runs this job.
    :param on_loss: The functions to call with the start of the lost period, whenever
        this leader learns of a loss that is under review.
    """

    def __init__(
        self,
        store: Store,
        shards: Mapping[str, Client],
        clock: IReactorTime,
        request_timeout: float,
        logger: Logger,
        on_loss: Sequence[Callable[[int], None]],
    ) -> None:
        super().__init__(
            "update the restore review", shards, clock, request_timeout, logger
        )
        self._on_loss = on_loss
        self._store = store
        self._announced: ReviewRow | None = None

    @override
    async def prepare(self) -> None:
        self._announced = None

    @override
    async def serve(self, shard: Client) -> bool:
        store = self._store
        if not versions.RESTORE_REVIEWS.is_available(store.version):
            return False
        # A stale read is enough, because a shard ignores an outdated review.
        review = await store.read(rules.latest, stale=True)
        if review and review != self._announced and review.is_open(store.now()):
            self._announce(review)
        if unreported := await self._pass_on(shard, review):
            merged = await store.propose(ReportRecovery(unreported))
            if isinstance(merged, ReviewRow):
                self._announce(merged)
                await self._pass_on(shard, merged, unreported.began_at)
        return False

    def _announce(self, review: ReviewRow) -> None:
        self._announced = review
        for notify in self._on_loss:
            notify(review.lost_since)

    async def _pass_on(
        self, shard: Client, review: ReviewRow | None, reported: int | None = None
    ) -> ReviewRow | None:
        """Send a review to a shard, and return the shard's own if it is unreported."""
        follow = calls.FOLLOW_RESTORE_REVIEW(review=review, reported=reported)
        try:
            return (await self.send(shard, follow)).review
        except ApiError as error:
            if error.code != "bad_request":
                raise
            return None  # An older release leads the shard, and has no reviews.
