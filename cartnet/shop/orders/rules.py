"""Creates and reads orders in a shard's state machine.

An order starts as a pending copy of the cart's lines. It is then either placed, or
deleted if the checkout fails. An order's id consists of the shard's random id and the
log index of the ``begin_checkout`` command that created the order.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.carts.texts import count_units, decode_texts, longest_length
from cartnet.shop.checkout import text_checks
from cartnet.shop.checkout.commands import Allocated, BeginCheckout, RequestedLine
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.documents.rules import invoices_in_advance
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import contacts, kept, owners
from cartnet.shop.orders import events as order_events
from cartnet.shop.orders.copies import with_additions, with_exchanges, with_successor
from cartnet.shop.orders.due_dates import with_due_date
from cartnet.shop.orders.links import is_addition
from cartnet.shop.orders.responses import to_response as to_response
from cartnet.shop.orders.results import Order, Orders, StaffEntry, decode_entry
from cartnet.shop.orders.tables import (
    PREORDER_HOLDER,
    HoldRow,
    OrderEventRow,
    OrderLineRow,
    OrderRow,
    PaymentRow,
    PaymentSessionRow,
    ShardCountersRow,
)
from cartnet.shop.orders.views import for_customer, for_download, for_link_holder
from cartnet.shop.pricing.order_prices import encode_breakdown
from cartnet.shop.pricing.results import Choice
from cartnet.shop.refunds import restocks
from cartnet.shop.sessions.users import GUEST_PREFIX

RESTOCKS_AT_ONCE_MAX: Final = 256
"""The most orders awaiting restocking that a shard's leader reads in one scan."""

_STAFF_PAYMENT_SECONDS: Final = 24 * 3600
"""The shortest time to pay for a staff order, whose buyer must first read a mail."""

INDEX_MAX: Final = 2**63 - 1

OrderOrSaga = CheckoutBegun | RestockBegun | Order
"""An order, or the saga that must finish before the order is returned to a caller."""

_decode_choice = msgspec.json.Decoder(Choice).decode


# --- Reads ---------------------------------------------------------------------------


def find(tables: Tables, username: str | None, order: str) -> Order | None:
    """Return an order by id, or None if it does not exist or belongs to another user.

    :param username: The required owner, or None to accept any owner.
    """
    found = by_id(tables, order)
    if found is None or username not in (None, found.username):
        return None
    response = with_successor(tables, found, to_response(tables, found))
    response = with_additions(tables, found, response)
    return with_exchanges(tables, found, response)


def find_listed(tables: Tables, user: str, order: str) -> Order | None:
    """Return an order as a user sees it, if she owns it or keeps its link."""
    if (own := find(tables, user, order)) is not None:
        return for_customer(own)
    row = by_id(tables, order)
    if row is None or not kept.is_kept(tables, user, row):
        return None
    found = find(tables, None, order)
    return found and for_link_holder(found)


def to_listed(tables: Tables, user: str, order: OrderRow) -> Order:
    """Return an order that a user owns or keeps, as her list shows it."""
    view = for_download if order.username == user else for_link_holder
    return view(to_response(tables, order))


def list_page(tables: Tables, username: str, limit: int, before: str | None) -> Orders:
    """Return up to ``limit`` of a user's orders as she sees them, newest first.

    :param before: The previous page's ``next``, or None for the first page. That order
        itself need not exist any more.
    :raises ApiError: ``not_found`` if ``before`` is not an order id of this shard.
    """
    assert limit > 0
    below = INDEX_MAX
    if before is not None:
        index = parse_log_index(before)
        if index is None or before.rpartition("-")[0] != group.group_id(tables):
            raise ApiError(
                "not_found",
                "The parameter 'before' names an unknown order. Use the value of 'next'"
                " from the previous page.",
            )
        below = index
    tables.cursor.execute(
        "SELECT log_index FROM orders WHERE username = ? AND log_index < ?"
        " ORDER BY log_index DESC LIMIT ?",
        (username, below, limit + 1),
    )
    indexes = [row[0] for row in tables.cursor.fetchall()]
    newest = "log_index < ? ORDER BY log_index DESC LIMIT ?"
    indexes += [
        row.log_index for row in kept.select(tables, username, newest, below, limit + 1)
    ]
    indexes.sort(reverse=True)
    page = page_by_size(
        to_listed(tables, username, _existing_row(tables, index))
        for index in indexes[:limit]
    )
    assert page or not indexes, "one order always fits"
    return Orders(tuple(page), page[-1].id if len(page) < len(indexes) else None)


