"""A shop that runs the job for review requests, and collects its mails."""

from cartnet.shop.product_reviews.requests.job import DAY_SECONDS, ReviewRequestJob
from cartnet.shop.product_reviews.requests.tables import ReviewRequestRow
from tests.shop.consent.consent_shop import ConsentShop


class AskingShop(ConsentShop):
    """Asks for reviews after three days.

    :ivar errors: The error with which the mail server answers, by recipient.
    :ivar greeting: If set, the server takes no mail until this fires.
    :ivar stall: If set, the server accepts a mail, but answers only when this fires.
    """

    def __init__(self, sender="shop@shop.example", **options):
        super().__init__(**options)
        self.mails, self.errors, self.stall, self.jobs = [], {}, None, []
        self.greeting = None
        self._sender = sender
        self.change_settings(product_reviews=True, review_request_days=3)
        self.start_job()

    def start_job(self):
        job = ReviewRequestJob(self.job_context(self.logged), self._send, self._sender)
        self.jobs.append(job)
        job.on_elected()

    async def _send(self, message, _id):
        if self.greeting is not None:
            await self.greeting
        if message.to in self.errors:
            raise self.errors[message.to]
        self.mails.append(message)
        if self.stall is not None:
            await self.stall

    def asked_after(self, days):
        """Let time pass, and return everybody who has been asked so far."""
        self.skip(days * DAY_SECONDS)
        for _ in range(8):
            self.clock.advance(61)
            self.run(0.2)
        return sorted(mail.to for mail in self.mails)

    def queued(self):
        return self.groups["it"].query(lambda t: t.select(ReviewRequestRow, "TRUE"))

    def warnings(self, text):
        return [each for each in self.logged if text in str(each.get("why"))]

    def stop(self):
        for job in self.jobs:
            job.on_step_down()
        super().stop()
