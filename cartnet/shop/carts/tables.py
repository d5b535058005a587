"""Tables for carts."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


class CartLineRow(msgspec.Struct, frozen=True, gc=False):
    """One line of a cart.

    :ivar added_index: The sort key: the log index at which the item was added, or
        higher if one entry added several items.
    :ivar texts: Its personal texts as JSON, or null.
    """

    item: str
    added_index: int
    quantity: int
    texts: Annotated[str | None, Since(versions.V11)] = None


@stored(
    "carts",
    "username",
    lines="cart_lines",
    ordered_by="added_index",
    kept=True,
    caches_absence=True,
)
class CartRow(msgspec.Struct, frozen=True, gc=False):
    """A user's cart.

    :ivar version: The number of changes to its lines so far.
    :ivar pending: The id of the pending order that has frozen the cart, or null.
    :ivar lines: The lines, in the order in which they were added.
    """

    username: str
    version: int = 0
    pending: str | None = None
    lines: tuple[CartLineRow, ...] = ()
