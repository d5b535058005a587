"""A whole shop in memory that collects the notices which it mails to its owner."""

from cartnet.base import versions
from cartnet.config.shop import ShopConfig
from cartnet.shop.machines import owner_notices
from cartnet.shop.notifications.notice_job import NoticeJob
from cartnet.shop.notifications.owner import Owner
from tests.shop.market import Market


class NoticeShop(Market):
    """:ivar replies: The mail server's next errors, or Deferreds to stall it."""

    def __init__(self, events, has_owner=True, version=versions.NEWEST, text="Pay Ann"):
        config = ShopConfig(payment_text=text, url="https://shop.test")
        super().__init__(config, version=version)
        self.events = events
        self.store = self.groups["it"].members["it0"]
        self.sent, self.ids, self.replies = [], [], []
        owner = Owner("ann@shop.test", self.send) if has_owner else None
        self.job = NoticeJob(self.job_context(), owner)
        self.job.on_elected()

    async def send(self, message, message_id):
        self.ids.append(message_id)
        if self.replies:
            if isinstance(reply := self.replies.pop(0), Exception):
                raise reply
            await reply
        self.sent.append(message.text)

    def mails(self, seconds=3):
        self.clock.advance(seconds)
        self.run(0.5)
        sent, self.sent = self.sent, []
        return sent

    def sign_up(self, name):
        login = {"username": name, "password": "correct horse"}
        self.ask("create_account", **login)
        return self.ask("login", **login)["session"]

    def queued(self):
        return self.wait(self.store.read(lambda t: owner_notices.oldest(t, 100)))

    def audited(self):
        acts = [event["audit"] for event in self.events if "audit" in event]
        return [(a.who, a.args) for a in acts if a.what == "payment_details"]
