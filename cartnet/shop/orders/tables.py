"""Tables for orders and the order feed."""

from collections.abc import Sequence
from typing import Annotated, Final, NamedTuple

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.orders.stages import Staged
from cartnet.shop.sessions.users import GUEST_PREFIX

NOT_INDEXED: Final = (
    "(lookup_revision <= changes + documents"
    " OR buyer_email IS NOT NULL AND contact IS NULL)"
)
"""The SQL condition for an order whose ``buyer_email`` and lookups may be outdated.

Every release counts changes and documents, so this also finds older releases' writes.
"""

NOT_INDEXED_TIME: Final = "(placed_at + 0)"
"""The time by which such orders are sorted. Only their own index has this expression.

PostgreSQL overestimates their number, and would otherwise walk the index of all orders.
"""

# On PostgreSQL, json_extract can read only plain strings, such as ids.
PAYMENT_METHOD: Final = "json_extract(breakdown, '$.payment_method.id')"
"""The SQL expression for the id of an order's payment method; null if it has none."""

SHIPPING_METHOD: Final = "json_extract(breakdown, '$.shipping_method.id')"
"""The SQL expression for the id of an order's shipping method; null if it has none."""

IS_TEST_PAYMENT: Final = """livemode = 0
OR livemode IS NULL AND provider = 'stripe' AND EXISTS (
  SELECT 1 FROM payment_sessions AS s
  WHERE s.log_index = p.log_index AND session_id LIKE 'cs_test_%')"""
"""The SQL condition that Stripe took the payment ``p`` in test mode."""

IS_TEST_ORDER: Final = "is_trial = 1 AND COALESCE(livemode, 0) = 0"
"""The SQL condition for a test order, if it is joined with its payment."""

IS_UNSHIPPED: Final = (
    "COALESCE(status, '') <> 'cancelled' AND COALESCE(delivery, 'packed') = 'packed'"
)
"""The SQL condition for an order that is neither shipped nor cancelled."""

UNSHIPPED: Final = (
    "SELECT log_index FROM orders WHERE delivery IS NULL AND status IS NULL",
    "SELECT log_index FROM orders WHERE delivery = 'packed' AND status IS NULL",
)
"""The SQL queries that together find the placed, unshipped orders from indexes."""

IS_UNSHIPPED_WITH_REFUND: Final = (
    "refunds > 0 AND COALESCE(status, '') = ''"
    " AND COALESCE(delivery, 'packed') = 'packed'"
)
"""The SQL condition of the index ``orders_refunded``. With ``IS NULL``, the database
could choose the much larger index of all orders to pack instead.
"""

MAY_OWE_ON_DELIVERY: Final = (
    "status IS NULL AND is_settled = 0 AND total > 0"
    " AND COALESCE(delivery, '') <> 'returned'"
    " AND CASE WHEN REPLACE(breakdown, 'on_delivery', '') <> breakdown THEN 1 END = 1"
)
"""The SQL condition of an index of the orders that are still to be paid on delivery.

The index also has any order that has the method's id elsewhere in its breakdown, and
for a while those whose payment an older release recorded. The last test is an equality,
so that PostgreSQL expects few rows, and does not read all payments to check them.
"""

IS_OWED_ON_INVOICE: Final = (
    "invoice_days IS NOT NULL AND status IS NULL AND is_settled = 0"
)
"""The SQL condition of an index of the orders that are still to be paid on invoice.

No older release writes these orders, so ``is_settled`` is conclusive for them.
"""

WAS_GIVEN_BY_LINK: Final = f"assigned_by = 'link' AND username <> '{GUEST_PREFIX}'"
"""The SQL condition of an index of the orders that 0.14.0's ``keep_order`` gave away.

Erased orders are left out, because they have no owner to check.
"""

HELD_NUMBER: Final = "(number + 0)"
"""The number by which held orders are paged. Only their own index has this expression,
so neither engine walks the index of all order numbers.
"""

PREORDER_HOLDER: Final = "preorder:"
"""Followed by an item's id, the holder of an order that waits for that item.

An order gets these holders when it is placed, or by a swap. They precede all others.
"""