def has_bought(tables: Tables, username: str) -> bool:
    """Return whether a user has an order that is paid or shipped."""
    condition = (
        "username = ? AND (delivery = 'shipped'"
        " OR EXISTS (SELECT 1 FROM payments WHERE log_index = orders.log_index))"
        " LIMIT 1"
    )
    return bool(tables.select(OrderRow, condition, username))


def page_by_size(found: Iterable[Order]) -> list[Order]:
    """Return as many orders from the start of ``found`` as fit in one response.

    Apply their view first, because it adds ``state``.
    """
    page: list[Order] = []
    bytes_left = ORDERS_PAGE_BYTES_MAX
    for order in found:
        bytes_left -= len(msgspec.json.encode(order)) + 1
        if bytes_left < 0:
            break
        page.append(order)
    return page


def _existing_row(tables: Tables, index: int) -> OrderRow:
    found = tables.get(OrderRow, index)
    assert found is not None, "the caller has just found this order"
    return found


def reload(tables: Tables, order: OrderRow) -> OrderRow:
    """Return an order's row after a command has changed it."""
    return _existing_row(tables, order.log_index)


def pending(tables: Tables) -> tuple[CheckoutBegun, ...]:
    """Return the orders that await the inventory group's decision, oldest first."""
    undecided = tables.select(OrderRow, "placed_at IS NULL ORDER BY log_index")
    return tuple([to_checkout_begun(order) for order in undecided])


def due_for_restock(tables: Tables, now: int) -> tuple[RestockBegun, ...]:
    """Return one batch of the orders whose stock is due to be released.

    These are cancelled orders, orders with refunded lines to restock, and unpaid orders
    past their payment deadline. The unpaid ones must be cancelled before they are
    restocked.
    """
    ended = tables.select(
        HoldRow,
        "ends_at <= ? ORDER BY ends_at, log_index LIMIT ?",
        now,
        RESTOCKS_AT_ONCE_MAX,
    )
    found = [_existing_row(tables, hold.log_index) for hold in ended]
    refunds = restocks.list_pending_refunds(tables, RESTOCKS_AT_ONCE_MAX)
    return (*map(restocks.of_cancellation, found), *refunds)


def next_hold_end(tables: Tables) -> int:
    """Return when the next order's stock is due to be released, or ``INDEX_MAX``.

    The time is on the replicated clock (the latest timestamp in the log).
    """
    first = tables.select(HoldRow, "TRUE ORDER BY ends_at LIMIT 1")
    return first[0].ends_at if first else INDEX_MAX


def finished_index(tables: Tables) -> int:
    """Return a log index up to which every checkout has either succeeded or failed."""
    tables.cursor.execute("SELECT MIN(log_index) FROM orders WHERE placed_at IS NULL")
    oldest = tables.cursor.fetchone()[0]
    if oldest is not None:
        return int(oldest) - 1
    last = tables.get(ShardCountersRow, 1)
    assert last is not None, "the row is created with its table"
    return last.log_index


def by_id(tables: Tables, order: str) -> OrderRow | None:
    """Return an order's row by id, regardless of its owner."""
    index = parse_log_index(order)
    found = None if index is None else tables.get(OrderRow, index)
    return found if found is not None and found.order_id == order else None


