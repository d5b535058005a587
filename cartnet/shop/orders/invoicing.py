"""Writes an order's invoices and credit notes, in the log entry that changes the order.

The rules that change an order do not write documents themselves. After every command,
:func:`write_due` compares the order with its documents, and writes what is missing. So
for each tax rate, invoices minus credit notes always equal the order minus its refunds
(guarantee B3).
"""

from collections import Counter
from collections.abc import Sequence
from typing import Final

from msgspec.structs import asdict, replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.documents import rules as documents
from cartnet.shop.documents.results import (
    LEGACY_SERIES,
    Buyer,
    Document,
    DocumentLine,
    Issuer,
    RateTotal,
)
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.results import NoResult
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.commands import IssueInvoice, StoreLegacyDocuments
from cartnet.shop.orders.copies import find_exchanged_number
from cartnet.shop.orders.due_dates import with_due_date
from cartnet.shop.orders.fulfilment import CANCELLED
from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.rules import reload
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import history
from cartnet.shop.refunds.results import Credit, RefundedLine
from cartnet.shop.sessions.users import GUEST_PREFIX

INVOICES_MAX: Final = 10
"""The most invoices of one order, including those that have been replaced."""

NOT_IN_BOOKS: Final = stored_rejection(
    "conflict",
    "This order is not in the books yet. Start an invoice series, and wait until the"
    " older orders have been added.",
)
HAS_REFUNDS: Final = stored_rejection(
    "conflict", "This order has refunds, so its invoice cannot be replaced."
)
ANONYMISED: Final = stored_rejection(
    "conflict", "This order's customer has been deleted, so its invoice must stay."
)
REPLACED_TOO_OFTEN: Final = stored_rejection(
    "too_large", f"An order can have at most {INVOICES_MAX} invoices."
)


def write_due(
    tables: Tables, index: int, now: int, order: OrderRow, result: CommandResult
) -> CommandResult:
    """Write any invoice or credit note that an order needs after a command.

    Return the command's result with those documents added.

    :param order: The order's row, from before or after the command.
    """
    order = reload(tables, order)
    if order.invoice_at is None:
        return result
    view, at = to_response(tables, order), group.to_wall_time(tables, now)
    existing, new = _documents_of(tables, order), []
    if not existing and _is_invoice_due(tables, order, view):
        new.append(_new_invoice(tables, order, view, documents.make_id(index, 0), at))
    elif existing and _has_become_real(order, view, existing):
        new = _replace_invoice(tables, index, at, order, invoiced=order)
    if existing or new:
        credit = _uncredited(tables, order, view, [*existing, *new])
        if credit.amount:
            invoice = _since_last_invoice([*existing, *new])[0]
            note_id = documents.make_id(index, 1)
            note = _credit_note(invoice, view, credit, note_id, at)
            is_unpaid = view.payment is None and not view.refunds
            new.append(replace(note, cancellation="unpaid") if is_unpaid else note)
    if not new:
        return result
    _store(tables, order, new, order.changes)
    if isinstance(result, Order):
        return replace(result, documents=documents.summaries(tables, order.log_index))
    return result


def _is_invoice_due(tables: Tables, order: OrderRow, view: Order) -> bool:
    if order.stage == "cancelled":
        return False
    is_paid = view.payment is not None and order.invoice_at == "payment"
    if view.total == 0 and _gets_exchange_invoice(tables, view):
        # Refunding free goods moves no money, so no credit note needs an invoice.
        return (is_paid or order.has_left) and bool(view.unrefunded_units())
    return is_paid or order.has_left or bool(view.refunds)


def _has_become_real(
    order: OrderRow, view: Order, existing: Sequence[Document]
) -> bool:
    """Return whether real money has arrived for a trial order with a test invoice."""
    if not order.is_trial or order.stage == "cancelled" or view.refunds:
        return False
    return existing[-1].test and not view.counts_as_test()


def _gets_exchange_invoice(tables: Tables, view: Order) -> bool:
    """Return whether an order is an exchange, and its invoice can say so."""
    if not is_exchange(view):
        return False
    return old_rules.EXCHANGE_INVOICES.is_available(group.writers_version(tables))


