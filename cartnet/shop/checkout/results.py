"""Results that tell the coordinator to start a checkout or restock saga, and the
result of a batch of allocations.
"""

import msgspec

from cartnet.shop.checkout.commands import Decision, RequestedLine
from cartnet.shop.pricing.results import Choice


class CheckoutBegun(msgspec.Struct, frozen=True):
    """A pending order that waits for the inventory group to allocate its stock.

    :ivar order: The order id.
    :ivar index: The log index of its ``begin_checkout``.
    :ivar itemised: Whether the shard can decode a breakdown of the order's amounts.
        That is so if the checkout began at format version 7 or later.
    :ivar postcode: The address's postcode, which the inventory must not log.
    :ivar email: The email address, if there is a discount code. It is never logged.
    :ivar text_hashes: The hashes of each line's texts, or empty if no line has any.
        They are never logged either.
    """

    order: str
    index: int
    lines: tuple[RequestedLine, ...]
    expected_total: int | None
    itemised: bool = False
    choice: Choice | None = None
    postcode: str | None = None
    email: str | None = None
    text_hashes: tuple[str, ...] = ()
    expected_delivery: str | None = None


class RestockBegun(msgspec.Struct, frozen=True):
    """A cancelled order or a refund whose lines have yet to be restocked.

    :ivar order: The order id.
    :ivar index: The log index of its ``begin_checkout``.
    """

    order: str
    index: int
    refund: int | None = None
    lines: tuple[RequestedLine, ...] | None = None
    returns_code: bool = False


class BatchDecided(msgspec.Struct, frozen=True):
    """The inventory group's stock allocation decision for each order of a batch.

    A decision is null if that order's command was rejected.
    """

    decisions: tuple[Decision | None, ...]
