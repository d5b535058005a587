"""A base class for tests that send mail to a real SMTP server."""

import os
import ssl
import threading
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path
from typing import Any
from unittest import mock

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from twisted.internet import reactor as global_reactor
from twisted.internet.task import Clock, deferLater
from twisted.internet.tcp import Connection
from twisted.trial.unittest import TestCase

from cartnet.config.notifications import Mail
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.mails.mail_layout import Letterhead, MailMessage
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.notifications.sending.smtp_client import tls_context
from tests.shop.memory import counting_bytes, memory_seams
from tests.shop.notifications.smtp_server import SmtpServer

reactor: Any = global_reactor
ANN = "ann@example.org"
SENDER = "shop@example.org"


def connections() -> list[threading.Thread | Connection]:
    """Return the thread of each SMTP client, and the reactor's open connections."""
    selected = (*reactor.getReaders(), *reactor.getWriters())
    return [
        *(each for each in threading.enumerate() if each.name == "smtp"),
        *(each for each in selected if isinstance(each, Connection)),
    ]


class SmtpTestCase(TestCase):
    """Runs a server, and a mailer whose timeouts follow a fake clock."""

    timeout = 30

    def setUp(self) -> None:
        self.clock = Clock()
        self.environment = memory_seams(self.clock, counting_bytes())
        self.serve()

    def serve(self, **options: Any) -> None:
        self.server = SmtpServer(**options)
        self.addCleanup(self.stop, self.server)
        self.settings = Mail(
            "127.0.0.1", self.server.port, "none", None, None, SENDER, None
        )

    async def stop(self, server: SmtpServer) -> None:
        server.stop()
        await self.until(lambda: not connections())

    async def until(self, condition: Callable[[], object]) -> None:
        while not condition():
            await deferLater(reactor, 0.005)
        await deferLater(reactor, 0)

    async def send(self, to: str = ANN, **settings: Any) -> None:
        message = MailMessage(
            to, "Hi\r\nBcc: all@example.org", ["Grüezi\n.\n.."], 17, Letterhead("Ännie")
        )
        mailer = Mailer(replace(self.settings, **settings), reactor, self.environment)
        await mailer.send(message, "feed-7.customers")

    async def rejection(self, to: str = ANN) -> MailRejected:
        with self.assertRaises(MailRejected) as caught:
            await self.send(to)
        rejected: MailRejected = caught.exception
        self.assertNotIn("example", str(rejected))
        return rejected

    async def outage(self, **settings: Any) -> str:
        with self.assertRaises(Undelivered) as caught:
            await self.send(**settings)
        return str(caught.exception)

    def certificate(self, *, trusted: bool, host: str = "127.0.0.1") -> ssl.SSLContext:
        """Make the server's certificate, signed by a new private authority.

        Like many such certificates, both lack extensions that RFC 5280 requires.
        """
        key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
        authority = x509.Name.from_rfc4514_string("CN=Authority")

        def sign(name: x509.Name, extension: x509.ExtensionType) -> bytes:
            day = timedelta(days=1)
            builder = x509.CertificateBuilder(
                authority, name, key.public_key(), 1, now - day, now + day
            )
            signed = builder.add_extension(extension, False).sign(key, hashes.SHA256())
            return signed.public_bytes(serialization.Encoding.PEM)

        if trusted:
            self.trust(sign(authority, x509.BasicConstraints(True, None)))
        name = x509.Name.from_rfc4514_string("CN=mail.example")
        hosts = x509.SubjectAlternativeName([x509.IPAddress(ip_address(host))])
        secret = key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.PKCS8,
            serialization.NoEncryption(),
        )
        path = Path(self.mktemp())
        path.write_bytes(sign(name, hosts) + secret)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(path)
        return context

    def trust(self, authority: bytes) -> None:
        """Make the client trust an authority, as an operator would."""
        path = Path(self.mktemp())
        path.write_bytes(authority)
        tls_context.cache_clear()
        self.addCleanup(tls_context.cache_clear)
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(path)):
            tls_context()
