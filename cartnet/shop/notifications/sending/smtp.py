"""An SMTP client that submits one mail per connection (RFC 5321).

Twisted's client has one timeout for all commands, does not say which command was
rejected, and lacks SMTPUTF8.
"""

from __future__ import annotations

import base64
import hmac
import re
from typing import TYPE_CHECKING, Any, Final, override

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as TimedOut
from twisted.internet.endpoints import HostnameEndpoint, wrapClientTLS
from twisted.internet.error import ConnectingCancelledError
from twisted.internet.protocol import Factory, Protocol, connectionDone
from twisted.internet.ssl import optionsForClientTLS
from twisted.mail.smtp import DNSNAME

from cartnet.base.escapes import describe_error
from cartnet.base.limits import DELIVERY_CONNECT_SECONDS_MAX
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.sending.smtp_replies import (
    SmtpReply,
    describe_reply,
    rejection,
)

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime
    from twisted.python.failure import Failure

    from cartnet.config.notifications import Mail

COMMAND_SECONDS: Final = 5 * 60
DATA_SECONDS: Final = 2 * 60
MESSAGE_SECONDS: Final = 10 * 60
"""The timeouts for an SMTP command, for DATA and for the message itself.

They follow RFC 5321, section 4.5.3.2. The message's timeout is long because a server
that is still working on a message usually delivers it, so a retry would create a
duplicate.
"""

REPLY_BYTES_MAX: Final = 64 * 1024

_REPLY_LINE: Final = re.compile(r"([2-5][0-9][0-9])(?:([ -])(.*))?", re.DOTALL)


async def submit(
    server: Mail,
    reactor: Any,
    clock: IReactorTime,
    *,
    sender: str,
    recipient: str,
    content: bytes,
) -> None:
    """Submit a mail whose lines end in CRLF.

    :raises Undelivered: the server accepts no mail from this shop at the moment.
    :raises MailRejected: the server did not accept this mail.
    """
    connection = await _connect(server, reactor, clock)
    try:
        extensions = await _open_session(connection, server)
        await _send_mail(connection, extensions, sender, recipient, content)
    finally:
        connection.close()


class _SmtpConnection(Protocol):
    """Sends commands and reads their replies, one at a time."""

    transport: Any

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._received = b""
        self._lost: str | None = None
        self._waiter: Deferred[None] | None = None
        self._awaits_reply = False

    @override
    def dataReceived(self, data: bytes) -> None:
        self._received += data
        if len(self._received) > REPLY_BYTES_MAX:
            self._received, self._lost = b"", "the server's reply is too long"
            self.transport.abortConnection()
        self._wake()

    @override
    def connectionLost(self, reason: Failure = connectionDone) -> None:
        assert reason.value is not None
        self._lost = self._lost or describe_error(reason.value)
        self._wake()

    def _wake(self) -> None:
        waiter, self._waiter = self._waiter, None
        if waiter is not None and not waiter.called:
            waiter.callback(None)

    async def command(
        self, step: str, line: bytes | None, seconds: float = COMMAND_SECONDS
    ) -> SmtpReply:
        """Send a line, if there is one, and return the next reply.

        :param step: the name of the command in error messages.
        :raises Undelivered: no valid reply came in time.
        """
        self._awaits_reply = True
        if line is not None:
            self.transport.write(line + b"\r\n")
        reading = Deferred.fromCoroutine(self._read_reply(step))
        try:
            reply = await reading.addTimeout(seconds, self._clock)
        except TimedOut:
            raise Undelivered(f"no answer to {step} within {seconds:g} s") from None
        self._awaits_reply = False
        return reply

    async def _read_reply(self, step: str) -> SmtpReply:
        while (reply := self._take_reply(step)) is None:
            if self._lost is not None:
                raise Undelivered(f"no answer to {step}: {self._lost}")
            self._waiter = Deferred()
            await self._waiter
        return reply

    def _take_reply(self, step: str) -> SmtpReply | None:
        """Remove the first reply from the buffer and return it, if it is complete."""
        *lines, rest = self._received.split(b"\n")
        texts = []
        for count, line in enumerate(lines, 1):
            parsed = _REPLY_LINE.fullmatch(line.decode(errors="replace").rstrip("\r"))
            if parsed is None or line[:3] != lines[0][:3]:
                raise Undelivered(f"the answer to {step} is not SMTP")
            texts.append(parsed[3] or "")
            if parsed[2] != "-":
                self._received = b"\n".join([*lines[count:], rest])
                return SmtpReply(int(parsed[1]), tuple(texts))
        return None

    def start_tls(self, host: str) -> None:
        """Switch to TLS, and discard any buffered plain-text input (RFC 3207)."""
        self._received = b""
        self.transport.startTLS(optionsForClientTLS(host))

    def close(self) -> None:
        """End the session without waiting for the server."""
        if self._lost is not None:
            return
        if self._awaits_reply:
            self.transport.abortConnection()
        else:
            self.transport.write(b"QUIT\r\n")
            self.transport.loseConnection()


