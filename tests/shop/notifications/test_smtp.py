"""The mailer against aiosmtpd: addresses, replies, timeouts, TLS and authentication."""

import os
import ssl
from dataclasses import replace
from typing import Any, override
from unittest import mock

import pytest
from aiosmtpd.smtp import AuthResult
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.protocol import Factory, Protocol
from twisted.logger import Logger, formatEvent

from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.reset_mail import ResetMailer
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.notifications.sending.smtp_client import tls_context
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.memory import counting_bytes, memory_seams, quiet
from tests.shop.notifications.smtp_case import (
    ANN,
    SENDER,
    SmtpTestCase,
    connections,
    reactor,
)

pytestmark = pytest.mark.standard

PERMANENT = (
    "550 5.1.1 <ann@example.org>: Recipient address rejected: User unknown",
    "550-5.1.1 The account does not exist.\r\n550 5.1.1 Check for typos.",
    "550 No such user relay@example.org",
    "501 5.1.3 Bad recipient address syntax",
    "552 5.3.4 Message size exceeds fixed limit",
    "554 Transaction failed",
)
TEMPORARY = (
    "421 4.3.2 Service shutting down",
    "450 4.2.0 <ann@example.org>: Greylisted",
    "450 4.1.1 User unknown",
    "451 4.3.0 Temporary lookup failure",
    "452 4.2.2 Mailbox full",
    "454 4.7.1 <ann@example.org>: Relay access denied",
    "530 5.7.0 Authentication required",
    "550 5.4.5 Daily sending quota exceeded",
    "550 relay not permitted",
    "550 5.1.0 <shop@example.org>: Sender address rejected: User unknown",
    "552 5.2.2 Mailbox full",
    "554 5.7.1 <ann@example.org>: Relay access denied",
    "554 5.7.1 Client host rejected: Access denied",
    "hang up",
)


class MessageTests(SmtpTestCase):
    """The encoding of messages and addresses."""

    async def test_message_arrives_intact(self) -> None:
        """A message arrives as it was written; its subject cannot add a header."""
        await self.send()
        await self.send()

        first, again = (mail.message for mail in self.server.received)
        self.assertEqual((first["From"], first["To"]), (f"Ännie <{SENDER}>", ANN))
        self.assertEqual(first["Subject"], "Ännie: Hi Bcc: all@example.org")
        self.assertNotIn("Bcc", first)
        self.assertEqual(
            self.server.received[0].body().splitlines(),
            ["Grüezi", ".", "..", "", "Ännie"],
        )
        self.assertEqual(first["Message-ID"], again["Message-ID"])
        self.assertTrue(self.server.received[0].content.isascii())

    async def test_domains_are_idna_encoded(self) -> None:
        """Domains are encoded by IDNA 2008, and unusual stored ones still work."""
        for address in ("a@straße.example", "a@localhost", "a@my_host", "a@☃.example"):
            await self.send(address)

        self.assertEqual(
            self.server.recipients(),
            [
                "a@xn--strae-oqa.example",
                "a@localhost",
                "a@my_host",
                "a@xn--n3h.example",
            ],
        )

    async def test_configured_addresses(self) -> None:
        """The configured addresses may have forms that a customer's may not."""
        owner = "root@[127.0.0.1]"
        await self.send(owner, owner=owner, sender="Shop<shop@localhost>")

        [mail] = self.server.received
        self.assertEqual((mail.sender, mail.recipient), ("shop@localhost", owner))

    async def test_unusable_addresses(self) -> None:
        """An invalid address that an earlier release stored fails permanently."""
        for address in ("a@\uff3bb", "a..b@example.org", "=?utf-8?b??=@x", "a@.."):
            self.assertTrue((await self.rejection(address)).permanent)
        self.assertEqual(self.server.reached, [])

    async def test_smtputf8(self) -> None:
        """A non-ASCII local part is sent if, and only if, the server has SMTPUTF8."""
        rejected = await self.rejection("jörg@example.org")
        self.assertIn("SMTPUTF8", str(rejected))
        self.assertTrue(rejected.permanent)

        self.serve(enable_SMTPUTF8=True)
        await self.send("jörg@example.org")

        [mail] = self.server.received
        self.assertEqual(mail.recipient, "jörg@example.org")
        self.assertEqual(mail.options, ["SMTPUTF8"])
        self.assertIn("To: jörg@example.org\r\n".encode(), mail.content)