def issue(
    tables: Tables, index: int, now: int, order: OrderRow, command: IssueInvoice
) -> CommandRejected | None:
    """Write an order's invoice now, without waiting for payment or shipment.

    With ``command.replace``, an existing invoice is cancelled by a credit note first.
    """
    if order.invoice_at is None:
        return NOT_IN_BOOKS
    existing = _documents_of(tables, order)
    if existing and not command.replace:
        return None
    if order.stage == "cancelled":
        return CANCELLED
    view, at = to_response(tables, order), group.to_wall_time(tables, now)
    if not existing:
        order = with_due_date(tables, now, order)
        new = [_new_invoice(tables, order, view, documents.make_id(index, 0), at)]
    elif view.refunds:
        return HAS_REFUNDS
    elif order.username == GUEST_PREFIX:
        return ANONYMISED
    elif has_most_invoices(tables, order):
        return REPLACED_TOO_OFTEN
    else:
        new = _replace_invoice(tables, index, at, order, invoiced=order)
    _store(tables, order, new, order.changes + 1)
    return None


def has_most_invoices(tables: Tables, order: OrderRow) -> bool:
    """Return whether an order has so many invoices that none can be replaced."""
    existing = _documents_of(tables, order)
    return sum([each.kind == "invoice" for each in existing]) >= INVOICES_MAX


def write_after_swap(tables: Tables, index: int, now: int, before: OrderRow) -> None:
    """Replace the invoice of an order that has just been swapped, or write one if due.

    :param before: The order's row before the swap.
    """
    order = reload(tables, before)
    if order.documents:
        at = group.to_wall_time(tables, now)
        new = _replace_invoice(tables, index, at, order, invoiced=before)
        _store(tables, order, new, order.changes)
    else:  # A paid order that has become a pre-order is invoiced now.
        write_due(tables, index, now, order, NoResult())


def _replace_invoice(
    tables: Tables, index: int, at: int, order: OrderRow, *, invoiced: OrderRow
) -> list[Document]:
    """Build the credit note and the new invoice for an order that has no refunds.

    :param invoiced: The order with the lines that its present invoice has.
    """
    view, old = to_response(tables, order), _documents_of(tables, order)[-1]
    whole = history.refundable(invoiced, []).everything()
    note = _credit_note(old, view, whole, documents.make_id(index, 0), at)
    invoice = _new_invoice(tables, order, view, documents.make_id(index, 1), at)
    if old_rules.PREPAID_CREDIT_NOTES.is_available(group.version(tables)):
        # The payment passes to the new invoice, so the shop owes nothing.
        note = replace(note, paid_at=invoice.paid_at)
    return [
        replace(note, cancellation="replaced"),
        # A legacy order does not store the country and region of taxation itself.
        replace(invoice, country=old.country, region=old.region, replaces=note.invoice),
    ]


def store_legacy(
    tables: Tables, order: OrderRow, command: StoreLegacyDocuments
) -> None:
    """Store the invoice and credit notes of an order that predates stored documents.

    In older releases, browsers generated these documents from the order.
    """
    if order.invoice_at is not None or order.placed_at is None:
        return
    order = replace(order, invoice_at="payment")
    tables.put(order)
    view = to_response(tables, order)
    if order.stage == "cancelled" and view.payment is None and not view.refunds:
        return
    country, region = _legacy_place(view, command)
    number = str(view.number or view.id)
    invoice_id = documents.make_id(order.log_index, 0)
    invoice = _invoice(order, view, invoice_id, view.placed_at or 0)
    invoice = replace(
        invoice, series=LEGACY_SERIES, number=number, country=country, region=region
    )
    new = [invoice]
    for position, refund in enumerate(view.refunds, 1):
        key = order.log_index if refund.id == history.CANCELLATION else int(refund.id)
        note_id = documents.make_id(key, 1)
        note = _credit_note(invoice, view, refund, note_id, refund.at)
        new.append(replace(note, series=LEGACY_SERIES, number=f"{number}-{position}"))
    _store(tables, order, new, order.changes + 1)


def _legacy_place(
    view: Order, command: StoreLegacyDocuments
) -> tuple[str | None, str | None]:
    """Infer the country and region of taxation, which older orders did not store."""
    country, region = view.country, view.region
    if view.shipping_method is not None and view.shipping_method.pickup:
        country, region = command.country, command.region
    elif view.address is not None:
        country, region = view.address.country, view.address.region
    return country, region if country in command.taxed_by_region else None


