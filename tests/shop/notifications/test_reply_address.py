"""Replies to a sender like noreply@ go to the address in the contact details."""

from dataclasses import replace

import pytest

from cartnet.config.notifications import Mail
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.notifications.sending.reply_address import find_reply_address
from tests.shop.market import Market
from tests.shop.notifications.samples import ORDER, shop
from tests.shop.notifications.smtp_case import SmtpTestCase, reactor


class HeaderTests(SmtpTestCase):
    async def test_only_a_sender_that_takes_no_replies_is_redirected(self) -> None:
        for sender, contact in [
            ("noreply@example.org", "Mail: help@example.org"),
            ("Shop <No-Reply@example.org>", "help@example.org"),
            ("noreply@example.org", "030 1234"),
            ("shop@example.org", "help@example.org"),
        ]:
            settings = replace(self.settings, sender=sender)
            message = customer_mail(shop(footer_contact=contact), ORDER)
            await Mailer(settings, reactor, self.environment).send(message, "feed-7")

        self.assertEqual(
            [mail.message["Reply-To"] for mail in self.server.received],
            ["help@example.org", "help@example.org", None, None],
        )


@pytest.mark.parametrize(
    ("contact", "address"),
    [
        ("030 1234\nWrite to <help@example.org>.", "help@example.org"),
        ("Not noreply@example.org, but a+b@example.org", "a+b@example.org"),
        ("info@straße.example", "info@xn--strae-oqa.example"),
        ("zoë@example.org", None),
        ("a..b@example.org", None),
        ("Instagram: @shop.example", None),
        (None, None),
    ],
)
def test_address_in_the_contact_details(contact, address):
    assert find_reply_address(contact) == address


def test_staff_learn_that_replies_are_lost():
    mail = Mail("127.0.0.1", 25, "none", None, None, "noreply@example.org", None)
    market = Market(mail=mail)
    try:
        assert market.ask("list_receivers", market.operator)["loses_replies"]
        market.change_settings(footer_contact="help@example.org")
        market.run(1)
        assert "loses_replies" not in market.ask("list_receivers", market.operator)
    finally:
        market.stop()
