"""Changes to a placed order: payment, packing, shipping, cancellation and refund.

If a payment, an expiry and a cancellation race, the first in the log wins. A cancelled
order keeps a :class:`HoldRow` until the inventory group has restocked its lines.
"""

from collections import Counter
from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.config.shop import PAYMENT_MINUTES_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.callers import OPERATOR, CallerId, names_of
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders import deadlines, erased_references
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import (
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExtendPayment,
    MarkOrder,
    ShipOrder,
)
from cartnet.shop.orders.copies import check_not_replaced, successors_of
from cartnet.shop.orders.due_dates import with_due_date
from cartnet.shop.orders.events import history, record, tracking_numbers
from cartnet.shop.orders.holds.reads import find_obstacles
from cartnet.shop.orders.holds.refunded import is_paid_back
from cartnet.shop.orders.late_payments import match_with_successor
from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.payment_sessions import CLEARING, grace_seconds, is_clearing
from cartnet.shop.orders.references import normalise_tracking
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.return_plans import EXCHANGING, plan_cancellation
from cartnet.shop.orders.steps.tables import check_idle
from cartnet.shop.orders.tables import HoldRow, OrderEventRow, OrderRow, PaymentRow
from cartnet.shop.orders.unit_counts import count_if_exchanged, is_counting, to_lines
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import history as refund_history
from cartnet.shop.refunds import moves, restocks, shipping_hold
from cartnet.shop.refunds import rules as refunds
from cartnet.shop.refunds.history import CANCELLATION, MOVED
from cartnet.shop.refunds.restocks import ALL_UNITS, NO_UNITS, ReturnPlan

CancelResult = orders.OrderOrSaga | CommandRejected

UNKNOWN: Final = CommandRejected("not_found", "There is no such order.")
PENDING: Final = CommandRejected(
    "unavailable", "This order's checkout is still pending: try again in a moment."
)
SWAPPING: Final = CommandRejected(
    "unavailable", "This order's items are being swapped: try again in a moment."
)
CANCELLED: Final = stored_rejection("conflict", "This order is cancelled.")
UNPAID: Final = stored_rejection(
    "conflict", "This order is not paid yet: confirm its payment first."
)
PLACED: Final = CommandRejected(
    "conflict", "This order is placed: only the shop can cancel it now."
)
CHANGED_TOO_OFTEN: Final = stored_rejection(
    "too_large", f"An order takes at most {ORDER_CHANGES_MAX} changes."
)
OTHER_PAYMENT: Final = CommandRejected(
    "conflict", "This order was paid under another reference."
)
NOTHING_DUE: Final = stored_rejection(
    "conflict", "Nothing has to be paid back for this order."
)

NOT_UNPAID: Final = stored_rejection(
    "conflict", "This order is not waiting for a payment."
)
DEADLINE_OUT_OF_RANGE: Final = stored_rejection(
    "conflict",
    "The new deadline must be later than the current one, and at most a year from now.",
    {"field": "pay_by"},
)
ON_HOLD: Final = stored_rejection(
    "conflict",
    "This order must not be shipped: its payment is disputed, refunded or only a test.",
)
EXCHANGE_ON_HOLD: Final = CommandRejected(
    "conflict",
    "This exchange or its original order has been refunded. Check it on the operator's"
    " page.",
)
WITHDRAWN: Final = CommandRejected(
    "conflict",
    "The customer has withdrawn from this purchase. Resolve the withdrawal first.",
    {"reason": "withdrawn"},
)
TRACKING_REMOVED: Final = stored_rejection(
    "conflict",
    "Staff have removed this tracking number. Add it again on the order's page.",
)
ALREADY_SHIPPED: Final = CommandRejected(
    "conflict", "This order has been shipped. Record its return on the operator's page."
)
NOT_RETURNED: Final = CommandRejected(
    "conflict",
    "This order has been shipped. Once its goods have come back, cancel it with"
    ' "returned": true.',
    {"reason": "shipped"},
)
ALREADY_PAID: Final = CommandRejected(
    "conflict", "This order is paid. Cancel and refund it on the operator's page."
)

UNRETURNED: Final = "unreturned"
"""The state, in ``CancelOrder.unless``, of a shipped order that has not come back."""

APP_CHANGES_MAX: Final = ORDER_CHANGES_MAX - 20
"""An order with this many changes accepts no more notes or extra parcels from apps."""