class Scope(NamedTuple):
    """Limits the log indexes that a query examines.

    :ivar test: SQL such as ``BETWEEN ? AND ?``, or empty for all orders.
    :ivar bounds: Its parameters.
    """

    test: str = ""
    bounds: Sequence[int] = ()

    def condition(self) -> str:
        return f"log_index {self.test}" if self.test else "TRUE"


ALL_ORDERS: Final = Scope()


class OrderLineRow(msgspec.Struct, frozen=True, gc=False):
    """One line of an order. Name and price are null until stock has been allocated.

    :ivar texts: Its personal texts as JSON, or null.
    :ivar choice_label: The label of the list from which those texts were chosen.
    """

    position: int
    item: str
    quantity: int
    name: str | None = None
    price: int | None = None
    preorder_date: Annotated[str | None, Since(versions.V11)] = None
    texts: Annotated[str | None, Since(versions.V11)] = None
    choice_label: Annotated[str | None, Since(versions.V15)] = None


@stored(
    "orders",
    "log_index",
    lines="order_lines",
    ordered_by="position",
    indexes=(
        "orders_of_user ON orders (username, log_index)",
        "orders_pending ON orders (log_index) WHERE placed_at IS NULL",
        ("orders_by_number ON orders (number) WHERE number IS NOT NULL", Since(9)),
        (
            "orders_held ON orders (log_index) WHERE held_by IS NOT NULL",
            Since(versions.V10),
        ),
        (
            f"orders_held_by_number ON orders ({HELD_NUMBER})"
            " WHERE held_by IS NOT NULL",
            Since(versions.V12),
        ),
        (
            f"orders_to_index ON orders ({NOT_INDEXED_TIME}, log_index)"
            f" WHERE {NOT_INDEXED}",
            Since(versions.V10),
        ),
        (
            "orders_of_buyer ON orders (buyer_email, placed_at, log_index)"
            " WHERE buyer_email IS NOT NULL",
            Since(versions.V10),
        ),
        "orders_by_time ON orders (placed_at)",
        "orders_to_pack ON orders (placed_at)"
        " WHERE delivery IS NULL AND status IS NULL",
        (
            "orders_packed ON orders (log_index)"
            " WHERE delivery = 'packed' AND status IS NULL",
            Since(versions.V11),
        ),
        (
            "orders_copied ON orders (copied_from, is_follow_up, log_index)"
            " WHERE copied_from IS NOT NULL",
            Since(versions.V11),
        ),
        (
            f"orders_refunded ON orders (log_index) WHERE {IS_UNSHIPPED_WITH_REFUND}",
            Since(versions.V13),
        ),
        f"orders_owed ON orders (delivery, log_index) WHERE {MAY_OWE_ON_DELIVERY}",
        (
            "orders_on_invoice ON orders (due_at, log_index)"
            f" WHERE {IS_OWED_ON_INVOICE}",
            Since(versions.V15),
        ),
        (
            "orders_given_by_link ON orders (username, log_index)"
            f" WHERE {WAS_GIVEN_BY_LINK}",
            Since(versions.V16),
        ),
        "orders_outside_books ON orders (log_index)"
        " WHERE invoice_at IS NULL AND placed_at IS NOT NULL",
    ),
    kept=lambda order: order is not None and order.placed_at is None,
)
class OrderRow(msgspec.Struct, Staged, frozen=True, gc=False):
    """An order. It is pending while ``placed_at`` is null.

    :ivar log_index: The log index of its ``begin_checkout``.
    :ivar order_id: The group's id and ``log_index``, joined by a hyphen.
    :ivar key: The idempotency key of its checkout, or null.
    :ivar cart_version: The version of the ordered cart, if the checkout specified it.
    :ivar number: The order number, which the inventory group assigns.
    :ivar shipping: The shipping cost included in ``total``; null if none is configured.
    :ivar tax: The amount of tax included in ``total``; null if no rate is configured.
    :ivar contact: The recipient's contact details as JSON, or null.
    :ivar found_by: The contact details, normalised for searching.
    :ivar status: ``unpaid`` or ``cancelled``; null for a pending or placed order.
    :ivar delivery: ``packed``, ``shipped`` or ``returned``; null means ``open``.
    :ivar changes: The number of the order's events, not counting the event that placed
        it.
    :ivar access_key: The secret in its private link. It is not hashed, because later
        mails contain the link.
    :ivar decimals: The number of decimals of its amounts; null before format version 7.
    :ivar seller: The seller's details as JSON, unless ``breakdown`` has them.
    :ivar choice: While it is pending, the customer's choices as JSON, or null.
    :ivar breakdown: The parts of its total as JSON, or null.
    :ivar refunds: The number of its rows in the table of refunds.
    :ivar country: The recipient's country once the order is anonymised; null before
        that. It and ``region`` are the only parts of ``contact`` that are kept.
    :ivar invoice_at: ``payment`` or ``shipment``: the step at which its invoice is
        issued. While this is null, the order gets no invoices or credit notes.
    :ivar documents: The number of its rows in the table of documents.
    :ivar meta: Other programs' metadata as JSON, or null.
    :ivar held_by: The ``CallerId`` of each caller who keeps it from being shipped, one
        on each line, or null. See also :data:`PREORDER_HOLDER`.
    :ivar staff_entry: Its ``StaffEntry`` as JSON, if staff entered it.
    :ivar buyer_email: The email address in lower case, once the order is indexed.
    :ivar lookup_revision: See :data:`NOT_INDEXED`.
    :ivar copied_from: The log index of its original, if that is on the same shard.
    :ivar is_follow_up: 1 if it replaces its original, or exchanges units of it.
    :ivar is_settled: 1 if it was placed without waiting for payment, and then paid.
        Older releases leave this to the indexer, so only ``payments`` is conclusive.
    :ivar swaps: The number of its swaps that are done.
    :ivar pending_swap: The id of the swap that awaits the inventory's decision.
    :ivar additions: The log indexes of its additions as JSON, or null. They include
        those that are pending or cancelled, that a successor has adopted, or that were
        rejected and no longer exist.
    :ivar source: The ``Source`` from which its customer came, as JSON, or null.
    :ivar is_trial: 1 if it came through a trial link, or follows from a test order. It
        is then a test order, unless its payment has a ``livemode`` of 1.
    :ivar assigned_by: "staff" if staff gave it to its owner, which a corrected email
        address can undo. "link" marks an order that ``keep_order`` gave away in release
        0.14.0, until a job has settled it. It is otherwise null.
    :ivar added_to: The log index of the first order, if a replacement has made this one
        an addition to it. Any other addition's first order is ``copied_from``.
    :ivar return_plan: The ``ReturnPlan`` of its cancellation as JSON, with the units
        to restock. It may be null after an expiry, after a refund in Stripe's
        dashboard, or if the cancellation is older than format version 15.
    :ivar invoice_days: The payment term of an order on invoice; null for any other.
    :ivar due_at: The end of that term in Unix time, once it has started.
    :ivar expected_delivery: While it is pending, the checkout's argument of this name.
    """

    log_index: int
    order_id: str
    username: str
    key: str | None = None
    expected_total: int | None = None
    total: int | None = None
    placed_at: int | None = None
    cart_version: Annotated[int | None, Since(3)] = None
    number: Annotated[int | None, Since(4)] = None
    shipping: Annotated[int | None, Since(4)] = None
    tax: Annotated[int | None, Since(4)] = None
    contact: Annotated[str | None, Since(4)] = None
    found_by: Annotated[str | None, Since(4)] = None
    status: Annotated[str | None, Since(4)] = None
    delivery: Annotated[str | None, Since(4)] = None
    tracking: Annotated[str | None, Since(4)] = None
    changes: Annotated[int, Since(4)] = 0
    access_key: Annotated[str | None, Since(7)] = None
    currency: Annotated[str | None, Since(7)] = None
    decimals: Annotated[int | None, Since(7)] = None
    seller: Annotated[str | None, Since(7)] = None
    choice: Annotated[str | None, Since(7)] = None
    breakdown: Annotated[str | None, Since(7)] = None
    refunds: Annotated[int, Since(7)] = 0
    country: Annotated[str | None, Since(8)] = None
    region: Annotated[str | None, Since(8)] = None
    invoice_at: Annotated[str | None, Since(8)] = None
    documents: Annotated[int, Since(8)] = 0
    meta: Annotated[str | None, Since(versions.V9)] = None
    held_by: Annotated[str | None, Since(versions.V10)] = None
    staff_entry: Annotated[str | None, Since(versions.V10)] = None
    buyer_email: Annotated[str | None, Since(versions.V10)] = None
    lookup_revision: Annotated[int, Since(versions.V10)] = 0
    copied_from: Annotated[int | None, Since(versions.V11)] = None
    is_follow_up: Annotated[int, Since(versions.V11)] = 0
    is_settled: Annotated[int, Since(versions.V13)] = 0
    swaps: Annotated[int, Since(versions.V14)] = 0
    pending_swap: Annotated[int | None, Since(versions.V14)] = None
    additions: Annotated[str | None, Since(versions.V14)] = None
    source: Annotated[str | None, Since(versions.V14)] = None
    is_trial: Annotated[int, Since(versions.V15)] = 0
    assigned_by: Annotated[str | None, Since(versions.V15)] = None
    added_to: Annotated[int | None, Since(versions.V15)] = None
    return_plan: Annotated[str | None, Since(versions.V15)] = None
    invoice_days: Annotated[int | None, Since(versions.V15)] = None
    due_at: Annotated[int | None, Since(versions.V15)] = None
    expected_delivery: Annotated[str | None, Since(versions.V15)] = None
    lines: tuple[OrderLineRow, ...] = ()

    @property
    def shown_status(self) -> str:
        return self.status or ("pending" if self.placed_at is None else "placed")

    @property
    def is_linked(self) -> bool:
        """True if the order is a copy of one on its shard, or has had additions."""
        return self.copied_from is not None or self.additions is not None

    @property
    def holders(self) -> list[CallerId]:
        # `splitlines` would also split an item's id at U+2028.
        names = self.held_by.split("\n") if self.held_by else []
        return [CallerId.parse(each) for each in names]

    @property
    def counted_changes(self) -> int:
        """Its changes for the purpose of limits, less the releases of pre-orders."""
        items = [line.item for line in self.lines if line.preorder_date]
        return self.changes - sum([not self.waits_for(item) for item in items])

    def waits_for(self, item: str) -> bool:
        """Return whether it is on hold for a pre-ordered item."""
        return f"\n{PREORDER_HOLDER}{item}\n" in f"\n{self.held_by}\n"

    def without_holders(self, ended: list[CallerId]) -> OrderRow:
        left = "\n".join([str(each) for each in self.holders if each not in ended])
        return msgspec.structs.replace(self, held_by=left or None)


