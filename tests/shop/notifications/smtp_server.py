"""An aiosmtpd server on loopback whose replies a test can script."""

import asyncio
import email
import email.policy
import socket
import threading
from email.message import EmailMessage
from functools import partial
from typing import Any, NamedTuple

from aiosmtpd.smtp import SMTP, AuthResult


class Received(NamedTuple):
    """A mail that the server has accepted."""

    sender: str
    recipient: str
    options: list[str]
    content: bytes
    over_tls: bool

    @property
    def message(self) -> EmailMessage:
        text = self.content.decode()
        return email.message_from_string(text, policy=email.policy.default)

    def body(self, subtype: str = "plain") -> str:
        return self.message.get_body((subtype,)).get_content()


class SmtpServer:
    """Accepts every mail, unless the test scripts another reply.

    :ivar replies: by step (``MAIL``, ``RCPT`` or ``DATA``) and address, the reply that
        replaces the positive one. ``hang up`` closes the connection.
    :ivar reached: the steps that clients have reached, each with the address.
    :ivar proceed: while this is cleared, the server does not reply at ``stalls_at``.
    """

    def __init__(self, implicit_tls: Any = None, **options: Any) -> None:
        """:param options: passed to :class:`aiosmtpd.smtp.SMTP`."""
        self.replies: dict[tuple[str, str], str] = {}
        self.reached: list[tuple[str, str]] = []
        self.received: list[Received] = []
        self.stalls_at: str | None = None
        self.proceed = threading.Event()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listener.getsockname()[1]
        self._stopping = threading.Event()
        serving = self._serve(implicit_tls, options)
        self._thread = threading.Thread(target=asyncio.run, args=(serving,))
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def recipients(self) -> list[str]:
        return [mail.recipient for mail in self.received]

    async def _serve(self, implicit_tls: Any, options: dict[str, Any]) -> None:
        loop = asyncio.get_running_loop()
        session = partial(SMTP, self, hostname="mail.example", **options)
        server = await loop.create_server(
            session, sock=self._listener, ssl=implicit_tls
        )
        await asyncio.to_thread(self._stopping.wait)
        # A connection that was just accepted gets its transport in the next turn. It
        # would leak if the server were already closed.
        loop.remove_reader(self._listener)
        await asyncio.sleep(0)
        server.close()
        server.abort_clients()
        await server.wait_closed()

    async def _scripted(self, server: Any, step: str, address: str) -> str | None:
        self.reached.append((step, address))
        while step == self.stalls_at and not self.proceed.is_set():
            await asyncio.sleep(0.01)
        reply = self.replies.get((step, address))
        if reply == "hang up":
            server.transport.abort()
        return reply

    async def auth_CRAM__MD5(  # noqa: N802 (aiosmtpd's name)
        self, server: Any, _: Any
    ) -> AuthResult:
        """Accept the example of RFC 2195: ``tim`` with ``tanstaaftanstaaf``."""
        challenge = "<1896.697170952@postoffice.reston.mci.net>"
        response = await server.challenge_auth(challenge)
        right = response == b"tim b913a602c7eda7a495b4e6e7334d3890"
        return AuthResult(success=right, handled=False)

    async def handle_MAIL(  # noqa: N802 (aiosmtpd's name)
        self, server: Any, _: Any, envelope: Any, address: str, options: list[str]
    ) -> str:
        envelope.mail_from, envelope.mail_options = address, options
        return await self._scripted(server, "MAIL", address) or "250 OK"

    async def handle_RCPT(  # noqa: N802 (aiosmtpd's name)
        self, server: Any, _: Any, envelope: Any, address: str, options: list[str]
    ) -> str:
        envelope.rcpt_tos.append(address)
        return await self._scripted(server, "RCPT", address) or "250 OK"

    async def handle_DATA(  # noqa: N802 (aiosmtpd's name)
        self, server: Any, _: Any, envelope: Any
    ) -> str:
        [recipient] = envelope.rcpt_tos
        reply = await self._scripted(server, "DATA", recipient)
        if reply is None:
            self.received.append(
                Received(
                    envelope.mail_from,
                    recipient,
                    envelope.mail_options,
                    envelope.content,
                    server.transport.get_extra_info("ssl_object") is not None,
                )
            )
        return reply or "250 OK"