def _documents_of(tables: Tables, order: OrderRow) -> list[Document]:
    rows = documents.rows_of(tables, order.log_index) if order.documents else []
    return [documents.to_document(row) for row in rows]


def _store(
    tables: Tables, order: OrderRow, new: Sequence[Document], change: int
) -> None:
    for document in new:
        documents.add(tables, order.log_index, document, change)
    tables.put(replace(order, documents=order.documents + len(new)))


# --- Invoices ------------------------------------------------------------------------


def draft(order: Order, refund: Credit | None = None) -> Document:
    """Return an order's invoice, or a refund's credit note, without storing it."""
    invoice = _invoice(None, order, "", 0)
    return invoice if refund is None else _credit_note(invoice, order, refund, "", 0)


def _new_invoice(
    tables: Tables, order: OrderRow, view: Order, document_id: str, at: int
) -> Document:
    """Build an invoice, with the date of any awaited goods that are paid in advance."""
    invoice = _invoice(order, view, document_id, at)
    if _gets_exchange_invoice(tables, view):
        invoice = replace(invoice, exchange_for=find_exchanged_number(tables, order))
        if view.total == 0 and view.refunds:
            invoice = _without_refunded_units(invoice, view)
    dates = view.expected_dates()
    is_prepaid = view.payment or order.stage == "unpaid" or order.invoice_days
    if dates and is_prepaid and documents.invoices_in_advance(tables):
        return replace(invoice, expected_on=max(dates))
    return invoice