async def _connect(server: Mail, reactor: Any, clock: IReactorTime) -> _SmtpConnection:
    try:
        endpoint: Any = HostnameEndpoint(
            reactor, server.server.encode(), server.port, DELIVERY_CONNECT_SECONDS_MAX
        )
        if server.tls == "tls":
            endpoint = wrapClientTLS(optionsForClientTLS(server.server), endpoint)
        factory = Factory.forProtocol(lambda: _SmtpConnection(clock))
        factory.noisy = False
        connection: _SmtpConnection = await endpoint.connect(factory)
    except CancelledError, ConnectingCancelledError:
        raise CancelledError from None
    except Exception as error:
        # Errors of name resolution, of sockets and of TLS have no common base.
        raise Undelivered(describe_error(error)) from None
    return connection


def _require_success(reply: SmtpReply, step: str) -> None:
    """Raise ``Undelivered`` unless an SMTP reply is positive.

    This is for steps that do not depend on the recipient, so a failure affects all
    mails.
    """
    if reply.code // 100 != 2:
        raise Undelivered(describe_reply(step, reply.code, reply.text))


async def _open_session(
    connection: _SmtpConnection, server: Mail
) -> dict[str, list[str]]:
    """Greet, secure and authenticate as configured; return the server's extensions."""
    _require_success(await connection.command("the connection", None), "the connection")
    extensions = await _greet(connection)
    if server.tls == "starttls":
        if "STARTTLS" not in extensions:
            raise Undelivered("the server does not offer STARTTLS: check [mail] tls")
        _require_success(await connection.command("STARTTLS", b"STARTTLS"), "STARTTLS")
        connection.start_tls(server.server)
        extensions = await _greet(connection, "EHLO over TLS")
    if server.user is not None:
        user, password = server.user.encode(), (server.password or "").encode()
        reply = await _log_in(connection, extensions.get("AUTH", []), user, password)
        if reply.code != 235:
            # Omit the server's text, which may repeat the credentials.
            raise Undelivered(
                f"the server answers AUTH with {reply.codes}:"
                " check [mail] user and password"
            )
    return extensions


async def _greet(
    connection: _SmtpConnection, step: str = "EHLO"
) -> dict[str, list[str]]:
    """Send the SMTP greeting; return the server's extensions with their parameters."""
    name = DNSNAME
    if b"." not in name:
        # A host without a qualified name gives its address (RFC 5321, section 4.1.4).
        host = connection.transport.getHost().host
        name = (f"[IPv6:{host}]" if ":" in host else f"[{host}]").encode()
    reply = await connection.command(step, b"EHLO " + name)
    if reply.code in (500, 502):
        _require_success(await connection.command("HELO", b"HELO " + name), "HELO")
        return {}
    _require_success(reply, step)
    keywords = [line.upper().split() for line in reply.lines[1:]]
    return {words[0]: words[1:] for words in keywords if words}


async def _log_in(
    connection: _SmtpConnection, mechanisms: list[str], user: bytes, password: bytes
) -> SmtpReply:
    """Authenticate with a mechanism that the server offers (RFC 4954)."""

    async def respond(challenge: SmtpReply, response: bytes) -> SmtpReply:
        if challenge.code != 334:
            return challenge
        return await connection.command("AUTH", base64.b64encode(response))

    if "CRAM-MD5" in mechanisms:
        reply = await connection.command("AUTH", b"AUTH CRAM-MD5")
        try:
            nonce = base64.b64decode(reply.lines[0])
        except ValueError:
            return reply
        digest = hmac.new(password, nonce, "md5").hexdigest().encode()
        return await respond(reply, user + b" " + digest)
    if "LOGIN" in mechanisms:
        reply = await connection.command("AUTH", b"AUTH LOGIN")
        return await respond(await respond(reply, user), password)
    if "PLAIN" in mechanisms:
        credentials = base64.b64encode(b"\0" + user + b"\0" + password)
        return await connection.command("AUTH", b"AUTH PLAIN " + credentials)
    raise Undelivered(
        "the server offers no AUTH with PLAIN, LOGIN or CRAM-MD5:"
        " check [mail] user and tls"
    )


async def _send_mail(
    connection: _SmtpConnection,
    extensions: dict[str, list[str]],
    sender: str,
    recipient: str,
    content: bytes,
) -> None:
    async def mail_step(
        step: str, line: bytes, seconds: float = COMMAND_SECONDS, expected: int = 2
    ) -> None:
        """Run an SMTP step whose failure concerns only this mail, and blocks no others.

        :param expected: the first digit of a positive reply.
        """
        try:
            reply = await connection.command(step, line, seconds)
        except Undelivered as error:
            raise MailRejected(str(error), permanent=False) from None
        if reply.code // 100 != expected:
            raise rejection(reply, step, sender, recipient)

    command = f"MAIL FROM:<{sender}>".encode()
    if recipient.isascii():
        _require_success(await connection.command("MAIL", command), "MAIL")
    elif "SMTPUTF8" in extensions:
        # SMTPUTF8 is requested only for this recipient, so a failure of the command may
        # concern only this mail.
        await mail_step("MAIL", command + b" SMTPUTF8")
    else:
        raise MailRejected(
            "the address is not ASCII, and the server does not offer SMTPUTF8",
            permanent=True,
        )
    await mail_step("RCPT", f"RCPT TO:<{recipient}>".encode())
    await mail_step("DATA", b"DATA", DATA_SECONDS, expected=3)
    stuffed = re.sub(rb"(?m)^\.", b"..", content)
    await mail_step("the message", stuffed + b".", MESSAGE_SECONDS)
