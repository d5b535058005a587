"""The owner is warned once before an API token that is in use expires."""

import pytest

from cartnet.shop.notifications.notice_job import NoticeJob
from cartnet.shop.notifications.owner import Owner
from cartnet.shop.token_expiry.job import TokenExpiryJob
from tests.shop.market import PASSWORD, Market

DAY = 24 * 3600


class TokenShop(Market):
    def __init__(self):
        super().__init__()
        self.sent = []
        context = self.job_context()
        owner = Owner("ann@shop.test", self._send)
        self.jobs = [TokenExpiryJob(context), NoticeJob(context, owner)]
        for job in self.jobs:
            job.on_elected()
        rights = ["orders", "catalogue"]
        made = self.ask("create_token", self.operator, name="erp", rights=rights)
        self.token = made["token"]

    async def _send(self, message, _):
        self.sent.append(message.text)

    def warnings_after(self, days):
        """Let time pass, and return the warnings that were mailed meanwhile."""
        for seconds in (days * DAY, 60, 3):
            self.clock.advance(seconds)
            self.run(0.5)
        sent, self.sent = self.sent, []
        return [text for text in sent if "expires on" in text]

    def use(self):
        self.ask("find_orders", self.token)
        self.run(0.1)

    def listed(self):
        operator = self.log_in("it", "operator", PASSWORD)
        (token,) = self.ask("list_tokens", operator)["tokens"]
        return token


@pytest.fixture
def shop():
    shop = TokenShop()
    yield shop
    for job in shop.jobs:
        job.on_step_down()
    shop.stop()


def test_one_warning_thirty_days_before(shop):
    assert shop.warnings_after(300) == []
    shop.use()
    assert shop.warnings_after(34) == []
    assert "expiring" not in shop.listed()

    (mail,) = shop.warnings_after(1)

    assert 'The API token "erp" expires on November 13, 2024' in mail
    assert "create a new token" in mail
    assert shop.listed()["expiring"]
    shop.use()
    shop.jobs[0].on_step_down()
    shop.jobs[0].on_elected()
    assert shop.warnings_after(1) == []


def test_no_warning_until_a_forgotten_token_is_used_again(shop):
    shop.use()
    assert shop.warnings_after(340) == []

    shop.ask("change_item", shop.token, item="A", price=5)

    assert len(shop.warnings_after(0)) == 1


def test_a_token_with_a_webhook_is_in_use(shop):
    shop.ask("put_webhook", shop.token, url="https://erp.example/orders")

    assert len(shop.warnings_after(340)) == 1


def test_an_app_key_does_not_expire(shop):
    shop.ask("create_app_key", shop.operator, name="labels", scope="read")

    assert shop.warnings_after(3650) == []
    operator = shop.log_in("it", "operator", PASSWORD)
    assert len(shop.ask("list_apps", operator)["apps"]) == 1


def test_use_is_recorded_once_an_hour(shop):
    assert "used_at" not in shop.listed()
    shop.use()
    first = shop.listed()["used_at"]
    shop.clock.advance(3500)
    shop.use()
    assert shop.listed()["used_at"] == first

    shop.clock.advance(100)
    shop.use()

    assert shop.listed()["used_at"] >= first + 3600