def _without_refunded_units(invoice: Document, view: Order) -> Document:
    """Remove refunded units from a free order's invoice, which no credit note corrects.

    If staff ask for the invoice of a wholly refunded order, its lines stay, because an
    e-invoice needs at least one.
    """
    left = {line.item: units for line, units in view.unrefunded_units()}
    lines = [
        replace(line, quantity=units, discount=line.discount * units // line.quantity)
        for line in invoice.lines
        if (units := left.get(line.item))
    ]
    return replace(invoice, lines=tuple(lines) or invoice.lines)


def _invoice(
    order: OrderRow | None, view: Order, document_id: str, at: int
) -> Document:
    assert view.total is not None, "the order is placed"
    assert view.placed_at is not None, "the order is placed"
    breakdown = decode_breakdown(order.breakdown) if order else None
    # The view has no due date yet if this very invoice starts the payment term.
    due_at = None if view.payment else (order or view).due_at
    lines = [
        DocumentLine(
            line.item,
            line.name or line.item,
            line.quantity,
            line.price or 0,
            (line.price or 0) * line.quantity if line.total is None else line.total,
            line.discount,
            line.tax_rate,
        )
        for line in view.lines
    ]
    return Document(
        id=document_id,
        kind="invoice",
        order=view.id,
        order_number=view.number,
        ordered_at=view.placed_at,
        written_at=at,
        currency=view.currency,
        decimals=2 if view.decimals is None else view.decimals,
        total=view.total,
        taxes=_by_rate(Credit(view.total, (), 0, view.tax, view.taxes)),
        lines=tuple(lines),
        shipping=view.total - sum([line.total for line in lines]),
        shipping_price=view.shipping,
        prices_include_tax=view.prices_include_tax,
        discount_code=view.discount_code,
        shipping_method=view.shipping_method.name if view.shipping_method else None,
        payment_method=view.payment_method,
        country=breakdown.country if breakdown else None,
        region=breakdown.region if breakdown else None,
        tax_place=view.tax_place,
        paid_at=view.paid_at(),
        pay_by=view.pay_by or due_at,
        supplied_at=_supplied_at(view, None),
        test=view.counts_as_test(),
        seller=None if view.seller is None else Issuer(**asdict(view.seller)),
        buyer=_buyer(view),
    )


def _buyer(view: Order) -> Buyer | None:
    contact = view.contact
    if contact is None:
        return None
    buyer = Buyer(
        contact.name, contact.email, contact.address, view.address, view.vat_id
    )
    billing = view.billing_address
    if billing is None or billing == view.address:
        return buyer
    is_pickup = view.shipping_method is not None and view.shipping_method.pickup
    return replace(
        buyer,
        name=billing.name,
        address=view.billing_label,
        postal_address=billing,
        delivery_address=None if is_pickup else view.address,
    )


def _supplied_at(order: Order, until: int | None) -> int | None:
    """Return the time at which an order was shipped, or None.

    If it was marked as shipped several times in a row, the first time counts.
    """
    entry = order.staff_entry
    shipped_at = order.placed_at if entry and entry.handed_over else None
    for change in order.changes or ():
        if until is not None and change.at > until:
            break
        if change.what == "shipped":
            shipped_at = shipped_at or change.at
        elif change.what in ("open", "packed"):
            shipped_at = None
    return shipped_at


def _by_rate(amounts: Credit) -> tuple[RateTotal, ...]:
    """Split an amount into its parts for each tax rate. The untaxed part comes last."""
    totals = [RateTotal(each.rate, each.net, each.tax) for each in amounts.taxes]
    gross = amounts.amount - sum([each.net + each.tax for each in totals])
    tax = (amounts.tax or 0) - sum([each.tax for each in totals])
    if gross or tax or not totals:
        totals.append(RateTotal(None, gross - tax, tax))
    return tuple(totals)


# --- Credit notes --------------------------------------------------------------------


def _since_last_invoice(existing: Sequence[Document]) -> Sequence[Document]:
    """Return the invoice that is in force, followed by its credit notes."""
    last = max([at for at, each in enumerate(existing) if each.kind == "invoice"])
    return existing[last:]


def _uncredited(
    tables: Tables, order: OrderRow, view: Order, existing: Sequence[Document]
) -> Credit:
    """Return the part of an order's refunds that no credit note covers yet.

    Cancelling an order counts as refunding its whole remaining amount, even if the
    order was never paid.
    """
    rows = history.rows_of(tables, order)
    refunded = [history.credit_of(row) for row in rows]
    if order.stage == "cancelled":
        refunded.append(history.refundable(order, rows).everything())
    units: Counter[str] = Counter()
    amounts: Counter[str] = Counter()
    net: Counter[str | None] = Counter()
    tax: Counter[str | None] = Counter()
    shipping = sum([credit.shipping for credit in refunded])
    fee = sum([credit.fee for credit in refunded])
    for credit in refunded:
        for line in credit.lines:
            units[line.item] += line.quantity
            amounts[line.item] += line.amount
        for each in _by_rate(credit):
            net[each.rate] += each.net
            tax[each.rate] += each.tax
    for note in _since_last_invoice(existing)[1:]:
        shipping -= note.shipping
        fee -= note.fee
        for credited in note.lines:
            units[credited.item] -= credited.quantity
            amounts[credited.item] -= credited.total
        for each in note.taxes:
            net[each.rate] -= each.net
            tax[each.rate] -= each.tax
    lines = [RefundedLine(item, n, amounts[item]) for item, n in units.items() if n]
    taxes = [replace(t, net=net[t.rate], tax=tax[t.rate]) for t in view.taxes]
    return Credit(
        net.total() + tax.total(),
        tuple(lines),
        shipping,
        tax.total(),
        tuple([each for each in taxes if each.net or each.tax]),
        fee,
    )


def _credit_note(
    invoice: Document, view: Order, credit: Credit, document_id: str, at: int
) -> Document:
    """Build a credit note. Its parties and terms are those of its invoice."""
    sold = {line.item: line for line in invoice.lines}
    lines = [
        replace(sold[line.item], quantity=line.quantity, total=line.amount, discount=0)
        for line in credit.lines
    ]
    return replace(
        invoice,
        id=document_id,
        kind="credit_note",
        written_at=at,
        total=credit.amount,
        taxes=_by_rate(credit),
        lines=tuple(lines),
        shipping=credit.shipping,
        fee=credit.fee,
        shipping_price=None,
        paid_at=None,
        pay_by=None,
        expected_on=None,
        overdue=False,
        exchange_for=None,
        supplied_at=_supplied_at(view, at),
        invoice=documents.summarise(invoice),
        replaces=None,
        series=None,
        number=None,
        date=None,
    )
