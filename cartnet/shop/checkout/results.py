"""Results that tell the coordinator to start a checkout or restock saga."""

from __future__ import annotations

import msgspec

from cartnet.shop.checkout.commands import RequestedLine


class CheckoutBegun(msgspec.Struct, frozen=True):
    """A pending order that awaits the inventory group's decision.

    :ivar order: The order id.
    :ivar index: The log index of its ``begin_checkout``.
    """

    order: str
    index: int
    lines: tuple[RequestedLine, ...]
    expected_total: int | None


class RestockBegun(msgspec.Struct, frozen=True):
    """A cancelled order whose lines the inventory group has yet to restock.

    :ivar order: The order id.
    :ivar index: The log index of its ``begin_checkout``.
    """

    order: str
    index: int
