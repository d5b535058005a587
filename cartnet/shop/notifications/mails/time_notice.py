"""The paragraph that tells a customer when an order will arrive.

The days come from the order, so a later change of the settings alters no mail.
"""

from collections.abc import Iterator

from cartnet.base.i18n import _
from cartnet.shop.documents.days import date_at
from cartnet.shop.notifications.mails.order_parts import change_time
from cartnet.shop.orders.links import is_addition
from cartnet.shop.orders.results import Order
from cartnet.shop.pricing.delivery_times import describe_delivery_time
from cartnet.shop.settings.cache import SettingsCache


def time_notice(shop: SettingsCache, order: Order) -> Iterator[str]:
    """Yield an order's delivery time, if it has one and the customer still waits."""
    if not _is_awaited(order):
        return
    preorder_date = max(order.expected_dates(), default=None)
    today = date_at(change_time(order), shop.current.timezone)
    if preorder_date and preorder_date < today:
        return  # The days cannot count from a date that has passed.
    is_transfer = bool(
        order.payment_method and order.payment_method.id == "bank_transfer"
    )
    time = describe_delivery_time(
        order.shipping_method,
        awaits_transfer=is_transfer and order.stage == "unpaid",
        preorder_date=preorder_date,
    )
    if not time:
        return
    if is_addition(order):
        # The earlier order may wait for goods that take longer than these.
        together = _(
            "If these items come together with your earlier order, the later of the "
            "two times applies."
        )
        yield f"{time}\n{together}"
    else:
        yield time


def _is_awaited(order: Order) -> bool:
    """Return whether an order has yet to be shipped, or to be ready to collect."""
    is_pickup = order.shipping_method is not None and order.shipping_method.pickup
    is_ready = is_pickup and order.stage == "packed"
    return order.is_unshipped and not is_ready
