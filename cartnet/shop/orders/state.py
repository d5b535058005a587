"""Derives an order's ``state`` from the rest of its response.

Only readers may call these functions, and never a rule, so that they can change without
a gate. Rules use the properties in :mod:`cartnet.shop.orders.stages`.
"""

from collections.abc import Iterator
from typing import Final

from cartnet.shop.orders.holds.kinds import is_blocked
from cartnet.shop.orders.links import link_of
from cartnet.shop.orders.results import Order, OrderState, PaymentStatus

_OWED: Final = ("awaited", "on_delivery", "on_invoice")
_PACKER_ACTIONS: Final = ("pack", "unpack", "ship", "edit_tracking")


def payment_of(order: Order) -> PaymentStatus:
    """Return whether an order is paid or, if it is still owed, how it will be."""
    if order.payment is not None:
        return "paid"
    if order.stage == "unpaid":
        return "clearing" if order.clearing else "awaited"
    if not order.is_placed:
        return "none"
    if order.invoice_days:
        return "on_invoice"  # A return does not cancel the invoice.
    method = order.payment_method
    is_collected = method is not None and method.id == "on_delivery"
    is_owed = is_collected and order.total and not order.is_returned
    return "on_delivery" if is_owed else "none"


def amount_to_pay(order: Order) -> int:
    """Return the amount that the customer has yet to send or to hand over."""
    return (order.total or 0) if payment_of(order) in _OWED else 0


def due_on_delivery(order: Order) -> int:
    """Return the amount that the customer has yet to pay on delivery or pickup."""
    return amount_to_pay(order) if payment_of(order) == "on_delivery" else 0


def is_owed_on_invoice(order: Order) -> bool:
    return payment_of(order) == "on_invoice"


def state_of(order: Order) -> OrderState:
    """Return an order's state as staff with the right ``orders`` see it."""
    link = link_of(order)
    return OrderState(
        order.stage,
        order.has_left,
        payment_of(order),
        amount_to_pay(order),
        _amount_to_refund(order),
        _units_to_ship(order),
        None if link is None else link.kind,
        tuple(_list_staff_actions(order)),
    )


def customer_state_of(order: Order) -> OrderState:
    payment = payment_of(order)
    actions: tuple[str, ...] = ()
    if payment == "awaited":
        actions = ("pay",) if order.staff_entry else ("pay", "cancel")
    return OrderState(
        order.stage,
        order.has_left,
        payment,
        amount_to_pay(order),
        _amount_to_refund(order),
        actions=actions,
    )


def packer_state_of(order: Order) -> OrderState:
    """Return the state for a packer, who learns of a payment only to collect it."""
    due = due_on_delivery(order)
    actions = [name for name in _list_staff_actions(order) if name in _PACKER_ACTIONS]
    return OrderState(
        order.stage,
        order.has_left,
        "on_delivery" if due else None,
        due,
        to_ship=_units_to_ship(order),
        actions=tuple(actions),
    )


def _amount_to_refund(order: Order) -> int:
    return sum([refund.amount for refund in order.refunds if refund.status == "due"])


def _units_to_ship(order: Order) -> dict[str, int]:
    if not order.is_unshipped:
        return {}
    return {line.item: units for line, units in order.unrefunded_units()}


def _list_staff_actions(order: Order) -> Iterator[str]:
    stage = order.stage
    if stage == "pending":
        return
    # Refunds wait for the payment of an order that has a method, even if it is free.
    lacks_payment = order.payment is None and order.payment_method is not None
    is_payable = order.total or (order.is_placed and lacks_payment)
    if order.payment is None and not order.clearing and is_payable:
        yield "confirm_payment"
    if stage == "unpaid":
        yield "extend_payment"
    if order.is_in_packing and not is_blocked(order):
        yield "pack" if stage == "open" else "unpack"
        yield "ship"
    method = order.shipping_method
    if stage == "shipped" and not (method and method.pickup):
        yield "edit_tracking"
    if order.is_unshipped:
        yield "edit"
    has_units = bool(order.unrefunded_units())
    has_money = sum([refund.amount for refund in order.refunds]) < (order.total or 0)
    is_charged = order.is_placed and not lacks_payment
    if is_charged and not order.refunding and (has_units or has_money):
        yield "refund"
    if stage == "shipped" and has_units:
        yield "exchange"
    if stage != "cancelled":
        yield "cancel"
