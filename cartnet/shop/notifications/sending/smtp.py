"""Submits one mail per SMTP connection (RFC 5321)."""

from typing import Any, Final

from twisted.internet.interfaces import IReactorTime

from cartnet.config.notifications import Mail
from cartnet.shop.notifications.errors import MailRejected, Undelivered
from cartnet.shop.notifications.sending.smtp_client import (
    COMMAND_SECONDS,
    Command,
    SmtpClient,
)
from cartnet.shop.notifications.sending.smtp_replies import describe_reply, rejection

MESSAGE_SECONDS: Final = 10 * 60
"""The timeout for DATA with the message (RFC 5321, section 4.5.3.2).

It is long because a server that is still working on a message usually delivers it, so a
retry would create a duplicate.
"""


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

    async def mail_step(
        step: str, command: Command, seconds: float = COMMAND_SECONDS
    ) -> None:
        """Run a command whose failure concerns only this mail, and blocks no others."""
        try:
            reply = await client.call(step, command, seconds)
        except Undelivered as error:
            raise MailRejected(str(error), permanent=False) from None
        if reply.code // 100 != 2:
            raise rejection(reply, step, sender, recipient)

    client = SmtpClient(server, reactor, clock)
    try:
        await _open_session(client, server)
        if recipient.isascii():
            await _require(client, "MAIL", lambda: client.mail(sender))
        elif client.has_extn("SMTPUTF8"):
            # SMTPUTF8 is requested only for this recipient, so a failure of the command
            # may concern only this mail.
            await mail_step("MAIL", lambda: client.mail(sender, ["SMTPUTF8"]))
        else:
            raise MailRejected(
                "the address is not ASCII, and the server does not offer SMTPUTF8",
                permanent=True,
            )
        await mail_step("RCPT", lambda: client.rcpt(recipient))
        await mail_step("the message", lambda: client.data(content), MESSAGE_SECONDS)
    finally:
        client.end()


async def _require(client: SmtpClient, step: str, command: Command) -> None:
    """Run a command that does not depend on the recipient.

    :raises Undelivered: the command failed, which affects all mails.
    """
    reply = await client.call(step, command)
    if reply.code // 100 != 2:
        raise Undelivered(describe_reply(step, reply.code, reply.text))


async def _open_session(client: SmtpClient, server: Mail) -> None:
    """Connect, greet, secure and authenticate as configured."""
    await _require(
        client, "the connection", lambda: client.connect(server.server, server.port)
    )
    await _require(client, "EHLO", client.greet)
    if server.tls == "starttls":
        if not client.has_extn("STARTTLS"):
            raise Undelivered("the server does not offer STARTTLS: check [mail] tls")
        await _require(client, "STARTTLS", client.start_tls)
        await _require(client, "EHLO over TLS", client.greet)
    if server.user is not None:
        reply = await client.call("AUTH", client.log_in)
        if reply.code != 235:
            # Omit the server's text, which may repeat the credentials.
            raise Undelivered(
                f"the server answers AUTH with {reply.codes}:"
                " check [mail] user and password"
            )
