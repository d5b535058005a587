"""The results of a search in the index, before their items are read."""

from typing import Any, NamedTuple

import msgspec

from cartnet.shop.search.cursors import Cursor


class Hit(msgspec.Struct):
    """One result, before its item is read from the catalogue.

    :ivar product: The product's number in the index.
    :ivar group: The fields of :class:`~cartnet.shop.search.results.Product` that
        describe its variants.
    :ivar pictured: The id of a variant that has a picture.
    """

    item: str
    product: int
    cursor: Cursor
    group: dict[str, Any] = {}
    pictured: str | None = None


class Hits(NamedTuple):
    """A page of search results.

    ``total`` is ``RESULTS_COUNTED_MAX + 1`` if there were too many to count.
    ``has_positions`` says whether any item in the index has a position.
    """

    hits: list[Hit]
    has_more: bool
    total: int
    has_positions: bool
