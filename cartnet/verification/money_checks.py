"""Checks totals, refunds and the uses of discount codes (guarantee S8)."""

from collections import Counter
from collections.abc import Iterator

from cartnet.ops.output import count
from cartnet.replication.objects.tables import Tables
from cartnet.shop.checkout.tables import PartialRestockRow
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import history
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup


def check_orders(shard: ReplayedGroup, section: ReportSection) -> None:
    """Check the amounts of every order that has a price breakdown or refunds."""
    with section.reading(f"{shard.name}: its totals and refunds"):
        for (index,) in shard.rows(
            "SELECT log_index FROM orders WHERE breakdown IS NOT NULL OR refunds > 0"
            " ORDER BY log_index"
        ):
            name = f"order {index} of {shard.name}"
            # Use a new cache for each order, because a shared one would keep them all
            # in memory.
            tables = Tables(shard.cursor)
            with section.reading(name):
                order = tables.get(OrderRow, index)
                assert order is not None, "the query just returned this order"
                problems = [*_total_problems(order), *_refund_problems(tables, order)]
                section.problems += [f"{name} {problem}" for problem in problems]


def _total_problems(order: OrderRow) -> Iterator[str]:
    """Yield the ways in which an order's breakdown disagrees with its total."""
    breakdown = decode_breakdown(order.breakdown)
    if breakdown is None:
        return
    charges = (*breakdown.lines, *breakdown.shipping)
    charged = sum(charge.amount for charge in charges)
    if charged != order.total or len(breakdown.lines) != len(order.lines):
        yield f"has a total of {order.total}, but its parts add up to {charged}"

    tax = sum(each.tax for each in breakdown.taxes)
    subtotal = sum((line.price or 0) * line.quantity for line in order.lines)
    expected = subtotal - breakdown.discount + (order.shipping or 0)
    if not breakdown.prices_include_tax:
        expected += tax
    if expected != order.total:
        yield (
            f"has a total of {order.total}, but its prices, discount, shipping and tax"
            f" come to {expected}"
        )

    taxed: Counter[str] = Counter()
    for charge in charges:
        if charge.rate is not None:
            taxed[charge.rate] += charge.amount
    gross = Counter({each.rate: each.net + each.tax for each in breakdown.taxes})
    if taxed != gross or tax != (order.tax or 0):
        yield "has taxes that do not add up"


def _refund_problems(tables: Tables, order: OrderRow) -> Iterator[str]:
    """Yield the ways in which an order's refunds disagree with the order."""
    rows = history.rows_of(tables, order)
    if not rows:
        return
    credit_notes = [history.credit_of(row) for row in rows]
    if any(
        row.amount != credit.amount or row.amount < 0
        for row, credit in zip(rows, credit_notes, strict=True)
    ):
        yield "has a refund whose amount differs from its credit note"

    refunded, is_cancelled = (
        sum(row.amount for row in rows),
        order.status == "cancelled",
    )
    fees = sum(credit.fee for credit in credit_notes)
    if refunded > (order.total or 0):
        yield f"has refunds of {refunded}, which exceed its total of {order.total}"
    elif is_cancelled and refunded + fees < (order.total or 0):
        yield f"is cancelled, but only {refunded} of {order.total} is refunded or due"

    units = Counter({line.item: line.quantity for line in order.lines})
    for credit in credit_notes:
        units.subtract({line.item: line.quantity for line in credit.lines})
    for item in sorted(-units):
        yield f"has more units of {item} refunded than ordered"

    payment = tables.get(PaymentRow, order.log_index)
    owed = sum(row.amount for row in rows if row.status == "due")
    if payment is not None and payment.due != (
        is_cancelled and owed == payment.amount > 0
    ):
        yield (
            f"has its whole payment {'' if payment.due else 'not '}marked as due,"
            f" though {owed} of {payment.amount} is owed"
        )


def check_codes(inventory: ReplayedGroup, section: ReportSection) -> None:
    """Check each discount code's count of uses against the orders that use it.

    A count may exceed its code's limit, because staff can lower the limit, and because
    a successor inherits its original's code unchecked.
    """
    with section.reading(f"{inventory.name}: its discount codes"):
        held: Counter[str] = Counter()
        returned = {
            (row.group_id, row.order_index)
            for row in Tables(inventory.cursor).select(PartialRestockRow, "TRUE")
            if row.returns_code
        }
        for group, index, code, encoded, is_restocked in inventory.rows(
            "SELECT group_id, order_index, discount_code, breakdown,"
            " EXISTS (SELECT 1 FROM returns r WHERE r.group_id = t.group_id"
            " AND r.order_index = t.order_index)"
            " OR restocked_units = (SELECT SUM(quantity) FROM taking_lines l"
            " WHERE l.group_id = t.group_id AND l.order_index = t.order_index)"
            " FROM takings t"
            " WHERE discount_code IS NOT NULL OR breakdown LIKE '%discount_code%'"
            " ORDER BY group_id, order_index"
        ):
            is_returned = is_restocked or (group, index) in returned
            breakdown = None if is_returned else decode_breakdown(encoded)
            expected = None if breakdown is None else breakdown.discount_code
            if code != expected:
                section.problems.append(
                    f"{inventory.name}: order {group}-{index} holds a use of"
                    f" {code or 'no code'}, but should hold {expected or 'none'}"
                )
            if code is not None:
                held[code] += 1
        counted = dict(inventory.rows("SELECT code, used FROM discounts"))
        for code in sorted(held.keys() | counted.keys()):
            if counted.get(code, 0) != held[code]:
                section.problems.append(
                    f"the discount code {code} counts"
                    f" {count(counted.get(code, 0), 'use')}, but is held by"
                    f" {count(held[code], 'order')}"
                )
