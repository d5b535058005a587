"""Runs the job of a daily mail in a shop in memory, and collects what it sends."""

from cartnet.shop.machines import daily_notices
from cartnet.shop.machines.daily_notices import LOW_STOCK
from cartnet.shop.notifications.daily_job import POLL_SECONDS, DailyMailJob
from cartnet.shop.notifications.mails.low_stock_mail import low_stock_mail
from cartnet.shop.notifications.owner import Owner
from tests.shop.swaps.shop import ShirtShop


class LowStockShop(ShirtShop):
    """Has 20 shirts of each size, and mails its owner when 5 are left.

    :ivar replies: The mail server's next errors, or Deferreds to stall it.
    :ivar message_ids: The id of each attempt to send a mail.
    :ivar skew: The seconds by which the jobs' wall clock is ahead.
    """

    def __init__(self):
        super().__init__()
        self.change_settings(low_stock_mail=True)
        self.sent, self.replies, self.log, self.jobs = [], [], [], []
        self.message_ids = []
        self.skew = 0
        self.start_job()

    def start_job(self, has_owner=True):
        owner = Owner("ann@shop.test", self._send) if has_owner else None
        job = DailyMailJob(self.job_context(self.log), LOW_STOCK, low_stock_mail, owner)
        job._wall = lambda: self.environment.wall() + self.skew
        job.on_elected()
        self.jobs.append(job)

    def stop_jobs(self):
        while self.jobs:
            self.jobs.pop().on_step_down()

    async def _send(self, message, message_id):
        self.message_ids.append(message_id)
        if self.replies:
            if isinstance(reply := self.replies.pop(0), Exception):
                raise reply
            await reply
        self.sent.append(message)

    def mails(self, seconds=POLL_SECONDS):
        """Let time pass, and return the stock that each new mail lists, by name."""
        self.clock.advance(seconds)
        self.run(0.5)
        sent, self.sent = self.sent, []
        return [{row.label: row.amount for row in m.blocks[0].rows} for m in sent]

    def queued(self):
        rows = self.groups["it"].query(
            lambda tables: daily_notices.list_waiting(tables, LOW_STOCK)
        )
        return [row.key for row in rows]

    def stop(self):
        self.stop_jobs()
        assert [each for each in self.log if "log_failure" in each] == []
        super().stop()