def find_anonymised(tables: Tables, ids: Sequence[str]) -> tuple[str, ...]:
    """Return those of some order ids whose customers have been erased here."""
    rows = filter(None, (by_id(tables, order) for order in ids))
    return tuple(row.order_id for row in rows if row.username == GUEST_PREFIX)


def order_at_event(tables: Tables, event: OrderEventRow) -> Order:
    """Return an order as it was just after an event, with current contact details."""
    order = replace(
        _existing_row(tables, event.order_index),
        status=event.status,
        delivery=event.delivery,
        tracking=event.tracking,
        held_by=event.held_by,
    )
    return to_response(tables, order, event.number)


def orders_at_events(
    tables: Tables, after: int, through: int, numbers: Sequence[int] | None = None
) -> Iterator[Order]:
    """For each event in a range, yield the affected order as it was just afterwards.

    :param numbers: If given, the numbers of the events to use instead of the range. The
        result stops at the first event that is missing.
    """
    if numbers is None:
        events = order_events.between(tables, after, through)
    else:
        events = order_events.with_numbers(tables, numbers)
    # Cache all the orders with one query, to save round trips to PostgreSQL.
    tables.load(OrderRow, sorted({event.order_index for event in events}))
    for event in events:
        yield order_at_event(tables, event)


def to_checkout_begun(order: OrderRow) -> CheckoutBegun:
    """Describe a pending order for the checkout coordinator."""
    assert order.placed_at is None
    lines = tuple([_request_line(line) for line in order.lines])
    hashes = []
    if any(line.texts for line in order.lines):
        hashes = [text_checks.hash_line(decode_texts(ln.texts)) for ln in order.lines]
    contact = contacts.decode_stored(order.contact)
    address = contact.postal_address
    choice = None if order.choice is None else _decode_choice(order.choice)
    return CheckoutBegun(
        order.order_id,
        order.log_index,
        lines,
        order.expected_total,
        itemised=order.decimals is not None,
        choice=choice,
        postcode=None if address is None else address.postcode,
        email=contact.email if choice and choice.discount_code else None,
        text_hashes=tuple(hashes),
        expected_delivery=order.expected_delivery,
    )


def _request_line(line: OrderLineRow) -> RequestedLine:
    """Describe a line for the inventory, which must not store its personal texts."""
    if line.texts is None:
        return RequestedLine(line.item, line.quantity)
    texts = decode_texts(line.texts)
    length, units = longest_length(texts), count_units(texts)
    return RequestedLine(line.item, line.quantity, length, units)


def response_or_saga(tables: Tables, order: OrderRow) -> OrderOrSaga:
    """Return an order as a response, or the saga that has to finish first."""
    if order.placed_at is None:
        return to_checkout_begun(order)
    return restocks.find_pending(tables, order) or to_response(tables, order)


# --- Writes --------------------------------------------------------------------------


def begin(
    tables: Tables,
    index: int,
    group_id: str,
    cart: CartRow,
    command: BeginCheckout,
    entry: StaffEntry | None = None,
) -> OrderRow:
    """Copy the lines of a non-empty cart into a new pending order."""
    assert cart.lines, "the caller rejects empty carts"
    order = OrderRow(
        index,
        f"{group_id}-{index}",
        cart.username,
        command.key,
        command.expected_total,
        cart_version=command.cart_version,
        contact=command.contact,
        found_by=command.found_by,
        access_key=command.access_key,
        currency=command.currency,
        decimals=command.decimals,
        seller=_encode_optional(command.seller),
        choice=_encode_optional(command.choice),
        staff_entry=_encode_optional(entry),
        source=command.source,
        expected_delivery=command.expected_delivery,
        lines=tuple(
            [
                OrderLineRow(
                    line.added_index, line.item, line.quantity, texts=line.texts
                )
                for line in cart.lines
            ]
        ),
    )
    tables.add(order)
    last = tables.get(ShardCountersRow, 1)
    assert last is not None, "the row is created with its table"
    tables.put(replace(last, log_index=index))
    return order


