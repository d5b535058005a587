"""Positions in a list of search results.

A cursor holds the sort key of the last result, so it is valid on every replica, and a
late page costs no more than the first.
"""

from base64 import urlsafe_b64decode, urlsafe_b64encode
from typing import Annotated, Literal

import msgspec
from msgspec import Meta
from msgspec.structs import astuple

from cartnet.shop.search.ranking import Rank

Order = Literal["relevance", "name", "price", "-price"]

_Text = Annotated[str, Meta(pattern=r"\A[^\x00]*\Z")]


class Cursor(msgspec.Struct, frozen=True, array_like=True):
    """The position of one result.

    :ivar coarse_rank: The index of the result's relevance class in ``COARSE_RANKS``, if
        the list is sorted by those; otherwise 0.
    :ivar value: The product's price, or the sort key of its name.
    :ivar key: The product's unique key, which breaks ties between products with the
        same ``value``.
    :ivar variant: The sort key and the id of the variant, if variants are listed.
    :ivar rank: The result's relevance class, if the list is sorted by all classes.
    :ivar position: The product's position, if it has one and is listed by it.
    """

    order: Order
    coarse_rank: Annotated[int, Meta(ge=0, le=2)]
    value: Annotated[int, Meta(ge=0, le=2**53)] | _Text
    key: _Text
    variant: tuple[_Text, _Text] | None = None
    rank: Rank | None = None
    position: int | None = None

    def encode(self) -> str:
        """Return the cursor as text that needs no escaping in a URL."""
        fields = astuple(self)[: 7 if self.position else 5 if self.rank is None else 6]
        return urlsafe_b64encode(msgspec.json.encode(fields)).decode().rstrip("=")


def decode(text: str, order: Order) -> Cursor:
    """Decode a cursor that a client has sent.

    :raises ValueError: if ``text`` is not a valid cursor for the sort order ``order``.
    """
    problem = "after must be the value of 'next' from a page with the same sort order"
    try:
        cursor = msgspec.json.decode(urlsafe_b64decode(text + "=="), type=Cursor)
    except ValueError, RecursionError, msgspec.MsgspecError:
        raise ValueError(problem) from None
    if cursor.order != order or isinstance(cursor.value, int) != ("price" in order):
        raise ValueError(problem)
    return cursor
