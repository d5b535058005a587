"""An unsubscribe breaks off a request that a real mail server has not yet accepted."""

import pytest

from cartnet.shop.notifications.sending.mail import Mailer
from tests.shop.consent.unsubscribe_shop import ADA, UnsubscribingShop
from tests.shop.notifications.smtp_case import SmtpTestCase, connections, reactor

pytestmark = [pytest.mark.standard, pytest.mark.usefixtures("true_wall_clock")]


class SlowServerTests(SmtpTestCase):
    async def stall_request(self):
        """Return a shop whose request to Ada waits for the server's reply to RCPT."""
        mailer = Mailer(self.settings, reactor, self.environment)
        self.patch(UnsubscribingShop, "_send", mailer.send)
        shop = UnsubscribingShop()
        self.addCleanup(shop.stop)
        self.server.stalls_at = "RCPT"
        shop.sell(ADA)
        shop.asked_after(3)
        await self.until(lambda: ("RCPT", ADA) in self.server.reached)
        return shop

    async def let_server_catch_up(self):
        self.server.proceed.set()
        await self.until(lambda: not connections())

    async def test_the_request_is_sent_while_the_consent_lasts(self):
        shop = await self.stall_request()
        shop.run(2)

        await self.let_server_catch_up()

        self.assertEqual(self.server.recipients(), [ADA])

    async def test_an_unsubscribe_breaks_off_the_request(self):
        shop = await self.stall_request()
        shop.click(ADA)
        shop.run(2)

        await self.let_server_catch_up()

        self.assertEqual(self.server.recipients(), [])
