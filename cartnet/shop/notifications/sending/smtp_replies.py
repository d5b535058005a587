"""The meaning of an SMTP server's negative replies (RFC 5321, RFC 3463)."""

import re
from dataclasses import dataclass
from typing import Final, NamedTuple

from cartnet.base.escapes import one_line
from cartnet.shop.notifications.errors import MailRejected

QUOTED_CHARACTERS_MAX: Final = 300
"""The most characters of a server's text that an error quotes."""

_ADDRESS: Final = re.compile(r"""[^\s<>()\[\],;:"]*@[^\s<>()\[\],;:"]*""")
_LINK_SECRET: Final = re.compile(r"([?&#](?:token|key)=)[\w-]+")
_STATUS: Final = re.compile(r"(?<!\S)[245]\.\d{1,3}\.\d{1,3}(?!\S)")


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

    @property
    def text(self) -> str:
        """The reply's lines as one text, truncated to keep pattern matching fast."""
        return " ".join(" ".join(self.lines).split())[:1000]


class _Cause(NamedTuple):
    """A known reason for a rejection.

    :ivar pattern: matches a reply's codes or its text. Many servers send no enhanced
        status code, and 5.7.1 can mean any rejection by policy.
    :ivar curable: whether the same mail is accepted once a quota has been renewed or
        the operator has corrected a setting, in the shop or at the mail provider.
    """

    pattern: str
    text: str
    curable: bool


_CAUSES: Final = (
    _Cause(
        r"^... .\.1\.[78]\b|sender (address|verify|rejected|not verified)",
        "the sender is rejected",
        True,
    ),
    _Cause(r"relaying denied|rcpthosts", "relaying is denied", True),
    _Cause(r"^... 5\.(1\.(1|2|3|6|10)|2\.1)\b", "the address is unknown", False),
    _Cause(r"^53[045]|authenticat", "authentication is required", True),
    _Cause(r"\brelay", "relaying is denied", True),
    _Cause(r"^... .\.(2\.3|3\.4)\b|message size", "the message is too large", False),
    # These words also occur in advice and links, so the codes above take precedence.
    _Cause(
        r"sender|sending domain|\bfrom'? (address|header)|send ?as\b|sendasdenied",
        "the sender is rejected",
        True,
    ),
    _Cause(
        r"^[45]52|^... .\.(2\.2|4\.5)\b|quota|mailbox (is )?full|limit|throttl",
        "a quota is exceeded",
        True,
    ),
    # Mail providers check the shop's account only when a mail is submitted. They then
    # answer with a bare 550 or 554, so the cause is recognised by its text.
    _Cause(
        r"not (yet |been )?(verified|validated|confirmed)|unverified|sandbox",
        "the mail provider has not verified an address or domain",
        True,
    ),
    _Cause(
        r"\b(your|this) account|account (is |has been )?(suspended|paused|blocked)"
        r"|sending (is )?(suspended|paused|disabled)|not (yet )?activated|credits"
        r"|not (authori[sz]ed|allowed|permitted) to (send|perform)",
        "the mail provider does not let the shop's account send",
        True,
    ),
    _Cause(r"^... 5\.7\.", "the server's policy forbids it", True),
)


def describe_reply(step: str, code: int, text: str) -> str:
    """Describe a negative reply in one line, with the server's text."""
    quoted = one_line(text, QUOTED_CHARACTERS_MAX)
    return f"the server answers {step} with {code} {quoted}".strip()


def rejection(reply: SmtpReply, step: str, sender: str, recipient: str) -> MailRejected:
    """Interpret a negative SMTP reply that concerns a single mail.

    A 4xx reply is temporary. A 5xx reply is permanent, unless a renewed quota or a
    corrected setting can remove its cause. The result quotes the server's text, without
    any address, and without the secret of a link that a spam filter names.
    """
    text = _LINK_SECRET.sub(r"\1[secret]", reply.text)
    text = _hide_addresses(text, sender, recipient)
    searched = f"{reply.codes} : {_ADDRESS.sub('', reply.text)}".lower()
    permanent = reply.code >= 500
    for cause in _CAUSES:
        if re.search(cause.pattern, searched):
            reason = f"the server answers {step} with {reply.codes}: {cause.text}"
            if words := _STATUS.sub("", text).split():
                quoted = one_line(" ".join(words), QUOTED_CHARACTERS_MAX)
                reason += f' ("{quoted}")'
            return MailRejected(reason, permanent=permanent and not cause.curable)
    return MailRejected(describe_reply(step, reply.code, text), permanent=permanent)


def _hide_addresses(text: str, sender: str, recipient: str) -> str:
    """Replace each e-mail address in a text with a placeholder such as ``[sender]``.

    The part of the recipient's address before the ``@`` is also replaced on its own.
    """
    roles = {recipient.lower(): "[recipient]", sender.lower(): "[sender]"}
    user = recipient.rpartition("@")[0]
    bare_user = rf"(?<![\w.-])(?:{re.escape(user)}|{re.escape(user.lower())})(?![\w-])"

    def role(found: re.Match[str]) -> str:
        if "@" not in found[0]:
            return "[recipient]"
        return roles.get(found[0].lower().strip(".'`"), "[address]")

    return re.sub(f"{_ADDRESS.pattern}|{bare_user}", role, text)