_EXPIRY_NOTE: Final = "not paid in time"
"""The note in the event that cancels an overdue unpaid order.

The text is part of the replicated state, so it must never change.
"""


def check_not_busy(tables: Tables, order: OrderRow) -> CommandRejected | None:
    """Return ``unavailable`` while an order is being swapped, or has a step to take."""
    return SWAPPING if order.pending_swap is not None else check_idle(tables, order)


def mark(
    tables: Tables, now: int, order: OrderRow, command: MarkOrder
) -> CommandRejected | None:
    """Set a placed order's delivery status and tracking number."""
    if not order.is_placed:
        return UNPAID if order.stage == "unpaid" else CANCELLED
    delivery = None if command.delivery == "open" else command.delivery
    is_step = delivery not in (None, order.delivery)
    if is_step and (rejection := _check_not_blocked(tables, order)):
        return rejection
    is_limited = is_step and is_limited_token(tables, command)
    if is_limited and (rejection := _check_not_held(tables, order)):
        return rejection
    tracking = _next_tracking(tables, order, command)
    marked = replace(order, delivery=delivery, tracking=tracking)
    notes = command.note, command.internal_note
    if marked == order and notes == (None, None):
        return None
    if order.counted_changes >= ORDER_CHANGES_MAX:
        return CHANGED_TOO_OFTEN
    is_added = bool(command.another_parcel and order.tracking not in (None, tracking))
    if delivery in ("shipped", "returned"):  # Both cause an invoice.
        marked = with_due_date(tables, now, marked)
    kind = command.delivery
    record(tables, now, marked, kind, command.by, *notes, another_parcel=is_added)
    return None


def is_limited_token(tables: Tables, command: KeyedCommand) -> bool:
    """Return whether the caller is a program, which cannot override others' holds."""
    has_limits = old_rules.TOKEN_LIMITS.is_available(group.version(tables))
    return has_limits and command.by_kind == "token"


def _check_not_blocked(tables: Tables, order: OrderRow) -> CommandRejected | None:
    """Return the rejection for a hold that even staff cannot pass, if there is one."""
    kinds = [h.kind for h in find_obstacles(tables, order) if h.level == "blocked"]
    if "refunding" in kinds:
        return shipping_hold.REFUNDING
    return _refuse(kinds[0], order) if kinds else None


def _check_not_held(tables: Tables, order: OrderRow) -> CommandRejected | None:
    """Return the rejection for the first hold that a program cannot pass, if any."""
    for hold in find_obstacles(tables, order):
        if hold.kind == "refunded":
            rejection = _check_refunded(tables, order)
        else:
            rejection = _refuse(hold.kind, order)
        if rejection is not None:
            return rejection
    return None


def _check_refunded(tables: Tables, order: OrderRow) -> CommandRejected | None:
    """Refuse an order whose goods are refunded, if the format version does so.

    The three cases began in different versions, whose logs must replay unchanged.
    """
    view, version = orders.to_response(tables, order), group.version(tables)
    if is_paid_back(order.total or 0, view.refunds):
        return ON_HOLD
    if is_exchange(view) and not view.unrefunded_units():
        is_refused = old_rules.OPEN_EXCHANGES.is_available(version)
        return EXCHANGE_ON_HOLD if is_refused else None
    return ON_HOLD if old_rules.HOLD_LISTS.is_available(version) else None


def _refuse(kind: str, order: OrderRow) -> CommandRejected:
    match kind:
        case "holder" | "preorder":
            return _held_by(order.holders)
        case "unpaid":
            return UNPAID
        case "cancelled" | "returned":
            return CANCELLED
        case "exchange":
            return EXCHANGE_ON_HOLD
        case "withdrawal":
            return WITHDRAWN
    return ON_HOLD


def _held_by(holders: list[CallerId]) -> CommandRejected:
    names = ", ".join(names_of(holders))
    return stored_rejection(
        "conflict",
        f"This order was put on hold by {names}. Release it first.",
        {"reason": "held"},
    )


def _next_tracking(tables: Tables, order: OrderRow, command: MarkOrder) -> str | None:
    """Return the tracking number of an order's last parcel after a command."""
    if command.tracking is None:
        return order.tracking
    if command.tracking and not command.another_parcel:
        return command.tracking
    if not command.tracking:
        return previous_tracking(tables, order)
    numbers = tracking_numbers(history(tables, order))
    return order.tracking if command.tracking in numbers else command.tracking


