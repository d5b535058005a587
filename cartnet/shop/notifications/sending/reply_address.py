"""Finds the address for customers' replies, if the sender's address takes none."""

import re
from contextlib import suppress
from email.utils import parseaddr
from typing import Final

from cartnet.shop.addresses.mail_addresses import encode_address

_NO_REPLY: Final = re.compile(r"(no|do[-_.]?not)[-_.]?reply", re.IGNORECASE)

_ADDRESS: Final = re.compile(r"\w[\w.+'-]*@[\w-]+(?:\.[\w-]+)+")


def takes_replies(sender: str) -> bool:
    """Return whether a sender accepts replies, unlike an address such as ``noreply@``.

    :param sender: An address, or a name followed by one.
    """
    return not _NO_REPLY.match(parseaddr(sender)[1] or sender)


def find_reply_address(contact_details: str | None) -> str | None:
    """Return the first address in a text that takes replies, encoded for a header."""
    for written in _ADDRESS.findall(contact_details or ""):
        with suppress(ValueError):
            address = encode_address(written)
            # Any other address would make every mail depend on SMTPUTF8.
            if address.isascii() and takes_replies(address):
                return address
    return None
