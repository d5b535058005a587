"""Recognises a late payment that is already recorded on a successor of its order.

Staff who see a transfer for a cancelled order enter the successor as paid. A program
that reads the bank statement then reports the same transfer for the cancelled order.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.copies import successors_of
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.tables import OrderRow, PaymentRow


def match_with_successor(
    tables: Tables, order: OrderRow, payment: PaymentRow, reporter: str
) -> PaymentRow:
    """Return a late payment, marked with any successor that was paid the same amount.

    If the references match too, the payment is also promised to that successor.
    """
    if payment.provider or order.refunds:
        return payment  # It could not be moved.
    found = _successors_paid_with(tables, order, payment.amount)
    successors = sorted(found, key=lambda each: each.log_index, reverse=True)
    if not successors:
        return payment
    if not old_rules.MATCHED_PAYMENTS.is_available(group.writers_version(tables)):
        return payment
    for successor in successors:
        if _reference_proves_match(tables, successor, payment.reference, reporter):
            return replace(
                payment,
                moves_to=successor.log_index,
                matched_order=successor.number,
                matched_by="reference",
            )
    return replace(payment, matched_order=successors[0].number, matched_by="amount")


def _successors_paid_with(
    tables: Tables, order: OrderRow, amount: int
) -> Iterator[OrderRow]:
    """Yield the successors that were paid an amount, other than through Stripe.

    Cancelled ones count, because their payment must not be refunded twice.
    """
    for copy in successors_of(tables, order):
        row = orders.by_id(tables, copy.id)
        assert row is not None, "the copy has just been read"
        paid = tables.get(PaymentRow, row.log_index)
        if (
            paid is not None
            and (paid.amount, paid.provider) == (amount, None)
            and paid.matched_by != "reference"  # That one is a duplicate itself.
            and order.currency in (None, row.currency)
            and order.decimals in (None, row.decimals)
        ):
            yield row


def _reference_proves_match(
    tables: Tables, successor: OrderRow, reference: str, reporter: str
) -> bool:
    """Return whether someone else recorded a successor's payment with this reference.

    If ``reporter`` also recorded that payment, equal references prove nothing, because
    some programs give every payment the same reference.
    """
    order = to_response(tables, successor)
    entry, payment = order.staff_entry, order.payment
    assert entry is not None, "only staff make copies"
    assert payment is not None, "the caller has found its payment"
    if payment.reference == entry.paid_by:
        return False  # Staff gave no reference, so the method's name was stored.
    paid = [each for each in order.changes or () if each.what in ("paid", "settled")]
    # An order that was entered as paid has no change for its payment.
    recorded_by = paid[0].by if paid else entry.by
    if recorded_by == reporter:
        return False
    return _words_of(payment.reference) == _words_of(reference)


def _words_of(reference: str) -> list[str]:
    """Return a reference in a form that ignores case and spacing."""
    return reference.casefold().split()
