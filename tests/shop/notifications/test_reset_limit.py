"""The limit on one mailbox's password reset mails cannot lock a buyer out."""

import pytest
from twisted.internet.task import Clock

from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.mails.reset_mail import (
    RESET_MAILS_PER_MAILBOX_MAX,
    ResetMailer,
)
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.market import Market
from tests.shop.memory import counting_bytes, memory_seams, quiet

SHOP = ShopConfig(url="https://shop.example")
ACCOUNT = {"password": "correct horse", "email": "ann@example.org"}


class RecordingMailer:
    def __init__(self):
        self.texts = []

    async def send(self, message, message_id):
        self.texts.append(message.text)


@pytest.mark.parametrize(
    ("call", "args", "is_mailed"),
    [
        ("confirm_payment", {"amount": 100, "reference": "r"}, True),
        ("mark_order", {"delivery": "shipped"}, True),
        ("mark_order", {"delivery": "packed"}, False),
    ],
)
def test_other_accounts_with_the_same_address(request, call, args, is_mailed):
    mailer, environment = RecordingMailer(), memory_seams(Clock(), counting_bytes())
    mail_link = ResetMailer(SettingsCache(SHOP), mailer, environment, quiet())
    market = Market(SHOP, mail_link=mail_link)
    request.addfinalizer(market.stop)
    market.ask("create_account", username="ann", **ACCOUNT)
    ann = market.ask("login", username="ann", password=ACCOUNT["password"])["session"]
    market.ask("add_to_cart", ann, item="A", quantity=1)
    market.ask(call, market.operator, order=market.ask("checkout", ann)["id"], **args)
    for number in range(RESET_MAILS_PER_MAILBOX_MAX + 1):
        market.ask("create_account", username=f"eve{number}", **ACCOUNT)
        market.ask("request_reset", username=f"eve{number}")
        market.run(7)  # One client address may only ask ten times a minute.
    assert len(mailer.texts) == RESET_MAILS_PER_MAILBOX_MAX

    market.ask("request_reset", username="ann")

    assert ("/reset/ann/" in mailer.texts[-1]) == is_mailed