def previous_tracking(tables: Tables, order: OrderRow) -> str | None:
    """Return the tracking number that is left when an order's latest one is removed."""
    numbers = tracking_numbers(history(tables, order))
    return numbers[-2] if len(numbers) > 1 else None


def ship(
    tables: Tables, now: int, order: OrderRow, command: ShipOrder
) -> CommandRejected | None:
    """Add a parcel unless it is known, and ship the order unless it is shipped.

    The caller's own hold is no obstacle, and ends when the order is shipped.
    """
    if rejection := _check_not_held(tables, order.without_holders([command.caller])):
        return rejection
    events = history(tables, order)
    is_known = _names_parcel(command, tracking_numbers(events))
    is_new = command.tracking is not None and not is_known
    was_removed = is_new and _names_parcel(command, [each.tracking for each in events])
    if was_removed and order.stage == "shipped":
        return TRACKING_REMOVED  # A repeat must not undo a correction, and mail again.
    ships = command.complete and order.stage != "shipped"
    if not (is_new or ships):
        return None
    if order.counted_changes >= (ORDER_CHANGES_MAX if ships else APP_CHANGES_MAX):
        return CHANGED_TOO_OFTEN
    changed = replace(
        order,
        delivery="shipped" if ships else order.delivery,
        tracking=command.tracking if is_new else order.tracking,
        held_by=None if ships else order.held_by,
    )
    if ships:
        changed = with_due_date(tables, now, changed)
    kind, is_added = "shipped" if ships else "tracked", is_new and bool(order.tracking)
    record(tables, now, changed, kind, command.by, another_parcel=is_added)
    return None


def _names_parcel(command: ShipOrder, numbers: Iterable[str | None]) -> bool:
    known = map(normalise_tracking, filter(None, numbers))
    return normalise_tracking(command.tracking or "") in known


def extend_payment(
    tables: Tables, now: int, order: OrderRow, command: ExtendPayment
) -> CommandRejected | None:
    """Move an unpaid order's payment deadline to a later time."""
    hold = tables.get(HoldRow, order.log_index)
    if order.stage != "unpaid" or hold is None:
        return NOT_UNPAID
    seconds_left = command.pay_by - group.to_wall_time(tables, now)
    grace = grace_seconds(tables, order)
    current, deadline = deadlines.own(hold, grace), now + seconds_left
    if deadline == current:
        return None
    if deadline < current or not 0 < seconds_left <= 60 * PAYMENT_MINUTES_MAX:
        return DEADLINE_OUT_OF_RANGE
    if order.counted_changes >= ORDER_CHANGES_MAX:
        return CHANGED_TOO_OFTEN
    tables.put(deadlines.move(hold, deadline, grace))
    record(tables, now, order, "extended", command.by)
    return None


def cancel(
    tables: Tables,
    index: int,
    now: int,
    order: OrderRow,
    command: CancelOrder,
    user: str,
) -> CancelResult:
    """Cancel an order, unless it is already cancelled, and schedule its restock."""
    if order.placed_at is None:
        return PENDING
    if rejection := check_not_busy(tables, order):
        return rejection
    if order.stage == "cancelled":
        return orders.response_or_saga(tables, order)
    if command.by is None and order.stage != "unpaid":
        return PLACED
    if command.by is None and is_clearing(tables, order):
        return CLEARING
    unless = command.unless or ()
    if "shipped" in unless and order.has_left:
        return ALREADY_SHIPPED
    if UNRETURNED in unless and order.stage == "shipped":
        return NOT_RETURNED
    if "paid" in unless and tables.get(PaymentRow, order.log_index):
        return ALREADY_PAID
    counts = count_if_exchanged(tables, order)
    if counts and counts.has_pending_exchange:
        return EXCHANGING
    # Only staff can cancel an order without restocking it.
    restock = command.restock or command.by is None
    plan = plan_cancellation(tables, counts, restock=restock) if counts else None
    stores_plan = is_counting(tables)
    if refunds.cancels_by_refund(tables, order):
        order = refunds.refund_remainder(
            tables, index, now, order, restock=restock, plan=plan
        )
        plan, restock = NO_UNITS, False  # The refund restocks the lines instead.
    # Restocking a whole order leaves out only what its exchanges have restocked.
    elif counts and plan and not (restock and counts.has_restocked_all):
        plan = plan if restock else replace(plan, sold=())
        restock = plan.needs_inventory(restock=restock)
    else:
        plan = ALL_UNITS if restock else NO_UNITS
    if stores_plan:
        order = replace(order, return_plan=plan.encode())
    _cancel(tables, now, order, user, command.reason, restock=restock)
    return orders.response_or_saga(tables, orders.reload(tables, order))


