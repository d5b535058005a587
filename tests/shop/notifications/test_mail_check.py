"""The test mail against aiosmtpd: its advice for each failure, and its call."""

import socket
from dataclasses import replace

import msgspec
import pytest
from aiosmtpd.smtp import AuthResult
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.sending.mail_check import (
    TEST_MAIL_SECONDS_MAX,
    MailChecker,
)
from cartnet.shop.notifications.sending.mail_check_handler import (
    TEST_MAILS_PER_HOUR_MAX,
)
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.market import Market
from tests.shop.memory import counting_bytes, memory_seams
from tests.shop.notifications.smtp_case import (
    ANN,
    SENDER,
    SmtpTestCase,
    connections,
    reactor,
)

REFUSALS = (
    ("MAIL", "530 5.7.0 Must issue a STARTTLS command first", "requires encryption"),
    ("MAIL", "530 5.7.0 Authentication required", "without a login"),
    ("MAIL", "553 5.7.1 Sender address rejected: not owned by user", "send as shop@"),
    ("RCPT", f"554 5.7.1 <{ANN}>: Relay access denied", "without a login"),
    ("RCPT", f"550 5.1.1 <{ANN}>: User unknown, <{SENDER}>", "know the recipient"),
    ("RCPT", f"450 4.2.0 <{ANN}>: Greylisted", "in a few minutes"),
    ("DATA", "554 Message rejected: Email address is not verified", "send as shop@"),
    ("DATA", "550 5.4.5 Daily sending quota exceeded", "sending limit"),
    ("DATA", "554 Transaction failed {0}", "Ask your mail provider"),
)


@pytest.mark.full
class AdviceTests(SmtpTestCase):
    def check(self, to=ANN, **changes):
        environment = memory_seams(self.clock, counting_bytes())
        settings, shop = replace(self.settings, **changes), SettingsCache(ShopConfig())
        checker = MailChecker(settings, shop, reactor, environment)
        return Deferred.fromCoroutine(checker.check(to, "www.spam.example"))

    async def advice(self, **changes):
        result = await self.check(**changes)
        self.assertEqual(result.state, "failed")
        return result.advice

    async def test_the_mail_has_no_link_from_the_staff_name(self):
        self.assertEqual((await self.check()).state, "accepted")
        [mail] = self.server.received
        self.assertEqual(mail.message["Subject"], "cartnet: Test email")
        self.assertIn("www. spam. example asked for", mail.body())

    async def test_refusals(self):
        for step, reply, advice in REFUSALS:
            self.server.replies = {(step, SENDER if step == "MAIL" else ANN): reply}
            result = await self.check()
            self.assertIn(advice, result.advice, result.why)
            self.assertIn(reply[:3], result.why)

    async def test_wrong_settings(self):
        self.assertIn("offers no encryption", await self.advice(tls="starttls"))
        self.assertIn("with tls = tls would", await self.advice(tls="tls"))
        self.assertIn("offers no login", await self.advice(user="a", password="b"))
        self.assertIn("Try another", await self.advice(to="a\r\nDATA@b"))
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            port = unused.getsockname()[1]
            self.assertIn("Nothing accepts", await self.advice(port=port))

    async def test_certificate_and_login(self):
        self.serve(tls_context=self.certificate(trusted=False))
        self.assertIn("certificate is not valid", await self.advice(tls="starttls"))
        self.serve(
            tls_context=self.certificate(trusted=True),
            authenticator=lambda *_: AuthResult(success=False, handled=False),
        )
        advice = await self.advice(tls="starttls", user="a", password="b")
        self.assertIn("refuses the login", advice)

    async def test_a_silent_server(self):
        self.server.stalls_at = "RCPT"
        checking = self.check()
        await self.until(lambda: ("RCPT", ANN) in self.server.reached)
        self.clock.advance(TEST_MAIL_SECONDS_MAX)
        self.assertIn("does not answer on port", (await checking).advice)


class CallTests(SmtpTestCase):
    def open(self, **options):
        self.market = Market(**options)
        self.addCleanup(self.market.stop)

    def send(self, key, **args):
        return self.market.ask("send_test_mail", self.market.operator, key=key, **args)

    def refusal(self, key, **args):
        with self.assertRaises(ApiError) as caught:
            self.send(key, **args)
        return caught.exception.code

    async def test_a_repeated_call_gets_the_result_of_the_same_mail(self):
        self.open(mail=replace(self.settings, owner=f"Ann<{ANN}>"))
        self.server.stalls_at = "DATA"
        for _ in range(2):
            self.assertEqual(self.send("one")["state"], "sending")
        self.server.proceed.set()
        await self.until(lambda: self.server.received and not connections())
        self.assertEqual(self.send("one")["state"], "accepted")
        self.assertEqual(self.server.recipients(), [ANN])
        self.assertIn("operator asked for", self.server.received[0].body())
        self.assertIn(b"send_test_mail", msgspec.json.encode(self.market.acts))

    async def test_the_limit_covers_all_addresses(self):
        self.open(mail=self.settings)
        for number in range(TEST_MAILS_PER_HOUR_MAX):
            self.send("one key", to=f"n{number}@example.org")
        self.assertEqual(self.refusal("another"), "rate_limited")
        await self.until(lambda: len(self.server.received) == TEST_MAILS_PER_HOUR_MAX)
        await self.until(lambda: not connections())
        self.assertEqual(self.send("one key", to="n0@example.org")["state"], "accepted")
        self.market.clock.advance(3600)
        self.assertEqual(self.send("another")["to"], SENDER)

    def test_a_shop_without_a_mail_server_is_told_whom_to_ask(self):
        self.open()
        self.assertIn(
            "whoever runs", self.assertRaises(ApiError, self.send, "k").message
        )

    def test_refused_calls(self):
        self.open()
        self.assertEqual(self.refusal("k"), "conflict")
        self.assertEqual(self.refusal("k", to="a@b@c..d"), "bad_request")