@stored("last_order", "id", always=True, kept=True)
class ShardCountersRow(msgspec.Struct, frozen=True, gc=False):
    """A shard's order counters.

    :ivar log_index: The log index of the latest checkout or swap, even a rejected one.
    :ivar events: The number of order events so far.
    """

    id: int = 1
    log_index: int = 0
    events: Annotated[int, Since(4)] = 0


@stored(
    "order_events",
    "number",
    indexes=(
        "events_of_order ON order_events (order_index, number)",
        ("events_by_time ON order_events (at, order_index)", Since(versions.V9)),
    ),
)
class OrderEventRow(msgspec.Struct, frozen=True, gc=False):
    """A change to an order, with the order's state after the change.

    The row is altered only when a customer's data is erased, or the order moves to
    another user.

    :ivar number: The event's sequence number in its shard. PostgreSQL leaves gaps.
    :ivar by: The user who made the change; null for the checkout and for an expiry.
    :ivar another_parcel: 1 if ``tracking`` is the tracking number of an additional
        parcel. Otherwise it replaces the order's latest tracking number.
    :ivar item: If it announces a delay, the item that has the new ``preorder_date``.
        The fields after those two are explained in ``Change``.
    """

    number: int
    order_index: int
    at: int
    what: str
    by: str | None
    note: str | None
    status: str | None
    delivery: str | None
    tracking: str | None
    internal_note: Annotated[str | None, Since(7)] = None
    another_parcel: Annotated[int, Since(8)] = 0
    held_by: Annotated[str | None, Since(versions.V10)] = None
    item: Annotated[str | None, Since(versions.V12)] = None
    preorder_date: Annotated[str | None, Since(versions.V12)] = None
    ships_on: Annotated[str | None, Since(versions.V13)] = None
    agree_by: Annotated[str | None, Since(versions.V13)] = None
    unmailed: Annotated[int, Since(versions.V13)] = 0
    source_removed: Annotated[int, Since(versions.V14)] = 0
    followed: Annotated[int, Since(versions.V15)] = 0