def expire(tables: Tables, now: int, order: OrderRow) -> orders.OrderOrSaga:
    """Cancel an unpaid order if its payment deadline has passed.

    During a swap this does nothing. The hold stays due, so the next scan tries again.
    """
    hold = tables.get(HoldRow, order.log_index)
    is_due = order.stage == "unpaid" and hold is not None and now >= hold.ends_at
    if is_due and order.pending_swap is None:
        _cancel(tables, now, order, None, _EXPIRY_NOTE, restock=True)
    return orders.response_or_saga(tables, orders.reload(tables, order))


def plan_stripe_cancellation(tables: Tables, order: OrderRow) -> ReturnPlan | None:
    """Return what to restock if Stripe's dashboard has refunded an order in full.

    Only staff know whether packed goods can be sold again, so those are not restocked.
    A tracking number shows that at least one parcel is packed.

    This may search a table, so call it before any write of a log entry.
    """
    if order.stage != "open" or order.tracking:
        return None
    if not old_rules.REFUND_RESTOCKS.is_available(group.writers_version(tables)):
        return None
    if counts := count_if_exchanged(tables, order):
        plan = plan_cancellation(tables, counts, restock=True)
    else:
        left = refund_history.refundable(order, refund_history.rows_of(tables, order))
        plan = ReturnPlan(to_lines(+Counter(left.units)))
    return plan if plan.needs_inventory(restock=True) else None


def cancel_refunded(
    tables: Tables, now: int, order: OrderRow, plan: ReturnPlan | None
) -> None:
    """Cancel an order that Stripe has refunded in full, and restock a plan's units."""
    if plan is not None:
        order = replace(order, return_plan=plan.encode())
    _cancel(tables, now, order, refunds.STRIPE, None, restock=plan is not None)


def _cancel(
    tables: Tables,
    now: int,
    order: OrderRow,
    by: str | None,
    reason: str | None,
    *,
    restock: bool,
) -> None:
    hold = tables.get(HoldRow, order.log_index)
    if restock:
        tables.put(HoldRow(order.log_index, 0))
    elif hold is not None:
        tables.remove(hold)
    paid = tables.get(PaymentRow, order.log_index)
    if paid is not None:
        tables.put(replace(paid, due=1, is_refunding=0))
    delivery = "returned" if order.has_left else order.delivery
    cancelled = replace(order, status="cancelled", delivery=delivery, held_by=None)
    refunds.update_due_flag(tables, cancelled)
    record(tables, now, cancelled, "cancelled", by, reason)


def finish_restock(tables: Tables, order: OrderRow, refund: int | None) -> Order:
    """Record that the inventory has restocked a refund's lines.

    If ``refund`` is None, record this for the lines of the cancelled order instead.
    """
    restocks.finish(tables, order, refund)
    return orders.to_response(tables, order)


