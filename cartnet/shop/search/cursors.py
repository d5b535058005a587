"""Positions in a list of search results.

A cursor holds the sort key of the last result, so it is valid on every replica, and a
late page costs no more than the first.
"""

from __future__ import annotations

from base64 import urlsafe_b64decode, urlsafe_b64encode
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

Order = Literal["relevance", "name", "price", "-price"]

_Text = Annotated[str, Meta(pattern=r"\A[^\x00]*\Z")]


class Cursor(msgspec.Struct, frozen=True, array_like=True):
    """The position of one result.

    :ivar rank: The result's relevance class, where lower is better; 0 if the list is
        not sorted by relevance.
    :ivar value: The product's price, or the sort key of its name.
    :ivar key: The product's unique key, which breaks ties between products with the
        same ``value``.
    :ivar variant: The sort key and the id of the variant, if variants are listed.
    """

    order: Order
    rank: Annotated[int, Meta(ge=0, le=2)]
    value: Annotated[int, Meta(ge=0, le=2**53)] | _Text
    key: _Text
    variant: tuple[_Text, _Text] | None = None

    def encode(self) -> str:
        """Return the cursor as text that needs no escaping in a URL."""
        return urlsafe_b64encode(msgspec.json.encode(self)).decode().rstrip("=")


def decode(text: str, order: Order) -> Cursor:
    """Decode a cursor that a client has sent.

    :raises ValueError: if ``text`` is not a valid cursor for the sort order ``order``.
    """
    problem = "after must be the value of 'next' from a page with the same sort order"
    try:
        cursor = msgspec.json.decode(urlsafe_b64decode(text + "=="), type=Cursor)
    except (ValueError, RecursionError, msgspec.MsgspecError):
        raise ValueError(problem) from None
    if cursor.order != order or isinstance(cursor.value, int) != ("price" in order):
        raise ValueError(problem)
    return cursor