@stored("holds", "log_index", kept=lambda hold: hold is not None)
class HoldRow(msgspec.Struct, frozen=True, gc=False):
    """Marks an unpaid or cancelled order whose stock may have to be put back.

    :ivar ends_at: For an unpaid order, the payment deadline on the replicated clock,
        plus a grace period while it has an open payment session.
        For a cancelled order it is 0, and the row remains until the inventory group has
        restocked the lines.
    :ivar held_until: The earliest deadline that the review of a restore allows, or 0.
    :ivar own_deadline: The deadline that applies again when staff finish that review.
    """

    log_index: int
    ends_at: int
    held_until: Annotated[int, Since(versions.V9)] = 0
    own_deadline: Annotated[int, Since(versions.V9)] = 0


@stored(
    "payments",
    "log_index",
    indexes=(
        "payments_due ON payments (log_index) WHERE due = 1",
        "payments_refunding ON payments (log_index) WHERE is_refunding = 1",
    ),
)
class PaymentRow(msgspec.Struct, frozen=True, gc=False):
    """The payment received for an order.

    :ivar reference: The payment provider's reference.
    :ivar event: The number of the order event that recorded the payment.
    :ivar due: 1 if the order is cancelled and staff still have to refund the whole
        payment.
    :ivar provider: ``stripe`` if refunds go through Stripe, or else null.
    :ivar livemode: 0 if Stripe took the payment in test mode, and 1 in live mode. It is
        also 1 if an outside provider took the payment for a trial order. Otherwise it
        is null for other providers, and before format version 8.
    :ivar is_refunding: 1 while the order is unshipped, and a refund from Stripe's
        dashboard of all that is left of the payment is pending.
    :ivar moves_to: The log index of the successor that the payment is promised to. The
        promise is void if that order has been rejected, and so no longer exists.
    :ivar matched_order: The number of a successor on which this late payment may have
        been recorded before. ``matched_by`` is then ``reference`` or ``amount``.
    """

    log_index: int
    reference: str
    amount: int
    event: int
    due: int = 0
    provider: Annotated[str | None, Since(7)] = None
    livemode: Annotated[int | None, Since(8)] = None
    is_refunding: Annotated[int, Since(versions.V9)] = 0
    moves_to: Annotated[int | None, Since(versions.V11)] = None
    matched_order: Annotated[int | None, Since(versions.V12)] = None
    matched_by: Annotated[str | None, Since(versions.V12)] = None