def confirm_payment(
    tables: Tables, now: int, order: OrderRow, command: ConfirmPayment, user: str
) -> Order | CommandRejected:
    """Record the payment of an order.

    An order that was waiting for payment becomes placed. If the order is already
    cancelled, the money becomes due for a refund, unless it was a test payment. If a
    successor already has this payment, it is promised to that order instead.

    Confirming the same payment again always returns the order as it was just after that
    payment, or after the move that such a promise leads to.
    """
    if order.placed_at is None:
        return PENDING
    if order.total != command.amount:
        return CommandRejected(
            "conflict",
            f"The order's total is {order.total}, not {command.amount}.",
            {"total": order.total},
        )
    paid = tables.get(PaymentRow, order.log_index)
    if paid is not None:
        if not erased_references.matches(
            order.order_id, paid.reference, command.reference
        ):
            return OTHER_PAYMENT
        if command.another_payment and _has_moved(tables, order, paid):
            return moves.ALREADY_MOVED  # The balancer records this one as unmatched.
        return orders.order_at_event(tables, _confirming_event(tables, order, paid))
    if (rejection := _check_late_payment(tables, order, command)) is not None:
        return rejection
    placed, kind = order, "paid"
    if order.is_placed:
        kind = "settled"  # The order was placed without waiting for payment.
        if old_rules.SETTLED_ORDERS.is_available(group.version(tables)):
            placed = replace(order, is_settled=1)
    elif order.stage == "unpaid":
        hold = tables.get(HoldRow, order.log_index)
        assert hold is not None, "an unpaid order has a hold"
        tables.remove(hold)
        placed = replace(order, status=None)
    is_due = order.stage == "cancelled"
    if is_due and command.livemode is False:
        is_due = False
        placed = refunds.add_whole_refund(tables, now, order, "done")
    payment = PaymentRow(
        order.log_index,
        command.reference,
        command.amount,
        event=0,
        due=int(is_due),
        provider=command.provider,
        livemode=None if command.livemode is None else int(command.livemode),
    )
    if order.is_trial and _is_from_outside_provider(order, command):
        payment = replace(payment, livemode=1)
    if is_due and not command.another_payment:
        # Search before the event is written, which locks a counter on PostgreSQL.
        payment = match_with_successor(tables, order, payment, user)
    event = record(tables, now, placed, kind, user, command.reference)
    tables.put(replace(payment, event=event.number))
    refunds.update_due_flag(tables, order)
    return orders.order_at_event(tables, event)


def _is_from_outside_provider(order: OrderRow, command: ConfirmPayment) -> bool:
    """Return whether a program reports the outside payment that an order waited for."""
    breakdown = decode_breakdown(order.breakdown)
    method = breakdown.payment_method if breakdown else None
    is_outside = method.id == "outside" if method else not order.is_placed
    return is_outside and command.by_kind == "token"


def _has_moved(tables: Tables, order: OrderRow, payment: PaymentRow) -> bool:
    """Return whether a successor has an order's first payment, or is promised it.

    A payment recorded with ``another_payment`` is never matched with a successor, so
    repeating that call is not mistaken for a further payment.
    """
    if not old_rules.MATCHED_PAYMENTS.is_available(group.version(tables)):
        return False
    if payment.moves_to is not None:
        return True
    is_matched = payment.matched_by is not None
    return is_matched and any(each.what == MOVED for each in history(tables, order))


def _confirming_event(
    tables: Tables, order: OrderRow, payment: PaymentRow
) -> OrderEventRow:
    """Return a payment's event or, if it was moved automatically, the move's event."""
    event = tables.get(OrderEventRow, payment.event)
    assert event is not None, "events are never deleted"
    if payment.matched_by == "reference":
        return next((e for e in history(tables, order) if e.what == MOVED), event)
    return event


def _check_late_payment(
    tables: Tables, order: OrderRow, command: ConfirmPayment
) -> CommandRejected | None:
    """Keep staff from recording one transfer on both an order and its successor.

    A program is never refused, because it reports money that has really arrived.
    """
    is_by_hand = command.by_kind == "account" or command.by == OPERATOR
    if order.stage == "cancelled" and is_by_hand and not command.another_payment:
        return check_not_replaced(successors_of(tables, order))
    return None


def confirm_refund(
    tables: Tables, now: int, order: OrderRow, command: ConfirmRefund
) -> CommandRejected | None:
    """Record that staff have paid money back to the customer.

    The money is either one refund, or the whole payment of a cancelled order.
    """
    if command.not_owed:
        return refunds.mark_not_owed(tables, now, order, command)
    if command.refund is not None and (order.refunds or command.refund != CANCELLATION):
        return refunds.confirm(tables, now, order, command)
    paid = tables.get(PaymentRow, order.log_index)
    if paid is None or order.stage != "cancelled":
        return NOTHING_DUE
    if moves.recipient_of(tables, paid) is not None:
        return moves.ALREADY_MOVED
    if not paid.due:
        return refunds.NAME_THE_REFUND if refunds.has_open(tables, order) else None
    tables.put(replace(paid, due=0))
    refunds.confirm_all(tables, order)
    record(
        tables, now, order, "refunded", command.by, command.note, command.internal_note
    )
    return None
