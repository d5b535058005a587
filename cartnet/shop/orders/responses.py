"""Builds the API's view of an order from its rows."""

from collections.abc import Sequence
from itertools import batched, repeat
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables, padded
from cartnet.shop.carts.texts import decode_texts
from cartnet.shop.documents import rules as documents
from cartnet.shop.documents.tables import DocumentRow
from cartnet.shop.machines.callers import names_of
from cartnet.shop.orders import contacts, deadlines
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders.payment_sessions import (
    action_of,
    grace_seconds,
    is_clearing_after,
)
from cartnet.shop.orders.results import (
    DELETED_META,
    SWAPPED,
    Order,
    Paid,
    ShownLine,
    decode_entry,
)
from cartnet.shop.orders.swap_history.reads import as_before, done_swaps, with_swaps
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.orders.tables import (
    HoldRow,
    OrderEventRow,
    OrderLineRow,
    OrderRow,
    PaymentRow,
    PaymentSessionRow,
)
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.pricing.results import Breakdown, Charge
from cartnet.shop.pricing.tables import CurrencyRow
from cartnet.shop.refunds import disputes, history, shipping_hold
from cartnet.shop.refunds.rules import is_test_payment
from cartnet.shop.settings.model import Seller
from cartnet.shop.visits.sources import decode_source

_PREFETCHED_ORDERS_MAX: Final = 1_024

_decode_seller = msgspec.json.Decoder(Seller).decode


def prefetch(tables: Tables, orders: Sequence[OrderRow]) -> None:
    """Cache the rows that most responses need, with one query for each table.

    Only a read may call this, because not every command updates the cached lists.
    """
    for batch in batched(orders, _PREFETCHED_ORDERS_MAX, strict=False):
        _prefetch(tables, padded([order.log_index for order in batch]))


def _prefetch(tables: Tables, indexes: Sequence[int]) -> None:
    for kind in (HoldRow, PaymentRow, PaymentSessionRow):
        tables.load(kind, indexes)
    among = f"IN ({', '.join('?' * len(indexes))})"
    sources: Any = ((OrderEventRow, order_events), (DocumentRow, documents))
    for child, source in sources:
        rows: dict[int, list[Any]] = {index: [] for index in indexes}
        for row in tables.select(
            child, source.BY_ORDER.replace("= ?", among), *indexes
        ):
            rows[row.order_index].append(row)
        for index, own in rows.items():
            source.cache(tables, index, own)


def to_response(tables: Tables, order: OrderRow, through: int | None = None) -> Order:
    """Convert an order row to a response.

    :param through: The number of the last event to include in its history.
    """
    events = order_events.history(tables, order, through)
    swaps = None
    if order.swaps:
        order, swaps = _rewind(tables, order, events)
    lines = [_show_line(order, line) for line in order.lines]
    status = order.shown_status
    code, decimals = stored_currency(tables, order)
    contact = contacts.decode_stored(order.contact)
    tracking_numbers = order_events.tracking_numbers(events)
    stored_meta = msgspec.json.decode(order.meta) if order.meta else {}
    meta = {key: text for key, text in stored_meta.items() if text != DELETED_META}
    response = Order(
        order.order_id,
        status,
        tuple(lines),
        order.total,
        order.placed_at,
        order.cart_version,
        order.number,
        order.username,
        contacts.decode(order.contact),
        order.delivery or "open",
        tuple(map(order_events.to_change, events)),
        order.tracking,
        order.shipping,
        order.tax,
        pay_by=_pay_by(tables, order) if status == "unpaid" else None,
        currency=code,
        decimals=decimals,
        access_key=order.access_key,
        address=contact.postal_address,
        country=order.country,
        region=order.region,
        seller=None if order.seller is None else _decode_seller(order.seller),
        documents=None if order.invoice_at is None else (),
        billing_address=contact.billing_address,
        billing_label=contact.billing_label,
        vat_id=contact.vat_id,
        tracking_numbers=tuple(tracking_numbers) if len(tracking_numbers) > 1 else (),
        meta=meta or None,
        meta_keys=() if meta == stored_meta else tuple(stored_meta),
        held_by=names_of(order.holders),
        staff_entry=decode_entry(order.staff_entry) if order.staff_entry else None,
        marketing_consent=contact.marketing_consent,
        source=None if order.source is None else decode_source(order.source),
        test=bool(order.is_trial),
        invoice_days=order.invoice_days,
    )
    if (breakdown := decode_breakdown(order.breakdown)) is not None:
        response = _with_breakdown(response, breakdown)
    if swaps:
        response = with_swaps(response, swaps)
    if order.documents:
        changes = None if through is None else len(response.changes or ())
        listed = documents.summaries(tables, order.log_index, changes)
        response = replace(response, documents=listed)
    # At an earlier event, the payment term may not have started yet.
    if order.due_at and (response.documents or response.first_shipped_at()):
        response = replace(response, due_at=order.due_at)
    may_be_paid = response.changes or order.staff_entry
    return _with_money(tables, order, response) if may_be_paid else response


