"""Runs smtplib's blocking client in a thread, so that the reactor can await it.

Twisted's own client lacks SMTPUTF8, has one timeout for all commands, and does not say
which command was rejected.
"""

import base64
import hmac
import os
import smtplib
import socket
import ssl
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from io import BufferedReader
from queue import SimpleQueue
from threading import Thread
from typing import Any, Final, override

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as TimedOut
from twisted.internet.interfaces import IReactorTime
from twisted.python.failure import Failure

from cartnet.base.escapes import describe_error
from cartnet.base.limits import DELIVERY_CONNECT_SECONDS_MAX
from cartnet.config.notifications import Mail
from cartnet.shop.notifications.errors import Undelivered
from cartnet.shop.notifications.sending.smtp_replies import SmtpReply

type _Reply = tuple[int, bytes | str]
type Command = Callable[[], _Reply]
"""A blocking call of an :class:`SmtpClient`'s method."""

COMMAND_SECONDS: Final = 5 * 60
"""The timeout for an SMTP command (RFC 5321, section 4.5.3.2)."""

REPLY_BYTES_MAX: Final = 64 * 1024

_host_name: Final = cache(socket.getfqdn)


@cache
def tls_context() -> ssl.SSLContext:
    """Return a context that verifies the server, which smtplib's default does not."""
    # Left to OpenSSL, the file would not replace the system's folder of authorities.
    file, folder = os.getenv("SSL_CERT_FILE"), os.getenv("SSL_CERT_DIR")
    try:
        context = ssl.create_default_context(cafile=file or None, capath=folder or None)
    except OSError as error:
        raise Undelivered(
            f"SSL_CERT_FILE cannot be read: {describe_error(error)}"
        ) from None
    # Strict checks refuse a private authority made with a plain `openssl req -x509`.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


