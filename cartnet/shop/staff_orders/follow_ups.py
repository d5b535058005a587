"""The rules for replacing a cancelled order, and for exchanging units of a shipped one.

The state machine enforces them when the new order begins. A balancer applies the same
rules to the original as ``get_order`` returns it, to tell staff in advance.
"""

from collections import Counter
from collections.abc import Iterable
from typing import Final

from cartnet.base.currencies import Currency
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.checkout.commands import RequestedLine
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.copies import check_not_replaced
from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.results import Order
from cartnet.shop.refunds.history import CANCELLATION, MOVED
from cartnet.shop.refunds.moves import ALREADY_MOVED

NO_ORIGINAL: Final = stored_rejection(
    "not_found", "The order in copied_from does not exist."
)
NOT_CANCELLED: Final = stored_rejection(
    "conflict",
    "Only a cancelled order can be replaced. Cancel it first.",
    {"reason": "not_cancelled"},
)
IS_EXCHANGE: Final = stored_rejection(
    "conflict",
    "A cancelled exchange cannot be replaced. Start a new exchange on the first order.",
    {"reason": "is_exchange"},
)
PAYMENT_REFUNDED: Final = stored_rejection(
    "conflict",
    "The original order's payment has been refunded, so it cannot pay for another.",
    {"reason": "payment_refunded"},
)
PAYMENT_NOT_MOVABLE: Final = stored_rejection(
    "conflict",
    "The original order's payment cannot be moved, because it came through Stripe, is"
    " partly refunded, or is in another currency. Refund it instead.",
    {"reason": "payment_not_movable"},
)
PAYMENT_DIFFERS: Final = stored_rejection(
    "conflict",
    "The original order holds a payment. To replace it, enter the new order as paid,"
    " and with the same total.",
    {"reason": "payment_differs"},
)
NOT_SHIPPED: Final = stored_rejection(
    "conflict",
    "Only the items of a shipped order can be exchanged.",
    {"reason": "not_shipped"},
)
TOO_MANY_RETURNED: Final = stored_rejection(
    "conflict",
    "The buyer does not have that many units left. Some may already have been refunded"
    " or exchanged.",
    {"reason": "too_many_returned", "field": "returned"},
)


def is_in_currency(order: Order, currency: Currency) -> bool:
    """Return whether an order's amounts mean the same in the shop's currency today."""
    own = order.currency_or(currency)
    return own.code in (None, currency.code) and own.decimals == currency.decimals


def check_replacement(original: Order, currency: Currency) -> CommandRejected | None:
    """Return the reason why an order can get no successor, or None if it can."""
    if original.stage != "cancelled":
        return NOT_CANCELLED
    if is_exchange(original):
        return IS_EXCHANGE
    if (rejection := check_not_replaced(original.copies)) is not None:
        return rejection
    if (payment := original.payment) is None:
        return None
    if any(change.what == MOVED for change in original.changes or ()):
        return ALREADY_MOVED
    if payment.refund == "done" and payment.matched_by != "reference":
        return PAYMENT_REFUNDED
    is_whole = [refund.id for refund in original.refunds] == [CANCELLATION]
    if payment.provider or not is_whole or not is_in_currency(original, currency):
        return PAYMENT_NOT_MOVABLE
    return None


def check_exchange(
    original: Order, returned: Iterable[RequestedLine]
) -> CommandRejected | None:
    """Return the reason why units cannot be exchanged, or None if they can."""
    if original.stage != "shipped":
        return NOT_SHIPPED
    left = _count_exchangeable(original)
    if any(line.quantity > left[line.item] for line in returned):
        return TOO_MANY_RETURNED
    return None


def _count_exchangeable(original: Order) -> Counter[str]:
    """Return the units that are neither refunded nor in an exchange."""
    left = Counter({line.item: units for line, units in original.unrefunded_units()})
    if original.unit_counts:
        for count in original.unit_counts:
            left[count.item] -= sum([each.quantity for each in count.exchanged])
        return left
    # An order with units and exchanges lacks the counts only during an upgrade.
    for copy in original.copies:
        if copy.status != "cancelled":
            left.subtract({line.item: line.quantity for line in copy.returned})
    return left