class ReplyTests(SmtpTestCase):
    """Failures are classified as affecting one mail or all, and as permanent or not."""

    async def test_negative_replies_reject_one_mail(self) -> None:
        """Replies to RCPT and to the message reject one mail, and name no address."""
        for step in ("RCPT", "DATA"):
            for reply in (*PERMANENT, *TEMPORARY):
                self.server.replies = {(step, ANN): reply}
                rejected = await self.rejection()
                self.assertEqual(rejected.permanent, reply in PERMANENT, reply)

    async def test_sender_rejected(self) -> None:
        """A negative reply to MAIL affects all mails."""
        self.server.replies["MAIL", SENDER] = "553 5.7.1 Not your address"
        self.assertEqual(
            await self.outage(),
            "the server answers MAIL with 553 5.7.1 Not your address",
        )

    async def test_sender_not_verified(self) -> None:
        """The mail is deferred, and the error quotes the server without addresses."""
        text = "Message rejected: Email address is not verified. These failed:"
        self.server.replies["DATA", ANN] = f"554 {text} {SENDER}"

        rejected = await self.rejection()

        self.assertFalse(rejected.permanent)
        self.assertIn(f"{text} [sender]", str(rejected))

    async def test_server_unreachable(self) -> None:
        """A refused connection affects all mails."""
        self.assertIn("refused", await self.outage(port=1))

    async def stalled(self, step: str) -> Deferred[None]:
        self.server.stalls_at = step
        self.server.reached.clear()
        sending = Deferred.fromCoroutine(self.send())
        await self.until(lambda: step in dict(self.server.reached))
        return sending

    async def test_slow_server(self) -> None:
        """A server may take almost ten minutes to accept a message."""
        sending = await self.stalled("DATA")
        self.clock.advance(599)
        self.server.proceed.set()

        await sending

        self.assertEqual(self.server.recipients(), [ANN])

    async def test_timeouts(self) -> None:
        """Each command has the timeout that RFC 5321 gives it."""
        for step, seconds, error in (
            ("MAIL", 300, Undelivered),
            ("RCPT", 300, MailRejected),
            ("DATA", 600, MailRejected),
        ):
            sending = await self.stalled(step)
            self.clock.advance(seconds - 1)
            self.assertNoResult(sending)
            self.clock.advance(1)
            failure = self.failureResultOf(sending, error)
            self.assertIn(f"within {seconds} s", str(failure.value))

    async def test_cancelling_leaves_no_timer(self) -> None:
        """Cancelling an attempt leaves no timer behind."""
        sending = await self.stalled("RCPT")
        sending.cancel()
        self.failureResultOf(sending, CancelledError)
        self.assertEqual(self.clock.getDelayedCalls(), [])

    async def test_cancelling_before_the_connection_sends_nothing(self) -> None:
        sending = Deferred.fromCoroutine(self.send())
        sending.cancel()
        self.failureResultOf(sending, CancelledError)

        await self.until(lambda: not connections())
        await self.send("bob@example.org")

        self.assertEqual(self.server.recipients(), ["bob@example.org"])

    async def test_cancelling_ends_the_thread_of_a_stalled_tls_session(self) -> None:
        self.serve(tls_context=self.certificate(trusted=True))
        self.settings = replace(self.settings, tls="starttls")
        sending = await self.stalled("RCPT")
        sending.cancel()
        self.failureResultOf(sending, CancelledError)

        await self.until(lambda: not connections())


class SecurityTests(SmtpTestCase):
    """TLS and authentication happen exactly as configured."""

    async def test_none_means_none(self) -> None:
        """With ``tls = none`` an offer of STARTTLS is ignored."""
        self.serve(tls_context=self.certificate(trusted=False))
        await self.send()
        self.assertEqual([mail.over_tls for mail in self.server.received], [False])

    async def test_starttls_required(self) -> None:
        """Nothing is sent without STARTTLS, or to a server that is not trusted."""
        self.assertIn("does not offer STARTTLS", await self.outage(tls="starttls"))
        self.assertEqual(self.server.reached, [])
        self.serve(tls_context=self.certificate(trusted=False))
        self.assertIn("certificate verify failed", await self.outage(tls="starttls"))
        self.assertEqual(self.server.reached, [])

    async def test_certificate_of_another_host(self) -> None:
        """Both kinds of TLS check the name in a trusted certificate."""
        context = self.certificate(trusted=True, host="127.0.0.2")
        for tls, option in ("starttls", "tls_context"), ("tls", "implicit_tls"):
            self.serve(**{option: context})
            self.assertIn("mismatch", await self.outage(tls=tls))
            self.assertEqual(self.server.reached, [])

    def test_own_authority_replaces_the_systems(self) -> None:
        with mock.patch.object(ssl.SSLContext, "set_default_verify_paths") as system:
            self.certificate(trusted=True)
        system.assert_not_called()

    async def test_missing_file_of_authorities(self) -> None:
        self.serve(tls_context=self.certificate(trusted=False))
        tls_context.cache_clear()
        with mock.patch.dict(os.environ, SSL_CERT_FILE=self.mktemp()):
            self.assertIn("SSL_CERT_FILE", await self.outage(tls="starttls"))
        self.assertEqual(self.server.reached, [])

    async def test_implicit_tls(self) -> None:
        """With ``tls = tls`` the connection begins with a handshake."""
        self.serve(implicit_tls=self.certificate(trusted=True))
        await self.send(tls="tls")
        self.assertEqual([mail.over_tls for mail in self.server.received], [True])

    async def test_authentication(self) -> None:
        """PLAIN and LOGIN work after STARTTLS, and a wrong password blocks all mail."""

        def check(*arguments: Any) -> AuthResult:
            right = tuple(arguments[-1]) == (b"shop", "sécret".encode())
            return AuthResult(success=right, handled=False)

        for excluded in ("PLAIN", "LOGIN"):
            self.serve(
                tls_context=self.certificate(trusted=True),
                authenticator=check,
                auth_required=True,
                auth_exclude_mechanism=[excluded, "CRAM-MD5"],
            )
            self.settings = replace(self.settings, tls="starttls")
            await self.send(user="shop", password="sécret")
            self.assertEqual([mail.over_tls for mail in self.server.received], [True])
            self.assertIn("535", await self.outage(user="shop", password="wrong"))
            self.assertIn("530 5.7.0 Authentication required", await self.outage())
            why = await self.outage(tls="none", user="shop", password="sécret")
            self.assertIn("offers no AUTH", why)

    async def test_cram_md5(self) -> None:
        """CRAM-MD5 is preferred, because it does not reveal the password."""
        self.serve(auth_require_tls=False)
        await self.send(user="tim", password="tanstaaftanstaaf")
        self.assertEqual(self.server.recipients(), [ANN])
        self.assertIn("535", await self.outage(user="tim", password="wrong"))


