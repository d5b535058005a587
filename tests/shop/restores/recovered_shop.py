"""A shop in memory whose shard has been recovered."""

from cartnet.base import versions
from cartnet.shop.machines.owner_notices import OwnerNoticeRow
from cartnet.shop.restores.job import RestoreReviewJob
from cartnet.tools.backup.reconcile import after_recovery, after_shard_recovery
from cartnet.tools.backup.working_copy import GroupCopy
from tests.fake_stripe.server import FakeStripe
from tests.shop.memory import MemoryLog
from tests.shop.payments.card_shop import CardShop


class RecoveredShop(CardShop):
    def __init__(self, stripe: FakeStripe, version: int = versions.NEWEST) -> None:
        super().__init__(stripe, version)
        context = self.job_context()
        context.on_loss.append(self.job.read_again)
        self.review_job = RestoreReviewJob(context)
        self.review_job.on_elected()

    def log(self, group: str) -> MemoryLog:
        (member,) = self.groups[group].members.values()
        return member

    def recover(self, *groups: str) -> None:
        self.run(1)
        for name in groups or ("s1", "s2", "it"):
            log = self.log(name)
            adjust = after_recovery if name == "it" else after_shard_recovery
            adjust(GroupCopy(log.group, log.cursor, log._index), log.now())
            log._tables.clear_cache()
        self.run(3)

    def buy(self) -> str:
        return self.order(self.ada)["id"]

    def status(self, order: str) -> str:
        return self.get(order)["status"]

    def review(self) -> dict:
        return self.staff("get_restore_review")["review"]

    def listed(self, kind: str) -> list[str]:
        return [each["id"] for each in self.review()[kind]["orders"]]

    def finish(self) -> None:
        self.staff("finish_restore_review")
        self.run(4)

    def notices(self) -> list[OwnerNoticeRow]:
        return self.groups["it"].query(lambda t: t.select(OwnerNoticeRow, "TRUE"))
