"""Explains to a shop's owner why a mail was not sent, and what to do about it."""

import re
from typing import Final

from cartnet.config.notifications import Mail

_PORTS: Final = "Port 587 usually needs tls = starttls, and port 465 needs tls = tls."

_ADVICE: Final = (
    # The shop's own descriptions come first, because a server's text may say anything.
    (
        r"^the server answers AUTH",
        "The mail server refuses the login. Check [mail] user and password. Many"
        " providers issue a separate password for programs.",
    ),
    (
        r"^the server offers no AUTH",
        "The mail server offers no login that cartnet can use. Turn on [mail] tls, or"
        " remove user and password if the server needs none.",
    ),
    (
        r"^the server does not offer STARTTLS",
        "The mail server offers no encryption on port {port}. Check [mail] port and"
        f" tls. {_PORTS}",
    ),
    (
        r"^SSL_CERT_FILE",
        "Set the environment variable SSL_CERT_FILE to a file of certificate"
        " authorities that cartnet can read, or remove it.",
    ),
    (
        r"^the address ",
        "The mail cannot be sent to this address. Try another one.",
    ),
    (
        r"^the server answers .*(STARTTLS|encryption (is )?required)",
        "The mail server requires encryption. Set [mail] tls = starttls.",
    ),
    (
        r"^the server answers .*(sender|verif|sandbox)",
        "The mail server does not let the shop send as {sender}. Verify that address"
        " or its domain with your mail provider, or correct [mail] from.",
    ),
    (
        r"^the server answers .*(relay|authenticat)",
        "The mail server does not let the shop send to this address without a login."
        " Set [mail] user and password, or allow this machine to relay mail.",
    ),
    (
        r"^the server answers .*the address is unknown",
        "The mail server does not know the recipient. Check that address.",
    ),
    (
        r"^the server answers .*a quota is exceeded",
        "A sending limit is reached, or the recipient's mailbox is full. Check both"
        " with your mail provider.",
    ),
    (
        r"^the server answers [\w ]+? with 4",
        "The mail server refuses the mail for now. Try again in a few minutes.",
    ),
    (
        r"^the server answers",
        "The mail server refuses the mail. Ask your mail provider about its reply.",
    ),
    (
        r"certificate",
        "The mail server's certificate is not valid for {server}. Set [mail] server to"
        " the name that your mail provider gives.",
    ),
    (
        r"DNS lookup failed",
        "The name {server} cannot be found. Check [mail] server.",
    ),
    (
        r"\[SSL|is not SMTP",
        "Port {port} does not answer as a mail server with tls = {tls} would. Check"
        f" [mail] port and tls. {_PORTS}",
    ),
    (
        r"refused",
        "Nothing accepts connections at {server}, port {port}. Check [mail] server and"
        " port.",
    ),
)
"""Pairs of a regular expression and advice. The owner gets the advice of the first
expression that matches the failure's reason.
"""

_NO_ANSWER: Final = (
    "The mail server {server} does not answer on port {port}. Check [mail] server, port"
    f" and tls. {_PORTS} Many hosting companies block the ports 25 and 465."
)


def advise(settings: Mail, reason: str) -> str:
    """Tell the owner what to do about a mail that was not sent.

    :param reason: The message of the ``Undelivered`` or ``MailRejected`` error.
    """
    # A reply may quote the sender's address even if the sender is not at fault. Remove
    # its placeholder, so that it matches no advice about the sender.
    reason = reason.replace("[sender]", "")
    matches = (text for pattern, text in _ADVICE if re.search(pattern, reason, re.I))
    return next(matches, _NO_ANSWER).format(
        server=settings.server,
        port=settings.port,
        tls=settings.tls,
        sender=settings.sender,
    )