def place(
    tables: Tables,
    now: int,
    order: OrderRow,
    allocated: Allocated,
    payment_seconds: int,
) -> Order:
    """Place a pending order with the names, prices and total of its allocation.

    :param payment_seconds: The time for which stock is held for an unpaid order; 0 if
        no payment is awaited.
    """
    assert order.placed_at is None
    assert [(line.item, line.quantity) for line in order.lines] == [
        (line.item, line.quantity) for line in allocated.lines
    ], "the allocated lines match the ordered lines (S8)"
    breakdown = allocated.breakdown
    if breakdown is not None:
        # Drop the newer fields, as a replica of an older release does, so that all
        # replicas store the same row.
        breakdown = breakdown.in_format(group.version(tables))
    if breakdown is not None and breakdown.seller is not None:
        # Saved settings replace the terms in the shard's configuration file.
        payment_seconds = breakdown.payment_seconds
        order = replace(
            order, currency=breakdown.currency, decimals=breakdown.decimals, seller=None
        )
    if breakdown is not None and breakdown.trial:
        order = replace(order, is_trial=1)
    reference = None
    if order.staff_entry is not None:
        entry = decode_entry(order.staff_entry)
        if not allocated.total:
            entry, payment_seconds = replace(entry, paid_by=None, invoice_days=None), 0
        elif entry.paid_by:
            reference, payment_seconds = entry.reference or entry.paid_by, 0
        elif payment_seconds and (
            is_addition(entry)
            or old_rules.STAFF_PAYMENT_TIME.is_available(group.version(tables))
        ):
            payment_seconds = max(payment_seconds, _STAFF_PAYMENT_SECONDS)
        kept = replace(entry, reference=None, account=None, invoice_days=None)
        order = replace(
            owners.assign(tables, order, entry),
            staff_entry=_encode_optional(kept),
            invoice_days=entry.invoice_days,
        )
        if entry.handed_over:
            order = with_due_date(tables, now, replace(order, delivery="shipped"))
    holders = [PREORDER_HOLDER + ln.item for ln in allocated.lines if ln.preorder_date]
    invoice_at = None if breakdown is None else breakdown.invoice_at
    if holders and invoice_at == "shipment" and invoices_in_advance(tables):
        invoice_at = "payment"  # The VAT on an advance payment is due when it arrives.
    placed = replace(
        order,
        total=allocated.total,
        placed_at=allocated.taken_at,
        number=allocated.number,
        shipping=allocated.shipping,
        tax=allocated.tax,
        choice=None,
        expected_delivery=None,
        breakdown=encode_breakdown(breakdown),
        invoice_at=invoice_at,
        status="unpaid" if payment_seconds else None,
        held_by="\n".join(holders) or None,
        lines=tuple(
            [
                replace(
                    line,
                    name=priced.name,
                    price=priced.price,
                    preorder_date=priced.preorder_date,
                    choice_label=priced.choice_label,
                )
                for line, priced in zip(order.lines, allocated.lines, strict=True)
            ]
        ),
    )
    if payment_seconds:
        tables.add(HoldRow(order.log_index, now + payment_seconds))
        # Cache that the order has no payment session yet. Building the response looks
        # for one, and a cache miss would delay all later log entries.
        tables.cache_absent(PaymentSessionRow, order.log_index)
    if old_rules.FULFILMENT.is_available(group.version(tables)):
        event = order_events.record(tables, now, placed, placed.status or "placed")
        if reference is not None:
            amount = allocated.total
            tables.add(PaymentRow(order.log_index, reference, amount, event.number))
    else:
        tables.put(placed)
    return to_response(tables, placed)


def _encode_optional(value: msgspec.Struct | None) -> str | None:
    return None if value is None else msgspec.json.encode(value).decode()


def parse_log_index(order: str) -> int | None:
    """Return the log index at the end of an order id, or None if it is malformed."""
    digits = order.rpartition("-")[2]
    if not (digits.isascii() and digits.isdecimal() and len(digits) <= 18):
        return None
    return int(digits)