class SmtpClient(smtplib.SMTP):
    """One session with the mail server. The reactor uses :meth:`call` and :meth:`end`.

    Each session has its own thread, because a stalled server would fill a shared pool.
    """

    def __init__(self, server: Mail, reactor: Any, clock: IReactorTime) -> None:
        # Without a name, smtplib would block the reactor with a DNS lookup.
        super().__init__(local_hostname="localhost")
        self._server, self._reactor, self._clock = server, reactor, clock
        self._jobs = SimpleQueue[tuple[Command, Deferred[_Reply]] | None]()
        self._duplicate: socket.socket | None = None
        self._is_aborted = False
        Thread(target=self._work, name="smtp", daemon=True).start()

    async def call(
        self, step: str, command: Command, seconds: float = COMMAND_SECONDS
    ) -> SmtpReply:
        """Run a command in the thread, and return the server's reply.

        A timeout or a cancellation breaks the connection.

        :param step: the name of the command in error messages.
        :raises Undelivered: no valid reply came in time.
        """
        done = Deferred[_Reply](lambda _: self._abort())
        self._jobs.put((command, done))
        try:
            code, text = await done.addTimeout(seconds, self._clock)
        except TimedOut:
            raise Undelivered(f"no answer to {step} within {seconds:g} s") from None
        except socket.gaierror:
            raise Undelivered("DNS lookup failed") from None
        except smtplib.SMTPResponseException as error:
            # The command has failed even if the code is positive, as 250 for DATA is.
            code = error.smtp_code if error.smtp_code >= 400 else -1
            text = error.smtp_error
        except (OSError, ValueError) as error:  # These include smtplib's and ssl's.
            raise Undelivered(f"no answer to {step}: {describe_error(error)}") from None
        # The server's text is bytes. For an overlong line, smtplib makes up a string.
        if not 200 <= code < 600 or isinstance(text, str):
            raise Undelivered(f"the answer to {step} is not SMTP")
        return SmtpReply(code, tuple(text.decode(errors="replace").split("\n")))

    def end(self) -> None:
        """End the session and its thread, without waiting for the server."""
        self._jobs.put(None)

    def _abort(self) -> None:
        """Break the connection, which also wakes the thread if it waits for a reply."""
        self._is_aborted = True
        if self._duplicate is not None:
            with suppress(OSError):
                self._duplicate.shutdown(socket.SHUT_RDWR)

    # The remaining methods run in the thread.

    def _work(self) -> None:
        while (job := self._jobs.get()) is not None:
            command, done = job
            result: _Reply | Failure
            try:
                result = command()
            except Exception:
                result = Failure()
            self._reactor.callFromThread(_fire_unless_called, done, result)
        if self.sock is not None:
            with suppress(OSError):
                self.sock.settimeout(DELIVERY_CONNECT_SECONDS_MAX)
                self.putcmd("QUIT")
        self.close()
        if self._duplicate is not None:
            self._duplicate.close()

    def _get_socket(self, host: str, port: int, timeout: object) -> socket.socket:
        """Connect. This hook is private, but smtplib's ``SMTP_SSL`` uses it too."""
        self.sock = socket.create_connection((host, port), DELIVERY_CONNECT_SECONDS_MAX)
        self.sock.settimeout(None)  # The reactor times each command.
        self._duplicate = self.sock.dup()  # Starting TLS detaches the original.
        if self._is_aborted:
            raise ConnectionAbortedError
        # A host without a qualified name gives its address (RFC 5321, section 4.1.4).
        name, address = _host_name(), self.sock.getsockname()[0]
        literal = f"[IPv6:{address}]" if ":" in address else f"[{address}]"
        self.local_hostname = name if "." in name else literal
        if self._server.tls == "tls":
            self.sock = tls_context().wrap_socket(self.sock, server_hostname=host)
        return self.sock

    @override
    def getreply(self) -> tuple[int, bytes]:
        if self.file is None and self.sock is not None:
            self.file = _LimitedReader(self.sock.makefile("rb", buffering=0))
        return super().getreply()

    def greet(self) -> tuple[int, bytes]:
        """Send EHLO, and then HELO if the server does not know EHLO."""
        code, text = self.ehlo()
        return self.helo() if code in (500, 502) else (code, text)

    def start_tls(self) -> tuple[int, bytes]:
        """Send STARTTLS, and verify the server's certificate."""
        return self.starttls(context=tls_context())

    def log_in(self) -> tuple[int, bytes]:
        """Authenticate with a mechanism that the server offers (RFC 4954).

        smtplib's ``login`` accepts only ASCII, and tries a wrong password with every
        mechanism, which can get an account locked.
        """
        user = (self._server.user or "").encode()
        password = (self._server.password or "").encode()
        mechanisms = self.esmtp_features.get("auth", "").upper().split()
        if "CRAM-MD5" in mechanisms:
            reply = self.docmd("AUTH CRAM-MD5")
            try:
                nonce = base64.b64decode(reply[1])
            except ValueError:
                return reply
            digest = hmac.new(password, nonce, "md5").hexdigest().encode()
            return self._respond(reply, user + b" " + digest)
        if "LOGIN" in mechanisms:
            reply = self.docmd("AUTH LOGIN")
            return self._respond(self._respond(reply, user), password)
        if "PLAIN" in mechanisms:
            credentials = base64.b64encode(b"\0" + user + b"\0" + password)
            return self.docmd("AUTH PLAIN", credentials.decode())
        raise Undelivered(
            "the server offers no AUTH with PLAIN, LOGIN or CRAM-MD5:"
            " check [mail] user and tls"
        )

    def _respond(self, reply: tuple[int, bytes], response: bytes) -> tuple[int, bytes]:
        """Answer a challenge. Any other reply is returned as it is."""
        if reply[0] != 334:
            return reply
        return self.docmd(base64.b64encode(response).decode())


def _fire_unless_called(done: Deferred[_Reply], result: _Reply | Failure) -> None:
    if not done.called:  # It may have been cancelled.
        done.callback(result)


class _LimitedReader(BufferedReader):
    """Limits the total size of a server's replies. smtplib limits only each line."""

    _room = REPLY_BYTES_MAX

    @override
    def readline(self, size: int | None = -1, /) -> bytes:
        line = super().readline(size)
        self._room -= len(line)
        if self._room < 0:
            raise OSError("the server's reply is too long")
        return line
