"""``cartnet check`` finds a withdrawal that nobody will hear of."""

from cartnet.shop.notifications.errors import MailRejected
from cartnet.verification import withdrawal_checks
from cartnet.verification.report import ReportSection
from tests.shop.withdrawals.conftest import WithdrawalShop
from tests.verification.replays import replayed


def test_only_a_forgotten_acknowledgement_is_wrong():
    shop = WithdrawalShop()
    shop.replies["bob@example.com"] = MailRejected("unknown", permanent=True)
    shop.withdraw()
    shop.withdraw(email="bob@example.com")
    shop.work()
    shop.job.on_step_down()
    waiting = shop.withdraw()
    shop.listed()  # A search flushes the tables.
    shop.stop()
    shards = [replayed(shop)[name] for name in shop.shards]

    before, after = ReportSection(), ReportSection()
    withdrawal_checks.check(shards, before)
    for shard in shards:
        shard.cursor.execute("DELETE FROM withdrawal_tasks")
    withdrawal_checks.check(shards, after)

    assert (before.summary, before.problems) == ("3 withdrawals", [])
    assert [note.endswith(": unknown") for note in before.notes] == [True]
    assert [waiting["id"] in problem for problem in after.problems] == [True]
