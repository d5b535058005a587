"""A shop in memory that has the withdrawal form, and runs its job."""

from types import SimpleNamespace

import pytest

from cartnet.config.notifications import CUSTOMERS
from cartnet.config.shop import ShopConfig
from cartnet.shop.withdrawals.job import WithdrawalsJob
from tests.shop.market import Market

OWNER = "owner@shop.example"
ADA = "ada@example.com"


class WithdrawalShop(Market):
    """Records the mails that its server accepts.

    :ivar replies: By recipient, an error to raise or a Deferred to wait for.
    :ivar sent: The accepted mails, each with its message id.
    """

    def __init__(self):
        super().__init__(ShopConfig(url="https://shop.example"), (CUSTOMERS,))
        self.change_settings(withdrawal=True, timezone="Europe/Berlin")
        self.replies, self.sent, self.logged = {}, [], []
        self.job = self.make_job(self._send)

    def make_job(self, send):
        job = WithdrawalsJob(self.job_context(self.logged), send, OWNER)
        job.on_elected()
        return job

    async def _send(self, message, message_id):
        reply = self.replies.get(message.to)
        if isinstance(reply, Exception):
            raise reply
        if reply is not None:
            await reply
        self.sent.append((message, message_id))

    def mails(self, to=ADA):
        return [message for message, _ in self.sent if message.to == to]

    def buy(self, shard="s1", email=ADA):
        session = self.log_in(shard, f"u{self.environment.token_bytes(4).hex()}")
        return self.order(session, contact={"email": email})

    def call_from(self, address):
        self.caller = SimpleNamespace(trusted=False, address=address)

    def withdraw(self, **args):
        return self.ask(
            "withdraw", **{"name": "Ada", "email": ADA, "contract": "a mug", **args}
        )

    def listed(self, **args):
        return self.ask("list_withdrawals", self.operator, **args)["withdrawals"]

    def resolve(self, receipt, **args):
        args["withdrawal"] = receipt["id"]
        return self.ask("resolve_withdrawal", self.operator, **args)

    def work(self, seconds=1):
        """Jump ahead, and let the job do what is due."""
        self.clock.advance(seconds)
        self.run(0.2)

    def stop(self):
        self.job.on_step_down()
        super().stop()
        failures = [each for each in self.logged if "log_failure" in each]
        assert not failures, failures[0]["log_failure"].getTraceback()


@pytest.fixture
def shop():
    shop = WithdrawalShop()
    yield shop
    shop.stop()