@stored(
    "payment_sessions",
    "log_index",
    indexes=(
        "payment_sessions_open ON payment_sessions (log_index) WHERE is_open = 1",
    ),
)
class PaymentSessionRow(msgspec.Struct, frozen=True, gc=False):
    """The latest Stripe Checkout Session of an order.

    :ivar log_index: The log index that identifies the order in its shard.
    :ivar attempt: The number of sessions that the order has had, including this one.
    :ivar expires_at: The time at which Stripe ends the session, in Unix seconds.
    :ivar is_open: 1 until the session is known to be paid, failed or expired.
    :ivar is_clearing: 1 while the customer has paid by a method that takes days, and
        the result is not known. The session is then still open.
    :ivar action: The ``PaymentAction`` that a clearing payment waits for, as JSON.
    """

    log_index: int
    attempt: int
    session_id: str
    url: str
    expires_at: int
    is_open: int
    is_clearing: Annotated[int, Since(8)] = 0
    action: Annotated[str | None, Since(versions.V9)] = None


@stored("order_counts", "id", kept=True)
class InventoryCountersRow(msgspec.Struct, frozen=True, gc=False):
    """The inventory's counters: the last order number and the last feed offset."""

    id: int = 1
    numbers: int = 0
    places: int = 0


@stored("places", "place")
class FeedOffsetsRow(msgspec.Struct, frozen=True, gc=False):
    """A range of consecutive feed offsets, given to consecutive events of one shard.

    :ivar place: The last offset of the range.
    :ivar event: The number of the event at that offset.
    :ivar count: The length of the range.
    """

    place: int
    group_id: str
    event: int
    count: int
