"""Encodes the shop's mails as MIME, and submits them to the configured mail server."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from email.header import Header
from email.message import EmailMessage
from email.policy import SMTP
from email.utils import format_datetime, parseaddr, quote
from typing import Any, Literal

from werkzeug.urls import iri_to_uri

from cartnet.base.environment import Environment
from cartnet.config.notifications import Mail
from cartnet.shop.addresses.mail_addresses import encode_address
from cartnet.shop.notifications.errors import MailRejected
from cartnet.shop.notifications.mails.mail_layout import MailMessage, content_id
from cartnet.shop.notifications.mails.mail_logo import Logo, LogoCache
from cartnet.shop.notifications.mails.mail_template import describe_failure
from cartnet.shop.notifications.sending.reply_address import (
    find_reply_address,
    takes_replies,
)
from cartnet.shop.notifications.sending.smtp import submit
from cartnet.shop.orders.results import Order


class Mailer:
    """Sends messages through the shop's mail server."""

    def __init__(
        self,
        settings: Mail,
        reactor: Any,
        environment: Environment,
        logos: LogoCache | None = None,
    ) -> None:
        self._settings = settings
        self._reactor = reactor
        self._environment = environment
        self._logos = logos

    async def send(self, message: MailMessage, message_id: str) -> None:
        """Make one attempt to send a message.

        If the HTML template fails, send only the text, and report a setup problem.

        :param message_id: the same for every attempt, so that mail clients recognise a
            duplicate.
        :raises Undelivered: if the server accepts no mail at the moment.
        :raises MailRejected: if this message was not accepted, or cannot be addressed.
        """
        sender, recipient = self._settings.sender, self._recipient(message.to)
        logo = None
        if self._logos is not None and message.shop.logo is not None:
            logo = await self._logos.get(message.shop.logo)
        try:
            content = _encode(message, logo, sender, recipient, message_id)
        except Exception as error:  # An edited template can raise anything.
            content = _encode(
                message, None, sender, recipient, message_id, with_html=False
            )
            problems = self._environment.setup_problems
            problems.setdefault("template_warning", describe_failure(error))
        await submit(
            self._settings,
            self._reactor,
            self._environment.clock,
            sender=_mailbox(sender),
            recipient=recipient,
            content=content,
        )

    def _recipient(self, address: str) -> str:
        if address == self._settings.owner:
            return _mailbox(address)
        try:
            return encode_address(address)
        except ValueError as error:
            reason = f"the address cannot be used: {error}"
            raise MailRejected(reason, permanent=True) from None


@dataclass(frozen=True)
class MailSubscriber:
    """An order feed subscriber that mails either the customers or the shop's owner.

    :ivar name: the name under which the inventory group records its progress.
    :ivar compose: returns the message for an order's latest change, if there is one.
    :ivar when_ready: waits until ``compose`` knows the shop's saved settings.
    :ivar is_limited: whether the hourly limit on mails about unpaid orders applies.
    :ivar client_max: that limit for each client address, or 0 for none.
    """

    name: str
    compose: Callable[[Order], MailMessage | None]
    mailer: Mailer
    when_ready: Callable[[], Awaitable[None]]
    is_limited: bool = False
    client_max: int = 0


def _mailbox(configured: str) -> str:
    """Return the bare address from a setting such as ``Shop<a@example>``."""
    return parseaddr(configured)[1] or configured


def _encode(
    message: MailMessage,
    logo: Logo | None,
    sender: str,
    recipient: str,
    message_id: str,
    *,
    with_html: bool = True,
) -> bytes:
    mail = EmailMessage(SMTP.clone(cte_type="7bit"))
    mail["Date"] = format_datetime(datetime.fromtimestamp(message.at, UTC))
    mail["Auto-Submitted"] = "auto-generated"
    mail.set_content(message.text)
    if with_html:
        _add_html(mail, message, logo)
    for name, media_type, content in message.attachments:
        mail.add_attachment(content, *media_type.split("/"), filename=name)
    contact = message.shop.contact
    reply_to = None if takes_replies(sender) else find_reply_address(contact)
    domain = _mailbox(sender).rpartition("@")[2]
    if sender == _mailbox(sender):
        sender = f"{_encode_header('From', message.shop.name)} <{sender}>"
    # Write these headers directly, because the email package would parse them again. It
    # would mangle a non-ASCII local part, and would decode any "=?...?=" in the shop's
    # name, which could even insert a line break.
    head = (
        f"From: {sender}\r\n"
        f"To: {recipient}\r\n"
        f"Subject: {_encode_header('Subject', message.subject)}\r\n"
        f"Message-ID: <{message_id}@{domain}>\r\n"
    )
    if reply_to:
        head += f"Reply-To: {reply_to}\r\n"
    if message.unsubscribe_url:
        head += _unsubscribe_headers(message.unsubscribe_url)
    return head.encode() + mail.as_bytes()


def _unsubscribe_headers(url: str) -> str:
    """Return the headers of RFC 8058, which allows one click only with HTTPS.

    The address is not folded, because some mail clients would keep the space in it.
    """
    url = iri_to_uri(url)
    headers = f"List-Unsubscribe: <{url}>\r\n"
    if url.startswith("https:"):
        headers += "List-Unsubscribe-Post: List-Unsubscribe=One-Click\r\n"
    return headers


def _add_html(mail: EmailMessage, message: MailMessage, logo: Logo | None) -> None:
    """Add the HTML part, with the pictures that it shows."""
    markup = message.html(logo)
    mail.add_alternative(markup, subtype="html")
    html: Any = mail.get_body(("html",))
    for name, png in message.embedded_pictures(logo):
        if (cid := content_id(png)) in markup:
            html.add_related(
                png, "image", "png", cid=f"<{cid}>", disposition="inline", filename=name
            )
            html.set_param("type", "text/html")  # RFC 2387 requires this parameter.


def _encode_header(header: Literal["From", "Subject"], text: str) -> str:
    """Encode a sender's name or a subject so that mail clients show it as it is."""
    text = " ".join(text.split())
    is_plain = text.isascii() and text.isprintable() and "=?" not in text
    if is_plain and header == "From":
        text = f'"{quote(text)}"'
    charset = "us-ascii" if is_plain else "utf-8"
    return Header(text, charset, 76, header).encode(linesep="\r\n")
