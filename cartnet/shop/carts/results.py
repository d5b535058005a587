"""Results and API responses for carts."""

from typing import Final

import msgspec

from cartnet.shop.carts.texts import Texts

CHECKOUT_TAKES: Final = ("version", "contact")
"""The value of every cart's ``checkout_takes``. Some clients send these arguments of
``checkout`` only if the cart lists them.
"""


class CartLine(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    item: str
    quantity: int
    texts: Texts = ()


class Cart(msgspec.Struct, frozen=True, omit_defaults=True):
    """A cart as its shard returns it, without names, prices or total.

    :ivar version: The number of changes to the items so far.
    :ivar items: The lines, in the order in which they were added.
    :ivar pending: The id of the pending order that has frozen the cart, or null.
    :ivar checkout_takes: ``CHECKOUT_TAKES`` in a response, and empty when stored.
    """

    version: int
    items: tuple[CartLine, ...]
    pending: str | None
    checkout_takes: tuple[str, ...] = ()


class CartFrozen(msgspec.Struct, frozen=True):
    """A pending checkout has frozen the cart, so the command had no effect.

    The command's idempotency key is not stored. The caller waits until the checkout of
    ``order`` has succeeded or failed, and proposes the command again.
    """

    order: str


class PricedLine(msgspec.Struct, omit_defaults=True):
    """A cart line. Name and price are null if the item has left the catalogue. In a
    ``stale`` cart, they are also null if the item could not be looked up.

    :ivar price: The current price of one unit.
    :ivar texts: The personal texts. Equal texts are merged. Lowering the quantity drops
        the units without a text first, and then the newest texts.
    """

    item: str
    name: str | None
    quantity: int
    price: int | None
    texts: Texts = ()
    preorder_date: str | None = None


class PricedCart(msgspec.Struct, omit_defaults=True):
    """A cart with current prices. Lines without a price are not part of the total.

    :ivar version: The number of changes to the cart's items so far.
    :ivar items: The lines, oldest first.
    :ivar total: The amount to pay, without any shipping and tax that depend on the
        address. ``quote`` includes those.
    :ivar pending: The order id of a checkout in progress, or null.
    :ivar checkout_takes: Always ``version`` and ``contact``, two arguments that
        ``checkout`` accepts.
    :ivar shipping: The shipping cost included in ``total``, if the shop configures one.
    """

    version: int
    items: list[PricedLine]
    total: int
    pending: str | None
    stale: bool = False
    checkout_takes: tuple[str, ...] = ()
    shipping: int | None = None


class ItemForSale(msgspec.Struct, frozen=True):
    """A catalogue item, or null if it is unknown or hidden."""

    item: object
