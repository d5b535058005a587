"""A message by SMTP."""

from __future__ import annotations

import io
import re
from collections.abc import Callable
from datetime import UTC, datetime
from email.message import EmailMessage
from email.policy import SMTP
from email.utils import format_datetime
from typing import TYPE_CHECKING, Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.endpoints import HostnameEndpoint, wrapClientTLS
from twisted.internet.protocol import connectionDone
from twisted.internet.ssl import optionsForClientTLS
from twisted.mail.smtp import ESMTPSender, ESMTPSenderFactory, SMTPClientError
from typing_extensions import override

from cartnet.deliveries.delivery import Undelivered, described
from cartnet.limits import (
    DELIVERY_CONNECT_SECONDS_MAX,
    DELIVERY_SECONDS_MAX,
    MAIL_PUT_OFF_SECONDS_MAX,
)
from cartnet.shop.answers import Order

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.calls.order_feed import Event
    from cartnet.deliveries.messages import Message
    from cartnet.topology.receivers import Mail

_ORDER = msgspec.json.Decoder(Order)

_ODD: Final = re.compile(r"=\?|\?=|^\.|\.\.|\.$|^$")
"""What may stand in no name before the @, or would be read as something else."""


class _Sender(ESMTPSender):
    """Tells its factory of a lost connection, as endpoints do not."""

    @override
    def connectionLost(self, reason: Any = connectionDone) -> None:
        super().connectionLost(reason)
        self.factory.clientConnectionLost(None, reason)


class MailReceiver:
    """Writes to one kind of people what an event is to them.

    :ivar name: what the log knows them by.
    :param write: makes a message of an order, or none.
    """

    def __init__(
        self,
        name: str,
        write: Callable[[Order], Message | None],
        mail: Mail,
        reactor: Any,
        clock: IReactorTime,
        logger: Logger,
    ) -> None:
        self.name = name
        self._write = write
        self._mail = mail
        self._reactor = reactor
        self._clock = clock
        self._logger = logger
        # Since when the server puts off the address of an event.
        self._put_off = ("", 0.0)

    async def send(self, event: Event) -> None:
        """Write what is to be written; nobody can be reached at a wrong address.

        :raises Undelivered: the server has not taken it.
        """
        if bytes(event.order) == b"null":
            return
        order = _ORDER.decode(event.order)
        message = self._write(order)
        if message is None:
            return
        try:
            await self.post(message, f"{event.cursor}.{self.name.rpartition(' ')[2]}")
        except SMTPClientError as error:
            # What the server says of it may repeat the address, which is nobody's
            # business here.
            said = f"the server answers {error.code}"
            if not error.addresses:
                raise Undelivered(
                    said if error.code > 0 else described(error)
                ) from None
            if self._may_be_taken(event, error.code):
                raise Undelivered(said) from None
            self._refuse(order, said)
        except UnicodeError:
            self._refuse(order, "mail cannot be addressed like that")

    def _may_be_taken(self, event: Event, code: int) -> bool:
        """Whether to try an address again: others' mail waits meanwhile."""
        now = self._clock.seconds()
        if self._put_off[0] != event.cursor:
            self._put_off = event.cursor, now
        return code < 500 and now - self._put_off[1] < MAIL_PUT_OFF_SECONDS_MAX

    def _refuse(self, order: Order, why: str) -> None:
        self._logger.warn(
            "{name}: the mail about order {order} is left out: {why}",
            name=self.name,
            order=order.number or order.id,
            why=why,
        )

    async def post(self, message: Message, name: str) -> None:
        """Hand a message to the server; ``name`` makes the same one again known.

        :raises SMTPClientError: it does not take it.
        :raises UnicodeError: it cannot be addressed.
        :raises Undelivered: there is no server.
        """
        address = deliverable(message.to)
        content = encoded(message, address, self._mail.sender, name)
        try:
            await self._submit(address, content)
        except (CancelledError, SMTPClientError):
            raise
        except Exception as error:
            raise Undelivered(described(error)) from None

    async def _submit(self, address: str, content: bytes) -> None:
        mail, sent = self._mail, Deferred[Any]()
        host, upgrades = mail.server, mail.tls == "starttls"
        factory = ESMTPSenderFactory(
            (mail.user or "").encode(),
            (mail.password or "").encode(),
            mail.sender,
            address,
            io.BytesIO(content),
            sent,
            retries=0,
            timeout=DELIVERY_SECONDS_MAX,
            contextFactory=optionsForClientTLS(host) if upgrades else None,
            requireAuthentication=mail.user is not None,
            requireTransportSecurity=upgrades,
            hostname=host,
        )
        factory.noisy = False
        factory.protocol = _Sender
        endpoint: Any = HostnameEndpoint(
            self._reactor, host.encode(), mail.port, DELIVERY_CONNECT_SECONDS_MAX
        )
        if mail.tls == "tls":
            endpoint = wrapClientTLS(optionsForClientTLS(host), endpoint)
        protocol = await endpoint.connect(factory)
        try:
            await sent
        except BaseException:
            if protocol.transport is not None:
                protocol.transport.abortConnection()
            raise
        # What the server has acknowledged is its own by now.
        protocol.transport.loseConnection()


def deliverable(address: str) -> str:
    """Return an address as SMTP takes it: its host may have letters of any script.

    :raises UnicodeError: it takes none like that.
    """
    name, _, host = address.rpartition("@")
    name.encode("ascii")
    if _ODD.search(name):
        raise UnicodeError(name)
    return f"{name}@{host.encode('idna').decode()}"


def encoded(message: Message, to: str, sender: str, name: str) -> bytes:
    """Return a message as it is sent; the same one again has the same id."""
    # Twisted makes CRLF of each line's end.
    mail = EmailMessage(SMTP.clone(cte_type="7bit", linesep="\n"))
    mail["From"], mail["To"] = sender, to
    mail["Subject"] = " ".join(message.subject.split())
    mail["Date"] = format_datetime(datetime.fromtimestamp(message.at, UTC))
    mail["Message-ID"] = f"<{name}@{sender.partition('@')[2]}>"
    mail["Auto-Submitted"] = "auto-generated"
    mail.set_content(message.text)
    return mail.as_bytes()
