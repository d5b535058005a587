"""The content of a mail, and its layout as plain text and as HTML."""

import re
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from textwrap import indent
from typing import Final, NamedTuple

from cartnet.shop.notifications.mails import mail_template
from cartnet.shop.notifications.mails.mail_logo import Logo
from cartnet.shop.notifications.mails.web_addresses import split_at_addresses
from cartnet.shop.settings.accent import DEFAULT_ACCENT, palettes

_ISOLATED: Final = "\u2068{}\u2069"
"""Wraps text in Unicode bidirectional isolates, so that right-to-left text cannot
reorder its surroundings.
"""

_DIRECTIONAL_CLASSES: Final = frozenset(
    {"R", "AL", "AN", "RLE", "RLO", "LRE", "LRO", "PDF", "RLI"}
)

_LINK_JOINT: Final = re.compile(r":(?=//)|[.\u3002\uff0e\uff61](?=[^\s\d.,][^\s.,])")
"""Matches the colon after a URL's scheme, or a dot that may precede a top-level domain.
"""


class Link(NamedTuple):
    """A link. In the body of a mail, it is a button."""

    label: str
    url: str


class QuietLink(Link):
    """A link that is shown as text, so that it does not compete with a button."""

    __slots__ = ()
    is_quiet = True


class OwnerText(str):
    """A paragraph that the owner wrote. In the HTML, its web addresses are links."""

    __slots__ = ()

    @property
    def linked_lines(self) -> list[Iterator[tuple[str, str | None]]]:
        """The parts of each line, with the URLs that they link to."""
        return [split_at_addresses(line) for line in self.splitlines()]


class Row(NamedTuple):
    label: str
    amount: str
    is_total: bool = False
    item: str | None = None
    notes: Sequence[str] = ()


class Table(NamedTuple):
    rows: Sequence[Row]
    caption: str | None = None


class QrCode(NamedTuple):
    """A QR code, which only the HTML part of a mail shows."""

    png: bytes
    caption: str
    alt: str


class Panel(NamedTuple):
    """Paragraphs that a box sets apart, such as the details of a transfer."""

    heading: str
    paragraphs: Sequence[str]
    code: QrCode | None = None


Block = str | OwnerText | Link | Table | Panel
"""A part of a mail's body. A string is a paragraph."""


class Letterhead(NamedTuple):
    """The parts that all mails of a shop have in common.

    :ivar logo: the name of an uploaded picture.
    :ivar links: the links to the terms and similar pages.
    :ivar contact: the shop's contact details, which may have an address for replies.
    """

    name: str
    language: str = "en"
    logo: str | None = None
    accent: str | None = None
    address: str | None = None
    footer: str | None = None
    links: Sequence[Link] = ()
    contact: str | None = None
    always_light: bool = False


class Attachment(NamedTuple):
    name: str
    media_type: str
    content: bytes


@dataclass(frozen=True)
class MailMessage:
    """A mail whose texts are translated and formatted.

    :ivar to: the recipient's address, as the user typed it.
    :ivar at: the time of the event that the mail is about, in Unix seconds.
    :ivar pictures: the URL of a picture for each ``Row.item`` that has one.
    :ivar unsubscribe_url: the address behind a mail client's own unsubscribe button.
    """

    to: str
    title: str
    blocks: Sequence[Block]
    at: int
    shop: Letterhead
    attachments: Sequence[Attachment] = ()
    greeting: str | None = None
    pictures: Mapping[str, str] = field(default_factory=dict)
    unsubscribe_url: str | None = field(default=None, repr=False)

    @property
    def subject(self) -> str:
        return f"{self.shop.name}: {self.title}"

    @property
    def text(self) -> str:
        shop = self.shop
        parts = [
            self.greeting,
            *map(_as_text, self.blocks),
            "\n".join(filter(None, [shop.name, shop.address])),
            shop.footer,
            "\n".join(map(_as_text, shop.links)),
        ]
        return "\n\n".join(filter(None, parts))

    def embedded_pictures(self, logo: Logo | None) -> list[tuple[str, bytes]]:
        """Return the file name and content of each PNG that the HTML may embed."""
        pictures = [("logo.png", logo.png)] if logo else []
        for block in self.blocks:
            if isinstance(block, Panel) and block.code:
                pictures.append(("qr-code.png", block.code.png))
        return pictures

    def html(self, logo: Logo | None = None) -> str:
        light, dark = palettes(self.shop.accent or DEFAULT_ACCENT)
        return mail_template.load_template().render(
            mail=self,
            shop=self.shop,
            logo=logo,
            logo_url=f"cid:{content_id(logo.png)}" if logo else None,
            light=light,
            dark=dark,
            content_id=content_id,
        )


def content_id(png: bytes) -> str:
    """Return the id by which a mail's HTML refers to an embedded picture."""
    # The id is short, because the email package mangles one that it has to fold.
    return f"{sha256(png).hexdigest()[:16]}@png.invalid"


def _as_text(block: Block) -> str:
    if isinstance(block, str):
        return block
    if isinstance(block, Link):
        return f"{block.label}: {block.url}"
    if isinstance(block, Panel):
        body = indent("\n\n".join(block.paragraphs), "    ")
        return f"{block.heading}\n\n{body}"
    width = max(len(row.amount) for row in block.rows)
    lines = []
    for row in block.rows:
        lines.append(f"{row.amount:>{width}}  {row.label}")
        lines += [indent(note, " " * (width + 6)) for note in row.notes]
    rows = "\n".join(lines)
    return "\n\n".join(filter(None, [block.caption, rows]))


def isolate_bidi(text: str) -> str:
    """Isolate user input, so that right-to-left text cannot reorder the mail."""
    if any(unicodedata.bidirectional(each) in _DIRECTIONAL_CLASSES for each in text):
        return "\n".join(_ISOLATED.format(line) for line in text.split("\n"))
    return text


def break_links(text: str) -> str:
    """Insert spaces into user input, so that mail clients do not make it a link."""
    return _LINK_JOINT.sub(r"\g<0> ", text)