class Playback(Protocol):
    """A server that sends all its replies at once, ignoring the client."""

    transport: Any

    def __init__(self, replies: bytes) -> None:
        self.replies = replies

    @override
    def connectionMade(self) -> None:
        self.transport.write(self.replies)


class OddServerTests(SmtpTestCase):
    """Servers that aiosmtpd cannot imitate."""

    def play(self, replies: bytes) -> int:
        factory = Factory.forProtocol(lambda: Playback(replies))
        port = reactor.listenTCP(0, factory, interface="127.0.0.1")
        self.addCleanup(port.stopListening)
        return int(port.getHost().port)

    async def test_bad_greetings(self) -> None:
        """A bad greeting blocks all mail, and the error gives the reason."""
        for greeting, why in {
            b"421 Too busy\r\n": "answers the connection with 421 Too busy",
            b"554 No service \xff\r\n": "answers the connection with 554 No service",
            b"* OK IMAP4rev1\r\n": "is not SMTP",
            b"220-hello\r\n" * 10_000: "too long",
            b"220 hello" * 1_000: "is not SMTP",
        }.items():
            self.assertIn(why, await self.outage(port=self.play(greeting)))

    async def test_falls_back_to_helo(self) -> None:
        """A server without EHLO gets HELO, and a reply may be a bare code."""
        replies = b"220\r\n502\r\n250\r\n250\r\n251\r\n354\r\n451\r\n"
        with self.assertRaises(MailRejected) as caught:
            await self.send(port=self.play(replies))
        self.assertEqual(
            str(caught.exception), "the server answers the message with 451"
        )

    async def test_positive_reply_to_data_is_no_delivery(self) -> None:
        """A server that answers DATA with 250 has not seen the message."""
        with self.assertRaises(MailRejected) as caught:
            await self.send(port=self.play(b"220\r\n" + b"250\r\n" * 5))
        self.assertFalse(caught.exception.permanent)


class ResetLinkTests(SmtpTestCase):
    """Password reset mails are retried by the same rules as other mail."""

    async def test_deferred_and_failed(self) -> None:
        """A curable rejection is retried, and a permanent one is only logged."""
        events: list[Any] = []
        environment = memory_seams(self.clock, counting_bytes())
        observer: Any = events.append
        logger = Logger(observer=observer)
        mail_link = ResetMailer(
            SettingsCache(ShopConfig()),
            Mailer(self.settings, reactor, self.environment),
            environment,
            logger,
        )
        self.server.replies["RCPT", ANN] = "554 5.7.1 Relay access denied"
        self.server.replies["RCPT", "bob@example.org"] = "550 5.1.1 bob@example.org?"

        for address in ("a@\uff3bb", ANN, "bob@example.org", "eve@straße.example"):
            mail_link(address, "user", "https://shop.example/#/reset/x")
        await self.until(
            lambda: (
                len(events) == 2
                and self.server.received
                and [call.getTime() for call in self.clock.getDelayedCalls()] == [1]
            )
        )
        self.server.replies.clear()
        self.clock.advance(1)
        await self.until(
            lambda: not self.clock.getDelayedCalls() and self.server.received[1:]
        )

        self.assertEqual(self.server.recipients(), ["eve@xn--strae-oqa.example", ANN])
        self.assertNotIn("example", "".join(map(formatEvent, events)))

    async def test_one_mailbox_with_many_accounts(self) -> None:
        """Registering accounts with a stranger's address does not multiply mails."""
        mail_link = ResetMailer(
            SettingsCache(ShopConfig()),
            Mailer(self.settings, reactor, self.environment),
            memory_seams(self.clock, counting_bytes()),
            quiet(),
        )

        for number in range(12):
            mail_link(f"ann+{number}@example.org", f"user{number}", "https://x/")
        mail_link("bob@example.org", "bob", "https://x/")
        await self.until(
            lambda: "bob@example.org" in self.server.recipients() and not connections()
        )

        self.assertEqual(len(self.server.received), 11)
