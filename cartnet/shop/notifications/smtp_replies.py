"""The meaning of an SMTP server's negative replies (RFC 5321, RFC 3463)."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Final, NamedTuple

from cartnet.shop.notifications.errors import MailRejected

_STATUS: Final = re.compile(r"[245]\.\d{1,3}\.\d{1,3}(?!\S)")


@dataclass(frozen=True)
class SmtpReply:
    """A reply's code, and the text of each of its lines."""

    code: int
    lines: tuple[str, ...]

    @property
    def codes(self) -> str:
        """The code, followed by the enhanced status code if there is one."""
        status = _STATUS.match(self.lines[0])
        return f"{self.code} {status[0]}" if status else str(self.code)


class _Cause(NamedTuple):
    """A known reason for a rejection.

    :ivar pattern: matches a reply's codes or its text. Many servers send no enhanced
        status code, and 5.7.1 stands for any policy.
    :ivar curable: whether the same mail is accepted once a quota has been renewed or
        the operator has corrected a setting.
    """

    pattern: str
    text: str
    curable: bool


_CAUSES: Final = (
    _Cause(
        r"^... .\.1\.[78]\b|sender (address|verify|rejected)",
        "the sender is rejected",
        True,
    ),
    _Cause(r"relaying denied|rcpthosts", "relaying is denied", True),
    _Cause(r"^... 5\.(1\.(1|2|3|6|10)|2\.1)\b", "the address is unknown", False),
    _Cause(r"^53[045]|authenticat", "authentication is required", True),
    _Cause(r"\brelay", "relaying is denied", True),
    _Cause(r"^... .\.(2\.3|3\.4)\b|message size", "the message is too large", False),
    _Cause(
        r"^[45]52|^... .\.(2\.2|4\.5)\b|quota|mailbox (is )?full|limit|throttl",
        "a quota is exceeded",
        True,
    ),
    _Cause(r"^... 5\.7\.", "the server's policy forbids it", True),
)


def rejection(reply: SmtpReply, step: str) -> MailRejected:
    """Interpret a negative SMTP reply that concerns a single mail.

    A 4xx reply is temporary. A 5xx reply is permanent, unless a renewed quota or a
    corrected setting can remove its cause. The result does not quote the server's text,
    which often contains the recipient's address.
    """
    text = " ".join(word for word in " ".join(reply.lines).split() if "@" not in word)
    searched = f"{reply.codes} : {text}".lower()
    reason = f"the server answers {step} with {reply.codes}"
    permanent = reply.code >= 500
    for cause in _CAUSES:
        if re.search(cause.pattern, searched):
            return MailRejected(
                f"{reason}: {cause.text}", permanent=permanent and not cause.curable
            )
    return MailRejected(reason, permanent=permanent)
