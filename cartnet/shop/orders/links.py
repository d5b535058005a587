"""The link from an order that staff have copied to the order that it was copied from.

A *replacement* (or *successor*) takes the place of a cancelled order. An *exchange* is
given for units that the buyer has returned. An *addition* is shipped with its *first
order*, which is its original until one of the two is replaced. These three depend on
their original's state, and so are always on its shard. Any other order is a *copy*.
"""

from typing import Literal, NamedTuple, overload

from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.orders.results import Order, StaffEntry, decode_entry
from cartnet.shop.orders.tables import OrderRow

LinkKind = Literal["copy", "replacement", "exchange", "addition"]

type Linked = OrderRow | Order | StaffEntry


class Link[R: (int, str)](NamedTuple):
    """An order's link. A row's names orders by log index, and a response's by id.

    :ivar original: The order that it was copied from.
    :ivar first: The order with which it is shipped. A replacement can have one too.
    :ivar returned: The units of the original that came back for an exchange.
    """

    kind: LinkKind
    original: R
    first: R | None = None
    returned: tuple[RequestedLine, ...] = ()

    @property
    def is_dependent(self) -> bool:
        """True for all kinds but a plain copy."""
        return self.kind != "copy"

    @property
    def is_follow_up(self) -> bool:
        """True if the order stands for its original's purchase, or for a part of it."""
        return self.kind in ("replacement", "exchange")


@overload
def link_of(order: OrderRow) -> Link[int] | None: ...
@overload
def link_of(order: Order | StaffEntry) -> Link[str] | None: ...
def link_of(order: Linked) -> Link[int] | Link[str] | None:
    """Return an order's link, or None if it was not copied.

    A row has no link to an original on another shard. Customers and packers see only
    the link of an addition. An entry alone has the link with which its order began.
    """
    if isinstance(order, OrderRow):
        if order.copied_from is None:
            return None
        assert order.staff_entry is not None, "only staff make copies"
        entry = decode_entry(order.staff_entry)
        return _build_link(entry, order.copied_from, order.added_to)
    if isinstance(order, StaffEntry):
        original = order.copied_from
        return None if original is None else _build_link(order, original, None)
    if order.staff_entry is not None and order.staff_entry.copied_from is not None:
        original = order.staff_entry.copied_from
        return _build_link(order.staff_entry, original, order.added_to)
    first = order.added_to
    return None if first is None else Link("addition", first, first)


def _build_link[R: (int, str)](
    entry: StaffEntry, original: R, first: R | None
) -> Link[R]:
    if entry.replaces:
        return Link("replacement", original, first)
    if entry.returned:
        return Link("exchange", original, first, entry.returned)
    if entry.ships_with:
        return Link("addition", original, original if first is None else first)
    return Link("copy", original, first)


def is_dependent(order: Linked) -> bool:
    """Return whether an order is a replacement, an exchange or an addition."""
    return (link := link_of(order)) is not None and link.is_dependent


def is_replacement(order: Linked) -> bool:
    return (link := link_of(order)) is not None and link.kind == "replacement"


def is_exchange(order: Linked) -> bool:
    return (link := link_of(order)) is not None and link.kind == "exchange"


def is_addition(order: Linked) -> bool:
    """Return whether an order is shipped with a first order, even as a replacement."""
    return (link := link_of(order)) is not None and link.first is not None
