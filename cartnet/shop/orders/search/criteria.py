"""The filters of an order search, and an order's position in its results."""

import re
from typing import Final, NamedTuple

import msgspec

from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import Order

_POSITION: Final = re.compile(r"[0-9]{1,15}-[^-]+-[0-9]{1,15}")


class OrderFilter(msgspec.Struct, frozen=True):
    """The criteria of a search. A null field matches every order.

    :ivar text: An order's number, id or transfer reference, a document's number, a SKU,
        a payment reference or any tracking number that the order has had; or part of a
        username; or words of the contact details; or a phone number in any format.
    :ivar exact: Whether ``text`` must be a whole value, such as an email address.
    :ivar since: The earliest time of placement. ``until`` is the exclusive upper bound.
    :ivar refund: Whether to select only the orders whose whole payment is due to be
        refunded.
    :ivar any_refund: Whether to select only the orders for which any refund is due.
    :ivar owed_on_delivery: Whether to select only the orders that are to be paid on
        delivery, and are not paid, cancelled or returned.
    :ivar owed_on_invoice: Whether to select only the orders that are to be paid on
        invoice, and are not paid or cancelled.
    :ivar overdue: Whether to select only those of them that are overdue at ``now``.
    :ivar now: The wall-clock time at which the search began.
    :ivar uninvoiced: Whether to select only the paid pre-orders without an invoice.
    :ivar exchange_problem: Whether to select only the orders that have that field.
    :ivar as_packer: Whether to select only the orders that a packer may read.
    :ivar before: The :class:`OrderPosition` after which the page starts, as a string.
    """

    status: str | None = None
    delivery: str | None = None
    user: str | None = None
    text: str | None = None
    since: int | None = None
    until: int | None = None
    refund: bool = False
    any_refund: bool = False
    owed_on_delivery: bool = False
    limit: int = 100
    before: str | None = None
    numbers: tuple[int, ...] = ()
    shipping_method: str | None = None
    on_hold: bool | None = None
    exact: bool = False
    buyer: str | None = None
    uninvoiced: bool = False
    exchange_problem: bool = False
    owed_on_invoice: bool = False
    overdue: bool = False
    now: int = 0
    as_packer: bool | None = None


class OrderPosition(NamedTuple):
    """An order's sort key across all shards. Newer orders compare greater."""

    placed_at: int
    group_id: str
    log_index: int

    @classmethod
    def of(cls, order: Order) -> OrderPosition:
        return cls.parse(f"{order.placed_at or 0}-{order.id}")

    @classmethod
    def parse(cls, text: str) -> OrderPosition:
        """Parse the string form of a position, or raise ValueError."""
        if not _POSITION.fullmatch(text):
            raise ValueError(text)
        placed_at, group_id, index = text.split("-")
        return cls(int(placed_at), group_id, int(index))

    @property
    def order_id(self) -> str:
        return f"{self.group_id}-{self.log_index}"

    def bound_in(self, group_id: str) -> tuple[int, int]:
        """Return the time and log index below which a shard's orders are older."""
        # Orders placed in the same second are sorted by group id, then by log index.
        if group_id == self.group_id:
            return self.placed_at, self.log_index
        return self.placed_at, orders.INDEX_MAX if group_id < self.group_id else 0

    def __str__(self) -> str:
        return "-".join(map(str, self))
