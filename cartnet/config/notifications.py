"""The ``[webhook:NAME]`` and ``[mail]`` sections: order event subscribers."""

from __future__ import annotations

import base64
import binascii
import re
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final, Literal, cast

from cartnet.replication.cluster.address import is_loopback

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.config.sections import Section

WEBHOOK_SECRET_BYTES_MIN: Final = 24
"""The shortest webhook signing secret, after Base64 decoding."""


PREFIX: Final = "webhook:"
CUSTOMERS: Final = "mail to customers"
OWNER: Final = "mail to the owner"
"""The two mail subscribers' names, which are stored in the replicated log."""

MailTls = Literal["starttls", "tls", "none"]

_PORTS: Final[dict[str, int]] = {"starttls": 587, "tls": 465, "none": 25}
_ADDRESS: Final = re.compile(r"[!-?A-~]+@[!-?A-~]+")
_HOST: Final = re.compile(
    r"[A-Za-z0-9._-]+|[0-9a-fA-F:]*:[0-9a-fA-F:.]*:[0-9a-fA-F:.]*"
)
"""A host name, IPv4 address or IPv6 address, without a port."""


@dataclass(frozen=True)
class Webhook:
    """A URL that receives every order event in a signed POST request."""

    name: str
    url: str = field(repr=False)
    secret: bytes = field(repr=False)


@dataclass(frozen=True)
class Mail:
    """The ``[mail]`` section: the SMTP server and the shop's addresses.

    :ivar sender: the ``FakeConnection`` address.
    :ivar owner: the address that is notified of each new order, or None.
    """

    server: str
    port: int
    tls: MailTls
    user: str | None
    password: str | None = field(repr=False)
    sender: str
    owner: str | None


def list_subscribers(
    webhooks: tuple[Webhook, ...], mail: Mail | None
) -> tuple[str, ...]:
    """Return the names of all configured subscribers."""
    hooks = [f"{PREFIX}{webhook.name}" for webhook in webhooks]
    mailboxes = [] if mail is None else [CUSTOMERS, *([OWNER] if mail.owner else [])]
    return (*hooks, *mailboxes)


def parse_webhooks(sections: Mapping[str, Section]) -> tuple[Webhook, ...]:
    """Parse all ``[webhook:NAME]`` sections, sorted by name.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    return tuple(
        _webhook(name.removeprefix(PREFIX), sections[name])
        for name in sorted(sections)
        if name.startswith(PREFIX)
    )


def _webhook(name: str, section: Section) -> Webhook:
    url, secret = section.url("url"), section.secret("secret")
    if url is None:
        section.reject("url", "expected https://... or http://...")
    try:
        key = base64.b64decode((secret or "").removeprefix("whsec_"), validate=True)
    except binascii.Error:
        key = b""
    if len(key) < WEBHOOK_SECRET_BYTES_MIN:
        section.reject(
            "secret",
            f"expected {WEBHOOK_SECRET_BYTES_MIN} random bytes or more in Base64, such"
            " as `openssl rand -base64 32` gives; whsec_ may stand before them",
        )
    return Webhook(name, url, key)


def parse_mail(section: Section) -> Mail | None:
    """Parse ``[mail]``, or return None if it names no server.

    :raises cartnet.config.sections.ConfigurationError: if a value is invalid.
    """
    server = section.text("server", "-")
    if server == "-":
        if section.has("from") or section.has("owner"):
            section.reject("server", "expected the host that takes the mail")
        return None
    if not _HOST.fullmatch(server):
        section.reject("server", "expected a host; its port is the key port")
    tls = section.choice("tls", "starttls", tuple(_PORTS))
    user, password = section.text("user", "-"), section.secret("password")
    if (user == "-") != (password is None):
        section.reject("password", "expected with user, and not without it")
    if password is not None and tls == "none" and not is_loopback(server):
        section.warn("password", "it is sent unencrypted, because tls = none")
    return Mail(
        server,
        section.integer("port", _PORTS[tls], 1, 65_535),
        cast(MailTls, tls),
        None if user == "-" else user,
        password,
        _address(section, "from"),
        _address(section, "owner") if section.has("owner") else None,
    )


def _address(section: Section, key: str) -> str:
    address = section.text(key, "-")
    if not _ADDRESS.fullmatch(address):
        section.reject(key, "expected an e-mail address such as shop@example.org")
    return address
