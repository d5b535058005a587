"""The ``[webhook:NAME]``, ``[mail]`` and ``[alerts]`` sections."""

import base64
import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Annotated, Final, Literal

from cartnet.config.sections import SECRET_PLACEHOLDER, Section
from cartnet.config.settings import (
    SECRET,
    Setting,
    choice,
    integer,
    mask_secret,
    mask_url_password,
    parse_fields,
)
from cartnet.replication.cluster.address import PORT_MAX, is_loopback

WEBHOOK_SECRET_BYTES_MIN: Final = 24
"""The shortest webhook signing secret, after Base64 decoding."""


PREFIX: Final = "webhook:"
CUSTOMERS: Final = "mail to customers"
OWNER: Final = "mail to the owner"
"""``CUSTOMERS`` and ``OWNER`` name the order feed's two subscribers that send mail.
These names are stored in the replicated log.
"""

MailTls = Literal["starttls", "tls", "none"]

_PORTS: Final[dict[str, int]] = {"starttls": 587, "tls": 465, "none": 25}
_HOST: Final = r"[A-Za-z0-9._-]+|[0-9a-fA-F:]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*"
"""A host name, IPv4 address or IPv6 address, without a port."""

_TOKEN_AS_USER: Final = re.compile(r"(?<=://)[^/?#:]+(?=@)")


def _mask_credentials(url: str) -> str | None:
    """Mask the password in a URL.

    A user name without a password is masked too, because it may be a token.
    """
    return mask_url_password(_TOKEN_AS_USER.sub(SECRET_PLACEHOLDER, url, count=1))


def _signing_key(section: Section, key: str) -> bytes:
    encoded = section.secret(key).removeprefix("whsec_")
    try:
        decoded = base64.b64decode(encoded, validate=True)
    except ValueError:  # Not Base64, or not even ASCII.
        decoded = b""
    if len(decoded) < WEBHOOK_SECRET_BYTES_MIN:
        section.reject(
            key,
            f"expected at least {WEBHOOK_SECRET_BYTES_MIN} random bytes in Base64, as"
            " from `openssl rand -base64 32`, with an optional prefix whsec_",
        )
    return decoded


def _host(section: Section, key: str) -> str:
    return section.matching(
        key,
        _HOST,
        "expected a host name or address without a port; put the port in [mail] port",
    )


def _email_address(section: Section, key: str) -> str:
    expected = "expected an e-mail address such as shop@example.org"
    return section.matching(key, r"[!-?A-~]+@[!-?A-~]+", expected)


@dataclass(frozen=True)
class Webhook:
    """A URL that receives every order event in a signed POST request.

    :ivar url: the URL that receives every order event in a signed POST request.
    :ivar secret: the signing secret: at least 24 random bytes in Base64, as from
        ``openssl rand -base64 32``. It may have the prefix ``whsec_``.
    """

    name: str
    url: Annotated[str, Setting(Section.url, _mask_credentials, is_required=True)] = (
        field(repr=False)
    )
    secret: Annotated[bytes, Setting(_signing_key, mask_secret, is_required=True)] = (
        field(repr=False)
    )


@dataclass(frozen=True)
class Mail:
    """The ``[mail]`` section: the SMTP server and the shop's addresses.

    :ivar port: the SMTP server's port. The default is 465 with ``tls = tls``, and 25
        with ``tls = none``.
    :ivar sender: the address that mail is sent from.
    :ivar owner: the shop owner's address, which is notified of each new order.
    :ivar unpaid_per_client: the most emails that unpaid orders from one client address
        (IPv4, or an IPv6 /64) can cause in an hour, or 0 for no limit. Loopback is
        exempt. ``cartnet init`` writes 30.
    :ivar is_limit_chosen: whether the file sets ``unpaid_per_client``, even to 0.
    :ivar server: the SMTP server's host name or address, without a port.
    :ivar tls: the encryption. ``starttls`` requires STARTTLS, and ``tls`` uses TLS from
        the start. Both verify the server's certificate. ``none`` sends the password
        unencrypted, so use it only for a server on the same host.
    :ivar user: the username for logging in to the SMTP server.
    :ivar password: the password for logging in to the SMTP server.
    """

    server: Annotated[str, Setting(_host)]
    port: Annotated[int, integer(1, PORT_MAX)] = _PORTS["starttls"]
    tls: Annotated[MailTls, choice(*_PORTS)] = "starttls"
    user: Annotated[str | None, Setting(Section.optional_text)] = None
    password: Annotated[str | None, SECRET] = field(default=None, repr=False)
    sender: Annotated[str, Setting(_email_address, key="from", is_required=True)] = ""
    owner: Annotated[str | None, Setting(_email_address)] = None
    unpaid_per_client: Annotated[int, integer(0, 1000)] = 0
    is_limit_chosen: bool = False


@dataclass(frozen=True)
class Alerts:
    """The ``[alerts]`` section.

    :ivar mail: the address that is told of problems. The default is ``[mail] owner``.
    :ivar ping: the secret URL of an outside monitor, which cartnet requests each minute
        while there are no problems.
    """

    mail: Annotated[str | None, Setting(_email_address)] = None
    ping: Annotated[str | None, Setting(Section.url, mask_secret)] = field(
        default=None, repr=False
    )


def list_subscribers(
    webhooks: tuple[Webhook, ...], mail: Mail | None
) -> tuple[str, ...]:
    hooks = [f"{PREFIX}{webhook.name}" for webhook in webhooks]
    mailboxes = [] if mail is None else [CUSTOMERS, *([OWNER] if mail.owner else [])]
    return (*hooks, *mailboxes)


def parse_webhooks(sections: Mapping[str, Section]) -> tuple[Webhook, ...]:
    """Parse all ``[webhook:NAME]`` sections, sorted by name.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    return tuple(
        Webhook(name.removeprefix(PREFIX), **parse_fields(Webhook, sections[name]))
        for name in sorted(sections)
        if name.startswith(PREFIX)
    )


def parse_mail(section: Section) -> Mail | None:
    """Parse ``[mail]``, or return None if it names no server.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    if section.optional_text("server") is None:
        if section.has("from") or section.has("owner"):
            section.reject("server", "expected the host of an SMTP server")
        return None
    is_limit_chosen = section.has("unpaid_per_client")
    mail = Mail(**parse_fields(Mail, section), is_limit_chosen=is_limit_chosen)
    if (mail.user is None) != (mail.password is None):
        section.reject("password", "expected both user and password, or neither")
    if mail.password and mail.tls == "none" and not is_loopback(mail.server):
        section.warn(
            "password", "the SMTP password is sent unencrypted, because tls = none"
        )
    return mail if section.has("port") else replace(mail, port=_PORTS[mail.tls])


def parse_alerts(section: Section, mail: Mail | None) -> Alerts:
    """Parse ``[alerts]``.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    alerts = Alerts(**parse_fields(Alerts, section))
    if alerts.mail is not None and mail is None:
        section.reject(
            "mail", "There is no mail server. Set [mail] server, or remove this line."
        )
    return alerts
