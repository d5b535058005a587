"""Erases the payment references that can name a customer, such as a transfer's text.

The ids that Stripe and outside providers give to payments stay, because refunds need
them.
"""

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.order_index.machine import remove_lookup
from cartnet.shop.orders import erased_references
from cartnet.shop.orders.results import decode_entry
from cartnet.shop.orders.tables import OrderEventRow, OrderRow, PaymentRow
from cartnet.shop.pricing.order_prices import decode_breakdown


def erase(tables: Tables, order: OrderRow) -> None:
    """Replace an order's typed reference in its payment, its history and the index.

    :param order: The order's current row.
    """
    payment = tables.get(PaymentRow, order.log_index)
    if payment is None or erased_references.is_erased(payment.reference):
        return
    event = tables.get(OrderEventRow, payment.event)
    assert event is not None, "events are never deleted"
    if not _is_typed(order, payment, event):
        return
    fingerprint = erased_references.fingerprint(order.order_id, payment.reference)
    tables.put(replace(payment, reference=fingerprint))
    if event.note is not None:
        tables.put(replace(event, note=fingerprint))
    remove_lookup(tables, order, payment.reference)


def _is_typed(order: OrderRow, payment: PaymentRow, event: OrderEventRow) -> bool:
    if payment.provider is not None:
        return False
    if order.staff_entry and (paid_by := decode_entry(order.staff_entry).paid_by):
        return payment.reference != paid_by  # That stands in for a missing reference.
    breakdown = decode_breakdown(order.breakdown)
    if breakdown is not None and breakdown.payment_method is not None:
        return breakdown.payment_method.id != "outside"
    # In a shop without payment methods, only outside providers are waited for.
    return event.what == "settled"
