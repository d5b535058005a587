"""Lists the parts of an order's total, and of a refund, for mails."""

from collections.abc import Iterator
from datetime import date
from textwrap import indent
from typing import NamedTuple

from cartnet.base.currencies import Currency
from cartnet.base.i18n import _, format_date, format_money, format_percent
from cartnet.shop.notifications.mails.mail_layout import Row, isolate_bidi
from cartnet.shop.orders.results import Order, ShownLine
from cartnet.shop.refunds.results import Refund


class MailContext(NamedTuple):
    """The facts about a mail that decide the notes below an order's lines.

    :ivar with_texts: Whether the mail may quote personal texts. It may always quote a
        choice, because the shop wrote that.
    :ivar today: The mail's date in the shop's time zone, such as ``2026-12-31``.
    """

    with_texts: bool
    today: str


def order_rows(order: Order, currency: Currency, mail: MailContext) -> list[Row]:
    """Return the rows of the table that itemises an order's total in a mail."""
    lines = [
        Row(
            line_label(line.quantity, line.name or line.item),
            format_money(line.quantity * (line.price or 0), currency),
            item=line.item,
            notes=[*_notes(order, line, mail)],
        )
        for line in order.lines
    ]
    parts = []
    if order.discount:
        code = order.discount_code and isolate_bidi(order.discount_code)
        label = _("Discount (%(code)s)") % {"code": code} if code else _("Discount")
        parts.append((label, -order.discount))
    is_handed_over = order.staff_entry and order.staff_entry.handed_over
    if order.shipping is not None and not is_handed_over:
        parts.append((_shipping_label(order), order.shipping))
    rows, taxes = _format(parts, currency), _format([*_taxes(order)], currency)
    total = Row(_("Total"), format_money(order.total or 0, currency), is_total=True)
    if order.prices_include_tax:
        return [*lines, *rows, total, *taxes]
    return [*lines, *rows, *taxes, total]


def unrefunded_lines(order: Order, mail: MailContext) -> list[str]:
    """Return the quantity, name and notes of each line, without the refunded units."""
    lines = []
    for line, units in order.unrefunded_units():
        lines.append(line_label(units, line.name or line.item))
        # A refund does not say which of a line's texts it was for.
        is_uniform = all(each.quantity == line.quantity for each in line.texts)
        is_known = is_uniform or units == line.quantity
        notes = _notes(order, line, mail, is_known=is_known)
        lines += [indent(note, "    ") for note in notes]
    return lines


def _notes(
    order: Order, line: ShownLine, mail: MailContext, *, is_known: bool = True
) -> Iterator[str]:
    """Yield the date of a pre-order that is still awaited, and the personal texts.

    :param is_known: Whether it is clear which texts the listed units have.
    """
    if line.preorder_date and line.waiting and order.stage != "cancelled":
        yield _preorder_note(order, line.item, line.preorder_date, mail.today)
    label = line.choice_label
    is_quoted = is_known and (mail.with_texts or label)
    if line.texts and not is_quoted and not label:
        yield _("Your personal text is saved with the order.")
    for each in line.texts if is_quoted else ():
        text = isolate_bidi(each.text)
        if label:
            note = _("%(label)s: %(text)s") % {
                "label": isolate_bidi(label),
                "text": text,
            }
        else:
            note = _("Personal text: %(text)s") % {"text": text}
        is_for_all = each.quantity == line.quantity
        yield note if is_for_all else f"{each.quantity} \N{MULTIPLICATION SIGN} {note}"


def _preorder_note(order: Order, item: str, promised: str, today: str) -> str:
    """Give an awaited line's promised date or, after a delay, the order's new day.

    The mail that announces an item's new date shows its original date instead. A swap
    outdates the order's day, which may have depended on an item that has left.
    """
    changes = order.changes or ()
    expected = item_date = promised
    for change in changes:
        if change.item == item and change.preorder_date:
            expected = item_date = change.preorder_date
        if any(swap.to == item for swap in change.swaps):
            item_date = promised
        expected = item_date if change.swaps else change.ships_on or expected
    if changes and changes[-1].item == item and changes[-1].preorder_date != promised:
        text, expected = _("Pre-order: originally expected on %(date)s"), promised
    elif expected < today:
        text = _("Pre-order: delayed, was expected on %(date)s")
    elif expected == item_date:
        text = _("Pre-order: expected on %(date)s")
    else:
        text = _("Pre-order: your whole order is expected on %(date)s")
    return text % {"date": format_date(date.fromisoformat(expected))}


def refund_rows(order: Order, refund: Refund, currency: Currency) -> list[Row]:
    """Return the table rows that itemise a refund in a mail. Amounts include tax."""
    names = {line.item: line.name for line in order.lines}
    parts = [
        (line_label(line.quantity, names.get(line.item) or line.item), line.amount)
        for line in refund.lines
    ]
    if refund.shipping:
        parts.append((_("Shipping"), refund.shipping))
    if refund.fee:
        parts.append((_("Return fee"), -refund.fee))
    difference = refund.amount - sum([part[1] for part in parts])
    if difference:
        label = _("Additional refund") if difference > 0 else _("Already refunded")
        parts.append((label, difference))
    return _format(parts, currency)


def _format(parts: list[tuple[str, int]], currency: Currency) -> list[Row]:
    return [Row(label, format_money(amount, currency)) for label, amount in parts]


def line_label(quantity: int, name: str) -> str:
    """Return an item's name, with a number of units before it."""
    return f"{quantity} \N{MULTIPLICATION SIGN} {isolate_bidi(name)}"


def _shipping_label(order: Order) -> str:
    method = order.shipping_method
    if method is None:
        return _("Shipping")
    name = isolate_bidi(method.name)
    return name if method.pickup else _("Shipping (%(method)s)") % {"method": name}


def _taxes(order: Order) -> Iterator[tuple[str, int]]:
    if order.prices_include_tax:
        label = _("Includes %(rate)s tax")
    else:
        label = _("Tax %(rate)s")
    for each in order.taxes:
        yield label % {"rate": format_percent(each.rate)}, each.tax
    if order.tax is not None and not order.taxes:
        yield _("Tax included"), order.tax