def _rewind(
    tables: Tables, order: OrderRow, events: Sequence[OrderEventRow]
) -> tuple[OrderRow, list[OrderSwapRow]]:
    """Return a swapped order with its lines after some events, and those events' swaps.

    :param events: The order's history, or the beginning of it.
    """
    swaps = done_swaps(tables, order)
    shown = sum([event.what == SWAPPED for event in events])
    if shown < len(swaps):
        order = as_before(order, swaps[shown])
    return order, swaps[:shown]


def _show_line(order: OrderRow, line: OrderLineRow) -> ShownLine:
    shown = ShownLine(line.item, line.name, line.quantity, line.price)
    if line.texts:
        shown = replace(shown, texts=decode_texts(line.texts))
    if line.choice_label:
        shown = replace(shown, choice_label=line.choice_label)
    if date := line.preorder_date:
        shown = replace(shown, preorder_date=date, waiting=order.waits_for(line.item))
    return shown


def _pay_by(tables: Tables, order: OrderRow) -> int | None:
    hold = tables.get(HoldRow, order.log_index)
    # An order that was unpaid at a past event may have been paid or cancelled since.
    # Its deadline is then no longer stored.
    if hold is None or not hold.ends_at:
        return None
    return group.to_wall_time(
        tables, deadlines.shown(tables, hold, grace_seconds(tables, order))
    )


def _with_breakdown(order: Order, breakdown: Breakdown) -> Order:
    classes = breakdown.tax_classes or repeat(None)
    return replace(
        order,
        lines=tuple(
            map(_with_charge, order.lines, breakdown.lines, classes, strict=False)
        ),
        discount=breakdown.discount,
        discount_code=breakdown.discount_code,
        shipping_method=breakdown.shipping_method,
        payment_method=breakdown.payment_method,
        prices_include_tax=breakdown.prices_include_tax,
        taxes=breakdown.taxes,
        tax_place=breakdown.tax_place,
        seller=breakdown.seller or order.seller,
    )


def _with_charge(line: ShownLine, charge: Charge, tax_class: str | None) -> ShownLine:
    is_plain = charge.amount == (line.price or 0) * line.quantity
    total = None if is_plain else charge.amount
    return replace(
        line,
        discount=charge.discount,
        tax_rate=charge.rate,
        total=total,
        tax_class=tax_class,
    )


def _with_money(tables: Tables, row: OrderRow, order: Order) -> Order:
    """Add the payment, refunds and disputes that the order's history includes."""
    refunds, changes = history.after_changes(tables, row, order.changes or ())
    payment = None
    if order.paid_at() is not None:
        paid = tables.get(PaymentRow, row.log_index)
        assert paid is not None, "every payment event has a payment row"
        if order.test and paid.livemode:
            order = replace(order, test=False)
        whole_refund = None
        if row.stage == "cancelled":
            refunds = refunds or [history.of_cancellation(tables, row, paid, changes)]
            statuses = {refund.status for refund in refunds if refund.amount}
            statuses = statuses or {refunds[0].status}
            whole_refund = statuses.pop() if statuses in ({"due"}, {"done"}) else None
            if sum([r.amount for r in refunds if not r.not_owed]) < paid.amount:
                whole_refund = None  # The shop keeps a return fee, or money not owed.
        payment = Paid(
            paid.reference,
            paid.amount,
            whole_refund,
            paid.provider,
            is_test_payment(tables, paid),
            paid.matched_order,
            paid.matched_by,
        )
    order = replace(
        order,
        changes=tuple(changes),
        payment=payment,
        refunds=tuple(refunds),
        clearing=is_clearing_after(changes),
        refunding=shipping_hold.is_held_after(changes),
    )
    if order.clearing and order.pay_by is not None:
        session = tables.get(PaymentSessionRow, row.log_index)
        order = replace(order, payment_action=action_of(session))
    return disputes.add_to(tables, row.log_index, order)


def stored_currency(tables: Tables, order: OrderRow) -> tuple[str | None, int | None]:
    """Return an order's currency code and number of decimals, where they are known."""
    known = None if order.currency else tables.get(CurrencyRow, 1)
    if known is not None and order.decimals in (None, known.first_decimals):
        return known.first_code, known.first_decimals
    return order.currency, order.decimals
