"""The rules for which orders may review their products, and which of them."""

from typing import Final

from msgspec.structs import replace

from cartnet.shop.orders.results import Order

REFUSALS: Final = {
    "not_shipped": "You can review this order's products once it has been shipped.",
    "test_payment": "An order with a test payment cannot review its products.",
    "free_order": "A free order cannot review its products.",
    "refunded": "You cannot review a product that was refunded before shipping.",
}
"""The message for each result of :func:`find_item_refusal`."""

_UNSHIPPED: Final = ("open", "packed")
"""The states of delivery before a shipment, and after staff have undone it."""

TAKEN_BACK: Final = (*_UNSHIPPED, "returned")
"""The states of delivery in which a shipped order's goods are with the shop."""


def find_refusal(order: Order) -> str | None:
    """Return the reason why an order cannot review its products, or None if it can.

    A refund, a return or a dispute is no reason, because an unhappy buyer has as much
    right to be heard as a happy one.
    """
    if order.counts_as_test():
        return "test_payment"
    if order.total == 0:
        return "free_order"
    return "not_shipped" if order.first_shipped_at() is None else None


def find_item_refusal(order: Order, item: str) -> str | None:
    """Return the reason why an order cannot review an item, or None if it can."""
    return find_refusal(order) or ("refunded" if item in unsent_items(order) else None)


def unsent_items(order: Order) -> tuple[str, ...]:
    """Return the items whose units were all refunded before the order's shipment."""
    position = _find_shipment(order, _UNSHIPPED)
    if position is None:
        return ()
    earlier = {change.refund for change in (order.changes or ())[:position]}
    refunds = tuple(each for each in order.refunds if each.id in earlier)
    sent = {line.item for line, _ in replace(order, refunds=refunds).unrefunded_units()}
    return tuple(line.item for line in order.lines if line.item not in sent)


def shipped_at(order: Order) -> int | None:
    """Return the time at which an order's goods last left the shop, if they have."""
    position = _find_shipment(order, TAKEN_BACK)
    if position is None or not order.changes:
        return order.first_shipped_at()
    return order.changes[position].at


def _find_shipment(order: Order, undone_by: tuple[str, ...]) -> int | None:
    """Return the position in an order's history of the shipment that counts.

    That is the first shipment since staff last undid one, or else the very first.
    Further parcels do not count, and an order that was handed over has no shipment.

    :param undone_by: The states of delivery after which a new shipment replaces the
        earlier one.
    """
    if order.staff_entry and order.staff_entry.handed_over:
        return None
    kinds = [change.what for change in order.changes or ()]
    shipments = [at for at, kind in enumerate(kinds) if kind == "shipped"]
    if not shipments:
        return None
    reversals = [at for at, kind in enumerate(kinds) if kind in undone_by]
    last_reversal = max(reversals, default=-1)
    return next((at for at in shipments if at > last_reversal), shipments[0])
